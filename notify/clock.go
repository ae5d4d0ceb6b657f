package notify

import "time"

// observation says that the events seemed complete until a time. It counts once Kafka has been read up to the other.
type observation struct {
	completeUntil, countsAt time.Time
	behind                  time.Duration // how far completeUntil was behind the wall clock
}

// advance moves the clock, which never goes back.
//
// An observation counts only once the table reflects all that Kafka had when it was made. While a producer replays a backlog,
// one partition may be minutes of event time ahead of another, so its newest event proves nothing about the others. And a producer
// may send a current event before its backlog, so that gets the delay to arrive.
//
// The clock stands still while the staleness is unknown. While the processors lag, the clock can be behind by twice the
// staleness, plus the delay: an observation is already that stale when it is made, and then waits as long again for the
// table.
func (s *State) advance(f *Facts) {
	if s.pause.Cause != "" { // what is true stays news until the rows are right
		s.observed = nil
		return
	}
	if !f.CompleteUntil.IsZero() && !s.readUntil.IsZero() {
		o := observation{completeUntil: f.CompleteUntil, countsAt: f.Now, behind: f.Now.Sub(f.CompleteUntil)}
		if s.behind-o.behind > s.delay {
			o.countsAt = f.Now.Add(s.delay)
		}
		s.observed, s.behind = append(s.observed, o), o.behind
	}
	for len(s.observed) > 0 && !s.observed[0].countsAt.After(s.readUntil) {
		s.checkpoint.Clock = later(s.checkpoint.Clock, s.observed[0].completeUntil.Add(-s.delay))
		s.checkpoint.Behind = s.observed[0].behind
		s.observed = s.observed[1:]
	}
}

// EstimatedClock returns where the clock would be now if no observation had to wait for the delay.
// It returns the zero time if no observation is pending, or if the staleness is unknown.
func (s *State) EstimatedClock() time.Time {
	if len(s.observed) == 0 || s.readUntil.IsZero() {
		return time.Time{}
	}
	staleness := s.now.Sub(s.readUntil)
	return s.observed[len(s.observed)-1].completeUntil.Add(-s.delay - staleness)
}

// later returns the later time in UTC. That drops the monotonic reading, which a stored time lacks.
func later(a, b time.Time) time.Time {
	if a.UTC().After(b) {
		return a.UTC()
	}
	return b.UTC()
}
