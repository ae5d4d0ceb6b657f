package reread

import (
	"context"
	"errors"
	"fmt"

	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
)

// findPositions returns the checkpoint row up to which each partition of the table will be read. The error is a
// *table.UnavailableError if the endings of such a row cannot be read.
func (r *run) findPositions(ctx context.Context) ([]*model.CheckpointRow, error) {
	rows := make([]*model.CheckpointRow, len(r.sent))
	for p := range int32(len(rows)) {
		at, err := table.Newest(ctx, r.table.Client, r.table.Topics.DeliveryTable, p)
		if err != nil {
			return nil, err
		}
		if _, err := r.endings(p).Find(ctx, at.Checkpoint); err != nil {
			return nil, err
		}
		rows[p] = at.Checkpoint
		r.collection.positions = append(r.collection.positions, at)
	}
	return rows, nil
}

// collectTable adds the table's rows and endings (the records of evicted deliveries) to the collection. spans are
// the records that the run will read afterwards.
func (r *run) collectTable(ctx context.Context, spans []kafka.Span) error {
	if r.selects() {
		if err := r.selectDeliveries(ctx, spans); err != nil {
			return err
		}
	}
	for p := range int32(len(r.sent)) {
		r.Progress("reading the table: partition %d of %d", p+1, len(r.sent))
		if err := r.collectPartition(ctx, p); err != nil {
			return err
		}
	}
	return nil
}

func (r *run) collectPartition(ctx context.Context, p int32) error {
	c := r.collection
	withRow, err := c.selectRows(ctx, p)
	if err != nil {
		return err
	}
	err = r.endings(p).Advance(ctx, c.rows[p], func(id string, value []byte) error {
		if c.selected != nil && withRow.has(id) { // an empty replacement merges the two
			c.selected.add(id)
		}
		c.selectStored(&delivery{unit: unit{p, id}, ending: value})
		c.add(unit{p, id}, &entry{kind: endingEntry, value: value})
		return c.err
	})
	// These endings were readable when the run began. If the cause is another one, the next run names it.
	if errors.As(err, new(*table.UnavailableError)) {
		return fmt.Errorf("reading %s/%d: %w", r.table.Topics.Endings, p, table.ErrCompacted)
	}
	if err != nil {
		return err
	}
	return c.positions[p].Read(ctx, func(record *kafka.Record) error {
		c.add(unit{p, string(record.Key)}, &entry{kind: rowEntry, value: record.Value})
		return c.err
	})
}

// selectRows applies [collection.selectStored] to a partition, unless all deliveries are collected. It returns the
// deliveries of which the log has a row.
func (c *collection) selectRows(ctx context.Context, p int32) (*selection, error) {
	if c.selected == nil {
		return nil, nil //nolint:nilnil // all deliveries
	}
	withRow := newSelection()
	return withRow, c.positions[p].Read(ctx, func(record *kafka.Record) error {
		if id := string(record.Key); record.Value != nil {
			withRow.add(id)
			c.selectStored(&delivery{unit: unit{p, id}, row: record.Value})
		}
		return nil
	})
}

func (r *run) endings(partition int32) *table.EndingsReader {
	return table.NewEndingsReader(r.table.Client, r.table.Topics.Endings, partition)
}
