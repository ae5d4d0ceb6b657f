package reconcile

import (
	"context"

	"deliverystat/internal/memory"
	"deliverystat/operations/repair/corrections"
)

// RunAttributesWithoutMemory is the last step of [Run], after the earlier steps have used up the memory.
func RunAttributesWithoutMemory(ctx context.Context, table *corrections.Table, export *corrections.File, o Options) (*AttributeReport, error) {
	r := &run{Options: o, table: table, ledger: newLedger(table.Settings, export)}
	r.ledger.configure(&o)
	r.asOf = o.asOf(r.ledger.newest)
	if err := r.catchUp(ctx); err != nil {
		return nil, err
	}
	report := r.comparer().report(table.Position())
	table.Memory = &memory.Budget{Limit: 1, Source: "GOMEMLIMIT"}
	err := r.reconcileAttributes(ctx, report)
	return report.Attributes, err
}
