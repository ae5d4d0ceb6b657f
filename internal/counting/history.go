package counting

import (
	"cmp"
	"math"
	"slices"

	"deliverystat/codecs"
)

// Most rows are simple: their statuses follow each other, and at most one is terminal and comes last.
// The first and last time of each status then says everything, and transition.go merges an event in place.
//
// Any other row of semantics version 4 lists its events in codecs.Row.History, and is derived from that
// list anew after each event. That is slower, but no order of arrival needs a rule of its own: a late event
// may end a delivery in the past, so that the later events are a new one, or may join two again.

// maxHistory bounds the events of a history; see [history.limit].
const maxHistory = 64

// history collects what rows, endings and events say about one delivery ID.
type history struct {
	settings    *Settings
	events      []codecs.OrderKey // after sort: by order time and rank, one for each time and status
	attributes  []carried
	rawStatuses []carried
	corrections []codecs.CorrectedEvent
	schedule    codecs.Schedule
	reports     []report
	placements  []placement          // derived from reports, by place
	unmarked    int64                // as codecs.Row.UnmarkedAt
	thinned     int64                // as codecs.Row.ThinnedUntil
	partial     int64                // as codecs.Row.PartialUntil
	times       []codecs.StatusStart // memory for addRow
	stored      codecs.History       // memory for decoding and encoding
}

// carried is a value that an event has carried.
type carried struct {
	attribute codecs.Attribute
	value     string
	by        codecs.OrderKey
}

// needsHistory reports whether row is not simple after e.
func (s *Settings) needsHistory(row *codecs.Row, e *codecs.Event) bool {
	if row.History != "" {
		return true
	}
	// The timeline orders equal times by rank, which would put the following stay into the wrong status.
	if w := &row.Winner; e.OccurredAt == w.OccurredAt && e.Sequenced && w.Sequenced() && cmp.Compare(e.Sequence, w.Sequence)*cmp.Compare(e.Status, w.Status) < 0 {
		return true
	}
	closing, closedAt, lastLive := codecs.Unknown, int64(0), e.OccurredAt
	if s.Lifecycle.Terminal(e.Status) {
		closing, closedAt, lastLive = e.Status, e.OccurredAt, codecs.None
	}
	for _, t := range row.Timeline {
		// The timeline would lose the middle one of three times, which may be all that bridges a gap.
		if t.Status == e.Status && t.First != t.Last && t.First != e.OccurredAt && t.Last != e.OccurredAt &&
			max(t.Last, e.OccurredAt) > AddDuration(min(t.First, e.OccurredAt), s.Lateness) {
			return true
		}
		switch {
		case !s.Lifecycle.Terminal(t.Status):
			lastLive = max(lastLive, t.Last)
		case closing == codecs.Unknown:
			closing, closedAt = t.Status, t.First
		case closing == t.Status:
			closedAt = min(closedAt, t.First)
		default:
			return true
		}
	}
	return closing != codecs.Unknown && lastLive > closedAt
}

// mergeHistory returns row after e, or row itself if e adds nothing. row may be nil. It reuses the memory of buffer.
func (s *Settings) mergeHistory(row *codecs.Row, e *codecs.Event, at StreamTime, buffer *MergeBuffer) *codecs.Row {
	h := &buffer.history
	h.settings = s
	h.reset()
	if row == nil {
		h.addEvent(e)
		row = h.row()
		row.Horizon = at.Horizon
		return row
	}
	h.addRow(row)
	if !buffer.replacing {
		h.dropUndatedDeletes(e)
	}
	if e.OccurredAt <= h.thinned && h.interruptedBy(e) {
		h.partial = max(h.partial, h.thinned)
	}
	h.addEvent(e)
	merged := h.row()
	if merged.Horizon = row.Horizon; merged.History == row.History && merged.Winner == row.Winner && sameDelivery(merged, row) && sameKeys(merged, row) &&
		slices.Equal(merged.Schedule, row.Schedule) && merged.ThinnedUntil == row.ThinnedUntil && merged.PartialUntil == row.PartialUntil {
		return row
	}
	return merged
}

// interruptedBy reports whether e is a new event between two of another status. The stay after it starts at a repeat.
func (h *history) interruptedBy(e *codecs.Event) bool {
	events := h.byEventTime()
	i, known := slices.BinarySearchFunc(events, KeyOf(e), compareEventTimes)
	return !known && i > 0 && i < len(events) && events[i-1].Status == events[i].Status && events[i].Status != e.Status
}

// byEventTime returns the events in the order of stays, which ignores the terminal skew.
func (h *history) byEventTime() []codecs.OrderKey {
	return slices.SortedFunc(slices.Values(h.events), compareEventTimes)
}

