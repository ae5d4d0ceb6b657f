package reconcile

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"deliverystat/internal/humanize"
	"deliverystat/internal/plaintext"
	"deliverystat/model"
	"deliverystat/operations/repair/corrections"
)

// checkAge rejects an outdated export, such as the last file of a job that has stopped. Nearly all deliveries would
// have changed since the export, so the run would succeed without comparing them. If the table keeps no endings
// (records of evicted deliveries), the corrections would also revive evicted deliveries.
func (c *comparer) checkAge(explicit bool) *corrections.Refusal {
	s := c.settings
	if c.retained(c.asOf) && !c.abandoned(c.repeatTime()-margin(s.AbandonAfter), c.eventTime) {
		return nil
	}
	basis := "its newest row is from " + corrections.Instant(c.asOf)
	fix := "take a new export; if this one is recent although its rows are old, pass its time as --as-of"
	if explicit {
		basis, fix = "it was taken at "+corrections.Instant(c.asOf), "take a new export"
	}
	why := fmt.Sprintf("it must be less than %v older (--allowed-lateness) to say anything about the current counts", s.Lateness)
	if c.retained(c.asOf) {
		why = fmt.Sprintf("deliveries are abandoned after %v (--abandon-after), so it is too late to keep the silent ones live", s.AbandonAfter)
	}
	return corrections.GuardAge.Refuse("the export is too old: %s, the newest event is from %s, and %s; %s",
		basis, corrections.Instant(c.eventTime), why, fix)
}

// checkEmpty rejects an export without rows while deliveries are live, because a failed query leaves such an export.
// A header shows that the query has run. If --apply is to end the deliveries that such an export lacks, checkMassClose
// judges the export instead.
func (c *comparer) checkEmpty(hasHeader bool) *corrections.Refusal {
	endsAll := hasHeader && !c.repairs && c.endsAbsent(liveOnlyHere)
	if len(c.exported) > 0 || c.partial || endsAll {
		return nil
	}
	var live int
	var ignored []string
	for d := range c.all() {
		st := c.state(&d.tableRow)
		if !st.Evicted && !st.Closed {
			live++
			if c.hasIgnoredStatus(&d) {
				ignored = append(ignored, d.id)
			}
		}
	}
	if live == 0 {
		return nil
	}
	if len(ignored) > 0 {
		return corrections.GuardEmpty.Refuse("no row can be compared: %s", c.describeIgnored(ignored))
	}
	return corrections.GuardEmpty.Refuse("the export is empty, but deliverystat has %s: check that the query has succeeded", humanize.Count(live, "live delivery"))
}

// checkCorrections runs the guards that judge an export by the corrections that the run would publish. The result may
// contain nil for a guard that passes.
func (c *comparer) checkCorrections(r *Report, o *Options) []*corrections.Refusal {
	newer := r.having(func(d *Difference) bool { return d.tableTime > c.newest && d.kind <= otherStatus })
	endsMissing := o.CloseMissing != nil || o.RemoveMissing
	all := []*corrections.Refusal{c.checkReplacedIDs(r, endsMissing)}
	if r.count(missing) > 0 && !c.known(c.newest) && newer > min(few, len(c.exported)) {
		all = append(all, corrections.GuardAge.Refuse("the export looks older than --as-of says: its newest row is from %s, but %d deliveries have changed since, "+
			"so it could revive deliveries that have ended; take a new export, or add --partial if this one is current and has only old deliveries",
			corrections.Instant(c.newest), newer))
	}
	if endsMissing {
		all = append(all, c.checkGroups(r), c.checkMassClose(r, newer))
	}
	return append(all, c.checkMassChange(r), c.checkRenamedGroups(r), c.checkUnreadDimension(r))
}

// checkUnreadDimension rejects a first load whose file may have a dimension under another name, such as area for
// region. The added deliveries would be in no region. A repair is not refused, because a job must not stop for a spare
// column.
func (c *comparer) checkUnreadDimension(r *Report) *corrections.Refusal {
	lacking := slices.IndexFunc(c.settings.Dimensions, func(a model.Dimension) bool { return c.carried[a] && !c.columns[a] })
	if c.repairs || lacking < 0 || len(c.unreadColumns) == 0 {
		return nil
	}
	added := r.having(func(d *Difference) bool {
		return d.kind == missing && d.left == "" && !isUncorrectable(d.Cause) && !c.lookup(d.ID).present
	})
	if added == 0 {
		return nil
	}
	return corrections.GuardMissingRegion.Refuse("the export would add %s without the %s that the events have, and these columns were not read: %.200s; "+
		"export the right column AS %[2]s, or leave the others out",
		humanize.Count(added, "delivery"), c.settings.Dimensions[lacking], plaintext.Printable(strings.Join(c.unreadColumns, ", ")))
}

