package reconcile

import (
	"slices"

	"deliverystat/codecs"
	"deliverystat/internal/commands/corrections"
	"deliverystat/internal/domain/counting"
	"deliverystat/processors"
)

// choose picks the row to compare among several with one ID: the latest of the ID's current delivery. The
// counting rules say where that begins.
func (l *ledger) choose(i int32, rows []corrections.Row) {
	var merged *codecs.Row
	for _, row := range rows {
		e := row.Event()
		e.OccurredAt = exportedClosing(&row)
		merged = l.settings.Merge(merged, &e, processors.NewStreamTime()).Row
	}
	rows = slices.DeleteFunc(rows, func(r corrections.Row) bool { return exportedClosing(&r) < merged.OpenedAt() })
	l.exported[i] = slices.MaxFunc(rows, func(a, b corrections.Row) int {
		return l.settings.Compare(new(processors.KeyOf(new(a.Event()))), new(processors.KeyOf(new(b.Event()))))
	})
	e := &l.exported[i]
	rows = slices.DeleteFunc(rows, func(r corrections.Row) bool { return exportedClosing(&r) <= l.reuse.ReusableAfter(exportedClosing(e)) })
	if delete(l.later, e.ID()); len(rows) > 0 && l.settings.Lifecycle.Terminal(e.Status) && !counting.Legacy(l.settings.Rules) {
		l.later[e.ID()] = rows
	}
}

// followReuse chooses again if the table has seen the start of a new delivery. An export with one row per
// delivery lacks that as soon as the delivery has left its first status.
func (l *ledger) followReuse(i int32) {
	e := &l.exported[i]
	if later := l.later[e.ID()]; later != nil && l.tableRow[i].opened > l.reuse.ReusableAfter(exportedClosing(e)) {
		l.choose(i, later)
	}
}
