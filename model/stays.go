package model

import (
	"cmp"
	"slices"
)

// StatusStart is a status and an event time from which the delivery had it.
type StatusStart struct {
	Status Status
	Since  int64
}

// compare orders by time and then by rank, because only a history has the sequences of earlier events.
func (s StatusStart) compare(other StatusStart) int {
	return cmp.Or(cmp.Compare(s.Since, other.Since), cmp.Compare(s.Status, other.Status))
}

// Interleaved reports whether a status of r recurred after another one.
func (r *Row) Interleaved() bool {
	for _, a := range r.Timeline {
		for i := 0; a.First != a.Last && i < len(r.Timeline); i++ {
			if b := r.Timeline[i]; a.Status != b.Status && (StatusStart{a.Status, a.First}).compare(StatusStart{b.Status, b.Last}) < 0 &&
				(StatusStart{b.Status, b.First}).compare(StatusStart{a.Status, a.Last}) < 0 {
				return true
			}
		}
	}
	return false
}

// Partial reports whether events that r has not kept may change its stays.
func (r *Row) Partial() bool { return r.PartialUntil != 0 && r.PartialUntil >= r.OpenedAt() }

// EventTimes appends the events that a row without History has kept, in no order.
func (r *Row) EventTimes(events []StatusStart) []StatusStart {
	for _, t := range r.Timeline {
		if events = append(events, StatusStart{t.Status, t.First}); t.Last != t.First {
			events = append(events, StatusStart{t.Status, t.Last})
		}
	}
	for _, at := range r.Repeats {
		var of StatusTimes // several enclose it only in a row from before the migration, which keeps the repeats of the last
		for _, t := range r.Timeline {
			if t.First < at && at < t.Last && t.Last > of.Last {
				of = t
			}
		}
		if of.Last != 0 {
			events = append(events, StatusStart{of.Status, at})
		}
	}
	return events
}

// Stays returns the start of each uninterrupted time in a status, in the memory of buffer. The last one is the
// status of the latest event, and ends at the closing, if there is one. Later events of other statuses, such as scans after a
// final one, start no stay, and neither does a closing by a correction that was superseded.
func (l *Lifecycle) Stays(buffer []StatusStart, row *Row, closing Closing) []StatusStart {
	return l.StaysWith(buffer, &History{}, row, closing)
}

// StaysWith is [Lifecycle.Stays] that decodes the history of the row, if it has one, into the memory of h.
func (l *Lifecycle) StaysWith(buffer []StatusStart, h *History, row *Row, closing Closing) []StatusStart {
	events := buffer[:0]
	if row.History == "" {
		events = row.EventTimes(events)
		slices.SortFunc(events, StatusStart.compare)
	} else {
		_ = l.ReadHistory(row.History, h) // validated when the row was read
		slices.SortFunc(h.Events, func(a, b OrderKey) int {
			if a.OccurredAt == b.OccurredAt && a.Sequenced() && b.Sequenced() && a.Sequence != b.Sequence {
				return cmp.Compare(a.Sequence, b.Sequence)
			}
			return StatusStart{a.Status, a.OccurredAt}.compare(StatusStart{b.Status, b.OccurredAt})
		})
		shown := row.Corrections.All()
		yielded := slices.DeleteFunc(h.Corrections.All(), func(c CorrectedEvent) bool {
			return !c.isRepeatOrEstimate() || slices.Contains(shown, c)
		})
		for _, e := range h.Events {
			yields := slices.ContainsFunc(yielded, func(c CorrectedEvent) bool { return c.isAt(l, e.Status, e.OccurredAt) })
			if row.Includes(&e) && !yields {
				events = append(events, StatusStart{e.Status, e.OccurredAt})
			}
		}
	}
	since, corrections := row.StatusSince(), row.Corrections.All()
	current := StatusStart{row.Latest.Status, since}
	if at, stated := l.StatedClosing(row, None); stated && at == closing.ClosedAt {
		current.Since = at
	}
	events = slices.DeleteFunc(events, func(e StatusStart) bool {
		if e.Status == current.Status {
			return e.Since >= min(since, current.Since)
		}
		return e.Since > current.Since || slices.ContainsFunc(corrections, func(c CorrectedEvent) bool { return c.Terminal && c.isAt(l, e.Status, e.Since) })
	})
	return append(slices.CompactFunc(events, func(a, b StatusStart) bool { return a.Status == b.Status }), current)
}

