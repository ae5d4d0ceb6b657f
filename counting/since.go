package counting

import (
	"slices"

	"deliverystat/model"
)

// The time in a status begins with its first event after the last event of any other status, by event
// time. An event that arrives out of order can move that point anywhere, so the row keeps the times of
// repeated events in model.Row.Repeats.

// maxRepeats bounds a row whose status is repeated without end, by location updates for example.
// The row keeps the latest ones. So Since and the stays are exact unless
// an event of another status arrives after more than this many later repeats.
const maxRepeats = 16

// addRepeats sets the repeats of next, whose timeline is that of row with e merged in.
func addRepeats(next, row *model.Row, e *model.Event, buffer *MergeBuffer) {
	next.Repeats, next.ThinnedUntil = row.Repeats, row.ThinnedUntil
	if len(next.Timeline) > len(row.Timeline) { // the first event of its status
		return
	}
	t := row.Timeline[slices.IndexFunc(row.Timeline, func(t model.StatusTimes) bool { return t.Status == e.Status })]
	if t.First == t.Last || e.OccurredAt == t.First || e.OccurredAt == t.Last {
		return
	}
	middle := min(max(e.OccurredAt, t.First), t.Last)
	i, known := slices.BinarySearch(row.Repeats, middle)
	if known {
		return
	}
	buffer.repeats = slices.Insert(append(buffer.repeats[:0], row.Repeats...), i, middle)
	next.Repeats = buffer.repeats
	if len(next.Repeats) > maxRepeats {
		next.Repeats, next.ThinnedUntil = next.Repeats[1:], max(next.ThinnedUntil, next.Repeats[0])
	}
}