func compareEventTimes(a, b codecs.OrderKey) int {
	return cmp.Or(cmp.Compare(a.OccurredAt, b.OccurredAt), cmp.Compare(a.Status, b.Status))
}

// SameSummary reports whether two rows with the same closing have the same summary. Legacy tables emit one for
// every change.
func (s *Settings) SameSummary(a, b *codecs.Row, closing codecs.Closing) bool {
	return !Legacy(s.Rules) && sameDelivery(a, b) && a.Schedule.Times() == b.Schedule.Times() && a.Partial() == b.Partial() &&
		slices.Equal(s.Lifecycle.Stays(nil, a, closing), s.Lifecycle.Stays(nil, b, closing))
}

// sameDelivery reports whether two rows have the same latest event, timeline, attributes and corrections.
func sameDelivery(a, b *codecs.Row) bool {
	return sameTimeAndStatus(&a.Winner, &b.Winner) && a.RawStatus == b.RawStatus && slices.Equal(a.Timeline, b.Timeline) &&
		a.Corrections == b.Corrections && (a.Corrections == "" || a.Winner.Hash == b.Winner.Hash) &&
		slices.EqualFunc(a.Attributes[:], b.Attributes[:], func(x, y codecs.AttributeValue) bool { return x.Value == y.Value })
}

func sameKeys(a, b *codecs.Row) bool {
	return slices.EqualFunc(a.Attributes[:], b.Attributes[:], func(x, y codecs.AttributeValue) bool {
		return x.Key == y.Key || x.Key != nil && y.Key != nil && *x.Key == *y.Key
	})
}

func (h *history) reset() {
	h.events, h.attributes, h.rawStatuses, h.corrections = h.events[:0], h.attributes[:0], h.rawStatuses[:0], h.corrections[:0]
	h.schedule, h.thinned, h.partial = h.schedule[:0], 0, 0
	h.reports, h.placements, h.unmarked = h.reports[:0], h.placements[:0], 0
}

// addStored adds an encoded history.
func (h *history) addStored(encoded string) error {
	if err := h.settings.Lifecycle.ReadHistory(encoded, &h.stored); err != nil {
		return err //nolint:wrapcheck // callers name the row or the ending
	}
	for _, c := range h.stored.Corrections.All() { // a row recognizes their events by the hash, which a history lacks
		h.addCorrections(c)
		for i := range h.stored.Events {
			if e := &h.stored.Events[i]; h.isEventOf(&c, e) {
				e.Hash = c.Hash
			}
		}
	}
	h.events, h.schedule = append(h.events, h.stored.Events...), append(h.schedule, h.stored.Schedule...)
	for _, r := range h.stored.Reports {
		h.addReport(report{h.stored.Events[r.Event], r.At, r.In})
	}
	h.unmarked = max(h.unmarked, h.stored.UnmarkedAt)
	for _, a := range h.stored.Attributes {
		h.attributes = append(h.attributes, carried{a.Attribute, a.Value, h.stored.Events[a.Event]})
	}
	return nil
}

func (h *history) addRow(row *codecs.Row) {
	if row.History != "" {
		_ = h.addStored(row.History) // validated when the row was read
	} else {
		h.times = row.EventTimes(h.times[:0])
		for _, t := range h.times {
			h.events = append(h.events, codecs.OrderKey{OccurredAt: t.Since, Status: t.Status})
		}
	}
	h.schedule, h.thinned, h.partial = append(h.schedule, row.Schedule...), max(h.thinned, row.ThinnedUntil), max(h.partial, row.PartialUntil)
	h.events, h.unmarked = append(h.events, row.Winner), max(h.unmarked, row.UnmarkedAt)
	if row.RawStatus != "" {
		h.rawStatuses = append(h.rawStatuses, carried{value: row.RawStatus, by: row.Winner})
	}
	for i := range row.Attributes {
		if a := &row.Attributes[i]; a.Value != "" {
			h.attributes = append(h.attributes, carried{codecs.Attribute(i), a.Value, *cmp.Or(a.Key, &row.Winner)})
			if a.Key != nil {
				h.events = append(h.events, *a.Key)
			}
		}
	}
	h.addCorrections(row.Corrections.All()...)
}

func (h *history) addEvent(e *codecs.Event) {
	h.addCorrectionOf(e)
	key := KeyOf(e)
	h.events = append(h.events, key)
	if e.ReportedAt != 0 {
		h.addReport(report{key, e.ReportedAt, e.ReportedIn})
	}
	h.noteUnmarked(e)
	h.rawStatuses = append(h.rawStatuses, carried{value: e.RawStatus, by: key})
	for a, value := range e.Attributes {
		if value != "" {
			h.attributes = append(h.attributes, carried{codecs.Attribute(a), value, key})
		}
	}
	if scheduled, some := scheduledBy(e); some {
		h.schedule = append(h.schedule, scheduled)
	}
}

