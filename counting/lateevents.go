package counting

import (
	"slices"

	"deliverystat/model"
)

// An event that arrives after the eviction meets only an ending. The summary then lacks that event, or it lacks the
// values that the ending has lost. The table keeps no trace of that, but the order of the input shows it.
//
// Example, with an allowed lateness of one hour: PICKED_UP at 09:30 and DELIVERED at 10:00 arrive in time. CREATED at
// 09:00 arrives when stream time is 12:00. The summary opens at 09:30, until a replacement has added all three events.

// InputEvent is an event of a delivery at its place in the input.
type InputEvent struct {
	Event        *model.Event
	StreamTime   int64
	EvictsBefore int64 // as [Settings.EvictsBefore] at that place
	Unheld       bool  // the partition may have had [MaxHeldRows]
	Replaced     bool  // a replacement has added the event, so the fields above are unset
	Summarized   bool  // that replacement had [Replacement.Summarize]
}

// MaxHeldRows bounds the rows that a partition holds for old events to about 50 MB. The history of a new source can have
// a hundred times as many deliveries. The others are evicted at once, so an event that is out of order misses their summary.
const MaxHeldRows = 200_000

// IsOld reports whether an event is so far behind stream time that it can hold the row of its delivery.
func (s *Settings) IsOld(e *model.Event, streamTime int64) bool {
	return s.heldUntil(e.OccurredAt) < streamTime
}

// SummaryLacksEvent reports whether an event has arrived after the eviction of the latest delivery of an ID, and would have
// changed its summary. arrivals are in the order of the input.
func (s *Settings) SummaryLacksEvent(arrivals []InputEvent) bool {
	if !s.mayFollowEviction(arrivals) {
		return false
	}
	var row *model.Row
	var evicted bool
	var lacking []uint64 // hashes
	for _, a := range arrivals {
		at := NewStreamTime()
		if !a.Replaced {
			at.Time = a.StreamTime
			evicted = evicted || row != nil && s.isEvictedBy(row, &a, at)
		}
		next := s.Merge(row, a.Event, at).Row
		switch {
		case a.Replaced:
			evicted, lacking = false, slices.DeleteFunc(lacking, func(hash uint64) bool { return hash == a.Event.Hash })
		case !evicted, next == row:
		case s.Restarts(row, next):
			evicted, lacking = false, nil
		case !s.sameSummary(row, next, s.RowState(row, at).Closing()):
			lacking = append(lacking, a.Event.Hash)
		}
		row = next
	}
	return len(lacking) > 0
}

// EarlierSummaryMayLack reports whether an event has changed an earlier delivery of an ID, or has separated two deliveries,
// since a replacement has last asked for new summaries. The table may then have lacked the values for a new summary of
// the earlier delivery. arrivals are in the order of the input.
//
// Example: a protected DELIVERED at 10:00 has the courier Kim, and is evicted. ASSIGNED at 23:00 continues that delivery.
// A late CREATED at 22:00 starts a second delivery, and the new summary of the first one has no courier.
func (s *Settings) EarlierSummaryMayLack(arrivals []InputEvent) (lacks bool) {
	var row *model.Row
	for _, a := range arrivals {
		next := s.Merge(row, a.Event, NewStreamTime()).Row
		switch {
		case a.Summarized:
			lacks = false
		case a.Replaced, row == nil, next == row:
		case a.Event.OccurredAt < next.OpenedAt(), a.Event.OccurredAt <= MaxEventTime(row) && s.Restarts(row, next):
			lacks = true
		}
		row = next
	}
	return lacks && s.Reused(row)
}

// HasAllDeliveries reports whether r adds all events of the deliveries of an ID, as far as known shows that. known is the
// row together with the ending. It may have forgotten a delivery, and only the first status then shows that r has its start.
func (s *Settings) HasAllDeliveries(r *Replacement, known *model.Row) bool {
	h := &history{settings: s}
	h.addRow(known)
	oldest := slices.MinFunc(h.events, compareEventTimes).OccurredAt
	h.retract(r.Retract)
	if len(r.Add) == 0 || !r.addsAll(h.events) {
		return false
	}
	first := r.Add[0].OccurredAt
	return first >= oldest || r.adds(&model.OrderKey{OccurredAt: first, Status: s.Lifecycle.First()})
}

// MayReuseID is false for the usual ID, which has no event long after a closing. That is cheaper than merging the events.
func (s *Settings) MayReuseID(arrivals []InputEvent) bool {
	firstClosing, last := int64(never), int64(model.None)
	for _, a := range arrivals {
		last = max(last, a.Event.OccurredAt)
		if s.Lifecycle.Terminal(a.Event.Status) {
			firstClosing = min(firstClosing, a.Event.OccurredAt)
		}
	}
	return AddDuration(firstClosing, s.Lateness) < last
}

// mayFollowEviction saves the merges for the usual delivery, whose events have all arrived before any eviction was due.
func (s *Settings) mayFollowEviction(arrivals []InputEvent) bool {
	due := int64(never)
	for _, a := range arrivals {
		if !a.Replaced && due < a.EvictsBefore {
			return true
		}
		if s.Lifecycle.Terminal(a.Event.Status) {
			due = min(due, AddDuration(a.Event.OccurredAt, s.Lateness))
		}
	}
	return false
}

func (s *Settings) isEvictedBy(row *model.Row, a *InputEvent, at StreamTime) bool {
	if a.Unheld {
		row = new(*row)
		row.Changed = 0
	}
	st := s.RowState(row, at)
	return st.Closed && s.LeavesEnding(st) && st.Due < a.EvictsBefore
}
