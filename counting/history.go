package counting

import (
	"cmp"
	"iter"
	"math"
	"slices"

	"deliverystat/model"
)

// Most rows are simple: they have no correction, their statuses follow each other, and at most one is terminal and
// comes last. The first and last time of each status then describe the row, and transition.go merges an event in place.
//
// Any other row lists its events in model.Row.History, and so does every row whose events are ordered by sequence. Such
// a row is derived from that list anew after each event. That is slower, but no order of arrival needs a rule of its own.
//
// The examples in this file have an allowed lateness of one hour.
//
// Example: CREATED at 09:00 and ASSIGNED at 12:00 are one delivery. A late CANCELLED at 10:00 ends that delivery,
// so ASSIGNED starts a second one. A late CREATED at 10:30 then reopens the first, which joins the two again.

// maxHistory bounds the events of a history; see [history.limit].
const maxHistory = 64

// history collects what rows, endings and events say about one delivery ID.
type history struct {
	settings      *Settings
	events        []model.OrderKey // after sort: by order time and rank, one for each fact; see sameFact
	dimensions    []carried
	rawStatuses   []carried
	overruledName carried // as model.History.OverruledName
	corrections   []model.CorrectedEvent
	schedule      model.Schedule
	reports       []report
	placements    []placement         // derived from reports, by place
	unmarked      int64               // as model.Row.UnmarkedAt, or a later statusSetAt
	thinned       int64               // as model.Row.ThinnedUntil
	partial       int64               // as model.Row.PartialUntil
	forgotten     int64               // as model.Row.ForgottenUntil
	times         []model.StatusStart // memory for addRow
	stored        model.History       // memory for decoding and encoding
	encoded       []byte              // memory for row and SameEnding
}

// carried is the value of a dimension or a raw status, with the event that has carried it.
type carried struct {
	dimension model.Dimension
	value     string
	by        model.OrderKey
}

// mergeHistory returns row after e, or row itself if e adds nothing. row may be nil. It reuses the memory of buffer.
func (s *Settings) mergeHistory(row *model.Row, e *model.Event, buffer *MergeBuffer) *model.Row {
	h := &buffer.history
	h.settings = s
	h.reset()
	if row == nil {
		h.addEvent(e)
		return h.row()
	}
	h.addRow(row)
	if !buffer.replacing {
		h.dropUndatedDeletes(e)
	}
	h.addEvent(e)
	merged := h.row()
	if sameStoredRow(merged, row) {
		return row
	}
	return merged
}

// interruptedBy reports whether e is a new event between two events that share another status. An example is
// PICKED_UP at 09:30 between ASSIGNED at 09:00 and ASSIGNED at 10:00. The stay after e then starts at the next
// repeat, so its start is uncertain if repeats have been dropped.
func (h *history) interruptedBy(e *model.Event) bool {
	events := h.byEventTime()
	i, known := slices.BinarySearchFunc(events, KeyOf(e), compareEventTimes)
	if known || i == 0 || i == len(events) {
		return false
	}
	return events[i-1].Status == events[i].Status && events[i].Status != e.Status
}

// byEventTime returns the events in the order of stays, which ignores the terminal skew.
func (h *history) byEventTime() []model.OrderKey {
	return slices.SortedFunc(slices.Values(h.events), compareEventTimes)
}

func compareEventTimes(a, b model.OrderKey) int {
	return cmp.Or(cmp.Compare(a.OccurredAt, b.OccurredAt), cmp.Compare(a.Status, b.Status))
}

func (h *history) reset() {
	h.events, h.corrections = h.events[:0], h.corrections[:0]
	h.dimensions, h.rawStatuses = h.dimensions[:0], h.rawStatuses[:0]
	h.schedule, h.thinned, h.partial, h.forgotten = h.schedule[:0], 0, 0, 0
	h.reports, h.placements, h.unmarked, h.overruledName = h.reports[:0], h.placements[:0], 0, carried{}
}

