package reread

import (
	"cmp"
	"slices"

	"deliverystat/codecs"
	"deliverystat/internal/counting"
	"deliverystat/internal/replacement"
)

func isUndated(e tracedEvent) bool { return e.Correction != nil && e.Correction.Undated }

// placeUndatedDeletes dates each undated delete after the earlier records of its partition. It retracts the delete
// instead if a later record has undone it. The processor cannot do either, because a replacement lists its events by
// time and not in the order of the log.
func placeUndatedDeletes(r *replacement.Record, events []tracedEvent) (kept []tracedEvent) {
	if !slices.ContainsFunc(events, isUndated) {
		return events
	}
	slices.SortStableFunc(events, func(a, b tracedEvent) int { return cmp.Compare(a.origin.offset, b.origin.offset) })
	latest := map[topicPartition]int64{}
	for _, e := range events {
		log := e.origin.topicPartition
		if isUndated(e) {
			e.OccurredAt = max(e.OccurredAt, latest[log]+1)
			kept = append(kept, e)
			continue
		}
		kept = slices.DeleteFunc(kept, func(earlier tracedEvent) bool {
			undone := isUndated(earlier) && earlier.origin.topicPartition == log && counting.Undoes(&e.Event, earlier.Correction, latest[log])
			if undone {
				retract(r, earlier.Correction.AsOf.UnixNano())
			}
			return undone
		})
		kept, latest[log] = append(kept, e), max(latest[log], e.OccurredAt)
	}
	return kept
}

// retractCleanups makes the processor judge the cleanups of r again. Release 0.5.0 applies each as an ordinary delete.
func retractCleanups(r *replacement.Record) {
	for i := range r.Add {
		if e := &r.Add[i]; e.Correction != nil && e.Correction.Requires == codecs.RequiresClosed {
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
