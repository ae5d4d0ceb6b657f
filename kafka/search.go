package kafka

import (
	"bytes"
	"context"
	"iter"
	"slices"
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
	ctx context.Context, log *Log, start, end int64, matches func(*Record) bool,
) (*Record, error) {
	var last *Record
	for from, to := range backward(start, end, firstSpan) {
		for r, err := range Records(ctx, log.Client, log.Topic, log.Partition, from, to) {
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
func LastRecords(ctx context.Context, log *Log, start, end, n int64) ([]*Record, error) {
	var found []*Record
	for from, to := range backward(start, end, n) {
		missing := n - int64(len(found))
		if missing <= 0 {
			break
		}
		var older []*Record
		for r, err := range Records(ctx, log.Client, log.Topic, log.Partition, from, to) {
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

// Version is the last record of a key.
type Version struct {
	Offset int64  // NoOffset if the key has no record
	Value  []byte // nil for a tombstone
}

// NoOffset is the offset of a key without a record.
const NoOffset = -1

// FindVersions returns the last committed record in [start, end) of each key. It stops once all keys have one.
func FindVersions(ctx context.Context, log *Log, start, end int64, keys []string) (map[string]*Version, error) {
	versions := make(map[string]*Version, len(keys))
	for _, key := range keys {
		versions[key] = &Version{Offset: NoOffset}
	}
	missing := len(versions)
	for from, to := range backward(start, end, firstSpan) {
		if missing == 0 {
			break
		}
		for r, err := range Records(ctx, log.Client, log.Topic, log.Partition, from, to) {
			if err != nil {
				return nil, err
			}
			known := versions[string(r.Key)]
			if known == nil || known.Offset > r.Offset {
				continue
			}
			if known.Offset == NoOffset {
				missing--
			}
			*known = Version{r.Offset, bytes.Clone(r.Value)}
		}
	}
	return versions, nil
}
