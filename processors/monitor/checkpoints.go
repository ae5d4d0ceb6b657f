package monitor

import (
	"cmp"
	"slices"
	"time"

	"deliverystat/codecs/stored"
	"deliverystat/kafka"
	"deliverystat/kafka/exactlyonce"
	"deliverystat/model"
	"deliverystat/processors/records"
)

// The offsets of a source's consumer group can be reset, and they expire. To know what was missed
// then, each epoch of a source sends its offset along with its last events, and latest-delivery
// keeps the greatest ones in its checkpoint rows. A topic of their own would need new ACLs, and a record
// per epoch would double a quiet input.

const (
	// These bound what other producers of the input can make a checkpoint row hold.
	maxCheckpointBytes   = 1000
	maxCheckpointSources = 64
	maxCheckpointOffsets = 20_000
)

// checkpointOf returns the checkpoint that a record of the input carries, or nil.
func checkpointOf(r *kafka.Record) *model.SourceCheckpoint {
	if len(r.Headers) == 0 {
		return nil
	}
	h := r.Headers[len(r.Headers)-1]
	if string(h.Key) != records.HeaderSourceCheckpoint || len(h.Value) > maxCheckpointBytes {
		return nil
	}
	c, err := stored.ReadSourceCheckpoint(h.Value)
	if err != nil || c.Source == "" {
		return nil // from another producer, and no record may stop the stream
	}
	return c
}

// SourceCheckpoints are the greatest checkpoints of each source in a partition of the input.
type SourceCheckpoints []model.SourceOffsets

// Read applies the checkpoint of the next record of the partition, if it has one.
func (all *SourceCheckpoints) Read(r *kafka.Record) {
	if c := checkpointOf(r); c != nil {
		all.add(c)
	}
}

func (all *SourceCheckpoints) add(c *model.SourceCheckpoint) {
	i := slices.IndexFunc(*all, func(s model.SourceOffsets) bool { return s.Source == c.Source })
	if i < 0 {
		*all = append((*all)[max(0, len(*all)+1-maxCheckpointSources):], model.SourceOffsets{Source: c.Source})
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
		s.Partitions = slices.Insert(s.Partitions, at, model.PartitionOffset{Partition: c.Partition, Next: c.Next})
	}
}

func findPartition(s *model.SourceOffsets, partition int32) (at int, found bool) {
	return slices.BinarySearchFunc(s.Partitions, partition, func(o model.PartitionOffset, p int32) int { return cmp.Compare(o.Partition, p) })
}

func (all SourceCheckpoints) offsets() (n int) {
	for _, s := range all {
		n += len(s.Partitions)
	}
	return n
}

// clone returns a copy for an epoch.
func (all SourceCheckpoints) clone() []model.SourceOffsets {
	copied := slices.Clone(all)
	for i := range copied {
		copied[i].Partitions = slices.Clone(copied[i].Partitions)
	}
	return copied
}

// consumed returns the sources for a tally. Only those that are not configured need their offsets.
func (all SourceCheckpoints) consumed(configured []string) (sources []model.SourceOffsets) {
	for _, s := range all {
		if slices.Contains(configured, s.Source) {
			s = model.SourceOffsets{Source: s.Source, EventTime: s.EventTime}
		}
		s.Partitions = slices.Clone(s.Partitions)
		sources = append(sources, s)
	}
	return sources
}

// LastRead returns how far a partition of a source was consumed, -1 if that is unknown. recreated
// is true if only a former topic of that name was consumed.
func (all SourceCheckpoints) LastRead(in *exactlyonce.Input, partition int32) (next int64, recreated bool) {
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

// missingLink returns the incident of events that should have preceded a checkpoint, if there are any.
func (all SourceCheckpoints) missingLink(c *model.SourceCheckpoint, now func() time.Time) (model.Incident, bool) {
	for i := range all {
		s := &all[i]
		if at, found := findPartition(s, c.Partition); found && s.Source == c.Source && s.TopicID == c.TopicID && s.Partitions[at].Next < c.Previous {
			from := s.Partitions[at].Next
			return model.Incident{
				Cause: model.CauseTransactionLost, Source: c.Source, Partition: c.Partition,
				From: from, To: c.Previous, Count: c.Previous - from, At: now().UnixNano(),
			}, true
		}
	}
	return model.Incident{}, false
}
