package processors

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"deliverystat/codecs"
	"deliverystat/processors/exactlyonce"
	"deliverystat/processors/kafka"
)

// The offsets of a source's consumer group can be reset, and they expire. To know what was missed
// then, each epoch of a source sends its offset along with its last events, and latest-delivery
// keeps the greatest ones in its checkpoint rows. A topic of their own would need new ACLs, and a record
// per epoch would double a quiet input.

// HeaderSourceCheckpoint holds a [codecs.Checkpoint]. It is the last header of its record.
const HeaderSourceCheckpoint = "deliverystat.source.checkpoint"

const (
	// checkpointDelay is how long a checkpoint waits for an event to carry it. Then it is sent in
	// a record without a value.
	checkpointDelay = time.Minute
	// These bound what other producers of the input can make a checkpoint row hold.
	maxCheckpointBytes   = 1000
	maxCheckpointSources = 64
	maxCheckpointOffsets = 20_000
)

func checkpointHeader(c *codecs.Checkpoint) kafka.Header {
	return kafka.Header{Key: []byte(HeaderSourceCheckpoint), Value: codecs.AppendCheckpoint(nil, c)}
}

// checkpointOf returns the checkpoint that a record of the input carries, or nil.
func checkpointOf(r *kafka.Record) *codecs.Checkpoint {
	if len(r.Headers) == 0 {
		return nil
	}
	h := r.Headers[len(r.Headers)-1]
	if string(h.Key) != HeaderSourceCheckpoint || len(h.Value) > maxCheckpointBytes {
		return nil
	}
	c, err := codecs.ReadCheckpoint(h.Value)
	if err != nil || c.Source == "" {
		return nil // from another producer, and no record may stop the stream
	}
	return c
}

// Checkpoints are the greatest checkpoints of each source in a partition of the input.
type Checkpoints []codecs.SourceOffsets

// Read applies the checkpoint of the next record of the partition, if it has one.
func (all *Checkpoints) Read(r *kafka.Record) {
	if c := checkpointOf(r); c != nil {
		all.add(c)
	}
}

func (all *Checkpoints) add(c *codecs.Checkpoint) {
	i := slices.IndexFunc(*all, func(s codecs.SourceOffsets) bool { return s.Source == c.Source })
	if i < 0 {
		*all = append((*all)[max(0, len(*all)+1-maxCheckpointSources):], codecs.SourceOffsets{Source: c.Source})
		i = len(*all) - 1
	}
	s := &(*all)[i]
	if s.TopicID != c.TopicID {
		s.TopicID, s.Partitions, s.PartitionCount = c.TopicID, nil, c.PartitionCount
	}
	s.EventTime = max(s.EventTime, c.EventTime)
	if at, found := findPartition(s, c.Partition); found {
		s.Partitions[at].Next = max(s.Partitions[at].Next, c.Next)
	} else if all.offsets() < maxCheckpointOffsets {
		s.Partitions = slices.Insert(s.Partitions, at, codecs.PartitionOffset{Partition: c.Partition, Next: c.Next})
	}
}

func findPartition(s *codecs.SourceOffsets, partition int32) (at int, found bool) {
	return slices.BinarySearchFunc(s.Partitions, partition, func(o codecs.PartitionOffset, p int32) int { return cmp.Compare(o.Partition, p) })
}

func (all Checkpoints) offsets() (n int) {
	for _, s := range all {
		n += len(s.Partitions)
	}
	return n
}

// clone returns a copy for an epoch.
func (all Checkpoints) clone() []codecs.SourceOffsets {
	copied := slices.Clone(all)
	for i := range copied {
		copied[i].Partitions = slices.Clone(copied[i].Partitions)
	}
	return copied
}

// consumed returns the sources for a tally. Only those that are not configured need their offsets.
func (all Checkpoints) consumed(configured []string) (sources []codecs.SourceOffsets) {
	for _, s := range all {
		if slices.Contains(configured, s.Source) {
			s = codecs.SourceOffsets{Source: s.Source, EventTime: s.EventTime}
		}
		s.Partitions = slices.Clone(s.Partitions)
		sources = append(sources, s)
	}
	return sources
}

// lastRead returns how far a partition of a source was consumed, -1 if that is unknown. recreated
// is true if only a former topic of that name was consumed.
func (all Checkpoints) lastRead(in *exactlyonce.Input, partition int32) (next int64, recreated bool) {
	next = -1
	var former, current bool
	for i := range all {
		switch s := &all[i]; {
		case s.Source != in.Topic:
		case s.TopicID != in.TopicID:
			former = true
		default:
			current = true
			if at, found := findPartition(s, partition); found {
				next = max(next, s.Partitions[at].Next)
			} else if partition >= s.PartitionCount { // added while the source was being consumed
				next = max(next, 0)
			}
		}
	}
	return next, former && !current
}

// resume returns the checkpoint of a source partition that does not begin where it had stopped. It
// returns nil if it does, or if it is consumed for the first time.
func (n *normalizeState) resume(a *exactlyonce.Assignment) (*codecs.Checkpoint, error) {
	in := a.Inputs[0]
	if in.Committed < 0 && in.LogStart == 0 && n.active.Load() == in.TopicID {
		return nil, nil //nolint:nilnil // a partition that was just added need not wait for the lookup
	}
	var stored Checkpoints
	if needsSourceCheckpoints(*in) && n.cfg.Checkpoints != nil {
		var err error
		if stored, err = n.cfg.Checkpoints(a.Context()); err != nil {
			return nil, fmt.Errorf("reading the checkpoints of source %s: %w", in.Topic, err)
		}
	}
	start := chooseSourceStart(stored, a.Partition, *in)
	in.Lost, in.Goal = start.lost, start.rewoundFrom
	if start.continues {
		return nil, nil //nolint:nilnil // see above
	}
	// Every jump of the offset is reported, even without a new incident: it can undo a rewind.
	c := n.checkpoint()
	if c.Resumed = true; start.replaced {
		c.Incidents = []codecs.Incident{replaced(in.Topic, a.Partition, n.cfg.Now())}
	} else {
		c.Incidents = missed(a, in.Topic, start.consumed, n.cfg.Now())
	}
	return c, nil
}

func (n *normalizeState) checkpoint() *codecs.Checkpoint {
	return &codecs.Checkpoint{Source: n.cfg.Source, TopicID: n.topicID, Partition: n.partition, Next: n.next, PartitionCount: n.partitions}
}

// caughtUp returns a checkpoint once a rewound partition is back where it was, or else nil. Unlike
// those that events carry, it reaches the partition of the input that holds the incident.
func (n *normalizeState) caughtUp() *codecs.Checkpoint {
	if n.rewoundFrom == 0 || n.next < n.rewoundFrom {
		return nil
	}
	n.rewoundFrom = 0
	return n.checkpoint()
}

// dueCheckpoint returns the checkpoint that the running epoch must send although it has no event, or nil.
func (n *normalizeState) dueCheckpoint() *codecs.Checkpoint {
	now := n.cfg.Now()
	if len(n.running.events) > 0 {
		n.active.Store(n.topicID)
		n.checkpointed, n.checkpointedAt = n.next, now
		return nil
	}
	if n.next == n.checkpointed || now.Sub(n.checkpointedAt) < checkpointDelay || n.active.Load() != n.topicID {
		// Before the first event nothing is sent: a record in an empty input would start the
		// period in which an initial snapshot may arrive (see Settings.CanForget).
		return nil
	}
	n.checkpointed, n.checkpointedAt = n.next, now
	return n.linkedCheckpoint()
}
