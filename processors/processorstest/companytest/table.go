package companytest

import (
	"slices"
	"strings"
	"time"
)

// Row is the state of a delivery at some time.
type Row struct {
	*Delivery

	Status    string    // the name in the counts
	Since     time.Time // the last status change
	UpdatedAt time.Time // the last change of any kind
	ClosedAt  time.Time // zero while the delivery is live
}

// Table has one row per delivery. It abandons no delivery, however old.
type Table []Row

func (w *World) row(d *Delivery, step Step) Row {
	row := Row{Delivery: d, Status: step.Status, Since: step.At, UpdatedAt: step.At}
	if slices.Contains(w.Terminal, step.Status) {
		row.ClosedAt = step.At
	}
	if step.Status == Refunded {
		row.ClosedAt = d.Steps[len(d.Steps)-2].At
	}
	return row
}

// Database returns the company's table at a time.
func (w *World) Database(at time.Time) (table Table) {
	for _, d := range w.Deliveries {
		step, exists := d.Steps.At(at)
		isDeleted := !d.DeletedAt.IsZero() && !d.DeletedAt.After(at)
		if !exists || isDeleted {
			continue
		}
		row := w.row(d, step)
		if d.TouchedAt.After(step.At) && !d.TouchedAt.After(at) {
			row.UpdatedAt = d.TouchedAt
		}
		table = append(table, row)
	}
	return table
}

// Published returns the table that follows from some records alone, such as those of [World.History].
func (w *World) Published(records []Record) (table Table) {
	journeys := map[*Delivery]Journey{}
	for _, r := range records {
		journeys[r.Delivery] = append(journeys[r.Delivery], r.Step)
	}
	for _, d := range w.Deliveries {
		steps := journeys[d]
		if len(steps) == 0 {
			continue
		}
		slices.SortFunc(steps, func(a, b Step) int { return a.At.Compare(b.At) })
		row := w.row(d, steps[len(steps)-1])
		changes := slices.CompactFunc(steps, func(a, b Step) bool { return a.Status == b.Status })
		row.Since = changes[len(changes)-1].At
		table = append(table, row)
	}
	return table
}

// Where returns the rows for which keep returns true.
func (t Table) Where(keep func(Row) bool) Table {
	return slices.DeleteFunc(slices.Clone(t), func(r Row) bool { return !keep(r) })
}

// Live returns the rows that are not closed.
func (t Table) Live() Table { return t.Where(func(r Row) bool { return r.ClosedAt.IsZero() }) }

// Counts returns the number of rows in each status that has any.
func (t Table) Counts() map[string]int {
	counts := map[string]int{}
	for _, r := range t {
		counts[r.Status]++
	}
	return counts
}

// CSV returns an export of a table, with the company's status words and with times in UTC.
func (c *Company) CSV(t Table) string {
	lines := []string{"delivery_id,status,region,store_id,occurred_at,updated_at,closed_at,promised_by"}
	for _, r := range t {
		cells := []string{r.ID, c.Word(r.Status), r.Region, r.Store}
		for _, at := range []time.Time{r.Since, r.UpdatedAt, r.ClosedAt, r.PromisedBy} {
			cell := ""
			if !at.IsZero() {
				cell = at.UTC().Format(time.RFC3339)
			}
			cells = append(cells, cell)
		}
		lines = append(lines, strings.Join(cells, ","))
	}
	return strings.Join(lines, "\n") + "\n"
}
