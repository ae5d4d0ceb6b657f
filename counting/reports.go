package counting

import (
	"cmp"
	"slices"

	"deliverystat/model"
)

// An event may have been reported later than it happened: see model.Event.ReportedAt. The time of the report then
// orders the event, and the event time only dates it.
//
// Comparing the time of a report with event times would let the backlog of one connector overtake the events of all
// other sources. So an event is placed at the latest event time of the events that it must follow, and the times of
// the reports break that tie. Where both kinds of time agree on the order, each event keeps its place.
//
// Example: a topic reports PICKED_UP of 10:00 at 10:05. At 10:20, the same topic reports ASSIGNED of 09:30, because
// a dispatcher has taken the pickup back. ASSIGNED is placed at 10:00 and wins the tie, so the delivery is ASSIGNED.
// If another topic had reported ASSIGNED, the event times would decide, and the delivery would stay PICKED_UP.

// report says when the events with one event time and status were last reported, and in which topic.
type report struct {
	event model.OrderKey
	at    int64
	in    uint16 // as model.Event.ReportedIn
}

// placement is the place of an event that has a report or a correction.
type placement struct {
	report
	correction *model.CorrectedEvent // nil for an ordinary event
	time       int64                 // replaces the event time in comparisons
}

func (h *history) addReport(added report) {
	added.event.Hash = 0 // a report belongs to no correction
	i := slices.IndexFunc(h.reports, func(r report) bool { return sameTimeAndStatus(&r.event, &added.event) })
	if i < 0 {
		h.reports = append(h.reports, added)
	} else if cmp.Or(cmp.Compare(added.at, h.reports[i].at), cmp.Compare(added.in, h.reports[i].in)) > 0 {
		h.reports[i] = added
	}
}

// place derives the placements from the reports. An event follows the earlier reports of its own topic, and the
// earlier deletes. A delete or a correction counts as reported at its as_of, and follows the earlier reports of all
// topics. A closing also follows the events of [history.lastOfOthersBefore].
func (h *history) place() {
	h.placements = h.placements[:0]
	if len(h.reports) == 0 {
		return
	}
	for _, r := range h.reports {
		h.placements = append(h.placements, placement{report: r})
	}
	for _, c := range h.corrections {
		reported := report{event: h.keyOf(&c), at: max(c.OccurredAt, c.AsOf.UnixNano())}
		h.placements = append(h.placements, placement{report: reported, correction: &c})
	}
	slices.SortFunc(h.placements, func(a, b placement) int { return h.compareReports(a.report, b.report) })
	for i := range h.placements {
		p := &h.placements[i]
		p.time = p.event.OccurredAt
		for n := range h.placements[:i] {
			if p.follows(&h.placements[n]) {
				p.time = max(p.time, h.placements[n].time)
			}
		}
		if p.correction == nil && h.settings.Lifecycle.Terminal(p.event.Status) {
			p.time = max(p.time, h.lastOfOthersBefore(p.report))
		}
	}
	if !slices.ContainsFunc(h.placements, h.affectsOrder) { // the usual case, which is much faster to sort
		h.placements = h.placements[:0]
	}
}

// follows reports whether p must be placed after an earlier report. An ordinary event need not follow an earlier
// correction, because a mere delay of its report must not overrule an operator.
//
// Example: an operator corrects a delivery to PICKED_UP at 10:00. ASSIGNED of 09:30, reported at 10:20, does not
// change the status.
func (p *placement) follows(earlier *placement) bool {
	if earlier.correction != nil {
		return isDelete(&earlier.correction.Correction)
	}
	return p.correction != nil || p.in == earlier.in
}

// affectsOrder reports whether p moves its event, or may break a tie.
func (h *history) affectsOrder(p placement) bool {
	ties := func(e model.OrderKey) bool { return e.OccurredAt == p.time && e.Status != p.event.Status }
	return p.time != p.event.OccurredAt || p.correction != nil || slices.ContainsFunc(h.events, ties)
}

