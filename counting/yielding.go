package counting

import (
	"cmp"
	"slices"
	"time"

	"deliverystat/model"
)

// An event that yields has no effect on the status of its delivery. Three kinds of events can yield:
//
//   - A delete from a change stream yields to an earlier closing. After DELIVERED at 10:00, a delete at 10:30
//     is only a cleanup, and the delivery stays DELIVERED.
//   - An estimated closing, which reconcile publishes if an export lacks the closing time, yields to the real
//     closing. See [history.refutesEstimate].
//   - A repeat, with which reconcile confirms a live status, yields to a delayed change of that status.
//     See [Settings.overtakes].
//
// A history keeps an event that yields, because a late event can change the decision.
//
// The examples in this file have an allowed lateness of one hour.

// estimateSlack allows for clocks that differ. An event that is stamped up to this long after an export may
// already be reflected in that export. A later event only repeats the closing, as a rating does.
const estimateSlack = time.Hour

// isEstimatedClosing reports whether reconcile has published c without the true closing time.
// The caller must check that the status of the event is terminal.
func isEstimatedClosing(c *model.Correction) bool {
	if c == nil || c.Kind != model.CorrectionReconcile {
		return false
	}
	return c.ClosedAt.IsZero() || c.Estimated
}

// isRepeat reports whether c confirms a live status at a time after the last event of the delivery.
func isRepeat(c *model.Correction) bool { return c != nil && !c.LastEventAt.IsZero() }

// overtakes reports whether c is a repeat that would hide a change of status which reconcile did not know.
// The change is given by its status and its event time.
//
// Example: the last known event is ASSIGNED at 10:00, and reconcile repeats ASSIGNED at 12:00. Then PICKED_UP
// at 11:00 arrives. The repeat overtakes that event, so the repeat yields and the delivery is PICKED_UP.
func (s *Settings) overtakes(c *model.CorrectedEvent, status model.Status, occurredAt int64) bool {
	repeated, _ := s.Lifecycle.Parse(c.Status)
	if !isRepeat(&c.Correction) || status == repeated {
		return false
	}
	return c.LastEventAt.UnixNano() < occurredAt && occurredAt <= c.OccurredAt
}

// counted sorts the events of h. It returns the events that do not yield, and the corrections of those events
// that a row shows.
func (h *history) counted() (events []model.OrderKey, shown []model.CorrectedEvent) {
	h.confirmEstimates()
	h.place()
	if len(h.corrections) == 0 {
		h.sort()
		return h.events, nil
	}
	h.sortCorrections()
	var deletes []model.CorrectedEvent
	for _, c := range h.corrections {
		if isDelete(&c.Correction) {
			deletes = append(deletes, c)
			h.events = slices.DeleteFunc(h.events, func(e model.OrderKey) bool { return h.isEventOf(&c, &e) })
		}
	}
	h.sort()
	events = slices.Clone(h.events)
	for _, c := range h.corrections {
		switch {
		case isDelete(&c.Correction):
		case h.correctionYields(&c, deletes):
			events = slices.DeleteFunc(events, func(e model.OrderKey) bool { return h.isEventOf(&c, &e) })
		default:
			shown = append(shown, c)
		}
	}
	restoredAt := h.restoredAt()
	for _, c := range deletes {
		key := h.keyOf(&c)
		before, closed, removed := h.beforeDelete(key, events)
		moved := h.hasMoved(&c, events)
		staysRemoved := c.Marked() && restoredAt <= c.OccurredAt
		if staysRemoved && !moved && !closed {
			events = before
		}
		// A delete that has only the key, and no event before it, does not show that the delivery was live:
		// the database row may have been filtered out, or closed long ago.
		// Example: such a delete at 10:00 yields to CREATED at 10:30. Alone, it leaves a row that is in no count.
		unknown := len(before) == 0 && c.DeletedRow == model.DeletedKey
		alreadyEnded := closed || removed
		precedesFirstEvent := unknown && len(events) > 0
		if moved || alreadyEnded || precedesFirstEvent {
			// The event of a delete that yields is stored only if identify would take another event for it.
			if slices.ContainsFunc(h.events, func(e model.OrderKey) bool { return sameStoredEvent(&e, &key) }) {
				h.events = append(h.events, key)
			}
			continue
		}
		if unknown { // the row of the ID needs an event, but is in no count
			c.Kind = model.CorrectionRemove
		}
		c.DeletedRow, c.Undated, c.CommittedIn = "", false, 0
		if c.Recorded() {
			shown = append(shown, c)
		}
		events, h.events = append(events, key), append(h.events, key)
		slices.SortFunc(events, h.compare)
	}
	slices.SortFunc(h.events, h.compare)
	return events, shown
}

