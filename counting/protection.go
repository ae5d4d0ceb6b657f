package counting

import (
	"slices"

	"deliverystat/model"
)

// In a feed of scans, a depot may scan a parcel that is already delivered. A profile can protect such an outcome for a
// period from its report. A live event in that period is overruled: it stays in the timeline, but neither sets the
// status nor ends the closing, and replaces no value. The order times do not change, so the window of closed deliveries and the dates of
// corrections are the same as without a protection.
//
// Example: DELIVERED is protected for six hours, and is reported at 10:00. DELIVERING at 11:00 is overruled.
// DELIVERING at 17:00 reopens the delivery. RETURNED at 11:00 changes the outcome, as it does without a protection.

// isOverruled reports whether a protected closing among the events of one delivery overrules e. A correction is never
// overruled, and one that makes the delivery live ends the protection.
func (h *history) isOverruled(events []model.OrderKey, e *model.OrderKey) bool {
	l := h.settings.Lifecycle
	if l.LongestProtection() == 0 || l.Terminal(e.Status) || h.correctionOf(e) != nil {
		return false
	}
	for i := range events {
		closing := &events[i]
		if l.Protection(closing.Status) == 0 || h.placedAt(e) > h.protectedUntil(closing) || !h.precedes(closing, e) {
			continue
		}
		endsProtection := func(other model.OrderKey) bool {
			return h.revives(&other) && h.precedes(closing, &other) && h.precedes(&other, e)
		}
		if !slices.ContainsFunc(events, endsProtection) {
			return true
		}
	}
	return false
}

// withoutOverruled returns the events of one delivery that can set its status.
func (h *history) withoutOverruled(events []model.OrderKey) []model.OrderKey {
	if h.settings.Lifecycle.LongestProtection() == 0 {
		return events
	}
	return slices.DeleteFunc(slices.Clone(events), func(e model.OrderKey) bool { return h.isOverruled(events, &e) })
}

// overruledEvent is an overruled event, with the time at which its delivery has opened.
type overruledEvent struct {
	model.OrderKey
	openedAt int64
}

// ProtectsValues reports whether there can be overruled events, and they replace no value.
func (s *Settings) ProtectsValues() bool {
	return s.Lifecycle.LongestProtection() > 0 && s.Has(ProtectedValues)
}

// overruledEvents returns those of the sorted events of all deliveries that must not replace a value.
func (h *history) overruledEvents(events []model.OrderKey) (all []overruledEvent) {
	if !h.settings.ProtectsValues() {
		return nil
	}
	for delivery := range h.deliveries(events) {
		for i := range delivery {
			if h.isOverruled(delivery[:h.endOfTie(delivery, i)], &delivery[i]) {
				all = append(all, overruledEvent{delivery[i], slices.MinFunc(delivery, compareEventTimes).OccurredAt})
			}
		}
	}
	return all
}

// protectedUntil returns the end of the protection that an event gives, or model.None. A removal and a delete
// only borrow a status, so they give none.
func (h *history) protectedUntil(closing *model.OrderKey) int64 {
	period := h.settings.Lifecycle.Protection(closing.Status)
	if period == 0 || h.removes(closing) {
		return model.None
	}
	reported := closing.OccurredAt
	if i := slices.IndexFunc(h.reports, func(r report) bool { return sameTimeAndStatus(&r.event, closing) }); i >= 0 {
		reported = max(reported, h.reports[i].at)
	}
	return AddDuration(reported, period)
}

func (h *history) removes(e *model.OrderKey) bool {
	c := h.correctionOf(e)
	return c != nil && (c.Kind == model.CorrectionRemove || isDelete(&c.Correction))
}

// revives reports whether e is a correction that says that the delivery is live.
func (h *history) revives(e *model.OrderKey) bool {
	return !h.settings.Lifecycle.Terminal(e.Status) && h.correctionOf(e) != nil && !h.removes(e)
}

// precedes orders by time even with [BySequence], because a protection is a period of time.
func (h *history) precedes(a, b *model.OrderKey) bool {
	if first, second := h.orderTime(a), h.orderTime(b); first != second {
		return first < second
	}
	return h.comparePlaced(h.settings, *a, *b) < 0
}

// Overrules reports whether a protection of row's delivery would overrule a real event with this live status and time.
func (s *Settings) Overrules(row *model.Row, status model.Status, occurredAt int64) bool {
	if s.Lifecycle.LongestProtection() == 0 {
		return false
	}
	h := &history{settings: s}
	h.addRow(row)
	events, _ := h.counted()
	start := h.current(events)
	return h.isOverruled(events[start:], &model.OrderKey{Status: status, OccurredAt: occurredAt})
}
