package notify

import "time"

// observation says that at the wall clock time seen, the events seemed complete until a time.
type observation struct{ seen, completeUntil time.Time }

// advance moves the clock, which never goes back.
//
// An observation counts only once the table reflects all that Kafka had when it was made. While a producer replays a backlog,
// one partition may be minutes of event time ahead of another, so its newest event proves nothing about the others.
func (s *State) advance(f *Facts) {
	if !f.CompleteUntil.IsZero() {
		s.observed = append(s.observed, observation{f.Now, f.CompleteUntil})
	}
	for len(s.observed) > 0 && !s.observed[0].seen.After(f.ReadUntil) {
		s.checkpoint.Clock = later(s.checkpoint.Clock, s.observed[0].completeUntil.Add(-s.delay))
		s.observed = s.observed[1:]
	}
}

// later returns the later time in UTC. That drops the monotonic reading, which a stored time lacks.
func later(a, b time.Time) time.Time {
	if a.UTC().After(b) {
		return a.UTC()
	}
	return b.UTC()
}
