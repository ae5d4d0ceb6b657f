package views

import (
	"fmt"
	"slices"

	"deliverystat/codecs"
)

// LatestEvent returns the order key of a delivery's latest event, and the partition of its row.
func (d *Deliveries) LatestEvent(id string) (key codecs.OrderKey, partition int32, err error) {
	if _, at, found, _ := d.Get(id); found {
		partition = int32(slices.IndexFunc(at.Next, func(next int64) bool { return next >= 0 }))
		row, _, err := d.read(partition, id)
		if err != nil {
			return key, 0, err
		}
		if row != nil {
			return row.Winner, partition, nil
		}
	}
	return key, 0, fmt.Errorf("delivery %q is not in the table", id)
}
