package table

import (
	"bytes"
	"context"
	"fmt"

	"deliverystat/codecs"
	"deliverystat/internal/counting"
	"deliverystat/processors/kafka"
)

// Load passes the keys and values of a partition to apply, from the start of the log. apply may keep the values.
// done is as for [ReadLog].
func Load(ctx context.Context, log *kafka.Log, apply func(key string, value []byte) error, done func() bool) error {
	// Without a clone, each row would keep all records of its batch in memory.
	_, err := ReadLog(ctx, log, 0, func(r *kafka.Record) error { return apply(string(r.Key), bytes.Clone(r.Value)) }, done)
	if err != nil {
		return fmt.Errorf("reading %s/%d: %w", log.Topic, log.Partition, err)
	}
	return nil
}

// Epoch has the rows that follow the last checkpoint row, by key. A nil value is a tombstone.
type Epoch map[string][]byte

// MoveTo applies the epoch to rows, and empties the epoch.
func (e Epoch) MoveTo(rows map[string][]byte) {
	for key, value := range e {
		if value == nil {
			delete(rows, key)
		} else {
			rows[key] = value
		}
	}
	clear(e)
}

// Snapshot has the rows of one partition at the last checkpoint row up to a position of the input.
type Snapshot struct {
	Target     int64 // the position
	Rows       map[string][]byte
	Checkpoint *codecs.Progress // nil if there is none up to the target

	pending     Epoch
	beyond      bool   // there was a checkpoint row beyond the target
	topicID     string // of the input in the last checkpoint row
	formerInput bool   // an earlier checkpoint row had another topic ID
}

// NewSnapshot returns an empty snapshot with a target position.
func NewSnapshot(target int64) Snapshot {
	return Snapshot{Target: target, Rows: map[string][]byte{}, pending: Epoch{}}
}

// Apply applies the next record of the log; a nil value is a tombstone. It ignores the epochs that lead beyond
// the target. The snapshot keeps value.
func (s *Snapshot) Apply(key string, value []byte) error {
	if key != codecs.ProgressKey {
		s.pending[key] = value
		return nil
	}
	checkpoint, err := codecs.ReadProgress(value)
	if err != nil {
		return fmt.Errorf("reading checkpoint row: %w", err)
	}
	if s.topicID != "" && s.topicID != checkpoint.TopicID { // positions begin again
		s.beyond, s.Checkpoint, s.formerInput = false, nil, true
	}
	s.topicID = checkpoint.TopicID
	if s.beyond || checkpoint.Position > s.Target {
		s.beyond = true // the pending rows belong to that position
		return nil
	}
	s.Checkpoint = checkpoint
	s.pending.MoveTo(s.Rows)
	return nil
}

// Reached reports whether the snapshot is at its target. More epochs of the same position may follow, because
// some tombstones are written later.
func (s *Snapshot) Reached() bool { return s.Checkpoint != nil && s.Checkpoint.Position == s.Target }

// Missed reports whether the log has no checkpoint row with the target position.
func (s *Snapshot) Missed() bool { return s.beyond && !s.Reached() }

// InputRecreated reports whether rows may stem from a former topic of the input's name. Older releases
// do not record that, but their log shows it until it is compacted.
func (s *Snapshot) InputRecreated() bool {
	return s.formerInput || counting.ValueOf(s.Checkpoint.Described, codecs.FormerInput) != ""
}
