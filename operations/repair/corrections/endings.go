package corrections

import (
	"context"
	"errors"

	"deliverystat/counting"
	"deliverystat/model"
	"deliverystat/operations/exit"
	"deliverystat/operations/inspect/table"
)

// ReadEndings passes the endings of the wanted deliveries to visit, from where its last call ended up to
// [Table.Position]. The row is nil if the ending was deleted or has expired. wanted is called concurrently.
func (t *Table) ReadEndings(ctx context.Context, wanted func(id string) bool, visit Visitor) error {
	t.endingsRead = true
	return endingsError(t.eachPartition(ctx, func(ctx context.Context, p int32) error {
		return t.endings[p].Advance(ctx, t.checkpoints[p], func(id string, value []byte) error {
			if !wanted(id) || t.PartitionOf(id) != p {
				return nil
			}
			return t.visitEnding(id, p, value, visit)
		})
	}))
}

// endingsError gives the exit code to an error that the operator must repair.
func endingsError(err error) error {
	if _, unavailable := errors.AsType[*table.UnavailableError](err); unavailable {
		return exit.With(exit.Usage, err)
	}
	return err
}

func (t *Table) visitEnding(id string, p int32, value []byte, visit Visitor) error {
	ending, err := t.readEnding(id, p, value)
	if err != nil {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	visit(id, p, ending)
	return nil
}

// readEnding decodes a stored ending. It returns nil unless the table knows the delivery by it.
func (t *Table) readEnding(id string, p int32, value []byte) (*model.Row, error) {
	_, ending, err := table.Delivery(t.Settings, t.checkpoints[p], table.Stored{ID: id, Ending: value})
	if ending != nil && !t.Settings.Lifecycle.Terminal(ending.Latest.Status) {
		ending = nil // it was evicted while its status was terminal, so the table lacks a live delivery
	}
	return ending, err
}

// InputStart returns the time before which a delivery may have ended unseen, because the table was built
// from an input without its oldest records. It is model.None otherwise.
func (t *Table) InputStart() int64 {
	start := int64(model.None)
	for _, c := range t.checkpoints {
		if c != nil {
			start = max(start, counting.SeenFrom(c))
		}
	}
	return start
}
