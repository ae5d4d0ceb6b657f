package counting

import (
	"slices"

	"deliverystat/model"
	"deliverystat/model/attr"
)

// Replacement corrects what an earlier profile has counted for one delivery ID. A row does not know the records
// that it was made from, so a replacement names events by their times. The events that it does not name stay,
// because their records may have expired from every topic.
//
// Example: a row has CREATED at 09:00, and DELIVERED at 10:00 from a wrongly mapped status. A replacement retracts
// 10:00 and adds PICKED_UP at 10:00. The delivery is then PICKED_UP, and still opened at 09:00.
type Replacement struct {
	DeliveryID string
	Retract    []int64 // event times, in ascending order
	Add        []model.Event
	// Summarize asks for a new summary even if nothing changes. The last summary may lack what new settings read from
	// a row or an ending.
	Summarize bool
	// CompleteFrom is the event time from which Add has every event of the ID, or 0. A partial delivery that has opened
	// since then is partial no more. The table cannot tell that itself, because it does not know which events it lacks.
	CompleteFrom int64

	// RetractAttributes has the attributes that an earlier profile has read, and the current one does not. A stored
	// value is dropped if it has the same name, text and time, so a repaired value stays. A name can occur several times.
	RetractAttributes attr.Values
	// AddAttributes has stamped values that no event of Add carries, such as those of repairs.
	AddAttributes attr.Values
}

// Replace applies r to the row and the ending of a delivery ID, either of which may be nil. It returns the row that
// takes the place of both, or nil if no event remains. changed is false if both can stay as they are, as they can
// when a replacement is repeated. No event of r is late, because reread has compared r with the table.
func (s *Settings) Replace(row, ending *model.Row, r *Replacement, at StreamTime) (next *model.Row, changed bool) {
	known := s.Recall(row, ending)
	r = r.withoutForgotten(s, known)
	added := s.withAddedEvents(nil, r)
	isStored := func(other *model.Row) bool {
		switch {
		case known == nil || other == nil:
			return known == other
		case IsReduced(known) && r.Completes(known): // it needs a summary of its own
			return false
		case row == nil: // a delivery whose status is no longer terminal needs a row
			return s.Lifecycle.Terminal(other.Latest.Status) && !r.Summarize && s.sameVisibleRow(ending, other)
		}
		return !r.Summarize && s.sameVisibleRow(row, other) && (ending == nil || s.sameVisibleRow(known, other))
	}
	// In the usual case, the stored row has no other events that r could retract.
	hasOthers := func() bool { return row != nil && row.History != "" || s.Reused(known) || s.Reused(added) }
	isRight := isStored(added) && (known == nil || !hasOthers())
	if isRight && (ending == nil || len(r.Retract) == 0) {
		return r.changeOnlyAttributes(s, known)
	}
	h := &history{settings: s}
	takesBack := false
	if known != nil {
		h.addRow(known)
		takesBack = h.applyRetraction(r)
		if r.CompleteFrom != 0 {
			h.partial = min(h.partial, r.CompleteFrom-1)
		}
	}
	if isRight && !takesBack { // a wrong step in an ending would decide what a late closing does
		return r.changeOnlyAttributes(s, known)
	}
	next = added
	if len(h.events) > 0 {
		// added is preferred if the remaining events change nothing, because a simple row is smaller.
		merged := s.withAddedEvents(h.row(), r)
		if added == nil || !s.sameVisibleRow(merged, added) || s.Reused(merged) {
			next = merged
		}
	}
	if next != nil {
		next.ForgottenUntil, next.PartialUntil = max(next.ForgottenUntil, h.forgotten), max(next.PartialUntil, h.partial)
		s.keepAbandoned(known, next)
		next.Attributes = r.attributesAfter(s, known, next)
		next.ReplacedAttributes = r.replacedAttributesAfter(s, known, next)
	}
	if !takesBack && isStored(next) && s.earlierSummariesStand(known, next, at) {
		return r.changeOnlyAttributes(s, known)
	}
	return next, true
}

