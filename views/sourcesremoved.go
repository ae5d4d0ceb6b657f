package views

import (
	"context"
	"errors"
	"slices"
	"time"

	"deliverystat/kafka"
	"deliverystat/model"
)

// removedSource is the state of a source that no processor has in --sources any more.
type removedSource struct {
	unread int64     // records; -1 if ACLs or errors hide the number
	at     time.Time // of the probe; zero for a topic that is deleted or hidden
}

// removed returns the former sources that neither the processors nor this replica are configured with.
func (s *Sources) removed() []model.SourceOffsets {
	counts := s.counts()
	if counts == nil || len(counts.Removed) == 0 || s.open == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(counts.Removed), func(r model.SourceOffsets) bool { return slices.Contains(s.configured, r.Source) })
}

// watchRemoved probes a removed source until ctx ends or it is consumed again.
func (s *Sources) watchRemoved(ctx context.Context, topic string) {
	count := unreadCounter{log: s.open(topic)}
	defer func() { _ = count.log.Close() }() // it only reads
	var retryAt time.Time
	succeeded := time.Now()
	pollUntil(ctx, s.input.cfg.Interval, func() bool {
		all := s.removed()
		i := slices.IndexFunc(all, func(r model.SourceOffsets) bool { return r.Source == topic })
		if i < 0 || time.Now().Before(retryAt) {
			return i < 0
		}
		found, err := count.probe(ctx, &all[i])
		switch input := s.input.history.Load(); {
		case err == nil:
			if succeeded = time.Now(); count.pending != nil && count.proved.IsZero() {
				return false // nothing is proved yet, so responses stay stale
			}
		case input == nil || input.newest().At.Sub(succeeded) < s.stallAfter: // Kafka itself may be down
			return false
		default:
			s.input.cfg.Logger.Warn("failed to probe removed source", "topic", topic, "err", err)
			found = removedSource{unread: -1}
		}
		if s.removedProbes.Store(topic, &found); found.at.IsZero() {
			retryAt = time.Now().Add(unauthorizedBackoff)
		}
		return false
	})
}

// addRemoved extends f to the removed sources that have no incident. f is stale until each was probed.
func (s *Sources) addRemoved(f *model.Freshness, now time.Time) {
	for _, r := range s.removed() {
		if found := s.probed(r.Source); found == nil {
			f.Interrupted = true
		} else if found.unread == 0 && !found.at.IsZero() {
			f.Staleness = max(f.Staleness, now.Sub(found.at))
		}
	}
}

func (s *Sources) probed(topic string) *removedSource {
	v, _ := s.removedProbes.Load(topic)
	found, _ := v.(*removedSource)
	return found
}

// Removed returns an incident for each source that is no longer consumed and has unread records.
func (s *Sources) Removed() (incidents []model.Incident) {
	for _, r := range s.removed() {
		if found := s.probed(r.Source); found != nil && found.unread != 0 {
			incidents = append(incidents, removedIncident(&r, found.unread))
		}
	}
	return incidents
}

// ProbeRemoved is [Sources.Removed] for a command, with one successful probe of each source.
// It needs the Client and Topics of cfg.
func ProbeRemoved(ctx context.Context, cfg *Config, removed []model.SourceOffsets) (incidents []model.Incident) {
	deadline := time.Now().Add(kafka.ElectionBudget)
	for i := range removed {
		var found removedSource
		err := kafka.Request{Budget: time.Until(deadline)}.Do(ctx, func() (err error) {
			count := unreadCounter{log: newKafkaSource(cfg, removed[i].Source)}
			defer func() { _ = count.log.Close() }() // it only reads
			found, err = count.probe(ctx, &removed[i])
			return err
		})
		if err != nil || found.unread != 0 {
			incidents = append(incidents, removedIncident(&removed[i], found.unread))
		}
	}
	return incidents
}

// removedIncident is identified by how far the source was read, so that an acknowledgment lasts while
// producers go on writing to it, but not beyond its next removal.
func removedIncident(r *model.SourceOffsets, unread int64) model.Incident {
	in := model.Incident{Cause: model.CauseSourceRemoved, Source: r.Source, Count: max(0, unread)}
	for _, p := range r.Partitions {
		in.To += p.Next
	}
	return in
}

// unreadCounter estimates how many records of a source no processor will read.
type unreadCounter struct {
	log     sourceLog
	ends    []int64 // at the last count
	unread  int64
	counted time.Time
	proved  time.Time // when unread was true
	pending *Probe    // whose ends a member of the group has yet to reach; may be nil
}

func (c *unreadCounter) probe(ctx context.Context, r *model.SourceOffsets) (removedSource, error) {
	probe, err := c.log.Probe(ctx)
	// Recount at once only if a fully read source has new records.
	if err == nil && (c.unread == 0 && !slices.Equal(c.ends, probe.Stable) || time.Since(c.counted) >= assignmentInterval) {
		err = c.recount(ctx, probe, r)
	} else if err == nil {
		c.proved = probe.At
	}
	switch {
	case errors.Is(err, errSourceNotFound):
		return removedSource{}, nil
	case errors.Is(err, errSourceUnauthorized):
		return removedSource{unread: -1}, nil
	case err != nil:
		return removedSource{}, err
	}
	return removedSource{c.unread, c.proved}, nil
}

// recount does not call records unread while the group has an owner for them: a processor without a
// partition of the input may still consume the source. But a stopped static member owns its partitions
// until its session times out, so only committed offsets prove that responses are current.
func (c *unreadCounter) recount(ctx context.Context, probe *Probe, r *model.SourceOffsets) error {
	unassigned, settled, err := c.log.Unassigned(len(probe.Stable))
	if err != nil {
		return err
	}
	owned := !settled || len(unassigned) == 0
	if owned && c.pending != nil && c.pending.TopicID == probe.TopicID {
		probe = c.pending
	}
	n, err := c.count(ctx, probe, r)
	switch {
	case err != nil:
	case owned && n > 0:
		c.pending, c.ends, c.unread = probe, nil, 0
	default:
		c.pending, c.ends, c.unread, c.proved, c.counted = nil, probe.Stable, n, probe.At, time.Now()
	}
	return err
}

func (c *unreadCounter) count(ctx context.Context, probe *Probe, r *model.SourceOffsets) (n int64, err error) {
	next, _, err := c.log.Committed(ctx, probe)
	if err != nil {
		return 0, err
	}
	next = slices.Clone(next)
	for _, p := range r.Partitions { // they outlast the offsets of the group
		if r.TopicID == probe.TopicID && p.Partition >= 0 && int(p.Partition) < len(next) {
			next[p.Partition] = max(next[p.Partition], p.Next)
		}
	}
	for p, end := range probe.Stable {
		if next[p] < end {
			if end, err = c.log.VisibleEnd(ctx, int32(p), next[p], end); err != nil {
				return 0, err
			}
			n += max(0, end-next[p])
		}
	}
	return n, nil
}
