package reread

import (
	"cmp"
	"slices"

	"deliverystat/counting"
	"deliverystat/counting/replacement"
	"deliverystat/model"
)

func isUndated(e tracedEvent) bool { return e.Correction != nil && e.Correction.Undated }

// placeUndatedDeletes orders the undated deletes among the events. An undated delete, such as a tombstone, has only a
// record timestamp, so the delete's place in the log decides. Each such delete is dated after the earlier events of the
// same partition. If a later record shows that the database row exists again, the delete is retracted instead. The
// processor can do neither, because a replacement lists events by time and not in the order of the log.
//
// Example: the log has PICKED_UP at 10:00, and then a tombstone with the timestamp 09:58. The delete is dated just
// after 10:00. If the log continues with an event at 10:10, the delete is retracted.
func placeUndatedDeletes(r *replacement.Record, events []tracedEvent) (kept []tracedEvent) {
	if !slices.ContainsFunc(events, isUndated) {
		return events
	}
	slices.SortStableFunc(events, func(a, b tracedEvent) int { return cmp.Compare(a.origin.offset, b.origin.offset) })
	latest := map[topicPartition]model.OrderKey{}
	for _, e := range events {
		log := e.origin.topicPartition
		if isUndated(e) {
			if !counting.CommittedBefore(&e.Event, new(latest[log])) { // the input can have the events of other producers too
				e.OccurredAt = max(e.OccurredAt, latest[log].OccurredAt+1)
			}
			kept = append(kept, e)
			continue
		}
		kept = slices.DeleteFunc(kept, func(earlier tracedEvent) bool {
			undone := isUndated(earlier) && earlier.origin.topicPartition == log && counting.Undoes(&e.Event, earlier.Correction, latest[log].OccurredAt)
			if undone {
				retract(r, earlier.Correction.AsOf.UnixNano())
			}
			return undone
		})
		if kept = append(kept, e); e.OccurredAt >= latest[log].OccurredAt {
			latest[log] = counting.KeyOf(&e.Event)
		}
	}
	return kept
}

// retractCleanups retracts the time of each cleanup that r adds, so that the processor judges the cleanup again. A
// cleanup is a delete that applies only to a closed delivery. A stored row may have it as an ordinary delete.
func retractCleanups(r *replacement.Record) {
	for i := range r.Add {
		if e := &r.Add[i]; e.Correction != nil && e.Correction.Requires == model.RequiresClosed {
			retract(r, e.OccurredAt)
		}
	}
}

func retract(r *replacement.Record, at int64) {
	i, named := slices.BinarySearch(r.Retract, at)
	if !named {
		r.Retract = slices.Insert(r.Retract, i, at)
	}
}