// addStored adds an encoded history. shown are the corrections of its row. The history repeats them if it has others.
func (h *history) addStored(encoded string, shown model.Corrections) error {
	if err := h.settings.Lifecycle.ReadHistory(encoded, &h.stored); err != nil {
		return err //nolint:wrapcheck // callers name the row or the ending
	}
	h.identify(h.stored.Events, cmp.Or(h.stored.Corrections, shown))
	h.events = slices.Grow(h.events, len(h.stored.Events)+2+int(model.NumDimensions)) // with the keys of a row, and a new event
	h.dimensions = slices.Grow(h.dimensions, len(h.stored.Dimensions)+2*int(model.NumDimensions))
	h.events, h.schedule = append(h.events, h.stored.Events...), append(h.schedule, h.stored.Schedule...)
	for _, r := range h.stored.Reports {
		h.addReport(report{h.stored.Events[r.Event], r.At, r.In})
	}
	h.unmarked = max(h.unmarked, h.stored.UnmarkedAt)
	if h.stored.OverruledName != "" {
		h.overruledName = carried{value: h.stored.OverruledName, by: h.stored.Events[h.stored.Overruled]}
		h.rawStatuses = append(h.rawStatuses, h.overruledName)
	}
	for _, a := range h.stored.Dimensions {
		h.dimensions = append(h.dimensions, carried{a.Dimension, a.Value, h.stored.Events[a.Event]})
	}
	return nil
}

func (h *history) addRow(row *model.Row) {
	if row.History != "" {
		_ = h.addStored(row.History, row.Corrections) // validated when the row was read
	} else {
		first := len(h.events)
		h.times = row.EventTimes(h.times[:0])
		for _, t := range h.times {
			h.events = append(h.events, model.OrderKey{OccurredAt: t.Since, Status: t.Status})
		}
		h.identify(h.events[first:], row.Corrections) // a stored simple row can have corrections
	}
	h.schedule = append(h.schedule, row.Schedule...)
	h.thinned, h.partial = max(h.thinned, row.ThinnedUntil), max(h.partial, row.PartialUntil)
	h.forgotten = max(h.forgotten, row.ForgottenUntil)
	h.events, h.unmarked = append(h.events, row.Latest), max(h.unmarked, row.UnmarkedAt)
	if row.RawStatus != "" {
		h.rawStatuses = append(h.rawStatuses, carried{value: row.RawStatus, by: row.Latest})
	}
	for i := range row.Dimensions {
		if a := &row.Dimensions[i]; a.Value != "" {
			h.dimensions = append(h.dimensions, carried{model.Dimension(i), a.Value, *cmp.Or(a.Key, &row.Latest)})
			if a.Key != nil {
				h.events = append(h.events, *a.Key)
			}
		}
	}
}

func (h *history) addEvent(e *model.Event) {
	if e.OccurredAt <= h.thinned && h.interruptedBy(e) {
		h.partial = max(h.partial, h.thinned)
	}
	if isDelete(e.Correction) {
		// A stored row can have a delete as a real event. If e is the latest event again, no copy without the
		// hash may remain, because that copy would stay a real event.
		h.sort()
	}
	if isKept(e.Correction) {
		h.addCorrections(model.CorrectedEventOf(h.settings.Lifecycle, e))
	}
	key := KeyOf(e)
	h.events = append(h.events, key)
	if e.ReportedAt != 0 {
		h.addReport(report{key, e.ReportedAt, e.ReportedIn})
	}
	if e.Unmarked {
		h.unmarked = max(h.unmarked, e.OccurredAt)
	}
	h.rawStatuses = append(h.rawStatuses, carried{value: e.RawStatus, by: key})
	for a, value := range e.Dimensions {
		if value != "" {
			h.dimensions = append(h.dimensions, carried{model.Dimension(a), value, key})
		}
	}
	if scheduled, some := scheduledBy(e); some {
		h.schedule = append(h.schedule, scheduled)
	}
}

// removeEvents removes some events with all that they carried.
func (h *history) removeEvents(chosen func(model.OrderKey) bool) {
	h.events = slices.DeleteFunc(h.events, chosen)
	h.dimensions = slices.DeleteFunc(h.dimensions, func(a carried) bool { return chosen(a.by) })
	h.rawStatuses = slices.DeleteFunc(h.rawStatuses, func(a carried) bool { return chosen(a.by) })
	h.schedule = slices.DeleteFunc(h.schedule, func(e model.Scheduled) bool { return chosen(h.eventOf(e)) })
	h.reports = slices.DeleteFunc(h.reports, func(r report) bool { return chosen(r.event) })
}

