package schemas

import (
	"fmt"
	"slices"
	"time"
)

// place is a partition of a source.
type place struct {
	topic     string
	partition int32
}

// wait is a partition that stands still since the registry does not answer.
type wait struct {
	since, logged time.Time
	offset        int64
	id            ref
	err           error
}

// logEvery is after how long a wait is told in the log again.
const logEvery = time.Minute

// stands notes that a partition waits, and tells it.
func (r *Registry) stands(at place, offset int64, id ref, err error) {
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

// goesOn notes that a partition waits no more here: its schema is known, or others own it.
func (r *Registry) goesOn(at place, known bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if w := r.waiting[at]; w != nil {
		delete(r.waiting, at)
		if !known {
			return
		}
		r.o.Logger.Info("source resumed", "topic", at.topic, "partition", at.partition, "waited", time.Since(w.since).Round(time.Second))
	}
}

// Waiting says which partitions of sources stand still, and why.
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

// longest returns for how long a partition of a source has waited by now.
func (r *Registry) longest(source string) (most time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for at, w := range r.waiting {
		if at.topic == source {
			most = max(most, time.Since(w.since))
		}
	}
	return most
}
