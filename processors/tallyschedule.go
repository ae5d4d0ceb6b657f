package processors

import "time"

// repeatTallyEvery is how often an idle partition repeats its incidents, balances and sources.
const repeatTallyEvery = time.Minute

// tallySchedule decides when a partition of latest-delivery sends a tally although nothing has changed.
// Tallies are absolute, so a full one corrects whatever count-per-status has missed.
type tallySchedule struct {
	fullEvery   time.Duration
	fullTallyAt int64     // see inputStart
	last        time.Time // of any tally
	lastFull    time.Time // zero if the next tally must be full, as the first of an assignment is

	// changesFirst sends the changed scopes before the next full tally. Release 0.12.0 has counted rows that a recovery
	// evicts, and a full tally that changes the counts without a new event is reported as a drift.
	changesFirst bool
}

// fullDue reports whether the next tally must contain all scopes.
func (s *tallySchedule) fullDue(position int64, now time.Time) bool {
	if s.fullTallyAt > 0 && position >= s.fullTallyAt {
		s.lastFull, s.fullTallyAt = time.Time{}, 0
	}
	return s.lastFull.IsZero() || now.Sub(s.lastFull) >= s.fullEvery
}

func (s *tallySchedule) repeatDue(now time.Time) bool { return now.Sub(s.last) >= repeatTallyEvery }
