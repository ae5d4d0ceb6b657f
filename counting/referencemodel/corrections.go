package referencemodel

import (
	"cmp"
	"slices"
	"time"

	"deliverystat/model"
)

// Only [Unbounded] models the rules in this file.

// removed reports whether the current delivery ends with a removal. Unless a stream has sent that, only later events outrank it.
func (r *Rules) removed(events []model.Event) bool {
	isRemoval := func(e *model.Event) bool { return e.Correction != nil && e.Correction.Kind == model.CorrectionRemove }
	if !slices.ContainsFunc(events, func(e model.Event) bool { return isRemoval(&e) }) {
		return false
	}
	events = r.current(events)
	unskewed := *r
	unskewed.TerminalSkew = 0
	keys := keysOf(events)
	effective := slices.DeleteFunc(slices.Clone(events), func(e model.Event) bool { return r.overruled(keys, new(keyOf(&e))) })
	last := slices.MaxFunc(effective, func(a, b model.Event) int { return unskewed.compareOccurrence(new(keyOf(&a)), new(keyOf(&b))) })
	return isRemoval(r.latest(events)) || isRemoval(&last) && !last.Correction.FromStream()
}

// withoutYielding replays events, and leaves out the guessed closings and the repeats that a real event refutes, and the deletes of
// deliveries that had ended.
func (r *Rules) withoutYielding(all []model.Event) (kept []model.Event) {
	if !slices.ContainsFunc(all, func(e model.Event) bool { return e.Correction != nil }) {
		return all
	}
	all = slices.SortedFunc(slices.Values(all), func(a, b model.Event) int {
		a.OccurredAt, b.OccurredAt = 2*a.OccurredAt-r.orderTime(&a), 2*b.OccurredAt-r.orderTime(&b) // cancels the skew
		return r.compareOccurrence(new(keyOf(&a)), new(keyOf(&b)))
	})
	all = r.withoutRefuted(all)
	for i, e := range all {
		switch c := e.Correction; {
		case c == nil:
		case c.DeletedRow != "" && slices.ContainsFunc(all[i+1:], func(o model.Event) bool {
			return !o.Correction.FromStream() && (o.OccurredAt == e.OccurredAt || c.DeletedRow == model.DeletedKey && kept == nil)
		}):
			continue // the row has moved, or the first delivery of the ID comes later
		case c.DeletedRow != "" && r.outlives(&e, all):
			continue
		case c.DeletedRow == model.DeletedKey && kept == nil:
			e.Correction = &model.Correction{Kind: model.CorrectionRemove, DeletedRow: c.DeletedRow}
		case c.DeletedRow != "" && kept != nil && (r.removed(kept) || r.Lifecycle.Terminal(r.latest(r.current(kept)).Status)):
			continue
		}
		kept = append(kept, e)
	}
	return kept
}

// withoutRefuted leaves out the guessed closings and the repeats that yield. Those have no effect on a delete either.
func (r *Rules) withoutRefuted(all []model.Event) (kept []model.Event) {
	for i, e := range all {
		switch {
		case r.isGuess(&e) && r.refuted(&e, all):
		case e.Correction != nil && outdated(&e, all[:i]):
		default:
			kept = append(kept, e)
		}
	}
	return kept
}

// outlives reports whether a database row was written at the time of its delete, and the next change in the log belongs
// to the same delivery.
func (r *Rules) outlives(deleted *model.Event, all []model.Event) bool {
	written := false
	for _, e := range all {
		switch {
		case e.Correction.Recorded() || e.Correction.FromStream():
		case e.OccurredAt == deleted.OccurredAt:
			written = deleted.Sequenced
		case e.OccurredAt > deleted.OccurredAt && e.Sequence > deleted.Sequence:
			starts := r.startsDelivery(deleted.Status, deleted.OccurredAt, e.Status, e.OccurredAt)
			return written && (!starts || !r.Lifecycle.Terminal(deleted.Status))
		}
	}
	return false
}