// checkMassClose rejects an export that may be empty, cut off or older than --as-of says. newer is the number of
// differing deliveries whose latest event in the table is newer than all exported rows.
func (c *comparer) checkMassClose(r *Report, newer int) *corrections.Refusal {
	flag, verb := "--close-missing", "close"
	if c.removeMissing {
		flag, verb = "--remove-missing", "remove"
	}
	many := func(n, of int) bool { return 2*n > of || n > few && 10*n > of }
	suspicion := func(kind verdict, of int) string {
		const incomplete = "so the export may be empty, cut off or outdated"
		switch ignored := r.ignoredAmong(func(d *Difference) bool { return d.kind == kind }); {
		case len(ignored) == 0:
			return incomplete
		case many(r.absent(kind)-len(ignored), of):
			return incomplete + "; besides, " + c.describeIgnored(ignored)
		default:
			return "because " + c.describeIgnored(ignored)
		}
	}
	switch live, closed := r.absent(liveOnlyHere), r.absent(closedOnlyHere); {
	case many(live, r.live):
		return corrections.GuardMassClose.Refuse("%s would %s %d of %d live deliveries, %s", flag, verb, live, r.live, suspicion(liveOnlyHere, r.live))
	case c.removeMissing && many(closed, r.closed):
		return corrections.GuardMassClose.Refuse("%s would %s %d of %d closed deliveries, %s", flag, verb, closed, r.closed, suspicion(closedOnlyHere, r.closed))
	case newer > few:
		return corrections.GuardMassClose.Refuse("%d deliveries have events after the export's newest row, so --as-of may be too late for %s", newer, flag)
	}
	return nil
}

// minGroup is the size from which a region cannot have vanished by chance.
const minGroup = 5

// checkGroups rejects an export that has no delivery of a region, as when one shard has not responded.
func (c *comparer) checkGroups(r *Report) *corrections.Refusal {
	absent := map[*groupState]int{}
	for i := range r.Differences {
		d := &r.Differences[i]
		row, lacking := c.others[d.ID]
		wouldBeCorrected := d.kind == liveOnlyHere || d.kind == closedOnlyHere && c.removeMissing
		if lacking && wouldBeCorrected {
			for _, g := range row.groups.Value() {
				if g != nil && !g.exported {
					absent[g]++
				}
			}
		}
	}
	if len(absent) == 0 || r.matched == 0 { // checkMassClose describes an empty export better
		return nil
	}
	g := slices.MaxFunc(slices.Collect(maps.Keys(absent)), func(a, b *groupState) int {
		return cmp.Or(absent[a]-absent[b], cmp.Compare(b.value, a.value))
	})
	if absent[g] < minGroup {
		return nil
	}
	ignored := r.ignoredAmong(func(d *Difference) bool { return c.others[d.ID].groups.Value()[g.dimension] == g })
	members := fmt.Sprintf("%d deliveries whose %s is %q", absent[g], g.dimension, g.value)
	refuse := corrections.GuardMissingRegion.Refuse
	switch lacking := absent[g] - len(ignored); {
	case len(ignored) == 0:
		return refuse("the export lacks all %s: export every %s", members, g.dimension)
	case lacking >= minGroup:
		return refuse("the export lacks %d of the %s: export every %s; besides, %s", lacking, members, g.dimension, c.describeIgnored(ignored))
	default:
		return refuse("all %s would end: %s", members, c.describeIgnored(ignored))
	}
}

// checkRenamedGroups rejects an export that has a region only under a name that no event has, as after a wrong
// encoding.
func (c *comparer) checkRenamedGroups(r *Report) *corrections.Refusal {
	type renaming struct {
		from group
		to   string
	}
	renamed := map[renaming]int{}
	for i := range r.Differences {
		if d := c.lookup(r.Differences[i].ID); r.Differences[i].kind == otherDimensions && d.correctedAsOf == 0 {
			for _, a := range c.otherDimensions(&d) {
				from, to := group{a, d.dimensions[a]}, c.exportedEvent(&d).Dimensions[a]
				if c.groups[from] != nil && c.groups[group{a, to}] == nil {
					renamed[renaming{from, to}]++
				}
			}
		}
	}
	for _, k := range slices.SortedFunc(maps.Keys(renamed), func(a, b renaming) int { return cmp.Or(renamed[b]-renamed[a], cmp.Compare(a.to, b.to)) }) {
		if renamed[k] >= minGroup && !c.groups[k.from].named {
			return corrections.GuardMissingRegion.Refuse("the export has the %s %q for %d deliveries whose events have %q, and lacks that name: "+
				"check its spelling and encoding", k.from.dimension, k.to, renamed[k], k.from.value)
		}
	}
	return nil
}

