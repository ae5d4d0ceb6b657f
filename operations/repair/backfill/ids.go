package backfill

import (
	"maps"
	"slices"
	"strings"

	"deliverystat/internal/memory"
	"deliverystat/model"
	"deliverystat/operations/repair/corrections"
)

// budgetPerAbsent is how many bytes of the memory limit allow one absent delivery. The delivery takes a small part of
// them, and the file needs the rest.
const budgetPerAbsent = 2000

// absentDeliveries are the table's deliveries with a live status that the file lacks. They only serve a warning, so they
// are dropped if they outgrow their share of the memory. Otherwise, a large table would prevent the smallest import.
type absentDeliveries struct {
	byID   map[string]corrections.Unmatched // nil once they are dropped
	budget *memory.Budget                   // may be nil
}

func (a *absentDeliveries) add(id string, row *model.Row) {
	if a.byID == nil {
		return
	}
	id = strings.Clone(id)
	a.byID[id] = corrections.Unmatched{ID: id, Status: row.Latest.Status, At: row.Latest.OccurredAt}
	if a.budget != nil && int64(len(a.byID))*budgetPerAbsent > a.budget.Limit {
		a.byID = nil
	}
}

// warnOfOtherIDs adds a warning if the file seems to have the table's live deliveries under other IDs. That is no
// reason to refuse the file, because the history of a former system looks alike.
func (p *plan) warnOfOtherIDs() {
	if p.absent.byID == nil {
		p.report.notes = append(p.report.notes, "not checked whether the table has the file's deliveries under other IDs; "+
			"that check needs a memory limit of 2 GB per million live deliveries")
		return
	}
	m := &corrections.Mismatch{Total: len(p.absent.byID)}
	for _, id := range slices.Sorted(maps.Keys(p.absent.byID)) {
		m.Absent = append(m.Absent, p.absent.byID[id])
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
