package reconcile

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"deliverystat/cmd/internal/corrections"
	"deliverystat/codecs"
	"deliverystat/processors"
)

// This file decides what an export proves besides the status of its rows.

// few is how many deliveries can be absent or changed without any suspicion about the export.
const few = 10

// tolerance is by how much two systems may stamp the same closing differently.
func (c *comparer) tolerance() int64 { return int64(max(time.Minute, c.inFlight) + c.precision) }

// counts reports whether a closing at this time is within the window of closed deliveries.
func (c *comparer) counts(closedAt int64) bool {
	return closedAt+int64(c.settings.Lateness) >= c.eventTime
}

// exportedClosing returns the time of a closed row. Only closed_at is certainly that of the closing.
func exportedClosing(r *corrections.Row) int64 { return cmp.Or(r.ClosedAt, r.OccurredAt) }

// undated reports whether a closed row has only the time of its last update.
func undated(r *corrections.Row) bool { return r.Updated && r.ClosedAt == 0 }

// compareClosing compares the closing times of a delivery that has the same outcome on both sides. Any time of a row
// is an upper bound. A later one may be that of a rating, even as occurred_at, so it only replaces a guess.
func (c *comparer) compareClosing(d *delivery) (differs, proved bool) {
	at := exportedClosing(d.export)
	switch {
	case !c.counts(max(at, d.closedAt)):
		return false, true
	case at < d.closedAt-c.tolerance():
		return true, true
	case undated(d.export):
		return false, false
	case at <= d.closedAt+c.tolerance():
		return false, true
	}
	exact := d.export.ClosedAt != 0 || d.origin >= byUndatedExport
	return exact, exact
}

// closingTime returns the closing time that a correction to the exported outcome has. If the export does not have it,
// that is the earliest possible one, so that the delivery is in no count of which that is not certain.
func (c *comparer) closingTime(d *delivery) int64 {
	switch e := d.export; {
	case e.ClosedAt != 0 || !d.present:
	case d.status == e.Status && (e.Updated || d.origin < byUndatedExport):
		return min(d.closedAt, e.OccurredAt)
	case e.Updated && c.settings.Lifecycle.Terminal(d.status):
		return min(d.closedAt, d.realAt, e.OccurredAt)
	case e.Updated || d.realStatus == e.Status:
		return min(d.realAt, e.OccurredAt)
	}
	return exportedClosing(d.export)
}

// otherAttributes returns the attributes that the export proves wrong. One that no event carries would differ in every
// new delivery, which matters only if it is counted.
func (c *comparer) otherAttributes(d *delivery) (wrong []codecs.Attribute) {
	if d.attributes == nil || d.ended || c.settings.Lifecycle.Terminal(d.status) && !c.counts(d.closedAt) {
		return nil
	}
	for i, value := range d.export.Event().Attributes {
		if a := codecs.Attribute(i); contradicts(value, d.attributes[a]) && (c.carried[a] || slices.Contains(c.settings.Dimensions, a)) {
			wrong = append(wrong, a)
		}
	}
	return wrong
}

// filtersOutcomes reports whether the export's query leaves out whole outcomes: it has no row with one that many
// deliveries have here.
func (c *comparer) filtersOutcomes() bool {
	absent := make([]int, c.settings.Lifecycle.Len())
	for _, o := range c.others {
		if c.settings.Lifecycle.Terminal(o.status) && !c.outcomes[o.status] && !o.removed && o.origin < byMissing &&
			!slices.Contains(c.deleted, o.status) && o.closedAt >= c.oldestClosed && c.counts(o.closedAt) {
			absent[o.status]++
		}
	}
	return slices.Max(absent) > few
}

// whyAbsent returns why the export may lack a delivery that is closed here, or "" if it would have it.
func (c *comparer) whyAbsent(d *delivery) string {
	switch {
	case !c.settings.Lifecycle.Terminal(d.status):
		return "as " + codecs.AbandonedName + " (it lacks them)"
	case c.oldestClosed == codecs.None:
		return "(it has no closed rows)"
	case d.closedAt < c.oldestClosed+c.tolerance():
		return c.beforeOldest
	case slices.Contains(c.deleted, d.status):
		return "as " + c.settings.Lifecycle.Name(d.status) + " (the profile's outcome for deleted rows)"
	case d.origin >= byMissing && !c.removeMissing:
		return "by hand or by --close-missing (it lacks them)"
	case c.filtered && !c.outcomes[d.status]:
		return "as " + c.settings.Lifecycle.Name(d.status) + " (it has no such rows)"
	}
	return ""
}

// gaps counts the deliveries whose part in a count the export has not proved, by the format of their description.
type gaps map[string]int

// add notes what is not proved about a delivery.
func (g gaps) add(c *comparer, d *delivery, v verdict, st processors.RowState) {
	terminal := c.settings.Lifecycle.Terminal(d.status)
	switch {
	case v == undatedClosing && c.counts(d.export.OccurredAt):
		g["the closing times of %d rows that the table lacks, so they were not added"+howToDate]++
	case v == notCompared && d.export != nil && c.counts(exportedClosing(d.export)):
		g["%d closed rows that the table lacks, and may have evicted"]++
	case v == notCompared && d.export == nil && !c.partial && st.Closed && !st.Removed && !st.Forgotten && c.counts(st.ClosedAt) && st.ClosedAt <= c.asOf:
		g["%d closings "+c.whyAbsent(d)]++
	case v.differs() && d.export != nil && d.status != d.export.Status && c.settings.Lifecycle.Terminal(d.export.Status) && undated(d.export):
		g[undatedGap]++
	case v == equal && terminal:
		if _, proved := c.compareClosing(d); !proved {
			g[undatedGap]++
		}
	}
	if e := d.export; e != nil && (!c.settings.Lifecycle.Terminal(e.Status) || c.counts(exportedClosing(e))) {
		for _, column := range slices.Compact(slices.Sorted(slices.Values(c.unread[d.id]))) {
			g[column+" of %d deliveries (the value cannot be read)"]++
		}
	}
	if v == equal && c.later[d.id] != nil {
		g["whether %d IDs were used again (a row follows a final status, but none has the first status)"]++
	}
	if v != equal || terminal && !c.counts(d.closedAt) {
		return
	}
	if !st.Closed {
		g.addSchedule(c, d)
	}
	for _, a := range c.settings.Dimensions {
		if c.columns[a] && d.export.Event().Attributes[a] == "" && !slices.Contains(c.unread[d.id], a.String()) {
			g[a.String()+" of %d deliveries (the cell is empty)"]++
		}
	}
}

const (
	howToDate  = " (a row's time may be that of a later update; add closed_at, or if that time is the closing's, export it once more AS closed_at)"
	undatedGap = "the closing times of %d deliveries" + howToDate
)

// list returns all that the export has not proved.
func (g gaps) list(c *comparer) []string {
	all := []string{}
	if c.partial {
		all = append(all, "the deliveries that it lacks (--partial)")
	}
	for _, format := range slices.Sorted(maps.Keys(g)) {
		all = append(all, fmt.Sprintf(format, g[format]))
	}
	for _, a := range c.settings.Dimensions {
		if c.carried[a] && !c.columns[a] {
			all = append(all, fmt.Sprintf("counts by %s (no column was read as that: export one AS %[1]s)", a))
		}
	}
	return all
}
