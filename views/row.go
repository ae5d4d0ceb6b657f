package views

import (
	"fmt"
	"slices"

	"deliverystat/codecs"
)

// Row returns the row of a delivery, with its partition and that partition's checkpoint row.
func (d *Deliveries) Row(id string) (row *codecs.Row, partition int32, progress *codecs.Progress, err error) {
	if _, at, found, _ := d.Get(id); found {
		partition = int32(slices.IndexFunc(at.Next, func(next int64) bool { return next >= 0 }))
		row, progress, err = d.read(partition, id)
	}
	if err == nil && (row == nil || progress == nil) {
		err = fmt.Errorf("delivery %q is not in the table", id)
	}
	return row, partition, progress, err
}
