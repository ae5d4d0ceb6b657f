package counting

import (
	"slices"
	"time"

	"deliverystat/codecs"
)

// Three kinds of events yield to others: the delete of a change stream to an earlier closing, a closing that reconcile
// has guessed to the real one, and a status that reconcile has repeated to a delayed change. A history keeps them even then, because a late event can change that.

const (
	// maxYielding bounds them in a history. It is more than a row moves between the partitions of a table.
	maxYielding = 8
	// guessSlack is how much later than an export, or than its row, an event may be stamped that the export already reflects. Any
	// later one only repeats the closing, as a rating does.
	guessSlack = time.Hour
)

// isGuess reports whether c, which has a terminal status, lacks the true closing time.
func isGuess(c *codecs.Correction) bool {
	return c != nil && c.Kind == codecs.CorrectionReconcile && (c.ClosedAt.IsZero() || c.Estimated)
}

// isRepeat reports whether c repeats a live status later than any event had it.
func isRepeat(c *codecs.Correction) bool { return c != nil && !c.LastEventAt.IsZero() }

// overtakes reports whether the repeat c is stamped after an event that its author did not know, and that has another status.
func (s *Settings) overtakes(c *codecs.CorrectedEvent, status codecs.Status, occurredAt int64) bool {
	repeated, _ := s.Lifecycle.Parse(c.Status)
	return isRepeat(&c.Correction) && status != repeated && c.LastEventAt.UnixNano() < occurredAt && occurredAt <= c.OccurredAt
}

// mayYield reports whether e may yield to an event of row, or the other way round. row may be nil.
func (s *Settings) mayYield(row *codecs.Row, e *codecs.Event) bool {
	switch {
	case isDelete(e.Correction):
		return true
	case row == nil:
		return false
	case isRepeat(e.Correction):
		return true
	case row.Corrections != "" && slices.ContainsFunc(row.Corrections.All(), func(c codecs.CorrectedEvent) bool { return s.overtakes(&c, e.Status, e.OccurredAt) }):
		return true
	case isGuess(e.Correction) && s.Lifecycle.Terminal(e.Status) && (e.OccurredAt < MaxEventTime(row) || s.Lifecycle.Terminal(row.Winner.Status)):
		return true
	}
	return row.Corrections != "" && s.Lifecycle.Terminal(e.Status) && s.Lifecycle.Terminal(row.Winner.Status)
}

// addCorrections adds entries. A row repeats those of its history, without the mark of a delete.
func (h *history) addCorrections(all ...codecs.CorrectedEvent) {
	for _, c := range all {
		if i := slices.IndexFunc(h.corrections, func(known codecs.CorrectedEvent) bool { return known.Hash == c.Hash }); i < 0 {
			h.corrections = append(h.corrections, c)
		} else if isDelete(&c.Correction) {
			h.corrections[i] = c
		}
	}
}

// addCorrectionOf adds the correction of e, if it has one, before e itself is added. A guess and a real event with the same time
// and status become one event of the history, which is then no guess.
func (h *history) addCorrectionOf(e *codecs.Event) {
	key := KeyOf(e)
	isReal := func(other codecs.OrderKey) bool {
		return sameTimeAndStatus(&other, &key) && h.correctionOf(&other) == nil
	}
	switch terminal := h.settings.Lifecycle.Terminal(e.Status); {
	case terminal && isGuess(e.Correction) && slices.ContainsFunc(h.events, isReal):
	case e.Correction.Recorded() || isDelete(e.Correction):
		h.addCorrections(codecs.CorrectedEventOf(h.settings.Lifecycle, e))
	case terminal:
		h.corrections = slices.DeleteFunc(h.corrections, func(c codecs.CorrectedEvent) bool {
			return isGuess(&c.Correction) && sameTimeAndStatus(new(h.keyOf(&c)), &key)
		})
	}
}

func (h *history) keyOf(c *codecs.CorrectedEvent) codecs.OrderKey {
	status, _ := h.settings.Lifecycle.Parse(c.Status) // it may have been renamed
	return KeyOf(&codecs.Event{OccurredAt: c.OccurredAt, Status: status, Sequence: c.Sequence, Sequenced: c.Sequenced, Hash: c.Hash})
}

// IsAt reports whether an event has the time and the status of a correction, whose status may have been renamed since.
func IsAt(l *codecs.Lifecycle, c *codecs.CorrectedEvent, e *codecs.OrderKey) bool {
	if e.OccurredAt != c.OccurredAt {
		return false
	}
	status, _ := l.Parse(c.Status)
	return e.Status == status
}

