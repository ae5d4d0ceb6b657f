package desk

import (
	"time"

	"deliverystat/codecs"
)

// InForce is what a replica works with until something is set, or ends by its time. It is
// immutable.
type InForce struct {
	State  *State
	Limits *codecs.Limits
	Taken  map[string]codecs.Taken // by delivery ID; who has taken it holds until its next status

	ends time.Time // when it is no longer valid; zero: it stays
}

// InForce returns what holds at a time. defaults are the limits where none is set.
func (s *State) InForce(lifecycle *codecs.Lifecycle, defaults map[codecs.Status]time.Duration, now time.Time) *InForce {
	out := &InForce{State: s}
	var taken time.Time
	out.Limits, out.ends = s.Limits.inForce(lifecycle, defaults, now)
	out.Taken, taken = s.inForce(lifecycle, now)
	if out.ends.IsZero() || !taken.IsZero() && taken.Before(out.ends) {
		out.ends = taken
	}
	return out
}

// Holds reports whether that is what state says at a time.
func (f *InForce) Holds(state *State, now time.Time) bool {
	return f.State.Limits.Version == state.Limits.Version && f.State.TakenVersion == state.TakenVersion &&
		f.State.acknowledgedVersion == state.acknowledgedVersion && (f.ends.IsZero() || now.Before(f.ends))
}