// outdated reports whether a correction repeats a status that one of the earlier events has changed without its author's knowledge.
func outdated(repeat *model.Event, earlier []model.Event) bool {
	known := repeat.Correction.LastEventAt
	restores := slices.ContainsFunc(earlier, func(e model.Event) bool { return e.Correction.FromStream() && e.OccurredAt == known.UnixNano() })
	return !known.IsZero() && slices.ContainsFunc(earlier, func(e model.Event) bool {
		if e.Correction.FromStream() {
			return !restores && e.OccurredAt > known.UnixNano() && e.OccurredAt < repeat.OccurredAt
		}
		return e.OccurredAt > known.UnixNano() && !e.Correction.Recorded() && e.Status != repeat.Status
	})
}

func (r *Rules) isGuess(e *model.Event) bool {
	c := e.Correction
	return c != nil && c.Kind == model.CorrectionReconcile && r.Lifecycle.Terminal(e.Status) && (c.ClosedAt.IsZero() || c.Estimated)
}

// leadingTo returns sorted events, so that those before a guess are in the order in which they happened. With BySequence,
// the sequences alone do not give that order: the times decide to which delivery of an ID an event belongs, and a
// final status wins a tie.
func (r *Rules) leadingTo(guess *model.Event, all []model.Event) []model.Event {
	if !r.BySequence {
		return all
	}
	delivery := r.current(slices.DeleteFunc(slices.Clone(all), func(e model.Event) bool {
		return e.OccurredAt > guess.OccurredAt || e.Hash == guess.Hash || e.Correction.FromStream()
	}))
	slices.SortFunc(delivery, func(a, b model.Event) int { return cmp.Or(cmp.Compare(a.OccurredAt, b.OccurredAt), r.compare(&a, &b)) })
	last := r.inSequence(keysOf(delivery))
	return slices.SortedStableFunc(slices.Values(all), func(a, b model.Event) int {
		return cmp.Compare(slices.Index(last, keyOf(&a)), slices.Index(last, keyOf(&b)))
	})
}

// refuted reports whether the row was deleted before the export of a guess, or a real event had already given the delivery its
// outcome, or the first real event after the guess that closes or begins a delivery belongs to that of the guess.
func (r *Rules) refuted(guess *model.Event, all []model.Event) bool {
	closed, asOf, known := false, guess.Correction.AsOf, guess.Correction.AsOf
	if changed := time.Unix(0, guess.OccurredAt); guess.Correction.Estimated && changed.Sub(guess.Correction.ClosedAt) > 1 {
		known = changed
	}
	var closing model.Event
	for _, e := range r.leadingTo(guess, all) {
		tiesWithClosing := closed && e.OccurredAt == closing.OccurredAt
		switch {
		case e.Correction.FromStream():
			if guess.OccurredAt < e.OccurredAt && e.OccurredAt <= asOf.UnixNano() {
				return true
			}
		case e.OccurredAt > guess.OccurredAt, r.isGuess(&e), e.Correction != nil && e.Correction.AsOf.After(asOf):
		case tiesWithClosing && r.compare(&e, &closing) < 0:
			// A final status or the terminal skew outranks the higher sequence.
		case e.Correction != nil || !r.final(guess.Status) || r.final(e.Status) || e.Status == firstStatus:
			closed = e.Correction == nil && e.Status == guess.Status
			closing = e
		}
	}
	byTime := func(a, b model.Event) int { // as in Starts, because the sequences of a reused ID may begin again
		return cmp.Or(cmp.Compare(a.OccurredAt, b.OccurredAt), cmp.Compare(a.Status, b.Status))
	}
	for _, e := range slices.SortedFunc(slices.Values(all), byTime) {
		starts := r.startsDelivery(guess.Status, guess.OccurredAt, e.Status, e.OccurredAt)
		// A later closing with another outcome follows a guess that is not final, as it would follow the lost event.
		follows := e.Status != guess.Status && e.OccurredAt > guess.OccurredAt && !r.final(guess.Status)
		replaces := r.Lifecycle.Terminal(e.Status) && !follows
		if e.Correction == nil && e.OccurredAt >= guess.OccurredAt && (starts || replaces) {
			return closed || (!starts || e.Status != firstStatus) && e.OccurredAt <= max(asOf.UnixNano(), known.Add(time.Hour).UnixNano())
		}
	}
	return closed
}
