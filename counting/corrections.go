package counting

import (
	"cmp"
	"slices"

	"deliverystat/model"
)

// A row with a correction or a delete has a history. That history keeps the real events and the latest corrections as
// separate facts, even if they have the same time and status, and even if a correction has no effect. So a late event
// meets the same facts as an early one.
//
// An event belongs to the correction that has its hash. Stored events have no hashes, so [history.identify] restores
// the hashes of corrections when a row is loaded.
//
// Example: DELIVERING at 10:20 reopens a delivery that FAILED at 10:10. A soft delete keeps the time 10:20 and the
// status DELIVERING. The history has both events of 10:20, so the soft delete ends a live delivery, and is no cleanup.

// maxCorrections is how many corrections and deletes a history keeps. Each move of a database row between the
// partitions of its table is a delete, and the limit is above the number of such moves.
const maxCorrections = 16

// isKept reports whether a history keeps c. Imported events count as real events.
func isKept(c *model.Correction) bool { return c.Recorded() || isDelete(c) }

// addCorrections adds the corrections that h does not have yet. A row and its history may both hold a delete, but
// only the copy in the history is marked as a delete. So a marked copy replaces the known one.
func (h *history) addCorrections(all ...model.CorrectedEvent) {
	for _, c := range all {
		i := slices.IndexFunc(h.corrections, func(known model.CorrectedEvent) bool { return known.Hash == c.Hash })
		if i < 0 {
			h.corrections = append(h.corrections, c)
		} else if isDelete(&c.Correction) {
			h.corrections[i] = c
		}
		h.unmarked = max(h.unmarked, statusSetAt(&c)) // so a soft delete stays ended when c is no longer kept
	}
}

// identify adds the corrections of a row or an ending, and gives the hash of each to one of its stored events.
// Among equal events, [history.compare] has put the real one first.
func (h *history) identify(events []model.OrderKey, corrections model.Corrections) {
	for _, c := range corrections.All() {
		h.addCorrections(c)
		key := h.keyOf(&c)
		found := lastWithoutHash(events, &key, sameStoredEvent)
		// A stored row may lack either sequence. A delete that yields has no stored event to look for.
		if found == nil && !isDelete(&c.Correction) {
			found = lastWithoutHash(events, &key, sameButForMissingSequence)
		}
		switch {
		case found == nil:
		case found.Sequenced():
			found.Hash = key.Hash
		default:
			*found = key
		}
	}
}

func lastWithoutHash(
	events []model.OrderKey, key *model.OrderKey, same func(a, b *model.OrderKey) bool,
) *model.OrderKey {
	for i := range slices.Backward(events) {
		if events[i].Hash == 0 && same(&events[i], key) {
			return &events[i]
		}
	}
	return nil
}

// sameStoredEvent reports whether a and b agree in all that a history stores of an event.
func sameStoredEvent(a, b *model.OrderKey) bool {
	return sameTimeAndStatus(a, b) && compareSequence(a, b) == 0
}

func sameButForMissingSequence(a, b *model.OrderKey) bool {
	return sameTimeAndStatus(a, b) && a.Sequenced() != b.Sequenced()
}

// sameFact reports whether a and b are one correction, or are real events with one time and status.
func (h *history) sameFact(a, b *model.OrderKey) bool {
	return sameTimeAndStatus(a, b) && h.correctionOf(a) == h.correctionOf(b)
}

// compareRealLast orders a real event after a correction, and returns 0 for any other pair. It decides the ties for
// which [Settings.Compare] uses the event ID and the hash, because a stored real event has neither.
func (h *history) compareRealLast(a, b *model.OrderKey) int {
	rank := func(e *model.OrderKey) int {
		if h.correctionOf(e) == nil {
			return 1
		}
		return 0
	}
	return cmp.Compare(rank(a), rank(b))
}

func (h *history) keyOf(c *model.CorrectedEvent) model.OrderKey {
	status, _ := h.settings.Lifecycle.Parse(c.Status) // it may have been renamed
	return KeyOf(&model.Event{
		OccurredAt: c.OccurredAt, Status: status, Sequence: c.Sequence, Sequenced: c.Sequenced, Hash: c.Hash,
	})
}

// IsAt reports whether e has the time and the status of the correction c. The status may have been renamed since.
func IsAt(l *model.Lifecycle, c *model.CorrectedEvent, e *model.OrderKey) bool {
	if e.OccurredAt != c.OccurredAt {
		return false
	}
	status, _ := l.Parse(c.Status)
	return e.Status == status
}

// isEventOf reports whether e is the event of the correction c.
func (h *history) isEventOf(c *model.CorrectedEvent, e *model.OrderKey) bool {
	return e.Hash == c.Hash && IsAt(h.settings.Lifecycle, c, e)
}

// correctionOf returns the correction of an event, or nil for a real event.
func (h *history) correctionOf(e *model.OrderKey) *model.CorrectedEvent {
	for i := range h.corrections {
		if h.isEventOf(&h.corrections[i], e) {
			return &h.corrections[i]
		}
	}
	return nil
}

// eventOf returns the event that has stated a promised time or a start time. A schedule has no hashes.
func (h *history) eventOf(scheduled model.Scheduled) model.OrderKey {
	e := scheduled.Key()
	for i := range h.corrections {
		key := h.keyOf(&h.corrections[i])
		if sameStoredEvent(&e, &key) || (!key.Sequenced() && sameTimeAndStatus(&e, &key)) {
			return key
		}
	}
	return e
}

// shownIn returns the corrections that row shows: the latest of each status, among those that count. The correction of
// the latest event is always shown, because readers recognize a removal by that correction.
//
// Example: an operator removes a PICKED_UP delivery at 10:30, and a soft delete keeps the row's time, 10:00. The soft
// delete is the latest event that counts, so the row shows the soft delete.
func (h *history) shownIn(row *model.Row, counted []model.CorrectedEvent) model.Corrections {
	if latest := h.correctionOf(&row.Latest); latest != nil {
		counted = slices.DeleteFunc(counted, func(c model.CorrectedEvent) bool {
			return c.Status == latest.Status && c.Hash != latest.Hash
		})
	}
	return model.CorrectionsOf(counted).Latest().Since(row.OpenedAt())
}

// kept returns the corrections that a history must store: the latest maxCorrections, and those that the row shows.
func (h *history) kept(shown model.Corrections) model.Corrections {
	if len(h.corrections) == 0 {
		return ""
	}
	h.sortCorrections()
	older := max(0, len(h.corrections)-maxCorrections)
	kept := slices.Clone(h.corrections[older:])
	for _, c := range h.corrections[:older] {
		if slices.ContainsFunc(shown.All(), func(other model.CorrectedEvent) bool { return other.Hash == c.Hash }) {
			kept = append(kept, c)
		}
	}
	return model.CorrectionsOf(kept)
}

func (h *history) sortCorrections() {
	slices.SortFunc(h.corrections, func(a, b model.CorrectedEvent) int {
		return h.compareUnskewed(h.keyOf(&a), h.keyOf(&b))
	})
}
