package counting

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"deliverystat/codecs/stored"
	"deliverystat/model"
)

// An ending is what remains of an evicted row: a history with only the event times, dimensions and promises that a
// count can still depend on. An ending is read as a row again, so the same rules merge an event before and after
// the eviction. The ending of a failed attempt has further values; see endingvalues.go.
//
// The examples in this file have an allowed lateness of one hour.
//
// Example: a delivery is DELIVERED at 10:00, and its row is evicted when stream time passes 11:00. Then a delayed
// PICKED_UP at 09:30 arrives. Without the ending, that event would be counted as a new live delivery.

// Reach returns the order time up to which endings have expired or were never recorded, or model.None.
// An event of an unknown delivery is late if its order time is not after the reach.
//
// Example: endings are remembered for 5 hours, stream time is 18:00, and rows up to 17:00 have been evicted.
// The reach is 13:00.
func (s *Settings) Reach(at StreamTime) int64 {
	return max(at.Reach, min(at.Watermark, max(AddDuration(at.Time, -s.RememberEndings), AddDuration(at.InputStart, -1))))
}

// Evict advances the watermarks past an evicted row, given its state and its [Settings.GreatestOrderTime].
//
// Example: the row closed at 10:00. The eviction watermark rises to 10:00. EndingsUntil rises to 11:00, because
// an event up to that time still belongs to the evicted delivery.
func (s *Settings) Evict(at *StreamTime, st RowState, orderTime int64) {
	at.Watermark = max(at.Watermark, orderTime)
	if s.LeavesEnding(st) {
		at.EndingsUntil = max(at.EndingsUntil, AddDuration(orderTime, s.Lateness))
	}
}

// NoteYielding raises at.EndingsUntil to the latest time of an event that could change whether e counts.
// Such an event then looks up the ending of its delivery, if the row has been evicted by then.
// [Settings.Evict] cannot raise EndingsUntil that far, because an eviction does not read the row.
//
// Example: e is a closing at 10:01 that reconcile has estimated from an export of 14:00. An event up to 15:00 can
// refute the estimate, so EndingsUntil rises to 15:00.
func (s *Settings) NoteYielding(at *StreamTime, e *model.Event) {
	if e.Correction != nil {
		at.EndingsUntil = max(at.EndingsUntil, refutableUntil(new(model.CorrectedEventOf(s.Lifecycle, e))))
	}
	// A closing also wins over the events between its event time and its report. The eviction covers only the
	// allowed lateness after the event time. So a closing at 10:00 that is reported at 13:00 needs 13:00 here.
	if e.ReportedAt > AddDuration(e.OccurredAt, s.Lateness) && s.Lifecycle.Terminal(e.Status) {
		at.EndingsUntil = max(at.EndingsUntil, e.ReportedAt)
	}
}

// LeavesEnding reports whether the eviction of a delivery in this state leaves an ending. An abandoned or removed
// delivery leaves none. Any event can continue such a delivery, so the table keeps the whole row instead, for as
// long as an ending would last.
func (s *Settings) LeavesEnding(st RowState) bool {
	return st.Status != s.Lifecycle.Abandoned() && !st.Removed
}

// MayHaveEnded reports whether an ending could change the effect of e on row, which may be nil. One lookup of an
// ending costs more than all events of a delivery, so the two usual cases need no lookup:
//
//   - The delivery has a row, and neither e nor its stated closing is older than all events of that row.
//   - The delivery has no row, and e is so new that it would start a new delivery after any ending.
//
// Example: EndingsUntil is 11:00, and the delivery has no row. CREATED at 11:30 needs no lookup. CREATED at 10:30
// needs one, and so does DELIVERED at 11:30, which may repeat an outcome.
func (s *Settings) MayHaveEnded(row *model.Row, e *model.Event, at *StreamTime) bool {
	if at.EndingsUntil == model.None {
		return false
	}
	orderTime := s.OrderTime(e.OccurredAt, e.Status)
	if row == nil {
		return orderTime <= at.EndingsUntil || !s.CanBegin(e)
	}
	notAfterEvent := func(t model.StatusTimes) bool {
		if e.Correction != nil && t.First > earliestTimeOfCorrection(e) {
			return false
		}
		return s.OrderTime(t.First, t.Status) <= orderTime
	}
	return row.Watermark != model.None && !slices.ContainsFunc(row.Timeline, notAfterEvent)
}

