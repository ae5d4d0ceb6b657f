package reconcile

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"deliverystat/counting"
	"deliverystat/health/comparison"
	"deliverystat/internal/humanize"
)

// The names of the counts in the API field as_of.comparison.not_proved. That field can also name dimensions.
const (
	liveCounts    = "live"
	closedCounts  = "closed"
	stuckCounts   = "stuck"
	overdueCounts = "overdue"
	onTimeCounts  = "on_time"
)

const (
	howToDate         = " (a row's time may be that of a later update; add closed_at, or if that time is the closing's, export it once more AS closed_at)"
	undatedGap        = "the closing times of %d deliveries" + howToDate
	onTimeGap         = "the on-time and late counts of %d deliveries "
	earlierArrivalGap = onTimeGap + "(they arrived before their current status began, and an export has only the time of that status)"
	stuckGap          = "the stuck counts of %d live deliveries "
	lateReportGap     = "the closing times of %d deliveries (closed_at is a little later than the event, whose time counts)"
	laterGap          = stuckGap + "(occurred_at is later than the start of the status, and may be the time of any update; " +
		"if it is that of the status change, export updated_at too, or name it status_changed_at)"
	lateStartGap = stuckGap + "(the row's time is a little later than the event, whose time counts; " +
		"only --apply sets the exported time)"
	repeatGap = stuckGap + "(a row's time may be that of an event that has repeated the status)"
)

// gaps collects the counts that an export can neither confirm nor refute, for example because a column is missing.
type gaps struct {
	*comparer
	deliveries map[string]int  // the number of affected deliveries, by the format string that describes the gap
	names      map[string]bool // the names of the affected counts
	coverage   comparison.Coverage
}

func newGaps(c *comparer) *gaps {
	return &gaps{c, map[string]int{}, map[string]bool{}, comparison.CoversTimes}
}

// note adds one delivery to the gap that format describes. name is the affected count, or "" if no export could prove
// more. coverage is the most that an export with this gap can cover. The lowest coverage of all gaps limits which
// warnings the comparison can end.
func (g *gaps) note(format, name string, coverage comparison.Coverage) {
	g.deliveries[format]++
	g.coverage = min(g.coverage, coverage)
	if name != "" {
		g.names[name] = true
	}
}

// add notes what is not proved about a delivery.
func (g *gaps) add(d *delivery, v verdict, st counting.RowState) {
	if d.export == nil {
		g.addAbsent(d, v, st)
		return
	}
	closed, agrees := g.settings.Lifecycle.Terminal(d.export.Status), v == equal || v == sameCounts
	hasUndatedOutcome := closed && undated(d.export)
	changedSinceExport := v == moved || v == tooRecent
	switch {
	case v == undatedClosing && g.counts(d.export.OccurredAt):
		g.note("the closing times of %d rows that deliverystat lacks, so they were not added"+howToDate, closedCounts, comparison.CoversLittle)
	case v == notCompared && g.counts(exportedClosing(d.export)):
		g.note("%d closed rows that deliverystat lacks, and may have evicted", closedCounts, comparison.CoversLittle)
	case v.differs() && d.status != d.export.Status && hasUndatedOutcome:
		g.note(undatedGap, closedCounts, comparison.CoversCounts)
	case agrees && closed:
		g.addClosed(d)
	case agrees && !st.Closed:
		g.addLive(d)
	// A producer that keeps repeating the status changes the delivery after every export, so no run would ever compare
	// the start of that status.
	case changedSinceExport && d.since < g.asOf && g.difference(d, st) == otherSince:
		g.note(repeatGap, stuckCounts, comparison.CoversCounts)
	}
	if !closed || g.counts(exportedClosing(d.export)) {
		g.addUnread(d)
	}
	if agrees && g.later[d.id] != nil {
		g.note("whether %d IDs were used again (a row follows a final status, but none has the first status)", "", comparison.CoversTimes)
	}
	if agrees && (!closed || g.counts(d.closedAt)) {
		g.addDimensions(d)
	}
}