// SummaryTimeline returns the timeline as a summary with this closing shows it, ordered by the first times, in the memory
// of buffer. A closing time that a correction has stated begins the outcome, so that no duration is negative.
func (l *Lifecycle) SummaryTimeline(buffer []StatusTimes, row *Row, closing Closing) []StatusTimes {
	timeline := append(buffer[:0], row.Timeline...)
	if at, stated := l.StatedClosing(row, None); stated && at == closing.ClosedAt {
		for i := range timeline {
			if timeline[i].Status == closing.Status {
				timeline[i].First = at
			}
		}
	}
	slices.SortFunc(timeline, func(a, b StatusTimes) int {
		return cmp.Or(cmp.Compare(a.First, b.First), cmp.Compare(a.Status, b.Status))
	})
	return timeline
}

// Includes reports whether an event of the history belongs to the current delivery. The opening time cannot tell:
// with a terminal skew, an event of an earlier delivery can have a later event time.
func (r *Row) Includes(e *OrderKey) bool {
	return slices.ContainsFunc(r.Timeline, func(t StatusTimes) bool {
		return t.Status == e.Status && t.First <= e.OccurredAt
	})
}

// StatusSince returns when the current status began: its earliest event time
// after which no other status occurred, or the time that a correction has stated since then. It is never after the latest event's event time.
func (r *Row) StatusSince() int64 {
	for _, c := range r.Corrections.All() {
		interrupts := func(t StatusTimes) bool { return t.Status != r.Latest.Status && t.Last >= c.OccurredAt }
		if !c.Since.IsZero() && !c.Terminal && (c.Hash == r.Latest.Hash || !slices.ContainsFunc(r.Timeline, interrupts)) {
			return min(c.Since.UnixNano(), r.Latest.OccurredAt)
		}
	}
	if r.History != "" {
		return r.Since
	}
	return r.sinceInTimeline()
}

// sinceInTimeline returns when the current status began, as far as the timeline and the repeats show that.
func (r *Row) sinceInTimeline() int64 {
	since := r.Latest.OccurredAt
	latest, other := LatestStatus(r.withoutUndoneClosings())
	if latest.Status != r.Latest.Status || latest.Last == None {
		return since
	}
	if latest.First >= other {
		return min(since, latest.First)
	}
	if i, _ := slices.BinarySearch(r.Repeats, other); i < len(r.Repeats) {
		return min(since, r.Repeats[i])
	}
	return since
}

// withoutUndoneClosings returns the timeline without the terminal statuses that only a correction
// gave, and that were superseded. The delivery never had them, so it has been stuck all along.
func (r *Row) withoutUndoneClosings() []StatusTimes {
	timeline := r.Timeline
	for _, c := range r.Corrections.All() {
		timeline = slices.DeleteFunc(slices.Clone(timeline), func(t StatusTimes) bool {
			return c.Terminal && t.Status != r.Latest.Status && t.First == c.OccurredAt && t.Last == c.OccurredAt
		})
	}
	return timeline
}

// LatestStatus returns the entry with the latest event time, and the latest event time of all
// other entries, or None.
func LatestStatus(timeline []StatusTimes) (latest StatusTimes, other int64) {
	latest.Last, other = None, None
	for _, t := range timeline {
		other = max(other, min(t.Last, latest.Last))
		if t.Last > latest.Last {
			latest = t
		}
	}
	return latest, other
}
