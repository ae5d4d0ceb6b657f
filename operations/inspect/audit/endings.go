package audit

import (
	"context"
	"errors"
	"slices"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
)

// Ending is what a partition remembers of an evicted delivery.
type Ending struct {
	Status   model.Status
	ClosedAt int64
	Until    int64 // it is remembered at least until stream time reaches this
}

// endingOf returns nil unless row, which may be an ending, has a terminal status and is within the reach.
func endingOf(s *counting.Settings, row *model.Row, at counting.StreamTime) *Ending {
	if row == nil || !s.Lifecycle.Terminal(row.Latest.Status) || s.RememberedFrom(row) <= at.Reach || s.RowState(row, at).Removed {
		return nil
	}
	return &Ending{row.Latest.Status, s.RowState(row, at).ClosedAt, s.RememberedFrom(row) + int64(s.RememberEndings)}
}

func (s *Source) endings(partition int32) *table.EndingsReader {
	return table.NewEndingsReader(s.Client, s.Topics.Endings, partition)
}

// endingsError marks an error that the operator must repair.
func endingsError(err error) error {
	if _, unavailable := errors.AsType[*table.UnavailableError](err); unavailable {
		return &table.UnusableError{Err: err}
	}
	return err
}

// hasEndings reports whether any partition has evicted a delivery with an ending.
func (r *Recounted) hasEndings() bool {
	return slices.ContainsFunc(r.tables, func(t *table.Snapshot) bool {
		return t.Checkpoint.Endings.Generation > 0 && t.Checkpoint.Endings.Until != model.None
	})
}

// collectEndings reads the endings that set wants, and those of the deliveries in the sources. That takes one more pass
// over the sources. set may be nil.
func (s *Source) collectEndings(ctx context.Context, set *endingSet, rows *Recounted, sources *consumed) error {
	if set == nil {
		return nil
	}
	if err := s.readSources(ctx, rows.Settings[0], sources, func(_ *kafka.Record, d *input.Decoded) error {
		if d.Outcome == input.IsEvent {
			set.want(d.Event.DeliveryID)
		}
		return nil
	}); err != nil {
		return err
	}
	return endingsError(inParallel(ctx, len(rows.tables), func(ctx context.Context, p int) error {
		return s.endings(int32(p)).Advance(ctx, rows.tables[p].Checkpoint, func(id string, value []byte) error {
			set.add(int32(p), id, value)
			return nil
		})
	}))
}

// deliveryIn returns the row and the ending of a delivery; see [table.Delivery]. ending is its stored value, or nil.
func deliveryIn(t *table.Snapshot, s *counting.Settings, id string, ending []byte) (_, _ *model.Row, _ error) {
	return table.Delivery(s, t.Checkpoint, table.Stored{ID: id, Row: t.Rows[id], Ending: ending})
}