// earliestTimeOfCorrection returns the event time of a correction, or its stated closing if that is earlier. Whether a
// correction yields depends on the events before its event time, without the terminal skew. Its closing time can be that
// of an evicted delivery, whose summary must then stand.
func earliestTimeOfCorrection(e *model.Event) int64 {
	return min(e.OccurredAt, cmp.Or(model.OptionalNanos(e.Correction.ClosedAt), e.OccurredAt))
}

// CanBegin reports whether e starts a new delivery after any ending, provided that e is stamped late enough.
// CanBegin saves the lookups that [Settings.startsDelivery] makes useless, so the two must change together.
func (s *Settings) CanBegin(e *model.Event) bool {
	if s.Lifecycle.Terminal(e.Status) || isDelete(e.Correction) {
		return false
	}
	l := s.Lifecycle
	// The row of an unknown status needs the ending of a failed attempt, because the next event may join the two.
	alwaysBegins := !l.MayContinue() || e.Status == model.Unknown && !s.Has(ContinuedAttempts)
	return e.Status == l.First() || !l.HasFinal() && alwaysBegins
}

// EndingCodec encodes and decodes endings, and reuses its memory. It is not safe for concurrent use.
type EndingCodec struct{ history }

// NewEndingCodec returns a codec for the endings of a table with these settings.
func (s *Settings) NewEndingCodec() *EndingCodec { return &EndingCodec{history{settings: s}} }

// Decode returns an ending as a row, which points into value. It returns nil if the ending has expired, or
// belongs to an earlier table.
func (h *EndingCodec) Decode(value []byte, generation, reach int64) (*model.Row, error) {
	if valid, err := h.Load(value, generation, reach); !valid {
		return nil, err
	}
	row := h.row()
	row.PartialUntil = MaxEventTime(row) // an ending has only the events that a count can depend on
	h.settings.addAttributes(row, h.stored.Attributes)
	return row, nil
}

// Load reads an ending into the memory of h, and reports whether it is still valid. value may be nil.
func (h *EndingCodec) Load(value []byte, generation, reach int64) (valid bool, err error) {
	if value == nil {
		return false, nil
	}
	h.reset()
	itsGeneration, encoded, err := stored.ReadEnding(value)
	if err == nil && itsGeneration == generation {
		err = h.addStored(encoded, "")
	}
	if err != nil {
		return false, fmt.Errorf("decoding an ending: %w", err)
	}
	return slices.ContainsFunc(h.events, func(e model.OrderKey) bool { return h.orderTime(&e) > reach }), nil
}

// Recall merges a row and an ending of one ID into one row. Either may be nil.
func (s *Settings) Recall(row, ending *model.Row) *model.Row {
	if row == nil || ending == nil {
		return cmp.Or(row, ending)
	}
	h := &history{settings: s}
	h.addRow(row)
	h.addRow(ending)
	both := h.row()
	both.Summarized, both.Withheld, both.Changed = row.Summarized, row.Withheld, row.Changed
	both.Attributes, both.ReplacedAttributes = row.Attributes, row.ReplacedAttributes
	s.addAttributes(both, allAttributes(ending))
	return both
}

// Absorbs reports whether a delivery stays ended although an event has changed its ending to merged.
// The event then changes no count and causes no summary.
//
// Example: an evicted delivery was DELIVERED at 10:00. Its ending absorbs each of these events:
//
//   - PICKED_UP at 09:30, an older event.
//   - DELIVERED at 15:00, a repeat of the outcome.
//   - DELIVERED at 09:58, the same closing as another system has stamped it.
//
// The ending does not absorb DELIVERED at 08:30, which is earlier by more than the allowed lateness. The event of
// 10:00 was then only a repeat, and the summary with that time must be replaced.
func (s *Settings) Absorbs(ending, merged *model.Row) bool {
	outcome, was, is := ending.Latest.Status, s.ClosedAt(ending), s.ClosedAt(merged)
	sameOutcome := s.Lifecycle.Terminal(outcome) && merged.Latest.Status == outcome
	sameClosing := is <= was && was <= AddDuration(is, s.Lateness)
	return sameOutcome && sameClosing && !removed(merged)
}

// AffectsUntil returns the order time up to which every event must look up this ending. A later event needs the
// ending only if [Settings.CanBegin] is false for it.
//
// Example: for DELIVERED at 10:00, the result is 11:00. After a repeat of DELIVERED at 15:00, the
// result is 15:00 and not 16:00, because the closing has not moved. Otherwise each repeat would make all new
// deliveries of the next hour look up an ending.
func (s *Settings) AffectsUntil(ending *model.Row) int64 {
	h := &history{settings: s}
	h.addRow(ending)
	events, _ := h.counted()
	until := s.GreatestOrderTime(ending)
	if _, closing := h.current(events); closing != nil {
		until = max(until, AddDuration(closing.OccurredAt, s.Lateness))
	}
	for i := range h.corrections {
		until = max(until, refutableUntil(&h.corrections[i]))
	}
	for _, r := range h.reports {
		if s.Lifecycle.Terminal(r.event.Status) {
			until = max(until, r.at)
		}
	}
	return until
}

