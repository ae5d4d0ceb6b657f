package corrections

import (
	"context"
	"errors"
	"slices"

	"golang.org/x/sync/errgroup"

	"deliverystat/cmd/internal/exit"
	"deliverystat/codecs"
	"deliverystat/internal/counting"
	"deliverystat/internal/table"
)

// ReadEndings passes the endings of the wanted deliveries to visit, from where its last call ended up to
// [Table.Position]. The row is nil if the ending was deleted or has expired. wanted is called concurrently.
// If partitions are given, only those are read.
func (t *Table) ReadEndings(ctx context.Context, wanted func(id string) bool, visit Visitor, partitions ...int32) error {
	if !t.Settings.HasEndings() {
		return nil
	}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(parallel)
	for p := range int32(len(t.endings)) {
		if len(partitions) == 0 || slices.Contains(partitions, p) {
			group.Go(func() error { return t.readEndings(ctx, p, wanted, visit) })
		}
	}
	err := group.Wait()
	if _, unavailable := errors.AsType[*table.UnavailableError](err); unavailable {
		return exit.With(exit.Usage, err)
	}
	return err
}

func (t *Table) readEndings(ctx context.Context, p int32, wanted func(id string) bool, visit Visitor) error {
	return t.endings[p].Advance(ctx, t.checkpoints[p], func(id string, value []byte) error {
		if !wanted(id) || t.PartitionOf(id) != p {
			return nil
		}
		_, ending, err := table.Delivery(t.rules, t.checkpoints[p], table.Stored{ID: id, Ending: value})
		if err != nil {
			return err
		}
		if ending != nil && !t.Settings.Lifecycle.Terminal(ending.Winner.Status) {
			ending = nil // it was evicted while its status was terminal, so the table lacks a live delivery
		}
		t.mu.Lock()
		defer t.mu.Unlock()
		visit(id, p, ending)
		return nil
	})
}

// InputStart returns the time before which a delivery may have ended unseen, because the table was built
// from an input without its oldest records. It is codecs.None otherwise.
func (t *Table) InputStart() int64 {
	start := int64(codecs.None)
	for _, c := range t.checkpoints {
		if c != nil && t.Settings.HasEndings() {
			start = max(start, counting.SeenFrom(c))
		}
	}
	return start
}
