package schemas

import (
	"fmt"
	"slices"
	"time"
)

type topicPartition struct {
	topic     string
	partition int32
}

// wait describes a partition that is blocked because the registry does not respond.
type wait struct {
	since, logged time.Time
	offset        int64
	id            ref
	err           error
}

// logEvery is the interval at which a continuing wait is logged.
const logEvery = time.Minute

// markWaiting records and logs that a partition is waiting.
func (r *Registry) markWaiting(at topicPartition, offset int64, id ref, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	w := r.waiting[at]
	if w == nil {
		w = &wait{since: time.Now(), offset: offset, id: id}
		r.waiting[at] = w
	}
	w.err = err
	if time.Since(w.logged) < logEvery {
		return
	}
	w.logged = time.Now()
	r.o.Logger.Warn("source is waiting for a schema", "topic", at.topic, "partition", at.partition, "offset", offset,
		"schema", id.String(), "since", w.since.UTC().Format(time.RFC3339), "err", err)
}

// endWait records that a partition's schema has arrived (known), or that the partition was revoked.
func (r *Registry) endWait(at topicPartition, known bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if w := r.waiting[at]; w != nil && known {
		r.o.Logger.Info("source resumed", "topic", at.topic, "partition", at.partition, "waited", time.Since(w.since).Round(time.Second))
	}
	delete(r.waiting, at)
}

// Waiting describes the source partitions that are waiting for a schema.
func (r *Registry) Waiting() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	var all []string
	for at, w := range r.waiting {
		all = append(all, fmt.Sprintf("source %s/%d has waited at offset %d for schema %s for %v: %v",
			at.topic, at.partition, w.offset, w.id, time.Since(w.since).Round(time.Second), w.err))
	}
	slices.Sort(all)
	return all
}

// maxWait returns the longest current wait among the partitions of a source.
func (r *Registry) maxWait(source string) (d time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for at, w := range r.waiting {
		if at.topic == source {
			d = max(d, time.Since(w.since))
		}
	}
	return d
}
