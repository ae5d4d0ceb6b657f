package table

import (
	"bytes"
	"context"
	"iter"
	"slices"

	"deliverystat/kafka"
)

// firstSpan is the number of offsets with which a search begins. It covers a few epochs of steady traffic.
const firstSpan = 64

// backward divides [start, end) into spans, and yields the newest first. Kafka can only be read forward. A span is
// half as long as all newer ones together, so a search needs few requests, and reads at most half more than it must.
// Only the oldest span can have fewer offsets than shortest.
func backward(start, end, shortest int64) iter.Seq2[int64, int64] {
	return func(yield func(from, to int64) bool) {
		for to := end; to > start; {
			from := max(start, to-max(shortest, (end-to)/2))
			if !yield(from, to) {
				return
			}
			to = from
		}
	}
}

// FindLast returns the last committed record in [start, end) that matches, or nil.
func FindLast(
	ctx context.Context, log *kafka.Log, start, end int64, matches func(*kafka.Record) bool,
) (*kafka.Record, error) {
	var last *kafka.Record
	for from, to := range backward(start, end, firstSpan) {
		for r, err := range kafka.Records(ctx, log.Client, log.Topic, log.Partition, from, to) {
			if err != nil {
				return nil, err
			}
			if matches(r) {
				last = r
			}
		}
		if last != nil {
			break
		}
	}
	return last, nil
}

// LastRecords returns the last n committed records in [start, end), in log order, or all if there are fewer.
func LastRecords(ctx context.Context, log *kafka.Log, start, end, n int64) ([]*kafka.Record, error) {
	var found []*kafka.Record
	for from, to := range backward(start, end, n) {
		missing := n - int64(len(found))
		if missing <= 0 {
			break
		}
		var older []*kafka.Record
		for r, err := range kafka.Records(ctx, log.Client, log.Topic, log.Partition, from, to) {
			if err != nil {
				return nil, err
			}
			older = append(older, r)
			if int64(len(older)) > missing { // bounds the memory, because spans grow while they find no records
				older = older[1:]
			}
		}
		found = slices.Concat(older, found)
	}
	return found, nil
}

// LastValues returns the newest committed value of each key that has one. It reads back only as far as those.
func LastValues(ctx context.Context, log *kafka.Log, keys ...string) (map[string][]byte, error) {
	start, end, err := log.VisibleBounds(ctx, 0)
	if err != nil {
		return nil, err
	}
	return (&Position{log: *log, start: start, end: end}).Find(ctx, keys...)
}

// version is the last record of a key.
type version struct {
	offset int64  // absent if the key has no record
	value  []byte // nil for a tombstone
}

const absent = -1

// findVersions returns the last committed record in [start, end) of each key. It stops once all keys have one.
func findVersions(ctx context.Context, log *kafka.Log, start, end int64, keys []string) (map[string]*version, error) {
	versions := make(map[string]*version, len(keys))
	for _, key := range keys {
		versions[key] = &version{offset: absent}
	}
	missing := len(versions)
	for from, to := range backward(start, end, firstSpan) {
		if missing == 0 {
			break
		}
		for r, err := range kafka.Records(ctx, log.Client, log.Topic, log.Partition, from, to) {
			if err != nil {
				return nil, err
			}
			known := versions[string(r.Key)]
			if known == nil || known.offset > r.Offset {
				continue
			}
			if known.offset == absent {
				missing--
			}
			*known = version{r.Offset, bytes.Clone(r.Value)}
		}
	}
	return versions, nil
}