// isEventOf reports whether e is the event of a correction. A history has no hashes, and a timeline no sequences either.
func (h *history) isEventOf(c *codecs.CorrectedEvent, e *codecs.OrderKey) bool {
	return IsAt(h.settings.Lifecycle, c, e) && (e.Hash == c.Hash || e.Hash == 0 && (!e.Sequenced() || !c.Sequenced || e.Sequence == c.Sequence))
}

// correctionOf returns the correction of an event, or nil.
func (h *history) correctionOf(e *codecs.OrderKey) *codecs.CorrectedEvent {
	if i := slices.IndexFunc(h.corrections, func(c codecs.CorrectedEvent) bool { return h.isEventOf(&c, e) }); i >= 0 {
		return &h.corrections[i]
	}
	return nil
}

// counted sorts the events, and returns those that do not yield, with the corrections that a row shows of them.
func (h *history) counted() (events []codecs.OrderKey, shown []codecs.CorrectedEvent) {
	h.place()
	if len(h.corrections) == 0 {
		h.sort()
		return h.events, nil
	}
	h.sortCorrections()
	var deletes []codecs.CorrectedEvent
	for _, c := range h.corrections {
		if isDelete(&c.Correction) {
			deletes, h.events = append(deletes, c), slices.DeleteFunc(h.events, func(e codecs.OrderKey) bool { return h.isEventOf(&c, &e) })
		}
	}
	h.sort()
	events = slices.Clone(h.events)
	for _, c := range h.corrections {
		switch {
		case isDelete(&c.Correction):
		case c.Terminal && isGuess(&c.Correction) && h.refutes(&c, deletes), isRepeat(&c.Correction) && h.changedBefore(&c, deletes):
			events = slices.DeleteFunc(events, func(e codecs.OrderKey) bool { return h.isEventOf(&c, &e) })
		default:
			shown = append(shown, c)
		}
	}
	for _, c := range deletes {
		key := h.keyOf(&c)
		isLater := func(e codecs.OrderKey) bool { return h.compareUnskewed(e, key) > 0 }
		before := slices.DeleteFunc(slices.Clone(events), isLater)
		// A row that moves to another partition of its table is inserted again in the same transaction.
		moved := slices.ContainsFunc(events, func(e codecs.OrderKey) bool { return h.placedAt(&e) == h.placedAt(&key) && isLater(e) })
		unknown := len(before) == 0 && c.DeletedRow == codecs.DeletedKey // the row may have been filtered out, or closed long ago
		if moved || unknown && len(events) > 0 && !h.staysRemoved(&c) || len(before) > 0 && h.hasEnded(before) {
			continue
		}
		if h.staysRemoved(&c) {
			events = before
		}
		if unknown { // the row of the ID needs an event, but is in no count
			c.Kind = codecs.CorrectionRemove
		}
		c.DeletedRow, c.Undated = "", false
		if c.Recorded() {
			shown = append(shown, c)
		}
		events, h.events = append(events, key), append(h.events, key)
		slices.SortFunc(events, h.compare)
	}
	slices.SortFunc(h.events, h.compare)
	return events, shown
}

// hasEnded reports whether sorted events leave their delivery closed or removed.
func (h *history) hasEnded(events []codecs.OrderKey) bool {
	start, _ := h.current(events)
	latest := h.latest(events[start:])
	c := h.correctionOf(&latest)
	return h.settings.Lifecycle.Terminal(latest.Status) || c != nil && c.Kind == codecs.CorrectionRemove
}

// latest returns the event that sets the status of a delivery. A removal holds against every older event, so neither a final
// status nor the terminal skew outranks it. That does not apply to a delete, which yields to them.
func (h *history) latest(events []codecs.OrderKey) codecs.OrderKey {
	if len(h.corrections) > 0 {
		last := slices.MaxFunc(events, h.compareUnskewed)
		if c := h.correctionOf(&last); c != nil && c.Kind == codecs.CorrectionRemove && !c.FromStream() {
			last.Hash = c.Hash
			return last
		}
	}
	return slices.MaxFunc(events, h.compareRanked)
}

