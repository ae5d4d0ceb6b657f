package corrections

import (
	"deliverystat/codecs"
	"deliverystat/processors"
)

// Supersede moves e just far enough in the event order to follow latest, so that every real event
// that is newer than both still wins; dated to the present, e would beat a real event in flight.
// It reports false if no event of that status can follow latest.
func Supersede(s *processors.Settings, e *codecs.Event, latest *codecs.OrderKey) bool {
	follows := func() bool {
		key := processors.KeyOf(e)
		key.EventID, key.Hash = latest.EventID, latest.Hash // a tie must not be left to these
		return s.Compare(&key, latest) > 0
	}
	if follows() {
		return true
	}
	e.OccurredAt = max(e.OccurredAt, latest.OccurredAt)
	if latest.Sequenced() && (!e.Sequenced || e.Sequence < latest.Sequence) {
		e.Sequence, e.Sequenced = latest.Sequence, true
	}
	if !follows() {
		e.OccurredAt += max(0, s.OrderTime(latest.OccurredAt, latest.Status)-s.OrderTime(e.OccurredAt, e.Status)+1)
	}
	return follows()
}