// Completes reports whether r has all events of the current delivery of row.
func (r *Replacement) Completes(row *model.Row) bool {
	return r.CompleteFrom != 0 && r.CompleteFrom <= row.OpenedAt()
}

// withoutForgotten returns r without the events of the deliveries that known has dropped. known may be nil.
func (r *Replacement) withoutForgotten(s *Settings, known *model.Row) *Replacement {
	if known == nil || known.ForgottenUntil == 0 {
		return r
	}
	r = new(*r)
	r.Add = slices.DeleteFunc(slices.Clone(r.Add), func(e model.Event) bool { return s.isForgotten(known, &e) })
	return r
}

// applyRetraction removes the events that r retracts. It reports whether r fails to add one of them again, or one of
// their values. That includes the values that no row shows, because a late event can make them count.
func (h *history) applyRetraction(r *Replacement) (takesBack bool) {
	values, promises := slices.Clone(h.dimensions), slices.Clone(h.schedule)
	retracted := h.retract(r.Retract)
	losesValue := func(a carried) bool { return !slices.Contains(h.dimensions, a) && !r.addsValue(&a) }
	losesPromise := func(e model.Scheduled) bool { return !slices.Contains(h.schedule, e) && !r.addsTimes(&e) }
	return !r.addsAll(retracted) || slices.ContainsFunc(values, losesValue) || slices.ContainsFunc(promises, losesPromise)
}

// adds reports whether r adds an event with the time and the status of e.
func (r *Replacement) adds(e *model.OrderKey) bool {
	return slices.ContainsFunc(r.Add, func(added model.Event) bool {
		return added.OccurredAt == e.OccurredAt && added.Status == e.Status
	})
}

// addsAll reports whether r has all these events.
func (r *Replacement) addsAll(events []model.OrderKey) bool {
	return !slices.ContainsFunc(events, func(e model.OrderKey) bool { return !r.adds(&e) })
}

// addsValue reports whether r adds a value of a dimension at the time at which an event has carried it.
func (r *Replacement) addsValue(a *carried) bool {
	return slices.ContainsFunc(r.Add, func(added model.Event) bool {
		return added.OccurredAt == a.by.OccurredAt && added.Dimensions[a.dimension] == a.value
	})
}

// addsTimes is addsValue for a promise and a start.
func (r *Replacement) addsTimes(e *model.Scheduled) bool {
	return slices.ContainsFunc(r.Add, func(added model.Event) bool {
		return added.OccurredAt == e.OccurredAt && added.PromisedBy == e.PromisedBy && added.StartsAt == e.StartsAt
	})
}

// drops reports whether r, which may be nil, retracts a delivery and adds no event before the time oldest. A delete
// or a correction there may yield, and is then no sign of a delivery.
func (r *Replacement) drops(delivery *model.Row, oldest int64) bool {
	if r == nil {
		return false
	}
	_, retracted := slices.BinarySearch(r.Retract, delivery.OpenedAt())
	return retracted && !slices.ContainsFunc(r.Add, func(e model.Event) bool { return e.OccurredAt < oldest && !isKept(e.Correction) })
}

// withAddedEvents returns row, which may be nil, after the events that r adds.
func (s *Settings) withAddedEvents(row *model.Row, r *Replacement) *model.Row {
	for i := 0; i < len(r.Add) && (row == nil || row.History == ""); i++ {
		if !s.DependsOnRow(&r.Add[i]) {
			row = s.mergeReplaced(row, r.Add[i])
		}
	}
	row = s.mergeAllIntoHistory(row, r.Add)
	var deletes []model.Event // that depend on the row, and so need the other events first
	for i := range r.Add {
		if s.DependsOnRow(&r.Add[i]) {
			row, deletes = s.mergeReplaced(row, r.Add[i]), append(deletes, r.Add[i])
		}
	}
	if len(deletes) == 0 {
		return row
	}
	// A delete can end a delivery whose values were replaced, or make another event the latest one.
	row = s.mergeAllIntoHistory(row, r.Add)
	for _, e := range deletes {
		if row != nil && row.History != "" && sameTimeAndStatus(new(KeyOf(&e)), &row.Latest) {
			row = s.mergeReplaced(row, e)
		}
	}
	return row
}

