package backfill

import (
	"maps"
	"slices"

	"deliverystat/cmd/internal/corrections"
)

// warnOfOtherIDs adds a warning if the file seems to have the table's live deliveries under other IDs. That is no
// reason to refuse the file, because the history of a former system looks alike.
func (p *plan) warnOfOtherIDs() {
	m := &corrections.Mismatch{Total: len(p.absent)}
	for _, id := range slices.Sorted(maps.Keys(p.absent)) {
		m.Absent = append(m.Absent, p.absent[id])
	}
	for i, d := range p.deliveries {
		last := &d.rows[len(d.rows)-1]
		switch {
		case p.settings.Lifecycle.Terminal(last.Status):
		case p.inTable(int32(i)):
			m.Total++
		default:
			m.Added = append(m.Added, corrections.Unmatched{ID: last.ID(), Status: last.Status, At: last.OccurredAt})
		}
	}
	if m.ShowsOtherIDs() {
		p.report.warning = m.String() + "; those deliveries then count twice, until deliverystat remove gets the file's IDs"
	}
}
