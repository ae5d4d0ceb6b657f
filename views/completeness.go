package views

import (
	"context"
	"time"

	"deliverystat/codecs/stored"
	"deliverystat/internal/backoff"
	"deliverystat/model"
)

// A replica can restore a table that has lost rows while the owner of the partition still has them on
// its disk. The counts are right then, and only this replica's deliveries are incomplete.

// recountInterval is how often the rows of an incomplete partition are counted again.
const recountInterval = 30 * time.Second

// rowCount is the number of rows that a scan found, and the number in its checkpoint row.
type rowCount struct{ found, committed int64 }

func (c *rowCount) add(key string, value []byte) {
	if key != model.CheckpointRowKey {
		c.found++
	} else if checkpoint, err := stored.ReadCheckpointRow(value); err == nil { // readers report an invalid one
		c.committed = checkpoint.Rows
	}
}

// noteRows records the result of a complete scan.
func (d *Deliveries) noteRows(partition int32, c rowCount) {
	if c.found >= c.committed {
		d.missing.Delete(partition)
	} else if _, known := d.missing.Swap(partition, c.committed-c.found); !known {
		d.cfg.Logger.Error("the table has lost rows; deliveries are incomplete", "partition", partition, "rows", c.committed-c.found)
	}
}

// recountIncomplete notices when missing rows are written again or evicted, until ctx ends.
func (d *Deliveries) recountIncomplete(ctx context.Context) {
	for backoff.Tick(ctx, recountInterval) == nil {
		for partition := range d.missing.Range {
			var c rowCount
			_, rows, failed := d.table.Rows(partition.(int32), func() {})
			for key, value := range rows {
				if c.add(key, value); ctx.Err() != nil {
					return
				}
			}
			if failed() == nil && d.table.Recovered() {
				d.noteRows(partition.(int32), c)
			}
		}
	}
}
