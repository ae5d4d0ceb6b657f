package audit

import (
	"fmt"
	"maps"

	"deliverystat/codecs"
	"deliverystat/internal/counting"
	"deliverystat/processors"
)

// DeliveryTable has the rows of one partition of the table latest-delivery at a target
// position. It is built by applying the log of the table up to the last checkpoint row with that
// position. See [NewDeliveryTable].
type DeliveryTable struct {
	target     int64
	rows       map[string][]byte
	pending    map[string][]byte // rows after the last checkpoint row; nil is a tombstone
	checkpoint *codecs.Progress  // the last one up to the target
	beyond     bool              // there was a checkpoint row beyond the target

	topicID     string // of the input in the last checkpoint row
	formerInput bool   // an earlier checkpoint row had another topic ID
}

// NewDeliveryTable returns an empty table with a target position.
func NewDeliveryTable(target int64) *DeliveryTable {
	return &DeliveryTable{target: target, rows: map[string][]byte{}, pending: map[string][]byte{}}
}

// Apply applies the next row of the log; a nil value is a tombstone. It ignores rows that
// lead beyond the target. The table keeps value.
func (t *DeliveryTable) Apply(key string, value []byte) error {
	if key != codecs.ProgressKey {
		t.pending[key] = value
		return nil
	}
	checkpoint, err := codecs.ReadProgress(value)
	if err != nil {
		return fmt.Errorf("reading checkpoint row: %w", err)
	}
	if t.topicID != "" && t.topicID != checkpoint.TopicID { // positions begin again
		t.beyond, t.checkpoint, t.formerInput = false, nil, true
	}
	t.topicID = checkpoint.TopicID
	if t.beyond || checkpoint.Position > t.target {
		t.beyond = true // the pending rows belong to that position
		return nil
	}
	t.checkpoint = checkpoint
	applyRows(t.rows, t.pending)
	return nil
}

// Reached reports whether the table is at its target. More rows of the same position may
// follow, because some tombstones are written later.
func (t *DeliveryTable) Reached() bool {
	return t.checkpoint != nil && t.checkpoint.Position == t.target
}

// Missed reports whether the log has no checkpoint row with the target position.
func (t *DeliveryTable) Missed() bool { return t.beyond && !t.Reached() }

// Progress returns the last checkpoint row up to the target, or nil.
func (t *DeliveryTable) Progress() *codecs.Progress { return t.checkpoint }

// recreated reports whether rows may stem from a former topic of the input's name. Older releases
// do not record that, but their log shows it until it is compacted.
func (t *DeliveryTable) recreated() bool {
	return t.formerInput || counting.ValueOf(t.checkpoint.Described, codecs.FormerInput) != ""
}

// Value returns the row of key, or nil.
func (t *DeliveryTable) Value(key string) []byte { return t.rows[key] }

// Recount counts the rows with the given settings.
func (t *DeliveryTable) Recount(s *processors.Settings) (Counts, error) {
	if t.checkpoint == nil {
		return Counts{}, nil
	}
	scopes, err := processors.Recount(s, processors.StreamTimeOf(t.checkpoint), maps.All(t.rows))
	if err != nil {
		return nil, err
	}
	return countsOf(scopes), nil
}

// applyRows moves the pending rows to rows; a nil value is a tombstone.
func applyRows(rows, pending map[string][]byte) {
	for key, value := range pending {
		if value == nil {
			delete(rows, key)
		} else {
			rows[key] = value
		}
	}
	clear(pending)
}
