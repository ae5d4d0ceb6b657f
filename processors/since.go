package processors

import (
	"slices"

	"deliverystat/codecs"
)

// The time in a status begins with its first event after the last event of any other status, by event
// time. An event that arrives out of order can move that point anywhere, so the row keeps the times of
// repeated events in codecs.Row.Repeats.

// maxRepeats bounds a row whose status is repeated without end, by location updates for example.
// The row keeps the earliest time and the latest ones. So Since is exact unless
// an event of another status arrives after more than this many later repeats.
const maxRepeats = 16

// Since returns when the current status began: its earliest event time
// after which no other status occurred. It is never after the latest event's event time.
func Since(row *codecs.Row) int64 {
	if row.History != "" {
		return row.Since
	}
	since := row.Winner.OccurredAt
	latest, other := latestStatus(withoutUndoneClosings(row))
	if latest.Status != row.Winner.Status || latest.Last == codecs.None {
		return since
	}
	if latest.First >= other {
		return min(since, latest.First)
	}
	if i, _ := slices.BinarySearch(row.Repeats, other); i < len(row.Repeats) {
		return min(since, row.Repeats[i])
	}
	return since
}

// withoutUndoneClosings returns the timeline without the terminal statuses that only a correction
// gave, and that were superseded. The delivery never had them, so it has been stuck all along.
func withoutUndoneClosings(row *codecs.Row) []codecs.StatusTimes {
	timeline := row.Timeline
	for _, c := range row.Corrections.All() {
		timeline = slices.DeleteFunc(slices.Clone(timeline), func(t codecs.StatusTimes) bool {
			return c.Terminal && t.Status != row.Winner.Status && t.First == c.OccurredAt && t.Last == c.OccurredAt
		})
	}
	return timeline
}

// latestStatus returns the entry with the latest event time, and the latest event time of all
// other entries, or codecs.None.
func latestStatus(timeline []codecs.StatusTimes) (latest codecs.StatusTimes, other int64) {
	latest.Last, other = codecs.None, codecs.None
	for _, t := range timeline {
		other = max(other, min(t.Last, latest.Last))
		if t.Last > latest.Last {
			latest = t
		}
	}
	return latest, other
}

// repeatsWith returns the repeats of row after e. timeline is that of row with e merged in.
func repeatsWith(row *codecs.Row, e *codecs.Event, timeline []codecs.StatusTimes, buffer *rowBuffer) []int64 {
	if len(row.Repeats) == 0 && len(timeline) > len(row.Timeline) { // the first event of its status
		return nil
	}
	latest, other := latestStatus(timeline)
	times := append(buffer.repeats[:0], row.Repeats...)
	if e.Status == latest.Status {
		for _, t := range row.Timeline {
			if t.Status == e.Status {
				times = append(times, t.First, t.Last, e.OccurredAt)
			}
		}
	}
	buffer.repeats = times
	times = slices.DeleteFunc(times, func(t int64) bool { return t < other || t <= latest.First || t >= latest.Last })
	if len(times) == 0 {
		return nil
	}
	slices.Sort(times)
	times = slices.Compact(times)
	return slices.Delete(times, 1, 1+max(0, len(times)-maxRepeats))
}
