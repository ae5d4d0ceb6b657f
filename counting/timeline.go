package counting

import "deliverystat/model"

// timelineHas reports whether times already covers status at time t.
func timelineHas(times []model.StatusTimes, status model.Status, t int64) bool {
	for i := range times {
		if times[i].Status == status {
			return times[i].First <= t && t <= times[i].Last
		}
	}
	return false
}

// withTimeline returns a new row that has only a timeline: that of row with e merged in.
// The two rows share the timeline if e adds nothing to it.
func withTimeline(row *model.Row, e *model.Event, buffer *MergeBuffer) *model.Row {
	if timelineHas(row.Timeline, e.Status, e.OccurredAt) {
		next := buffer.empty(0)
		next.Timeline = row.Timeline
		return next
	}
	next := buffer.empty(len(row.Timeline) + 1)
	entry, rest := model.StatusTimes{Status: e.Status, First: e.OccurredAt, Last: e.OccurredAt}, row.Timeline
	for ; len(rest) > 0 && rest[0].Status < e.Status; rest = rest[1:] {
		next.Timeline = append(next.Timeline, rest[0])
	}
	if len(rest) > 0 && rest[0].Status == e.Status {
		entry.First, entry.Last, rest = min(rest[0].First, e.OccurredAt), max(rest[0].Last, e.OccurredAt), rest[1:]
	}
	next.Timeline = append(append(next.Timeline, entry), rest...)
	return next
}