// lastOfOthersBefore returns the latest time of the events that happened before the report r, and that have no
// report in the topic of r. A closing is placed after those events.
//
// Example: a record of 10:30 says DELIVERED with the closing time 10:00, and PICKED_UP is stamped 10:10.
// The closing is placed at 10:10, so PICKED_UP does not reopen the delivery.
func (h *history) lastOfOthersBefore(r report) int64 {
	last := int64(model.None)
	for _, e := range slices.Backward(h.events) {
		if e.OccurredAt <= last || h.compareReports(report{event: e, at: e.OccurredAt}, r) >= 0 {
			continue
		}
		p := h.placementOf(&e)
		if p == nil || p.correction == nil && p.in != r.in {
			last = e.OccurredAt
		}
	}
	return last
}

func (h *history) compareReports(a, b report) int {
	if a.at != b.at {
		return cmp.Compare(a.at, b.at)
	}
	a.event.OccurredAt, b.event.OccurredAt = a.at, b.at
	return h.unskewed().compareOccurrence(&a.event, &b.event)
}

// placementOf returns the placement of e, or nil if e is placed at its event time. A delete may share its time and
// status with another event, so the placement of a correction must match e itself.
func (h *history) placementOf(e *model.OrderKey) (found *placement) {
	for i := range h.placements {
		switch p := &h.placements[i]; {
		case !sameTimeAndStatus(&p.event, e):
		case p.correction == nil:
			found = p
		case h.isEventOf(p.correction, e):
			return p
		}
	}
	return found
}

// placedAt returns the event time by which e is compared.
func (h *history) placedAt(e *model.OrderKey) int64 {
	if p := h.placementOf(e); p != nil {
		return p.time
	}
	return e.OccurredAt
}

// breakTie orders two events that are placed at the same time by the times of their reports. It returns 0 for two
// events with the same event time and different sequences, so that the sequences decide as usual. The input
// may have one of the two without a report.
func (h *history) breakTie(a, b *model.OrderKey) int {
	if len(h.placements) == 0 {
		return 0
	}
	sequencesDiffer := a.Sequenced() && b.Sequenced() && a.Sequence != b.Sequence
	if a.OccurredAt == b.OccurredAt && sequencesDiffer {
		return 0
	}
	reported := func(e *model.OrderKey) int64 {
		if p := h.placementOf(e); p != nil {
			return p.at
		}
		return e.OccurredAt
	}
	return cmp.Compare(reported(a), reported(b))
}

func (h *history) orderTime(e *model.OrderKey) int64 {
	return h.settings.OrderTime(h.placedAt(e), e.Status)
}

// comparePlaced is [Settings.compareOccurrence] for events in their places.
func (h *history) comparePlaced(s *Settings, a, b model.OrderKey) int {
	placedA, placedB := a, b
	placedA.OccurredAt, placedB.OccurredAt = h.placedAt(&a), h.placedAt(&b)
	order := s.compareOccurrence(&placedA, &placedB)
	if sameStoredEvent(&placedA, &placedB) {
		order = cmp.Or(h.compareRealLast(&a, &b), order)
	}
	if s.OrderBy != BySequence && s.OrderTime(placedA.OccurredAt, a.Status) == s.OrderTime(placedB.OccurredAt, b.Status) {
		return cmp.Or(h.breakTie(&a, &b), order)
	}
	return order
}

// compareRanked is [Settings.Compare] for events in their places.
func (h *history) compareRanked(a, b model.OrderKey) int {
	if l := h.settings.Lifecycle; l.Final(a.Status) != l.Final(b.Status) {
		return h.settings.Compare(&a, &b)
	}
	return h.comparePlaced(h.settings, a, b)
}

// compareUnskewed orders events as they happened: without the terminal skew, and without the precedence of final
// statuses.
func (h *history) compareUnskewed(a, b model.OrderKey) int {
	return h.comparePlaced(h.unskewed(), a, b)
}

func (h *history) unskewed() *Settings {
	return &Settings{Lifecycle: h.settings.Lifecycle, OrderBy: h.settings.OrderBy, Lacks: h.settings.Lacks}
}

// storedReports appends the reports of the events that h still has.
func (h *history) storedReports(all []model.EventReport) []model.EventReport {
	for i := 0; i < len(h.events) && len(h.reports) > 0; i++ {
		n := slices.IndexFunc(h.reports, func(r report) bool { return sameTimeAndStatus(&r.event, &h.events[i]) })
		if n >= 0 {
			all = append(all, model.EventReport{Event: i, At: h.reports[n].at, In: h.reports[n].in})
		}
	}
	return all
}