// changedBefore reports whether a real event or a delete has changed the status between the last event that a repeat knew and the repeat.
func (h *history) changedBefore(repeat *codecs.CorrectedEvent, deletes []codecs.CorrectedEvent) bool {
	changes := func(e codecs.OrderKey) bool {
		return h.settings.overtakes(repeat, e.Status, e.OccurredAt) && h.correctionOf(&e) == nil
	}
	if slices.ContainsFunc(h.events, changes) {
		return true
	}
	// If the last known event is a delete, the correction restores the row, and its author has seen the further deletes too.
	known := repeat.LastEventAt.UnixNano()
	first := slices.IndexFunc(deletes, func(d codecs.CorrectedEvent) bool { return d.OccurredAt >= known })
	return first >= 0 && known < deletes[first].OccurredAt && deletes[first].OccurredAt < repeat.OccurredAt
}

// refutes reports whether a real event that the export of a guess reflects shows when the delivery really closed: it is
// the closing or a delete, or is so much later that the guess would make it another delivery.
func (h *history) refutes(guess *codecs.CorrectedEvent, deletes []codecs.CorrectedEvent) bool {
	if slices.ContainsFunc(deletes, func(d codecs.CorrectedEvent) bool {
		return guess.OccurredAt < d.OccurredAt && d.OccurredAt <= guess.AsOf.UnixNano()
	}) {
		return true // without slack, because a later one is a cleanup
	}
	l, outcome := h.settings.Lifecycle, h.keyOf(guess).Status
	events := h.byEventTime()
	for _, e := range slices.Backward(events) { // a guess has the time of the row's last change, which may be after the closing
		c := h.correctionOf(&e)
		// A later correction has seen the row without the guess, and must not bring that back.
		if e.OccurredAt > guess.OccurredAt || c != nil && (c.Terminal && isGuess(&c.Correction) || c.AsOf.After(guess.AsOf)) {
			continue
		}
		if c == nil && e.Status == outcome {
			return true
		}
		if c != nil || !l.Final(outcome) || l.Final(e.Status) || e.Status == l.First() { // else it is a scan
			break
		}
	}
	for _, e := range events {
		if e.OccurredAt < guess.OccurredAt || h.correctionOf(&e) != nil {
			continue
		}
		starts := ReuseRule{l, h.settings.Lateness}.StartsDelivery(outcome, guess.OccurredAt, e.Status, e.OccurredAt)
		if e.OccurredAt > refutableUntil(guess) || starts && e.Status == l.First() {
			break
		}
		// A later closing with another outcome wins anyway, and then the timeline shows what it has replaced.
		if starts || l.Terminal(e.Status) && (e.Status == outcome || l.Final(outcome) || e.OccurredAt == guess.OccurredAt) {
			return true
		}
	}
	return false
}

// refutableUntil returns the latest time of an event that can change whether c yields.
func refutableUntil(c *codecs.CorrectedEvent) int64 {
	switch {
	case isDelete(&c.Correction), isRepeat(&c.Correction):
		return c.OccurredAt
	case !c.Terminal || !isGuess(&c.Correction):
		return codecs.None
	case c.Estimated && c.OccurredAt > c.ClosedAt.UnixNano()+1: // it has the time of the row's last change
		return max(c.AsOf.UnixNano(), AddDuration(c.OccurredAt, guessSlack))
	}
	return AddDuration(c.AsOf.UnixNano(), guessSlack)
}

// kept returns the corrections that a history must store: those that a row shows, and the latest that may yield.
func (h *history) kept(shown codecs.Corrections) codecs.Corrections {
	if len(h.corrections) == 0 {
		return ""
	}
	h.sortCorrections()
	var kept []codecs.CorrectedEvent
	visible, yielding := shown.All(), 0
	for _, c := range slices.Backward(h.corrections) {
		if refutableUntil(&c) != codecs.None && yielding < maxYielding {
			yielding, kept = yielding+1, append(kept, c)
		} else if slices.ContainsFunc(visible, func(v codecs.CorrectedEvent) bool { return v.Hash == c.Hash }) {
			kept = append(kept, c)
		}
	}
	return codecs.CorrectionsOf(kept)
}

func (h *history) sortCorrections() {
	slices.SortFunc(h.corrections, func(a, b codecs.CorrectedEvent) int { return h.compareUnskewed(h.keyOf(&a), h.keyOf(&b)) })
}

// Restarts reports whether next is a later delivery of the ID than row, which may be nil. A delivery also opens later
// once its first event yields.
func (s *Settings) Restarts(row, next *codecs.Row) bool {
	return row != nil && next.OpenedAt() > row.OpenedAt() && (row.Corrections == "" || s.Reused(next))
}