// mergeAllIntoHistory merges the events that do not depend on row, if row has a history. The row is derived only once from
// many events. That is faster, and no value is replaced before a later event ends its delivery, or overrules its successor.
func (s *Settings) mergeAllIntoHistory(row *model.Row, events []model.Event) *model.Row {
	if row == nil || row.History == "" {
		return row
	}
	for some := range slices.Chunk(events, maxHistory) { // so that the history stays short
		h := &history{settings: s}
		h.addRow(row)
		for i := range some {
			if e := &some[i]; !s.DependsOnRow(e) && !s.isForgotten(row, e) {
				h.addEvent(e)
			}
		}
		row = h.row()
	}
	return row
}

// mergeReplaced is Merge for an event of a replacement. reread has already placed the undated deletes by the log of
// their partition. So an event that is stamped after such a delete has also arrived after it.
//
// Example: a replacement adds an undated delete at 10:00 and PICKED_UP at 10:30. The delete is dropped, and the
// delivery is PICKED_UP. A soft delete would be kept.
func (s *Settings) mergeReplaced(row *model.Row, e model.Event) *model.Row {
	switch {
	case !s.DependsOnRow(&e):
	case !e.Correction.Undated || row == nil || MaxEventTime(row) < e.OccurredAt:
		if !s.AdmitDelete(row, &e) {
			return row
		}
	case !e.Correction.Marked() || removed(row):
		return row
	}
	return s.MergeInto(row, &e, s.CompareToLatest(row, &e), &MergeBuffer{replacing: true}).Row
}

// statusChanges returns the events of the current delivery that change its status. Unlike the stays of the row, the
// result does not depend on which sequences the row has kept.
func (s *Settings) statusChanges(row *model.Row) (changes []model.StatusStart) {
	h := &history{settings: s}
	h.addRow(row)
	for _, e := range h.byEventTime() {
		if n := len(changes); e.OccurredAt >= row.OpenedAt() && (n == 0 || changes[n-1].Status != e.Status) {
			changes = append(changes, model.StatusStart{Status: e.Status, Since: e.OccurredAt})
		}
	}
	return changes
}

// Reused reports whether row has an earlier delivery of its ID before the current one.
func (s *Settings) Reused(row *model.Row) bool {
	if row.History == "" {
		return false
	}
	h := &history{settings: s}
	h.addRow(row)
	events, _ := h.counted()
	start := h.current(events)
	return start > 0
}

// retract removes and returns the events at the given times, with all that they carried. It leaves the corrections
// of operators and of reconcile, because no profile has read those. It does remove the deletes of a change stream.
//
// Example: a row has ASSIGNED at 09:00, and an operator's correction to PICKED_UP at 10:00. After the retraction of
// both times, only the correction is left.
func (h *history) retract(times []int64) (removed []model.OrderKey) {
	named := func(at int64) bool {
		_, found := slices.BinarySearch(times, at)
		return found
	}
	for _, c := range h.corrections {
		// A replacement names an undated delete by the time of its record, but AdmitDelete may have moved the delete.
		if c.Undated && named(c.AsOf.UnixNano()) {
			times = append(slices.Clip(times), c.OccurredAt)
			slices.Sort(times)
		}
	}
	h.corrections = slices.DeleteFunc(h.corrections, func(c model.CorrectedEvent) bool {
		return c.FromStream() && named(c.OccurredAt)
	})
	retracted := func(e model.OrderKey) bool { return named(e.OccurredAt) && h.correctionOf(&e) == nil }
	removed = slices.DeleteFunc(slices.Clone(h.events), func(e model.OrderKey) bool { return !retracted(e) })
	h.removeEvents(retracted)
	return removed
}
