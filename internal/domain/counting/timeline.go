package counting

import "deliverystat/codecs"

// timelineHas reports whether times already covers status at time t.
func timelineHas(times []codecs.StatusTimes, status codecs.Status, t int64) bool {
	for i := range times {
		if times[i].Status == status {
			return times[i].First <= t && t <= times[i].Last
		}
	}
	return false
}

// withTimeline returns a new row that has only a timeline: that of row with e merged in.
// The two rows share the timeline if e adds nothing to it.
func withTimeline(row *codecs.Row, e *codecs.Event, buffer *MergeBuffer) *codecs.Row {
	if timelineHas(row.Timeline, e.Status, e.OccurredAt) {
		next := buffer.empty(0)
		next.Timeline = row.Timeline
		return next
	}
	next := buffer.empty(len(row.Timeline) + 1)
	entry := codecs.StatusTimes{Status: e.Status, First: e.OccurredAt, Last: e.OccurredAt}
	placed := false
	for _, t := range row.Timeline {
		switch {
		case t.Status == e.Status:
			t.First, t.Last = min(t.First, e.OccurredAt), max(t.Last, e.OccurredAt)
			placed = true
		case t.Status > e.Status && !placed:
			next.Timeline = append(next.Timeline, entry)
			placed = true
		}
		next.Timeline = append(next.Timeline, t)
	}
	if !placed {
		next.Timeline = append(next.Timeline, entry)
	}
	return next
}
