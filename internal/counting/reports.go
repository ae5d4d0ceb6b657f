package counting

import (
	"cmp"
	"slices"

	"deliverystat/codecs"
)

// An event may have been reported later than it happened: see codecs.Event.ReportedAt. The report then orders the
// event, and the event time only dates it.
//
// Ordering by the time of the report itself would let the backlog of one connector overtake the events of all other
// sources. So an event is placed at the latest event time of those that it must follow, and the reports break that tie.
// Where both times agree on the order, each event keeps its place.

// report is the time at which the events with one event time and status were last reported.
type report struct {
	event codecs.OrderKey
	at    int64
}

// placement is the place of an event that has a report or a correction.
type placement struct {
	report
	correction *codecs.CorrectedEvent // nil for an ordinary event
	time       int64                  // replaces the event time in comparisons
}

func (h *history) addReport(e *codecs.OrderKey, at int64) {
	i := slices.IndexFunc(h.reports, func(r report) bool { return sameTimeAndStatus(&r.event, e) })
	if i < 0 {
		h.reports = append(h.reports, report{*e, at})
	} else if at > h.reports[i].at {
		h.reports[i] = report{*e, at}
	}
}

// place derives the placements from the reports. A delete or a correction counts as reported at its as_of.
func (h *history) place() {
	h.placements = h.placements[:0]
	if len(h.reports) == 0 {
		return
	}
	for _, r := range h.reports {
		h.placements = append(h.placements, placement{report: r})
	}
	for _, c := range h.corrections {
		h.placements = append(h.placements, placement{report: report{h.keyOf(&c), max(c.OccurredAt, c.AsOf.UnixNano())}, correction: &c})
	}
	slices.SortFunc(h.placements, func(a, b placement) int { return h.compareReports(a.report, b.report) })
	latest := int64(codecs.None)
	for i := range h.placements {
		p := &h.placements[i]
		p.time = max(p.event.OccurredAt, latest)
		if p.correction == nil && h.settings.Lifecycle.Terminal(p.event.Status) {
			p.time = max(p.time, h.lastUnreportedBefore(p.report))
		}
		// An operator has decided on a correction, so a change that is merely reported later must not undo that.
		if p.correction == nil || isDelete(&p.correction.Correction) {
			latest = p.time
		}
	}
}

func (h *history) compareReports(a, b report) int {
	a.event.OccurredAt, b.event.OccurredAt = a.at, b.at
	return h.unskewed().compareOccurrence(&a.event, &b.event)
}

// lastUnreportedBefore returns the latest time of the events that precede a report, and have no other time than that of
// their own report. The steps before a closing with closed_at are such events.
func (h *history) lastUnreportedBefore(r report) int64 {
	last := int64(codecs.None)
	for _, e := range h.events {
		if e.OccurredAt > last && h.placementOf(&e) == nil && h.compareReports(report{e, e.OccurredAt}, r) < 0 {
			last = e.OccurredAt
		}
	}
	return last
}

// placementOf returns nil for an event that has its own place. A delete may have the time and the status of another event.
func (h *history) placementOf(e *codecs.OrderKey) (found *placement) {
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

// placedAt returns the event time by which e is compared, and the time of its report.
func (h *history) placedAt(e *codecs.OrderKey) (time, reported int64) {
	if p := h.placementOf(e); p != nil {
		return p.time, p.at
	}
	return e.OccurredAt, e.OccurredAt
}

func (h *history) placedTogether(a, b *codecs.OrderKey) bool {
	timeA, _ := h.placedAt(a)
	timeB, _ := h.placedAt(b)
	return timeA == timeB
}

func (h *history) orderTime(e *codecs.OrderKey) int64 {
	time, _ := h.placedAt(e)
	return h.settings.OrderTime(time, e.Status)
}

// comparePlaced is [Settings.compareOccurrence] for events in their places.
func (h *history) comparePlaced(s *Settings, a, b codecs.OrderKey) int {
	var reportedA, reportedB int64
	a.OccurredAt, reportedA = h.placedAt(&a)
	b.OccurredAt, reportedB = h.placedAt(&b)
	if len(h.placements) > 0 && s.OrderBy != BySequence && reportedA != reportedB {
		return cmp.Or(cmp.Compare(s.OrderTime(a.OccurredAt, a.Status), s.OrderTime(b.OccurredAt, b.Status)), cmp.Compare(reportedA, reportedB))
	}
	return s.compareOccurrence(&a, &b)
}

// compareRanked is [Settings.Compare] for events in their places.
func (h *history) compareRanked(a, b codecs.OrderKey) int {
	if l := h.settings.Lifecycle; l.Final(a.Status) != l.Final(b.Status) {
		return h.settings.Compare(&a, &b)
	}
	return h.comparePlaced(h.settings, a, b)
}

// compareUnskewed orders events as they happened: without the terminal skew, and without the precedence of final statuses.
func (h *history) compareUnskewed(a, b codecs.OrderKey) int {
	return h.comparePlaced(h.unskewed(), a, b)
}

func (h *history) unskewed() *Settings {
	return &Settings{Lifecycle: h.settings.Lifecycle, Rules: h.settings.Rules, OrderBy: h.settings.OrderBy}
}

// storedReports appends the reports of the events that h still has.
func (h *history) storedReports(all []codecs.EventReport) []codecs.EventReport {
	for i := 0; i < len(h.events) && len(h.reports) > 0; i++ {
		if n := slices.IndexFunc(h.reports, func(r report) bool { return sameTimeAndStatus(&r.event, &h.events[i]) }); n >= 0 {
			all = append(all, codecs.EventReport{Event: i, At: h.reports[n].at})
		}
	}
	return all
}