// confirmEstimates turns an estimated closing into a real event if a real event has the same time and status. Such an
// estimate yields for good, so the row need not keep it.
//
// Example: reconcile estimates DELIVERED at 10:00, and the source sends DELIVERED at 10:00. In either order of
// arrival, the row shows no correction.
func (h *history) confirmEstimates() {
	for i, c := range slices.Backward(h.corrections) {
		confirms := func(e model.OrderKey) bool { return IsAt(h.settings.Lifecycle, &c, &e) && h.correctionOf(&e) == nil }
		if c.Terminal && isEstimatedClosing(&c.Correction) && slices.ContainsFunc(h.events, confirms) {
			h.corrections = slices.Delete(h.corrections, i, i+1)
		}
	}
}

// correctionYields reports whether c is an estimated closing or a repeat that yields.
func (h *history) correctionYields(c *model.CorrectedEvent, deletes []model.CorrectedEvent) bool {
	if c.Terminal && isEstimatedClosing(&c.Correction) && h.refutesEstimate(c, deletes) {
		return true
	}
	return isRepeat(&c.Correction) && h.changedBefore(c, deletes)
}

// endOf reports whether sorted events leave their delivery closed, or else removed.
func (h *history) endOf(events []model.OrderKey) (closed, removed bool) {
	if len(events) == 0 {
		return false, false
	}
	start := h.current(events)
	latest := h.latest(events[start:])
	if c := h.correctionOf(&latest); c != nil && c.Kind == model.CorrectionRemove {
		return false, true
	}
	return h.settings.Lifecycle.Terminal(latest.Status), false
}

// latest returns the event that sets the status of a delivery. A removal by an operator or by reconcile wins over
// every older event, even over a final status or a closing within the terminal skew. A delete from a change stream
// has no such precedence.
//
// Example: with a terminal skew of 10 minutes, DELIVERED at 10:00 is ordered at 10:10. A removal at 10:05 is the
// latest event all the same.
func (h *history) latest(events []model.OrderKey) model.OrderKey {
	events = h.withoutOverruled(events)
	latest := slices.MaxFunc(events, h.compareRanked)
	if len(h.corrections) == 0 {
		return latest
	}
	last := slices.MaxFunc(events, h.compareUnskewed)
	if c := h.correctionOf(&last); c != nil && c.Kind == model.CorrectionRemove && !c.FromStream() {
		return last
	}
	return latest
}

// changedBefore reports whether a real event or a delete has changed the status before a repeat, and after the last
// event that reconcile knew. The repeat then yields.
//
// Example: the last known event is ASSIGNED at 10:00, and reconcile repeats ASSIGNED at 12:00. A delayed delete at
// 11:00 still ends the delivery.
func (h *history) changedBefore(repeat *model.CorrectedEvent, deletes []model.CorrectedEvent) bool {
	changes := func(e model.OrderKey) bool {
		return h.settings.overtakes(repeat, e.Status, e.OccurredAt) && h.correctionOf(&e) == nil
	}
	if slices.ContainsFunc(h.events, changes) {
		return true
	}
	// If the last known event is a delete, the correction restores the delivery. Reconcile has then seen the
	// later deletes too, so those change nothing.
	known := repeat.LastEventAt.UnixNano()
	first := slices.IndexFunc(deletes, func(d model.CorrectedEvent) bool { return d.OccurredAt >= known })
	return first >= 0 && known < deletes[first].OccurredAt && deletes[first].OccurredAt < repeat.OccurredAt
}

// refutesEstimate reports whether a real event shows when the delivery closed, so that the estimated closing yields.
// Only an event that the export already reflects can show that.
//
// Example: the last event is PICKED_UP at 10:00. An export of 14:00 says DELIVERED without a time, so reconcile
// estimates DELIVERED at 10:01. The estimate yields to any one of these delayed events:
//
//   - DELIVERED at 11:00, which is the real closing.
//   - A delete at 11:00.
//   - PICKED_UP at 12:00. After a closing at 10:01, that event would wrongly start a new delivery.
//
// The estimate does not yield to DELIVERED at 16:00, which is too long after the export.
func (h *history) refutesEstimate(estimate *model.CorrectedEvent, deletes []model.CorrectedEvent) bool {
	// estimateSlack does not apply here, because a delete after the export is a cleanup.
	deletedBeforeExport := slices.ContainsFunc(deletes, func(d model.CorrectedEvent) bool {
		return estimate.OccurredAt < d.OccurredAt && d.OccurredAt <= estimate.AsOf.UnixNano()
	})
	if deletedBeforeExport {
		return true
	}
	return h.closedBeforeEstimate(estimate) || h.refutedByLaterEvent(estimate, h.byEventTime())
}