func sameTimeAndStatus(a, b *codecs.OrderKey) bool {
	return a.OccurredAt == b.OccurredAt && a.Status == b.Status
}

// removeEvents removes some events with all that they carried.
func (h *history) removeEvents(chosen func(codecs.OrderKey) bool) {
	h.events = slices.DeleteFunc(h.events, chosen)
	h.attributes = slices.DeleteFunc(h.attributes, func(a carried) bool { return chosen(a.by) })
	h.rawStatuses = slices.DeleteFunc(h.rawStatuses, func(a carried) bool { return chosen(a.by) })
	h.schedule = slices.DeleteFunc(h.schedule, func(e codecs.Scheduled) bool { return chosen(e.Key()) })
	h.reports = slices.DeleteFunc(h.reports, func(r report) bool { return chosen(r.event) })
}

// sort orders the events. Of several with one time and status, it keeps the latest.
func (h *history) sort() {
	slices.SortFunc(h.events, h.compare)
	h.events = slices.CompactFunc(h.events, func(a, b codecs.OrderKey) bool { return sameTimeAndStatus(&a, &b) })
}

// compare orders by time alone, because the sequences of a reused ID begin again.
func (h *history) compare(a, b codecs.OrderKey) int {
	if c := cmp.Compare(h.orderTime(&a), h.orderTime(&b)); c != 0 {
		return c
	}
	if c := h.breakTie(&a, &b); c != 0 {
		return c
	}
	if c := cmp.Compare(a.Status, b.Status); c != 0 {
		return c
	}
	return h.settings.Compare(&b, &a)
}

// current returns the index of the first of the sorted events of the ID's current delivery. closing is the event from
// which the start of the next one is measured, or nil.
func (h *history) current(events []codecs.OrderKey) (start int, closing *codecs.OrderKey) {
	l, reuse := h.settings.Lifecycle, ReuseRule{h.settings.Lifecycle, h.settings.Lateness}
	for i := range events {
		e := &events[i]
		if closing != nil && reuse.StartsDelivery(closing.Status, closing.OccurredAt, e.Status, e.OccurredAt) {
			start, closing = i, nil
		}
		switch {
		case closing != nil && (e.Status == closing.Status || l.Final(closing.Status) && !l.Final(e.Status)):
		case l.Terminal(e.Status):
			closing = e
		default:
			closing = nil
		}
	}
	for start > 0 && h.orderTime(&events[start-1]) == h.orderTime(&events[start]) {
		start--
	}
	return start, closing
}

// row derives the row of the current delivery. Its strings point into what was added.
func (h *history) row() *codecs.Row {
	events, shown := h.counted()
	first, _ := h.current(events)
	start := int64(math.MinInt64) // an event that yields still has its attributes, and may be the first
	if events = events[first:]; first > 0 {
		start = h.orderTime(&events[0])
	}
	row := &codecs.Row{Horizon: codecs.None, Winner: h.latest(events)}
	for _, raw := range h.rawStatuses {
		if raw.by == row.Winner {
			row.RawStatus = raw.value
		}
	}
	for _, e := range events {
		if n := slices.IndexFunc(row.Timeline, func(t codecs.StatusTimes) bool { return t.Status == e.Status }); n >= 0 {
			t := &row.Timeline[n]
			t.First, t.Last = min(t.First, e.OccurredAt), max(t.Last, e.OccurredAt)
		} else {
			row.Timeline = append(row.Timeline, codecs.StatusTimes{Status: e.Status, First: e.OccurredAt, Last: e.OccurredAt})
		}
	}
	slices.SortFunc(row.Timeline, func(a, b codecs.StatusTimes) int { return cmp.Compare(a.Status, b.Status) })
	row.Corrections = codecs.CorrectionsOf(shown).Latest().Since(row.OpenedAt())
	row.Since = h.since(events, row)

	h.keepCandidates()
	others := h.attributes[:0] // they stay in the history, in case a late event moves the start of the delivery
	for _, a := range h.attributes {
		if shown := &row.Attributes[a.attribute]; shown.Value != "" || h.orderTime(&a.by) < start {
			others = append(others, a)
		} else if shown.Value = a.value; a.by != row.Winner {
			shown.Key = &a.by
		}
	}
	h.attributes, row.Schedule = others, h.splitSchedule(start)
	h.limit(row, start)
	row.ThinnedUntil, row.PartialUntil = h.thinned, h.partial
	kept := h.kept(row.Corrections)
	if kept == row.Corrections {
		kept = ""
	}
	row.History = string(h.appendTo(nil, kept))
	return row
}

