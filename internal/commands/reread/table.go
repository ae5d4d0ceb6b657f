package reread

import (
	"context"
	"fmt"

	"deliverystat/codecs"
	"deliverystat/internal/kafkaio/endingslog"
	"deliverystat/internal/kafkaio/tablelog"
	"deliverystat/processors/kafka"
)

// readTable adds the rows and the endings to the collection, and returns the checkpoint rows that they belong to.
func (r *run) readTable(ctx context.Context, c *collection) ([]*codecs.Progress, error) {
	rows := make([]*codecs.Progress, len(r.sent))
	for p := range int32(len(rows)) {
		r.Progress("reading the table: partition %d of %d", p+1, len(rows))
		log, atCheckpoint := &kafka.Log{Client: r.table.Client, Topic: r.table.Topics.DeliveryTable, Partition: p}, false
		if _, err := tablelog.Read(ctx, log, 0, func(record *kafka.Record) (err error) {
			if atCheckpoint = string(record.Key) == codecs.ProgressKey; atCheckpoint {
				rows[p], err = codecs.ReadProgress(record.Value)
				return err
			}
			c.add(unit{p, string(record.Key)}, &entry{kind: rowEntry, value: record.Value})
			return c.err
		}, func() bool { return atCheckpoint }); err != nil {
			return nil, fmt.Errorf("reading %s/%d: %w", log.Topic, p, err)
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
