package table

import (
	"fmt"

	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/model"
)

// Stored is what the table and the endings topic hold for one delivery.
type Stored struct {
	ID          string
	Row, Ending []byte // empty if there is no record, or a tombstone
}

// Delivery returns the row and the ending that the processor would find at a checkpoint row. Either may be nil,
// and both may point into the stored values. An ending is nil if it has expired, or is of another generation.
// The error names the delivery, and wraps that of the decoding.
//
// A processor can write the tombstone of an evicted row several epochs after the eviction. Delivery returns the same
// before and after that epoch.
func Delivery(s *counting.Settings, checkpoint *model.CheckpointRow, values Stored) (row, ending *model.Row, err error) {
	if len(values.Row) > 0 {
		row, err = s.ReadRow(&stored.RowBuffer{}, values.Row)
		if err != nil {
			return nil, nil, fmt.Errorf("reading the row of %q: %w", values.ID, err)
		}
	}
	return settle(s, checkpoint, values, row)
}

// Known reports whether the processor still knows the delivery of a stored row at a checkpoint row: by that row, or by
// the ending that the row leaves. A reader that sees one row at a time must treat any other row as its tombstone.
func Known(s *counting.Settings, checkpoint *model.CheckpointRow, id string, row *model.Row) (bool, error) {
	// The ending of a simple row has the row's latest event, so it need not be built to see that it is within the reach.
	simple := row != nil && row.History == "" && row.Corrections == ""
	leavesEnding := simple && s.Lifecycle.Terminal(row.Latest.Status)
	if leavesEnding && row.Latest.OccurredAt > checkpoint.Endings.Reach {
		return true, nil
	}
	row, ending, err := settle(s, checkpoint, Stored{ID: id}, row)
	return row != nil || ending != nil, err
}

// settle is Delivery for a row that is decoded already, or nil.
func settle(s *counting.Settings, checkpoint *model.CheckpointRow, values Stored, row *model.Row) (_, ending *model.Row, err error) {
	decode := func(value []byte) (*model.Row, error) {
		if len(value) == 0 { // most deliveries have no ending, and need no codec
			return nil, nil
		}
		return s.NewEndingCodec().Decode(value, checkpoint.Endings.Generation, checkpoint.Endings.Reach)
	}
	if ending, err = decode(values.Ending); err == nil && row != nil {
		if state := s.RowState(row, counting.StreamTimeOf(checkpoint)); state.Evicted {
			if s.LeavesEnding(state) { // the new ending overwrites the stored one, even if the new one has expired
				history := s.NewEndingCodec().Append(nil, s.Recall(row, ending))
				ending, err = decode(stored.AppendEnding(nil, checkpoint.Endings.Generation, history))
			}
			row = nil
		}
	}
	if err != nil {
		return nil, nil, fmt.Errorf("reading the ending of %q: %w", values.ID, err)
	}
	return row, ending, nil
}
