package counting

import (
	"slices"

	"deliverystat/model"
)

// An overruled event stays in the timeline, but sets no status, ends no closing, and replaces no value. The order times do not
// change, so neither do the window of closed deliveries and the dates of corrections. A correction is never overruled.
// Three kinds of events are:
//
//   - A live event within the protection of an outcome; see protection.go.
//   - An unlisted status after an outcome, until a listed status other than that outcome follows.
//   - An event that follows a final status, and is not final itself.
//
// Example: after DELIVERED at 10:00, RATED at 11:00 is overruled, also if DELIVERED is repeated at 12:00. After DELIVERING at
// 12:00, the delivery has been live since 11:00.

// withoutOverruled returns the events of one delivery that can set its status. It leaves those that follow a final status,
// because that outranks them, and because they can have stays.
func (h *history) withoutOverruled(events []model.OrderKey) []model.OrderKey {
	if p := h.protectionsOf(events); len(p.closings) > 0 {
		events = slices.DeleteFunc(slices.Clone(events), func(e model.OrderKey) bool { return p.overrule(h, &e) })
	}
	if unlisted := h.overruledUnlisted(events); len(unlisted) > 0 {
		events = slices.DeleteFunc(slices.Clone(events), func(e model.OrderKey) bool { return slices.Contains(unlisted, e) })
	}
	return events
}

// isUnlisted reports whether a producer has sent e with a status that the lifecycle lacks.
func (h *history) isUnlisted(e model.OrderKey) bool {
	return e.Status == model.Unknown && h.correctionOf(&e) == nil
}

// isOutcome reports whether e closes a delivery. A removal only borrows its status.
func (h *history) isOutcome(e model.OrderKey) bool {
	c := h.correctionOf(&e)
	return h.settings.Lifecycle.Terminal(e.Status) && (c == nil || c.Kind != model.CorrectionRemove)
}

// overruledUnlisted returns the unlisted events of one delivery that follow an outcome, and precede no other listed status.
func (h *history) overruledUnlisted(events []model.OrderKey) (overruled []model.OrderKey) {
	if !h.settings.Has(OverruledEvents) || !slices.ContainsFunc(events, h.isUnlisted) || !slices.ContainsFunc(events, h.isOutcome) {
		return nil
	}
	var listed *model.OrderKey // the last one so far
	confirmed := 0             // the later entries of overruled still depend on the next listed status
	for _, e := range slices.SortedFunc(slices.Values(events), h.compareOccurrence) {
		switch {
		case !h.isUnlisted(e):
			if listed != nil && e.Status != listed.Status {
				overruled = overruled[:confirmed]
			}
			listed, confirmed = &e, len(overruled)
		case listed != nil && h.isOutcome(*listed):
			overruled = append(overruled, e)
		}
	}
	return overruled
}

// compareOccurrence orders the events of one delivery as if no status were final.
func (h *history) compareOccurrence(a, b model.OrderKey) int {
	return h.comparePlaced(h.settings, a, b)
}

// firstFinal returns the first of the events of one delivery that has a final status, or nil.
func (h *history) firstFinal(events []model.OrderKey) (first *model.OrderKey) {
	for i, e := range events {
		if h.settings.Lifecycle.Final(e.Status) && (first == nil || h.compareOccurrence(e, *first) < 0) {
			first = &events[i]
		}
	}
	return first
}

// overruledEvent is an overruled event, with the time at which its delivery has opened.
type overruledEvent struct {
	model.OrderKey
	openedAt int64

	// outcomeSequence is the sequence of the first outcome before the event, if the order is by sequence. It is 0 otherwise.
	outcomeSequence int64
}

// is reports whether an event is o, or is overruled with it. Of the events with the time and the status of o, only a
// sequence can put one before the outcome.
func (o *overruledEvent) is(occurredAt int64, status model.Status, sequence int64) bool {
	return o.OccurredAt == occurredAt && o.Status == status && (sequence == 0 || sequence >= o.outcomeSequence)
}

// overruledEvents returns those of the sorted events of all deliveries that must not replace a value.
func (h *history) overruledEvents(events []model.OrderKey) (all []overruledEvent) {
	l := h.settings.Lifecycle
	mayOverrule := l.LongestProtection() > 0 || l.HasFinal() || slices.ContainsFunc(events, h.isUnlisted)
	if !mayOverrule || !h.settings.Has(ProtectedValues) {
		return nil
	}
	for delivery := range h.deliveries(events) {
		effective, openedAt := h.withoutOverruled(delivery), slices.MinFunc(delivery, compareEventTimes).OccurredAt
		var final *model.OrderKey
		if h.settings.Has(OverruledEvents) {
			final = h.firstFinal(delivery)
		}
		for _, e := range delivery {
			isEffective := len(effective) > 0 && effective[0] == e
			if isEffective {
				effective = effective[1:]
			}
			if !isEffective || final != nil && !l.Final(e.Status) && h.correctionOf(&e) == nil && h.compareOccurrence(*final, e) < 0 {
				all = append(all, overruledEvent{e, openedAt, h.outcomeSequenceBefore(delivery, e)})
			}
		}
	}
	return all
}

func (h *history) outcomeSequenceBefore(delivery []model.OrderKey, overruled model.OrderKey) (sequence int64) {
	if h.settings.OrderBy != BySequence {
		return 0
	}
	for _, e := range delivery {
		if h.isOutcome(e) && e.Sequence < overruled.Sequence && (sequence == 0 || e.Sequence < sequence) {
			sequence = e.Sequence
		}
	}
	return sequence
}

// WithoutOverruled returns those of the events of row that can replace a value.
func (s *Settings) WithoutOverruled(row *model.Row, events []model.Event) []model.Event {
	overruled := s.attributeOrderOf(row)
	return slices.DeleteFunc(slices.Clone(events), func(e model.Event) bool {
		return slices.ContainsFunc(overruled, func(o overruledEvent) bool { return o.is(e.OccurredAt, e.Status, e.Sequence) })
	})
}

// Overruling says why an event is overruled.
type Overruling uint8

// The causes. An event that only follows a final status has none, because its rank already decides.
const (
	NotOverruled Overruling = iota
	ByProtection
	AsUnlisted
)

// Overrules returns why the delivery of row would overrule a real event with this live status and time.
func (s *Settings) Overrules(row *model.Row, status model.Status, occurredAt int64) Overruling {
	if s.Lifecycle.LongestProtection() == 0 && status != model.Unknown {
		return NotOverruled
	}
	h, e := &history{settings: s}, model.OrderKey{Status: status, OccurredAt: occurredAt}
	h.addRow(row)
	events, _ := h.counted()
	events = events[h.current(events):]
	if known := slices.IndexFunc(events, func(known model.OrderKey) bool { return h.sameFact(&known, &e) }); known >= 0 {
		e = events[known]
	} else {
		if occurredAt > row.Latest.OccurredAt { // without a sequence, it could precede all events
			e.Sequence, e.ZeroSequence = row.Latest.Sequence, row.Latest.ZeroSequence
		}
		events = append(events, e)
	}
	switch {
	case slices.Contains(h.withoutOverruled(events), e):
		return NotOverruled
	case status == model.Unknown && s.Has(OverruledEvents):
		return AsUnlisted
	}
	return ByProtection
}