func (g *gaps) addAbsent(d *delivery, v verdict, st counting.RowState) {
	hasCountedOutcome := st.Closed && !st.Removed && !st.Evicted
	if v != notCompared || g.partial || !hasCountedOutcome {
		return
	}
	if !g.counts(st.ClosedAt) || st.ClosedAt > g.asOf {
		return
	}
	why, omitted := g.whyAbsent(d)
	if omitted {
		g.note("%d closings "+why, closedCounts, comparison.CoversLittle)
	} else {
		g.note("%d closings "+why, "", comparison.CoversTimes)
	}
	if omitted && d.promise.judged {
		g.names[onTimeCounts] = true
	}
}

// timeCoverage returns the coverage for a row whose time need not be the start of the row's status. began is that start
// in the table. If the two times agree anyway, the events are at least read in the right time zone.
func (g *gaps) timeCoverage(d *delivery, began int64) comparison.Coverage {
	if g.near(d.export.OccurredAt, began) {
		return comparison.CoversTimes
	}
	return comparison.CoversCounts
}

func (g *gaps) addClosed(d *delivery) {
	for _, a := range g.wrongDimensions(d) { // no difference, because the delivery has left the counts
		if d.dimensions[a] != "" { // a reduced ending has lost values that its summary has
			g.note(a.String()+" of %d older closed deliveries (it differs, which affects only reports; check the profile)", "", comparison.CoversTimes)
		}
	}
	differs, dated := g.compareClosing(d)
	switch {
	case differs:
		coverage := comparison.CoversTimes
		if !isSlight(exportedClosing(d.export) - d.closedAt) {
			coverage = comparison.CoversCounts
		}
		g.note("the closing times of %d deliveries (they differ, but not in punctuality or in their day in "+g.zone.String()+"; see --time-zone)", closedCounts, coverage)
	case !dated && g.reportedLate(d):
		g.note(lateReportGap, closedCounts, comparison.CoversTimes)
	case !dated:
		g.note(undatedGap, closedCounts, g.timeCoverage(d, d.closedAt))
	}
	if !d.promise.arrived || !g.counts(d.closedAt) {
		return
	}
	switch {
	case scheduleOf(d.export)[promisedBy] == 0:
		g.note(onTimeGap+"(promised_by has no value)", onTimeCounts, comparison.CoversCounts)
	// Punctuality is judged by the first promise, and an export has only the latest. So a revised or corrected promise
	// proves nothing. The exception is a corrected promise that replaced the promise of the closing event.
	case d.promise.revised && !d.promise.refuted:
		g.note(onTimeGap+"(their promises were revised or corrected, and an export has only the latest)", onTimeCounts, comparison.CoversTimes)
	case !d.promise.byStatus:
		g.note(earlierArrivalGap, onTimeCounts, comparison.CoversTimes)
	case !dated && g.reportedLate(d):
		if d.closedAt <= d.promise.at && d.promise.at < d.export.ClosedAt {
			g.note(onTimeGap+"(only the event meets the promise)", onTimeCounts, comparison.CoversTimes)
		}
	case !dated || !d.promise.judged:
		g.note(onTimeGap+"(closed_at has no value)", onTimeCounts, comparison.CoversTimes)
	}
}

