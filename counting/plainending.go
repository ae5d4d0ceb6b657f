package counting

import (
	"slices"

	"deliverystat/codecs/stored"
	"deliverystat/model"
)

// PlainClosing returns the closing of a stored ending of this generation, if all its other events are live and
// earlier, and nothing but their times orders them. Most endings are such, and their outcome is then known without
// the cost of building a row. ok is false for any other value. h is memory for the decoding.
//
// Example: CREATED at 09:00 and DELIVERED at 10:00 are plain. They are not after a further PICKED_UP at 10:30.
func (s *Settings) PlainClosing(ending []byte, generation int64, h *model.History) (closing model.OrderKey, ok bool) {
	itsGeneration, encoded, err := stored.ReadEnding(ending)
	if err != nil || itsGeneration != generation || s.OrderBy == BySequence {
		return closing, false
	}
	if s.Lifecycle.ReadHistory(encoded, h) != nil || h.Corrections != "" || len(h.Reports) > 0 {
		return closing, false
	}
	last := len(h.Events) - 1
	closing = h.Events[last]
	competes := func(e model.OrderKey) bool { return !s.LeadsTo(&closing, e.Status, e.OccurredAt) }
	return closing, s.Lifecycle.Terminal(closing.Status) && !slices.ContainsFunc(h.Events[:last], competes)
}

// LeadsTo reports whether an event has a live status and occurred before a closing.
func (s *Settings) LeadsTo(closing *model.OrderKey, status model.Status, occurredAt int64) bool {
	return !s.Lifecycle.Terminal(status) && occurredAt < closing.OccurredAt
}
