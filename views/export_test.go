package views

import "context"

// WithIndex lets a test change the table in the middle of a query.
func (d *Deliveries) WithIndex(ctx context.Context, query func() (string, bool)) (string, bool) {
	return withIndex(ctx, d, query)
}