// sort orders the events. Of several that are the same fact, it keeps the latest.
func (h *history) sort() {
	slices.SortFunc(h.events, h.compare)
	if len(h.corrections) == 0 {
		h.events = slices.CompactFunc(h.events, func(a, b model.OrderKey) bool { return sameTimeAndStatus(&a, &b) })
		return
	}
	kept := h.events[:0]
	for _, e := range h.events { // the report of a correction can place it between two copies of another fact
		if !slices.ContainsFunc(kept, func(other model.OrderKey) bool { return h.sameFact(&other, &e) }) {
			kept = append(kept, e)
		}
	}
	h.events = kept
}

// compare orders by time alone, because the sequences of a reused ID begin again.
func (h *history) compare(a, b model.OrderKey) int {
	if c := cmp.Compare(h.orderTime(&a), h.orderTime(&b)); c != 0 {
		return c
	}
	if c := h.breakTie(&a, &b); c != 0 {
		return c
	}
	if c := cmp.Compare(a.Status, b.Status); c != 0 {
		return c
	}
	return cmp.Or(h.compareRealLast(&b, &a), h.settings.Compare(&b, &a))
}

// starts returns the indexes at which the deliveries after the first one start in the sorted events. The allowed lateness
// before the next delivery counts from the event that has closed the previous one.
//
// Example: of DELIVERED at 10:00, CREATED at 12:00, DELIVERED at 13:00 and DELIVERED at 13:30, the second delivery
// starts at 12:00, and a third one can start after 14:00.
func (h *history) starts(events []model.OrderKey) (all []int) {
	var closing *model.OrderKey
	var protected protections // among events[start:known]
	l, start, known := h.settings.Lifecycle, 0, 0
	for i := range events {
		e := &events[i]
		starts, waits := h.effectOn(closing, events[i:])
		if starts {
			start, known, closing, protected = i, i, nil, protections{protected.closings[:0], nil}
			if first := h.firstOfTie(events, i); first > 0 && !slices.Contains(all, first) {
				all = append(all, first)
			}
		}
		if l.LongestProtection() > 0 && i >= known {
			known = h.endOfTie(events, i)
			protected.add(h, events[i:known])
		}
		if waits || protected.overrule(h, e) {
			continue
		}
		if !h.settings.cannotReopen(e, closing, events[start:i]) {
			closing = closingAfter(l, closing, e)
		}
		if h.settings.firstSuccessor(events[start:i], e) >= 0 {
			closing = h.settings.closingInSequence(h.withoutOverruled(events[start : i+1]))
		}
	}
	return all
}

// firstOfTie returns the index of the first of the sorted events that has the order time of the event i.
func (h *history) firstOfTie(events []model.OrderKey, i int) int {
	for i > 0 && h.orderTime(&events[i-1]) == h.orderTime(&events[i]) {
		i--
	}
	return i
}

// endOfTie returns the index after the last such event.
func (h *history) endOfTie(events []model.OrderKey, i int) int {
	for i+1 < len(events) && h.orderTime(&events[i+1]) == h.orderTime(&events[i]) {
		i++
	}
	return i + 1
}

// current returns the index at which the current delivery of the ID starts in the sorted events.
func (h *history) current(events []model.OrderKey) int {
	if starts := h.starts(events); len(starts) > 0 {
		return starts[len(starts)-1]
	}
	return 0
}

// deliveries yields the events of each delivery among the sorted events, the latest delivery first.
func (h *history) deliveries(events []model.OrderKey) iter.Seq[[]model.OrderKey] {
	return func(yield func([]model.OrderKey) bool) {
		end := len(events)
		for _, start := range slices.Backward(h.starts(events)) {
			if !yield(events[start:end]) {
				return
			}
			end = start
		}
		if end > 0 {
			yield(events[:end])
		}
	}
}

// laterStarts returns the order times at which the deliveries after the first one start among the sorted events, the
// latest first.
func (h *history) laterStarts(events []model.OrderKey) (times []int64) {
	for _, start := range slices.Backward(h.starts(events)) {
		times = append(times, h.orderTime(&events[start]))
	}
	return times
}