// keepCandidates leaves the values that an attribute has for some start of the delivery, the latest first.
// That is usually one. A final status or a reused sequence outranks events with later order times, whose
// values count if a new delivery starts between them.
func (h *history) keepCandidates() {
	slices.SortFunc(h.attributes, func(a, b carried) int {
		return cmp.Or(cmp.Compare(a.attribute, b.attribute), h.compareRanked(b.by, a.by))
	})
	kept := h.attributes[:0]
	for _, a := range h.attributes {
		if n := len(kept); n == 0 || kept[n-1].attribute != a.attribute || h.orderTime(&a.by) > h.orderTime(&kept[n-1].by) {
			kept = append(kept, a)
		}
	}
	h.attributes = kept
}

// since returns when the status of row began; events are those of its delivery. Only another final
// status interrupts a final one, and a closing that was a correction and was superseded interrupts nothing.
func (h *history) since(events []codecs.OrderKey, row *codecs.Row) int64 {
	l, latest, corrections := h.settings.Lifecycle, &row.Winner, row.Corrections.All()
	since, interrupted := latest.OccurredAt, int64(codecs.None)
	for _, e := range events {
		undone := slices.ContainsFunc(corrections, func(c codecs.CorrectedEvent) bool { return c.Terminal && IsAt(l, &c, &e) })
		if e.Status != latest.Status && !undone && (l.Final(e.Status) || !l.Final(latest.Status)) {
			interrupted = h.orderTime(&e)
		}
	}
	for _, e := range events {
		if e.Status == latest.Status && h.orderTime(&e) >= interrupted {
			since = min(since, e.OccurredAt)
		}
	}
	return since
}

// limit drops events until maxHistory are left: the earlier deliveries of the ID, then the oldest
// repeats within a stay, and then the oldest other events on which the state of row does not depend. Its delivery has the order time start.
func (h *history) limit(row *codecs.Row, start int64) {
	if len(h.events) <= maxHistory {
		return
	}
	if first := slices.IndexFunc(h.events, func(e codecs.OrderKey) bool { return h.orderTime(&e) >= start }); first > 0 {
		h.events, h.attributes, h.schedule = h.events[first:], nil, nil
	}
	l := h.settings.Lifecycle
	for len(h.events) > maxHistory {
		drop, withinStay := 1, false // if closings and reopenings alternate without end
		for i := len(h.events) - 2; i > 0; i-- {
			before, e, after := &h.events[i-1], &h.events[i], &h.events[i+1]
			within := before.Status == e.Status && e.Status == after.Status
			repeat := within || !withinStay && !l.Terminal(before.Status) && !l.Terminal(e.Status)
			if repeat && e.OccurredAt != row.Since && !slices.ContainsFunc(row.Timeline, func(t codecs.StatusTimes) bool {
				return t.Status == e.Status && (t.First == e.OccurredAt || t.Last == e.OccurredAt)
			}) {
				drop, withinStay = i, within
			}
		}
		if at := h.events[drop].OccurredAt; withinStay {
			h.thinned = max(h.thinned, at)
		} else {
			h.partial = max(h.partial, at)
		}
		h.events = slices.Delete(h.events, drop, drop+1)
	}
}

// appendTo appends the encoded events and attributes, with corrections unless a row holds them all.
func (h *history) appendTo(b []byte, corrections codecs.Corrections) []byte {
	h.stored.Attributes = h.stored.Attributes[:0]
	for i := range h.attributes {
		a := &h.attributes[i]
		if n := slices.IndexFunc(h.events, func(e codecs.OrderKey) bool { return sameTimeAndStatus(&e, &a.by) }); n >= 0 {
			h.stored.Attributes = append(h.stored.Attributes, codecs.CarriedAttribute{Attribute: a.attribute, Event: n, Value: a.value})
		}
	}
	h.stored.Reports = h.storedReports(h.stored.Reports[:0])
	return h.settings.Lifecycle.AppendHistory(b, &codecs.History{
		Events: h.events, Attributes: h.stored.Attributes, Schedule: h.schedule, Corrections: corrections,
		Reports: h.stored.Reports, UnmarkedAt: h.unmarked,
	})
}

// Joins reports whether next includes a closing that belonged to an earlier delivery in row.
func (s *Settings) Joins(row, next *codecs.Row) bool {
	if row.History == "" || next.OpenedAt() >= row.OpenedAt() {
		return false
	}
	h := &history{settings: s}
	h.addRow(row)
	return slices.ContainsFunc(h.events, func(e codecs.OrderKey) bool {
		return s.Lifecycle.Terminal(e.Status) && next.OpenedAt() <= e.OccurredAt && e.OccurredAt < row.OpenedAt()
	})
}
