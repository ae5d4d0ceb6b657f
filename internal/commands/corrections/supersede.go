package corrections

import (
	"deliverystat/codecs"
	"deliverystat/processors"
)

// Supersede moves e just far enough in the event order to follow winner, so that every real event
// that is newer than both still wins. It reports false if no event of that status can follow winner.
func Supersede(s *processors.Settings, e *codecs.Event, winner *codecs.OrderKey) bool {
	follows := func() bool {
		key := processors.KeyOf(e)
		key.EventID, key.Hash = winner.EventID, winner.Hash // a tie must not be left to these
		return s.Compare(&key, winner) > 0
	}
	if follows() {
		return true
	}
	e.OccurredAt = max(e.OccurredAt, winner.OccurredAt)
	if winner.Sequenced() && (!e.Sequenced || e.Sequence < winner.Sequence) {
		e.Sequence, e.Sequenced = winner.Sequence, true
	}
	if !follows() {
		e.OccurredAt += max(0, s.OrderTime(winner.OccurredAt, winner.Status)-s.OrderTime(e.OccurredAt, e.Status)+1)
	}
	return follows()
}
