package counting

import (
	"slices"

	"deliverystat/model"
)

// In a feed of scans, a depot may scan a parcel that is already delivered. A profile can protect such an outcome for a
// period from its report. A live event in that period is overruled; see overruled.go.
//
// Example: DELIVERED is protected for six hours, and is reported at 10:00. DELIVERING at 11:00 is overruled.
// DELIVERING at 17:00 reopens the delivery. RETURNED at 11:00 changes the outcome, as it does without a protection.

// protections has those events of one delivery that begin or end a protection. They are few, so each other event is judged
// without a pass over the history.
type protections struct {
	closings []protectedClosing
	revivals []*model.OrderKey // corrections that make the delivery live
}

type protectedClosing struct {
	*model.OrderKey
	until int64
}

func (h *history) protectionsOf(events []model.OrderKey) (p protections) {
	p.add(h, events)
	return p
}

func (p *protections) add(h *history, events []model.OrderKey) {
	for i := range events {
		if e := &events[i]; h.revives(e) {
			p.revivals = append(p.revivals, e)
		} else if until := h.protectedUntil(e); until != model.None {
			p.closings = append(p.closings, protectedClosing{e, until})
		}
	}
}

// overrule reports whether a protected closing overrules e. A correction is never overruled, and one that makes the
// delivery live ends the protection.
func (p *protections) overrule(h *history, e *model.OrderKey) bool {
	if len(p.closings) == 0 || h.settings.Lifecycle.Terminal(e.Status) || h.correctionOf(e) != nil {
		return false
	}
	for _, closing := range p.closings {
		endsProtection := func(revival *model.OrderKey) bool {
			return h.precedes(closing.OrderKey, revival) && h.precedes(revival, e)
		}
		if h.placedAt(e) <= closing.until && h.precedes(closing.OrderKey, e) && !slices.ContainsFunc(p.revivals, endsProtection) {
			return true
		}
	}
	return false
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