// SameEnding reports whether two rows leave the same ending.
func (s *Settings) SameEnding(a, b *model.Row) bool {
	h := s.NewEndingCodec()
	return a == b || bytes.Equal(h.Append(nil, a), h.Append(nil, b))
}

// Append appends the history that the eviction of row leaves.
func (h *EndingCodec) Append(b []byte, row *model.Row) []byte {
	s := h.settings
	h.reset()
	h.addRow(row)
	h.place()
	h.sort()
	var attributes model.Attributes
	if s.endingKeepsValues(row) {
		attributes = allAttributes(row)
	} else {
		h.dimensions = slices.DeleteFunc(h.dimensions, func(a carried) bool {
			return !slices.Contains(s.Dimensions, a.dimension)
		})
	}
	// Whether a correction or a delete yields depends on the events around it, and so does the place of a report.
	// A step that looks redundant among the times may follow the closing by its sequence.
	keepsAll := len(h.corrections) > 0 || len(h.reports) > 0 || s.reorders(h.events)
	sequencesDecide := s.OrderBy == BySequence || h.hasTieWithProtectedClosing()
	kept := h.events[:0]
	for i, e := range h.events {
		carriedByEvent := func(a carried) bool { return sameTimeAndStatus(&e, &a.by) }
		setsStatusOrDimension := sameTimeAndStatus(&e, &row.Latest) || slices.ContainsFunc(h.dimensions, carriedByEvent)
		if !setsStatusOrDimension && !keepsAll {
			if i > 0 && i+1 < len(h.events) && s.isRedundantStep(&kept[len(kept)-1], &e, &h.events[i+1]) {
				continue
			}
			// Where times order the events, a sequence is needed only for a tie with a protected closing, or if
			// the event can still become the latest one: that of a new delivery, or the last one before a delete.
			if !sequencesDecide && h.orderTime(&e) < h.orderTime(&row.Latest) {
				e.Sequence, e.ZeroSequence = 0, false
			}
		}
		kept = append(kept, e)
	}
	h.events = kept
	return h.appendTo(b, h.kept(row.Corrections), attributes)
}

// hasTieWithProtectedClosing reports whether the sequences may decide if one of the sorted events is overruled.
func (h *history) hasTieWithProtectedClosing() bool {
	l := h.settings.Lifecycle
	for i := 1; i < len(h.events); i++ {
		a, b := &h.events[i-1], &h.events[i]
		if h.orderTime(a) == h.orderTime(b) && (l.Protection(a.Status) > 0 || l.Protection(b.Status) > 0) {
			return true
		}
	}
	return false
}

// endingOf returns what remains of row after its eviction.
func (h *EndingCodec) endingOf(row *model.Row) *model.Row {
	encoded := string(h.Append(nil, row))
	h.reset()
	_ = h.addStored(encoded, "") // it has just been written
	return h.row()
}

// isRedundantStep reports whether an ending can omit e, given the events before and after e. That requires three live
// events within the allowed lateness. Wherever a late closing falls between them, the event after e reopens the
// delivery, with or without e. An event with the first status is never omitted, because it can start a delivery.
// Neither is a known status after an unknown one, because it decides whether the unknown one starts a delivery.
// The ending also keeps the events around a success or a return, so that the delivery keeps its arrival.
//
// Example: between CREATED at 09:00 and PICKED_UP at 09:40, the ending omits ASSIGNED at 09:20. With PICKED_UP at
// 10:15, the ending keeps ASSIGNED. Without it, a late CANCELLED at 09:10 would make PICKED_UP a new delivery.
func (s *Settings) isRedundantStep(before, e, after *model.OrderKey) bool {
	l := s.Lifecycle
	allLive := !l.Terminal(before.Status) && !l.Terminal(e.Status) && !l.Terminal(after.Status)
	withinLateness := after.OccurredAt <= AddDuration(before.OccurredAt, s.Lateness-s.TerminalSkew-l.LongestProtection())
	decides := before.Status == model.Unknown && e.Status != model.Unknown && s.Has(ContinuedAttempts)
	return allLive && withinLateness && e.Status != l.First() && !decides && !s.mayDecideArrival(before, e, after)
}
