package views

import "context"

// WithIndex lets a test change the table in the middle of a query.
func (d *Deliveries) WithIndex(ctx context.Context, query func() (string, bool)) (string, bool) {
	return withIndex(ctx, d, query)
}

// ExpectedRows returns the number of rows for which the index of a partition reserves room.
func (d *Deliveries) ExpectedRows(partition int32, estimate int) int {
	return d.expectedRows(partition, estimate)
}
