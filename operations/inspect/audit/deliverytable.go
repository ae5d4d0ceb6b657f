package audit

import (
	"maps"

	"deliverystat/codecs"
	"deliverystat/counting"
	"deliverystat/operations/inspect/table"
	"deliverystat/processors"
)

// DeliveryTable has the rows of one partition of the table latest-delivery at a target
// position. It is built by applying the log of the table up to the last checkpoint row with that
// position. See [NewDeliveryTable].
type DeliveryTable struct {
	snapshot table.Snapshot
}

// NewDeliveryTable returns an empty table with a target position.
func NewDeliveryTable(target int64) *DeliveryTable {
	return &DeliveryTable{snapshot: table.NewSnapshot(target)}
}

// Apply applies the next row of the log; a nil value is a tombstone. It ignores rows that
// lead beyond the target. The table keeps value.
func (t *DeliveryTable) Apply(key string, value []byte) error { return t.snapshot.Apply(key, value) }

// Reached reports whether the table is at its target. More rows of the same position may
// follow, because some tombstones are written later.
func (t *DeliveryTable) Reached() bool { return t.snapshot.Reached() }

// Missed reports whether the log has no checkpoint row with the target position.
func (t *DeliveryTable) Missed() bool { return t.snapshot.Missed() }

// Progress returns the last checkpoint row up to the target, or nil.
func (t *DeliveryTable) Progress() *codecs.Progress { return t.snapshot.Checkpoint }

// Value returns the row of key, or nil.
func (t *DeliveryTable) Value(key string) []byte { return t.snapshot.Rows[key] }

// Recount counts the rows with the given settings.
func (t *DeliveryTable) Recount(s *counting.Settings) (Counts, error) {
	if t.snapshot.Checkpoint == nil {
		return Counts{}, nil
	}
	scopes, err := processors.Recount(s, counting.StreamTimeOf(t.snapshot.Checkpoint), maps.All(t.snapshot.Rows))
	if err != nil {
		return nil, err
	}
	return countsOf(scopes), nil
}
