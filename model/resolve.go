package model

import (
	"cmp"
	"slices"
)

// ResolveRow sets the status of the latest event from the name that was sent, in the current
// lifecycle. name is the canonical name that the row was written with.
func (l *Lifecycle) ResolveRow(row *Row, name string) {
	sent, was := cmp.Or(row.RawStatus, name), row.Latest.Status
	row.RawStatus = ""
	if sent == l.Name(was) {
		return
	}
	row.Latest.Status, _ = l.Parse(sent)
	if sent != l.Name(row.Latest.Status) {
		row.RawStatus = sent
	}
	if row.Latest.Status != was {
		reassignLatest(row, was)
	}
}

// ResolveUnknown gives an UNKNOWN row the status of which its raw status is another spelling, if there is one.
func (l *Lifecycle) ResolveUnknown(row *Row) {
	if row.Latest.Status != Unknown || row.RawStatus == "" {
		return
	}
	if row.Latest.Status = l.Resolve(row.RawStatus); row.Latest.Status != Unknown {
		row.RawStatus = ""
		reassignLatest(row, Unknown)
	}
}

// reassignLatest moves the latest event's time in the timeline from the status was to its current one. The entry of was
// remains if other events had that status too.
func reassignLatest(row *Row, was Status) {
	own := StatusTimes{Status: was, First: row.Latest.OccurredAt, Last: row.Latest.OccurredAt}
	times := slices.DeleteFunc(row.Timeline, func(t StatusTimes) bool { return t == own })
	own.Status = row.Latest.Status
	row.Timeline = NormalTimeline(append(times, own))
	if row.History != "" { // the stored time is that of the stay in was
		row.Since = row.sinceInTimeline()
	}
}

// NormalTimeline puts a timeline that was written under another lifecycle in
// the order of this one, with one entry per status.
func NormalTimeline(t []StatusTimes) []StatusTimes {
	if len(t) == 0 {
		return nil
	}
	rising := 1
	for rising < len(t) && t[rising-1].Status < t[rising].Status {
		rising++
	}
	if rising == len(t) {
		return t[:rising:rising]
	}
	slices.SortFunc(t, func(a, b StatusTimes) int { return cmp.Compare(a.Status, b.Status) })
	merged := t[:1]
	for _, next := range t[1:] {
		if last := &merged[len(merged)-1]; last.Status == next.Status {
			last.First, last.Last = min(last.First, next.First), max(last.Last, next.Last)
		} else {
			merged = append(merged, next)
		}
	}
	return slices.Clip(merged)
}
