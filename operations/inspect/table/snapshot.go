package table

import (
	"bytes"
	"context"
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"

	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/kafka"
	"deliverystat/model"
)

// Load passes the keys and values of a partition to apply, from the start of the log. apply may keep the values.
// done is as for [kafka.ReadLog].
func Load(ctx context.Context, log *kafka.Log, apply func(key string, value []byte) error, done func() bool) error {
	// Without a clone, each row would keep all records of its batch in memory.
	_, err := kafka.ReadLog(ctx, log, 0, func(r *kafka.Record) error { return apply(string(r.Key), bytes.Clone(r.Value)) }, done)
	return readError(log, err)
}

// Epoch has the rows that follow the last checkpoint row, by key. A nil value is a tombstone.
type Epoch map[string][]byte

// MoveTo applies the epoch to rows, and empties the epoch.
func (e *Epoch) MoveTo(rows map[string][]byte) {
	for key, value := range *e {
		if value == nil {
			delete(rows, key)
		} else {
			rows[key] = value
		}
	}
	*e = Epoch{} // a cleared map keeps its size, and each later epoch would take as long as the largest one
}

// Snapshot has the rows of one partition at the last checkpoint row up to a position of the input.
type Snapshot struct {
	Target     int64 // the position
	Excess     int64 // if it is not 0, it selects among the epochs of a truncated input, which all have one position
	Rows       map[string][]byte
	Checkpoint *model.CheckpointRow // nil if there is none up to the target
	// Standing means that the position has stood still at the target, because the input was truncated. The target
	// alone does not identify the rows then.
	Standing bool

	pending     Epoch
	beyond      bool   // there was a checkpoint row beyond the target
	topicID     string // of the input in the last checkpoint row
	formerInput bool   // an earlier checkpoint row had another topic ID
}

// NewSnapshot returns an empty snapshot with a target position.
func NewSnapshot(target int64) *Snapshot {
	return &Snapshot{Target: target, Rows: map[string][]byte{}, pending: Epoch{}}
}

// Apply applies the next record of the log; a nil value is a tombstone. It ignores the epochs that lead beyond
// the target. The snapshot keeps value.
func (s *Snapshot) Apply(key string, value []byte) error {
	if key != model.CheckpointRowKey {
		s.addRow([]byte(key), value)
		return nil
	}
	checkpoint, err := stored.ReadCheckpointRow(value)
	if err != nil {
		return fmt.Errorf("reading checkpoint row: %w", err)
	}
	s.endEpoch(checkpoint)
	return nil
}

// Load applies a partition until the snapshot has reached or missed its target. In steady traffic, checkpoint rows
// are most of the newest bytes, so Load decodes only the position of those before the target.
func (s *Snapshot) Load(ctx context.Context, log *kafka.Log) error {
	apply := func(r *kafka.Record) error {
		if !isCheckpoint(r) {
			s.addRow(r.Key, bytes.Clone(r.Value))
			return nil
		}
		head, err := stored.ReadCheckpointRow(upToPosition(r.Value))
		if err != nil || head.Position == s.Target {
			return s.Apply(model.CheckpointRowKey, bytes.Clone(r.Value))
		}
		s.endEpoch(head)
		return nil
	}
	_, err := kafka.ReadLog(ctx, log, 0, apply, func() bool { return s.Reached() || s.Missed() })
	return readError(log, err)
}

// positionField is the number of Progress.position in deliverystat.proto. The version and the topic ID have lower ones.
const positionField = 4

// upToPosition cuts a checkpoint row after its position. Stored rows have the fields in the order of their numbers.
func upToPosition(row []byte) []byte {
	for end := 0; ; {
		field, _, size := protowire.ConsumeField(row[end:])
		if size < 0 {
			return row
		}
		end += size
		if field == positionField {
			return row[:end]
		}
	}
}

func (s *Snapshot) addRow(key, value []byte) {
	// Compaction removes old checkpoint rows, so a week of tombstones looks like one epoch. Hardly any has a row left.
	if value == nil && s.Rows[string(key)] == nil {
		delete(s.pending, string(key))
		return
	}
	s.pending[string(key)] = value
}

func (s *Snapshot) endEpoch(checkpoint *model.CheckpointRow) {
	if s.topicID != "" && s.topicID != checkpoint.TopicID { // positions begin again
		s.beyond, s.Checkpoint, s.formerInput = false, nil, true
	}
	s.topicID = checkpoint.TopicID
	if s.beyond || checkpoint.Position > s.Target {
		s.beyond = true // the pending rows belong to that position
		return
	}
	s.Standing = s.Standing || checkpoint.Position == s.Target && checkpoint.Excess > 0
	if s.Excess != 0 && s.Reached() && checkpoint.Excess != s.Excess {
		return // the rows stay pending, because a second truncation can lead to the same excess again
	}
	s.Checkpoint = checkpoint
	s.pending.MoveTo(s.Rows)
}

// Reached reports whether the snapshot is at its target. More epochs of the same position may follow, because
// some tombstones are written later.
func (s *Snapshot) Reached() bool {
	atPosition := s.Checkpoint != nil && s.Checkpoint.Position == s.Target
	return atPosition && (s.Excess == 0 || s.Checkpoint.Excess == s.Excess)
}

// Missed reports whether the log has no checkpoint row with the target position.
func (s *Snapshot) Missed() bool { return s.beyond && !s.Reached() }

// InputRecreated reports whether rows may stem from a former topic of the input's name. A stored checkpoint
// row may lack that entry, but the log shows it until it is compacted.
func (s *Snapshot) InputRecreated() bool {
	return s.formerInput || counting.ValueOf(s.Checkpoint.Described, model.FormerInput) != ""
}