func (g *gaps) addLive(d *delivery) {
	switch {
	case !d.promise.arrived || !g.counts(d.since):
	case !d.promise.byStatus:
		g.note(earlierArrivalGap, onTimeCounts, comparison.CoversTimes)
	case !g.datesStatus(d.export):
		g.note(onTimeGap+"(a row's time need not be that of the arrival)", onTimeCounts, comparison.CoversTimes)
	}
	switch result := g.compareSince(d); {
	case result == sinceHarmless:
		g.note(stuckGap+"(their status began a little earlier or later, which changes no count yet)", stuckCounts, comparison.CoversTimes)
	case result == sinceReported:
		g.note(lateStartGap, stuckCounts, comparison.CoversCounts)
	case result == sinceLater:
		g.note(laterGap, stuckCounts, comparison.CoversCounts)
	case result == sinceUnknown && d.export.Updated:
		g.note(stuckGap+"(a row's time may be that of a later update; export the time of the last status change AS occurred_at)", stuckCounts, g.timeCoverage(d, d.since))
	case result == sinceUnknown:
		g.note(repeatGap, stuckCounts, comparison.CoversCounts)
	}
	for i, here := range d.schedule {
		column := scheduleColumn(i)
		onlyInTable := here != 0 && scheduleOf(d.export)[i] == 0
		matters := i == promisedBy || here > g.asOf // a start that has passed matters no more
		if onlyInTable && matters && !slices.Contains(g.unread[d.id], column) {
			g.note(column+" of %d live deliveries (it has no value)", countOf(column), comparison.CoversCounts)
		}
	}
}

func (g *gaps) addUnread(d *delivery) {
	for _, column := range slices.Compact(slices.Sorted(slices.Values(g.unread[d.id]))) {
		g.note(column+" of %d deliveries (the value cannot be read)", countOf(column), comparison.CoversCounts)
	}
}

func (g *gaps) addDimensions(d *delivery) {
	for _, a := range g.settings.Dimensions {
		if g.columns[a] && d.export.Event().Dimensions[a] == "" && !slices.Contains(g.unread[d.id], a.String()) {
			g.note(a.String()+" of %d deliveries (the cell is empty)", a.String(), comparison.CoversTimes)
		}
	}
}

// addTimeless notes a row that was not compared. Only another status can hide a lost event.
func (g *gaps) addTimeless(t timelessRow) (hasOtherStatus bool) {
	const timeless = "%d deliveries (the row has no usable time"
	closed := g.settings.Lifecycle.Terminal(t.status)
	switch {
	case closed && !t.live:
		g.note("the closings of "+timeless+")", closedCounts, comparison.CoversCounts)
	case t.agrees:
		g.note("the stuck counts of "+timeless+")", stuckCounts, comparison.CoversCounts)
	default:
		g.note("the statuses of "+timeless+", and deliverystat lacks its status)", liveCounts, comparison.CoversLittle)
		return true
	}
	return false
}

// countOf returns the name of the count that depends on a column.
func countOf(column string) string {
	return cmp.Or(map[string]string{"promised_by": overdueCounts, "starts_at": stuckCounts, "closed_at": closedCounts}[column], column)
}

// addTo writes everything that the export has not proved into the report r.
func (g *gaps) addTo(r *Report) {
	var differing []string
	for id, t := range g.timeless {
		if g.addTimeless(t) {
			differing = append(differing, id)
		}
		if t.live && !t.agrees {
			status := g.settings.Lifecycle.Name(t.tableStatus)
			r.timelessLive = append(r.timelessLive, comparison.LiveDelivery{ID: id, Status: status})
		}
	}
	if len(differing) > 0 {
		slices.Sort(differing)
		r.Notes = append(r.Notes, fmt.Sprintf("deliverystat lacks the exported status of %s without a usable time, such as %s: "+
			"such a row is not in the counts below, and is corrected only once the query gives it a time",
			humanize.Count(len(differing), "row"), strings.Join(differing[:min(len(differing), few)], ", ")))
	}
	r.NotProved = []string{}
	if g.partial {
		r.NotProved = append(r.NotProved, "the deliveries that it lacks (--partial)")
	}
	for _, format := range slices.Sorted(maps.Keys(g.deliveries)) {
		r.NotProved = append(r.NotProved, fmt.Sprintf(format, g.deliveries[format]))
	}
	for _, a := range g.settings.Dimensions {
		if g.carried[a] && !g.columns[a] {
			r.NotProved = append(r.NotProved, fmt.Sprintf("counts by %s (no column was read as that: export one AS %[1]s)", a))
			g.names[a.String()], g.coverage = true, comparison.CoversLittle
		}
	}
	r.unproved, r.coverage = slices.Sorted(maps.Keys(g.names)), g.coverage
}
