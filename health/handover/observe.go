package handover

import (
	"slices"

	"deliverystat/model"
)

// Event is an event that has been merged into the row of its delivery.
type Event struct {
	*model.Event
	Sender        model.SourceMark // 0 unless a source has sent the event
	Before, After *model.Row       // Before is nil for a new delivery
	IsLatest      bool             // it has become the latest event of the row
}

// Mark returns the mark of the row after an event.
func Mark(e *Event) model.SourceMark {
	switch {
	case e.Before != nil && e.Before.Latest.Status == e.After.Latest.Status:
		return e.Before.Source
	case e.IsLatest:
		return e.Sender
	default:
		return 0
	}
}

// Observed is what one event adds to the counts. An entry without a count is unused.
type Observed [2]model.Handover

// Observe returns what an event shows. Each event of a source has a result, so that every source comes of age.
func Observe(l *model.Lifecycle, e *Event) Observed {
	switch {
	case e.Sender == 0:
		return Observed{}
	case e.Before == nil:
	case e.IsLatest && isNext(l, e):
		return Observed{{From: e.Before.Source, Status: l.Checksum(e.Before.Latest.Status), To: e.Sender, Count: 1}}
	case !e.IsLatest && wasOvertaken(l, e):
		return inserted(l, e)
	}
	return Observed{{Count: 1}}
}

// isNext reports whether the latest event counts as the next one after a status. Of the repeats of that status, only the
// first counts, and only from another source. Otherwise a tracker would outnumber the sources that move deliveries on.
func isNext(l *model.Lifecycle, e *Event) bool {
	before := e.Before
	if before.Source == 0 || l.Terminal(before.Latest.Status) {
		return false
	}
	isFirstRepeat := before.Latest.OccurredAt == before.StatusSince()
	return e.Status != before.Latest.Status || isFirstRepeat && e.Sender != before.Source
}

// wasOvertaken reports whether an older event adds a live status to a delivery that another source has moved on already.
// That is usual at a first start, when each source is read at its own speed.
func wasOvertaken(l *model.Lifecycle, e *Event) bool {
	hasStatus := func(t model.StatusTimes) bool { return t.Status == e.Status }
	isNew := !slices.ContainsFunc(e.Before.Timeline, hasStatus) && slices.ContainsFunc(e.After.Timeline, hasStatus)
	return isNew && e.Sender != e.Before.Source && !l.Terminal(e.Status)
}

// inserted returns the handovers of an event that was overtaken. The source of the row has followed the status of the
// event, and therefore not the status before that.
//
// For example, a carrier's PICKED_UP is read first. The shop's CREATED then counts as a handover to the carrier. The
// shop's ASSIGNED takes that count back, and counts in its place.
func inserted(l *model.Lifecycle, e *Event) Observed {
	all := Observed{{From: e.Sender, Status: l.Checksum(e.Status), To: e.Before.Source, Count: 1}}
	previousAt := int64(model.None)
	for _, t := range e.Before.Timeline {
		if previousAt <= t.First && t.First <= e.OccurredAt {
			previousAt = t.First
			all[1] = model.Handover{From: e.Sender, Status: l.Checksum(t.Status), To: e.Before.Source, Count: -1}
		}
	}
	return all
}