// closedBeforeEstimate reports whether a real event had already given the delivery the estimated outcome.
// An estimate may have the time of the last change of the database row, which can be after the closing.
//
// Example: the database row was last changed at 12:00, so reconcile estimates DELIVERED at 12:00. A delayed
// DELIVERED at 11:00 refutes the estimate.
func (h *history) closedBeforeEstimate(estimate *model.CorrectedEvent) bool {
	l, outcome := h.settings.Lifecycle, h.keyOf(estimate).Status
	for _, e := range slices.Backward(h.eventsBefore(estimate)) {
		c := h.correctionOf(&e)
		if c != nil {
			isEstimate := c.Terminal && isEstimatedClosing(&c.Correction)
			// A newer correction was made for the row as it looked after the estimate had yielded.
			// If the search stopped at that correction, the estimate would count again.
			isNewer := c.AsOf.After(estimate.AsOf)
			if isEstimate || isNewer {
				continue
			}
			return false
		}
		if e.Status == outcome {
			return true
		}
		// A scan can follow a final status without reopening the delivery, so the closing may precede the scan.
		mayBeScan := l.Final(outcome) && !l.Final(e.Status) && e.Status != l.First()
		if !mayBeScan {
			return false
		}
	}
	return false
}

// eventsBefore returns the other events up to the time of an estimated closing, in the order in which they happened.
func (h *history) eventsBefore(estimate *model.CorrectedEvent) []model.OrderKey {
	events := slices.DeleteFunc(slices.Clone(h.events), func(e model.OrderKey) bool {
		return e.OccurredAt > estimate.OccurredAt || h.isEventOf(estimate, &e)
	})
	// A higher sequence can reopen a delivery at the time of its closing, so the ranks alone cannot break a tie.
	slices.SortFunc(events, func(a, b model.OrderKey) int {
		return cmp.Or(cmp.Compare(a.OccurredAt, b.OccurredAt), h.compareRanked(a, b))
	})
	var ordered []model.OrderKey
	for delivery := range h.deliveries(events) {
		ordered = slices.Concat(h.settings.inSequence(delivery), ordered)
	}
	return ordered
}

// refutedByLaterEvent reports whether a real event at or after an estimated closing is the real closing, or shows
// that the delivery was still live. events are in the order of their event times.
func (h *history) refutedByLaterEvent(estimate *model.CorrectedEvent, events []model.OrderKey) bool {
	l, outcome := h.settings.Lifecycle, h.keyOf(estimate).Status
	reuse := ReuseRule{l, h.settings.Lateness}
	for _, e := range events {
		if e.OccurredAt < estimate.OccurredAt || h.correctionOf(&e) != nil {
			continue
		}
		startsDelivery := reuse.StartsDelivery(outcome, estimate.OccurredAt, e.Status, e.OccurredAt)
		reusesID := startsDelivery && e.Status == l.First()
		if e.OccurredAt > refutableUntil(estimate) || reusesID {
			return false
		}
		// A later closing with another outcome wins over an estimate that is not final. That estimate need not
		// yield, and stays in the timeline.
		replacesEstimate := e.Status == outcome || l.Final(outcome) || e.OccurredAt == estimate.OccurredAt
		if startsDelivery || l.Terminal(e.Status) && replacesEstimate {
			return true
		}
	}
	return false
}

// refutableUntil returns the latest time of an event that can change whether c yields, or model.None if c
// never yields. For example, that time is 15:00 for a closing that was estimated from an export of 14:00.
func refutableUntil(c *model.CorrectedEvent) int64 {
	switch {
	case isDelete(&c.Correction), isRepeat(&c.Correction):
		return c.OccurredAt
	case !c.Terminal || !isEstimatedClosing(&c.Correction):
		return model.None
	case c.Estimated && c.OccurredAt > c.ClosedAt.UnixNano()+1: // stamped with the last change of the database row
		return max(c.AsOf.UnixNano(), AddDuration(c.OccurredAt, estimateSlack))
	}
	return AddDuration(c.AsOf.UnixNano(), estimateSlack)
}

// Restarts reports whether next is a later delivery of the ID than row, which may be nil. A later opening time
// alone does not prove that, because the opening time also moves when the first event of a delivery yields.
//
// Example: row closed with DELIVERED at 10:00. After CREATED at 12:00, next is a later delivery.
func (s *Settings) Restarts(row, next *model.Row) bool {
	if row == nil || next.OpenedAt() <= row.OpenedAt() {
		return false
	}
	return row.Corrections == "" || s.Reused(next)
}
