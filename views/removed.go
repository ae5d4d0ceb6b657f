package views

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"deliverystat/codecs"
)

// removedInterval is how often a source is probed that no processor has in --sources any more.
const removedInterval = 5 * time.Second

// removedSources holds what a replica knows of such sources.
type removedSources struct {
	mu     sync.Mutex
	unread map[string]int64 // by topic, once it was probed; -1 if ACLs hide it
}

// removed returns the sources that were consumed, and that neither the processors nor this replica have.
func (s *Sources) removed() []codecs.SourceOffsets {
	counts := s.counts.Snapshot()
	if counts == nil || len(counts.Removed) == 0 || s.open == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(counts.Removed), func(r codecs.SourceOffsets) bool { return slices.Contains(s.configured, r.Source) })
}

// watchRemoved probes the removed sources until ctx ends.
func (s *Sources) watchRemoved(ctx context.Context) {
	logs := map[string]sourceLog{}
	defer func() {
		for _, log := range logs {
			_ = log.Close() // it only reads
		}
	}()
	var due time.Time
	await(ctx, s.input.cfg.Interval, func() bool {
		if _, pending := s.unreadRemoved(); !pending && time.Now().Before(due) {
			return false
		}
		due = time.Now().Add(removedInterval)
		found := map[string]int64{}
		for _, r := range s.removed() {
			if logs[r.Source] == nil {
				logs[r.Source] = s.open(r.Source)
			}
			if n, err := unreadRecords(ctx, logs[r.Source], &r); err == nil {
				found[r.Source] = n
			} else if last, ok := s.former.unread[r.Source]; ok { // only this goroutine writes it
				found[r.Source] = last
			}
		}
		s.former.mu.Lock()
		defer s.former.mu.Unlock()
		s.former.unread = found
		return false
	})
}

// unreadRemoved returns an incident for each removed source with unread records. pending is true if
// one has not been probed yet.
func (s *Sources) unreadRemoved() (incidents []codecs.Incident, pending bool) {
	removed := s.removed()
	if len(removed) == 0 {
		return nil, false
	}
	s.former.mu.Lock()
	defer s.former.mu.Unlock()
	for i := range removed {
		n, probed := s.former.unread[removed[i].Source]
		if pending = pending || !probed; n != 0 {
			incidents = append(incidents, removedIncident(&removed[i], n))
		}
	}
	return incidents, pending
}

// Removed returns an incident for each source that nobody consumes any more, and that has unread records.
func (s *Sources) Removed() []codecs.Incident {
	incidents, _ := s.unreadRemoved()
	return incidents
}

// ProbeRemoved is [Sources.Removed] for a command. It needs the Client and Topics of cfg.
func ProbeRemoved(ctx context.Context, cfg *Config, removed []codecs.SourceOffsets) (incidents []codecs.Incident, err error) {
	for i := range removed {
		log := newKafkaSource(cfg, removed[i].Source)
		n, err := unreadRecords(ctx, log, &removed[i])
		_ = log.Close() // it only reads
		if err != nil {
			return nil, err
		}
		if n != 0 {
			incidents = append(incidents, removedIncident(&removed[i], n))
		}
	}
	return incidents, nil
}

// removedIncident is identified by how far the source was read, so that an acknowledgment lasts while
// producers go on writing to it, but not beyond its next removal.
func removedIncident(r *codecs.SourceOffsets, unread int64) codecs.Incident {
	in := codecs.Incident{Cause: codecs.CauseSourceRemoved, Source: r.Source, Count: max(0, unread)}
	for _, p := range r.Partitions {
		in.To += p.Next
	}
	return in
}

// unreadRecords returns about how many records of a source nobody is going to read, or -1 if ACLs
// hide that.
func unreadRecords(ctx context.Context, log sourceLog, r *codecs.SourceOffsets) (n int64, err error) {
	n, err = countUnread(ctx, log, r)
	switch {
	case errors.Is(err, errSourceNotFound):
		return 0, nil
	case errors.Is(err, errSourceUnauthorized):
		return -1, nil
	}
	return n, err
}

func countUnread(ctx context.Context, log sourceLog, r *codecs.SourceOffsets) (n int64, err error) {
	probe, err := log.Probe(ctx)
	if err != nil {
		return 0, err
	}
	// A processor that owns no partition of the input may still consume the source.
	unassigned, settled, err := log.Unassigned(len(probe.Stable))
	if err != nil || !settled || len(unassigned) == 0 {
		return 0, err
	}
	next, _, err := log.Committed(ctx, probe)
	if err != nil {
		return 0, err
	}
	for _, p := range r.Partitions { // they outlast the offsets of the group
		if r.TopicID == probe.TopicID && p.Partition >= 0 && int(p.Partition) < len(next) {
			next[p.Partition] = max(next[p.Partition], p.Next)
		}
	}
	for p, end := range probe.Stable {
		if next[p] < end {
			if end, err = log.VisibleEnd(ctx, int32(p), next[p], end); err != nil {
				return 0, err
			}
			n += max(0, end-next[p])
		}
	}
	return n, nil
}