// checkMassChange rejects an export that seems to have a wrong column or other IDs. Corrections for lost events move
// deliveries forward and fill empty dimensions. Such corrections rarely contradict real events, so many contradictions
// suggest a wrong export.
//
// Reopening an abandoned delivery contradicts no real event, and does not count. Neither does changing an earlier
// correction. Rows that are marked as removed always count.
func (c *comparer) checkMassChange(r *Report) *corrections.Refusal {
	l := c.settings.Lifecycle
	var backwards, outcomes, closings, replaced, rescheduled, repromised, restarted, marked int
	for diff := range r.correctable() {
		switch d := c.lookup(diff.ID); {
		case diff.Cause == causeMarked:
			marked++
		case diff.Cause == causeDimensions && d.correctedAsOf == 0:
			if slices.ContainsFunc(c.otherDimensions(&d), func(a model.Dimension) bool { return d.dimensions[a] != "" }) {
				replaced++
			}
		case diff.Cause == causeSince && d.correctedAsOf == 0:
			restarted++
		case diff.Cause == causeSchedule && l.Terminal(d.status):
			if d.schedule[promisedBy] != 0 && d.correctedAsOf == 0 {
				repromised++
			}
		case diff.Cause == causeSchedule && d.correctedAsOf == 0:
			if slices.ContainsFunc(c.otherSchedule(&d), func(i int) bool { return d.schedule[i] != 0 }) {
				rescheduled++
			}
		case d.origin != byEvent, isUncorrectable(diff.Cause):
		case diff.kind == otherClosing, diff.kind == sameCounts:
			if diff.exportTime > diff.tableTime || diff.exportTime+c.tolerance() < d.realOther {
				closings++
			}
		case diff.kind != otherStatus, diff.tableStatus == model.AbandonedName:
		case l.Terminal(d.status) && l.Terminal(d.export.Status):
			outcomes++
		case c.reusesID(&d):
		case l.Terminal(d.status) || !l.Terminal(d.export.Status) && d.export.Status < d.status:
			backwards++
		}
	}
	most := func(n int) bool { return n >= few/2 && 2*n > r.matched }
	refuse := corrections.GuardMassChange.Refuse
	mostRescheduled := rescheduled >= few/2 && 2*rescheduled > r.live
	manyRescheduled := rescheduled > few && 10*rescheduled > r.live
	isLive := func(e corrections.Row) bool { return !e.Removed && !l.Terminal(e.Status) }
	switch {
	case most(backwards) || backwards > few && 10*backwards > r.live:
		return refuse("%d deliveries would move backwards or reopen, and %d are live: check the export's status and ID columns", backwards, r.live)
	case outcomes > few && 10*outcomes > r.closed:
		return refuse("%d closed deliveries would get another outcome: check the export's status and ID columns", outcomes)
	case most(closings) || closings > few && 10*closings > r.closed:
		return refuse("%d of %d closings would become later, or precede other events of their deliveries: check that closed_at is the time of the closing", closings, r.closed)
	case most(replaced):
		return refuse("%d of %d deliveries would get other dimensions than their events have: "+
			"check that the profile maps the right fields, and that the export spells them as the events do", replaced, r.matched)
	case mostRescheduled || manyRescheduled:
		return refuse("%d of %d live deliveries would get another promised or start time than their events have: check those columns of the export", rescheduled, r.live)
	case most(repromised):
		return refuse("%d of %d closed deliveries would get another promise than their events have: check that column of the export", repromised, r.closed)
	case restarted > few && 2*restarted > r.live:
		return refuse("the status of %d of %d live deliveries would begin at another time than their events say: "+
			"if the time of a row also changes without its status, export that time AS updated_at", restarted, r.live)
	case most(marked) || marked >= few/2 && !slices.ContainsFunc(c.exported, isLive):
		return refuse("the export marks %d of %d deliveries as removed: check its column removed", marked, r.matched)
	}
	return nil
}
