package counting

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"deliverystat/codecs"
)

// An ending is what remains of an evicted row: a history with only the event times, dimensions and promises that a
// count can still depend on. It is read as a row again, so the same rules merge an event before and after
// the eviction.

// Reach returns the order time up to which endings have expired or were never recorded, or codecs.None.
func (s *Settings) Reach(at StreamTime) int64 {
	if !s.HasEndings() {
		return at.Horizon
	}
	return max(at.Reach, min(at.Horizon, max(AddDuration(at.Clock, -s.RememberEndings), AddDuration(at.InputStart, -1))))
}

// Evict advances the watermarks past a row that is evicted, given its state and its [Settings.GreatestOrderTime].
func (s *Settings) Evict(at *StreamTime, st RowState, orderTime int64) {
	at.Horizon = max(at.Horizon, orderTime)
	if s.LeavesEnding(st) {
		at.EndingsUntil = max(at.EndingsUntil, AddDuration(orderTime, s.Lateness))
	}
}

// NoteYielding makes the events that can change whether e yields look up the ending that its row will leave. The eviction
// cannot do that, because it does not read the row.
func (s *Settings) NoteYielding(at *StreamTime, e *codecs.Event) {
	if e.Correction != nil && s.HasEndings() {
		at.EndingsUntil = max(at.EndingsUntil, refutableUntil(new(codecs.CorrectedEventOf(s.Lifecycle, e))))
	}
	// An event before the report of a closing yields to it. The eviction covers the allowed lateness after the closing itself.
	if s.HasEndings() && e.ReportedAt > AddDuration(e.OccurredAt, s.Lateness) && s.Lifecycle.Terminal(e.Status) {
		at.EndingsUntil = max(at.EndingsUntil, e.ReportedAt)
	}
}

// LeavesEnding reports whether the eviction of a delivery in this state leaves an ending. An abandoned or
// removed one has kept its row instead, because any event can continue it.
func (s *Settings) LeavesEnding(st RowState) bool {
	return s.HasEndings() && st.Status != s.Lifecycle.Abandoned() && !st.Removed
}

// MayHaveEnded reports whether an ending could change the effect of e on row, which may be nil. A lookup
// costs more than all events of a delivery, so the usual ones need none: an event that is not older than
// its row, and a first event that is too new to reopen any ended delivery.
func (s *Settings) MayHaveEnded(row *codecs.Row, e *codecs.Event, at *StreamTime) bool {
	if at.EndingsUntil == codecs.None {
		return false
	}
	orderTime := s.OrderTime(e.OccurredAt, e.Status)
	if row == nil {
		return orderTime <= at.EndingsUntil || !s.CanBegin(e)
	}
	return row.Horizon != codecs.None &&
		!slices.ContainsFunc(row.Timeline, func(t codecs.StatusTimes) bool { return s.OrderTime(t.First, t.Status) <= orderTime })
}

// CanBegin reports whether e starts a new delivery after any ending, if it is stamped late enough. It saves lookups
// that [ReuseRule.StartsDelivery] would make useless, so it must follow a change of that rule.
func (s *Settings) CanBegin(e *codecs.Event) bool {
	return !s.Lifecycle.Terminal(e.Status) && !isDelete(e.Correction) && (e.Status == s.Lifecycle.First() || !s.Lifecycle.HasFinal())
}

// EndingCodec encodes and decodes endings, and reuses its memory. It is not safe for concurrent use.
type EndingCodec struct{ history }

// NewEndingCodec returns a codec for the endings of a table with these settings.
func (s *Settings) NewEndingCodec() *EndingCodec { return &EndingCodec{history{settings: s}} }

// Decode returns an ending as a row, or nil if it has expired or belongs to an earlier table. The row points into value.
func (h *EndingCodec) Decode(value []byte, generation, reach int64) (*codecs.Row, error) {
	if valid, err := h.Load(value, generation, reach); !valid {
		return nil, err
	}
	row := h.row()
	row.PartialUntil = MaxEventTime(row) // an ending has only the events that a count can depend on
	return row, nil
}

