package reread

import (
	"context"
	"fmt"

	"deliverystat/codecs"
	"deliverystat/internal/kafkaio/endingslog"
	"deliverystat/processors/kafka"
)

// readTable adds the rows and the endings to the collection, and returns the checkpoint rows that they belong to.
func (r *run) readTable(ctx context.Context, c *collection) ([]*codecs.Progress, error) {
	rows := make([]*codecs.Progress, len(r.sent))
	for p := range int32(len(rows)) {
		r.Progress("reading the table: partition %d of %d", p+1, len(rows))
		if _, err := r.table.ReadPartition(ctx, p, 0, &rows[p], func(record *kafka.Record) error {
			c.add(unit{p, string(record.Key)}, &entry{kind: rowEntry, value: record.Value})
			return c.err
		}); err != nil {
			return nil, fmt.Errorf("reading %s/%d: %w", r.table.Topics.DeliveryTable, p, err)
		}
		if err := endingslog.NewReader(r.table.Client, r.table.Topics.Endings, p).Advance(ctx, rows[p], func(id string, value []byte) error {
			c.add(unit{p, id}, &entry{kind: endingEntry, value: value})
			return c.err
		}); err != nil {
			return nil, err
		}
	}
	return rows, nil
}