// closingAfter returns the closing of a delivery after its next event. A closing is nil while the delivery is live.
func closingAfter(l *model.Lifecycle, closing, next *model.OrderKey) *model.OrderKey {
	switch {
	case closing != nil && keepsClosing(l, closing.Status, next.Status):
		return closing
	case l.Terminal(next.Status):
		return next
	}
	return nil
}

// keepsClosing reports whether an event with this status leaves an earlier closing in place: the event repeats the
// outcome, or a final outcome outranks the event.
func keepsClosing(l *model.Lifecycle, outcome, status model.Status) bool {
	return status == outcome || l.Final(outcome) && !l.Final(status)
}

// row derives the row of the current delivery. Its strings point into what was added.
func (h *history) row() *model.Row {
	all, shown := h.counted()
	starts := h.laterStarts(all)
	if len(h.events) > maxHistory && len(starts) > 0 { // the oldest delivery goes before any event of the current one
		h.forgetBefore(all, starts, len(starts)-1)
		return h.row()
	}
	events := all
	if len(starts) > 0 {
		events = all[slices.IndexFunc(all, func(e model.OrderKey) bool { return h.orderTime(&e) == starts[0] }):]
	}
	row := &model.Row{Latest: h.latest(events)}
	row.RawStatus, h.overruledName = h.rawStatusOf(row.Latest), carried{}
	if last := slices.MaxFunc(events, h.compareOccurrence); last != row.Latest && h.isUnlisted(last) {
		h.overruledName = carried{value: h.rawStatusOf(last), by: last} // a late event can make it the latest one
	}
	for _, e := range events {
		n := slices.IndexFunc(row.Timeline, func(t model.StatusTimes) bool { return t.Status == e.Status })
		if n >= 0 {
			t := &row.Timeline[n]
			t.First, t.Last = min(t.First, e.OccurredAt), max(t.Last, e.OccurredAt)
		} else {
			row.Timeline = append(row.Timeline, model.StatusTimes{Status: e.Status, First: e.OccurredAt, Last: e.OccurredAt})
		}
	}
	slices.SortFunc(row.Timeline, func(a, b model.StatusTimes) int { return cmp.Compare(a.Status, b.Status) })
	row.Since = h.since(events, &row.Latest, shown)
	row.Corrections = h.shownIn(row, shown)

	h.keepCandidates(all, starts)
	values := h.valuesUntil(math.MaxInt64, all, starts)
	for d, a := range values {
		if row.Dimensions[d].Value = a.value; a.value != "" && a.by != row.Latest {
			row.Dimensions[d].Key = new(a.by)
		}
	}
	// The other values stay in the history, in case a late event moves the start of the delivery.
	h.dimensions = slices.DeleteFunc(h.dimensions, func(a carried) bool { return a == values[a.dimension] })
	row.Schedule, h.schedule = h.splitSchedule(starts)
	h.limit(row, events)
	row.ThinnedUntil, row.PartialUntil, row.ForgottenUntil = h.thinned, h.partial, h.forgotten
	kept := h.kept(row.Corrections)
	if kept == row.Corrections {
		kept = ""
	}
	h.encoded = h.appendTo(h.encoded[:0], kept, "", nil)
	row.History = string(h.encoded)
	return row
}

func (h *history) rawStatusOf(e model.OrderKey) (name string) {
	for _, raw := range h.rawStatuses {
		if raw.by == e {
			name = raw.value
		}
	}
	return name
}

// since returns when the status of the latest event began, given the events and corrections of the current delivery.
// An event with another status interrupts the stay, with three exceptions. A final status is interrupted only by another
// final status. An overruled event interrupts no outcome. A closing that came from a correction, and was superseded, interrupts nothing.
//
// Example: with ASSIGNED at 09:00 and at 10:00, the status began at 09:00. After a late PICKED_UP at 09:30, the
// status began at 10:00.
func (h *history) since(events []model.OrderKey, latest *model.OrderKey, corrections []model.CorrectedEvent) int64 {
	l := h.settings.Lifecycle
	if l.Terminal(latest.Status) {
		events = h.withoutOverruled(events)
	}
	events = h.settings.inSequence(events)
	since, interruption := latest.OccurredAt, -1
	for i, e := range events {
		undone := slices.ContainsFunc(corrections, func(c model.CorrectedEvent) bool {
			return c.Terminal && IsAt(l, &c, &e)
		})
		outranked := l.Final(latest.Status) && !l.Final(e.Status)
		if e.Status != latest.Status && !undone && !outranked {
			interruption = i
		}
	}
	for i, e := range events {
		inStay := i > interruption || h.orderTime(&e) == h.orderTime(&events[interruption])
		if e.Status == latest.Status && inStay {
			since = min(since, e.OccurredAt)
		}
	}
	return since
}