// Load reads an ending into the memory of h, and reports whether it is still valid. value may be nil.
func (h *EndingCodec) Load(value []byte, generation, reach int64) (valid bool, err error) {
	if value == nil {
		return false, nil
	}
	h.reset()
	itsGeneration, encoded, err := codecs.ReadEnding(value)
	if err == nil && itsGeneration == generation {
		err = h.addStored(encoded)
	}
	if err != nil {
		return false, fmt.Errorf("decoding an ending: %w", err)
	}
	return slices.ContainsFunc(h.events, func(e codecs.OrderKey) bool { return h.orderTime(&e) > reach }), nil
}

// Recall returns what a row and an ending of one ID say together. Either may be nil.
func (s *Settings) Recall(row, ending *codecs.Row) *codecs.Row {
	if row == nil || ending == nil {
		return cmp.Or(row, ending)
	}
	h := &history{settings: s}
	h.addRow(row)
	h.addRow(ending)
	both := h.row()
	both.Summarized, both.Changed = row.Summarized, row.Changed
	return both
}

// Absorbs reports whether a delivery stays ended although an event has changed its ending to merged. It
// does after an older event or a repeated terminal status, and if two systems have stamped the closing a little
// differently. If the closing was much earlier, the last summary had the time of a mere repeat, and is replaced.
func (s *Settings) Absorbs(ending, merged *codecs.Row) bool {
	outcome, was, is := ending.Winner.Status, s.ClosedAt(ending), s.ClosedAt(merged)
	return s.Lifecycle.Terminal(outcome) && merged.Winner.Status == outcome && is <= was && was <= AddDuration(is, s.Lateness) && !removed(merged)
}

// AffectsUntil returns the latest order time of an event that needs an ending even if it is not terminal
// and follows no final status. A repeated terminal status usually leaves the closing where it is, so that
// settlements do not cause a lookup for each new delivery.
func (s *Settings) AffectsUntil(ending *codecs.Row) int64 {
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
func (s *Settings) SameEnding(a, b *codecs.Row) bool {
	h := s.NewEndingCodec()
	return a == b || bytes.Equal(h.Append(nil, a), h.Append(nil, b))
}

// Append appends the history that the eviction of row leaves.
func (h *EndingCodec) Append(b []byte, row *codecs.Row) []byte {
	s := h.settings
	h.reset()
	h.addRow(row)
	h.place()
	h.sort()
	h.attributes = slices.DeleteFunc(h.attributes, func(a carried) bool { return !slices.Contains(s.Dimensions, a.attribute) })
	// Whether a delete yields depends on the event just before it, and so does the place of a report.
	kept, keepsAll := h.events[:0], len(h.reports) > 0 || slices.ContainsFunc(h.corrections, func(c codecs.CorrectedEvent) bool { return isDelete(&c.Correction) })
	for i, e := range h.events {
		compared := sameTimeAndStatus(&e, &row.Winner) || slices.ContainsFunc(h.attributes, func(a carried) bool { return sameTimeAndStatus(&e, &a.by) })
		if !compared && !keepsAll {
			if i > 0 && i+1 < len(h.events) && s.bridged(&kept[len(kept)-1], &e, &h.events[i+1]) {
				continue
			}
			if s.OrderBy != BySequence && h.orderTime(&e) < h.orderTime(&row.Winner) { // else it can become the latest of a new delivery, or before a delete
				e.Sequence, e.ZeroSequence = 0, false
			}
		}
		kept = append(kept, e)
	}
	h.events = kept
	return h.appendTo(b, h.kept(row.Corrections))
}

// bridged reports whether e decides nothing that its neighbors do not: wherever a late closing falls
// between them, a live status follows it within the allowed lateness.
func (s *Settings) bridged(before, e, after *codecs.OrderKey) bool {
	l := s.Lifecycle
	return e.Status != l.First() && !l.Terminal(before.Status) && !l.Terminal(e.Status) && !l.Terminal(after.Status) &&
		after.OccurredAt <= AddDuration(before.OccurredAt, s.Lateness-s.TerminalSkew)
}