// limit drops events of the only delivery until at most maxHistory are left. counted are its events that do not yield. The
// oldest repeats within a stay go first, and then the oldest other events on which neither the state of row nor its arrival depends.
//
// Example: a delivery is CANCELLED at 09:58, and then has PICKED_UP each minute from 10:00 to 11:09. Of those 71
// events, the history drops the seven from 10:01 to 10:07.
func (h *history) limit(row *model.Row, counted []model.OrderKey) {
	if len(h.events) <= maxHistory {
		return
	}
	var arrival derivedArrival
	if h.settings.Has(Arrivals) && h.settings.arrivalNeedsEvents(row, false) {
		arrival = h.arrivalOf(counted, row)
	}
	l := h.settings.Lifecycle
	for len(h.events) > maxHistory {
		drop, withinStay := 1, false // if closings and reopenings alternate without end
		for i := len(h.events) - 2; i > 0; i-- {
			before, e, after := &h.events[i-1], &h.events[i], &h.events[i+1]
			within := before.Status == e.Status && e.Status == after.Status
			liveAfterLive := !l.Terminal(before.Status) && !l.Terminal(e.Status)
			droppable := within || !withinStay && liveAfterLive
			if droppable && !showsTimeOf(row, e) && !arrival.dependsOn(e) {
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

// forgetBefore drops the deliveries before the one at starts[n]. events are the result of [history.counted], and starts that
// of [history.laterStarts].
func (h *history) forgetBefore(events []model.OrderKey, starts []int64, n int) {
	h.handDown(events, starts, n)
	isEarlier := func(e model.OrderKey) bool { return h.orderTime(&e) < starts[n] }
	for _, e := range h.events {
		if isEarlier(e) {
			h.forgotten = max(h.forgotten, h.orderTime(&e))
		}
	}
	h.removeEvents(isEarlier)
	h.corrections = slices.DeleteFunc(h.corrections, func(c model.CorrectedEvent) bool { return isEarlier(h.keyOf(&c)) })
}

// showsTimeOf reports whether row shows the time of e, as the start of its status or in its timeline.
func showsTimeOf(row *model.Row, e *model.OrderKey) bool {
	return e.OccurredAt == row.Since || slices.ContainsFunc(row.Timeline, func(t model.StatusTimes) bool {
		return t.Status == e.Status && (t.First == e.OccurredAt || t.Last == e.OccurredAt)
	})
}

// appendTo appends the encoded events and dimensions, with the corrections and attributes that no row holds. details
// is nil unless the history is an ending.
func (h *history) appendTo(b []byte, corrections model.Corrections, attributes model.Attributes, details *model.EndingDetails) []byte {
	h.stored.Dimensions = h.stored.Dimensions[:0]
	for i := range h.dimensions {
		a := &h.dimensions[i]
		if n := slices.IndexFunc(h.events, func(e model.OrderKey) bool { return h.sameFact(&e, &a.by) }); n >= 0 {
			h.stored.Dimensions = append(h.stored.Dimensions, model.CarriedDimension{Dimension: a.dimension, Event: n, Value: a.value})
		}
	}
	h.stored.Reports = h.storedReports(h.stored.Reports[:0])
	encoded := model.History{
		Events: h.events, Dimensions: h.stored.Dimensions, Schedule: h.schedule, Corrections: corrections,
		Reports: h.stored.Reports, UnmarkedAt: h.unmarked, Attributes: attributes,
	}
	if h.overruledName.value != "" {
		encoded.OverruledName = h.overruledName.value
		encoded.Overruled = slices.IndexFunc(h.events, func(e model.OrderKey) bool { return h.sameFact(&e, &h.overruledName.by) })
	}
	if details != nil {
		encoded.Complete, encoded.Details = true, *details
	}
	return h.settings.Lifecycle.AppendHistory(b, &encoded)
}
