package desk

import (
	"time"

	"deliverystat/codecs"
)

// InForce has the effective thresholds and claims, until one changes or expires. It is immutable.
type InForce struct {
	State  *State
	Limits *codecs.Limits
	Taken  map[string]codecs.Taken // claims by delivery ID; each lasts until the delivery's next status

	ends time.Time // the first expiry; zero: none
}

// InForce returns the thresholds and claims that are effective at now. defaults apply to statuses
// without a threshold.
func (s *State) InForce(lifecycle *codecs.Lifecycle, defaults map[codecs.Status]time.Duration, now time.Time) *InForce {
	out := &InForce{State: s}
	var claimsEnd time.Time
	out.Limits, out.ends = s.Limits.inForce(lifecycle, defaults, now)
	out.Taken, claimsEnd = s.inForce(lifecycle, now)
	if out.ends.IsZero() || !claimsEnd.IsZero() && claimsEnd.Before(out.ends) {
		out.ends = claimsEnd
	}
	return out
}

// Holds reports whether f is still up to date for state at now.
func (f *InForce) Holds(state *State, now time.Time) bool {
	return f.State.Limits.Version == state.Limits.Version && f.State.TakenVersion == state.TakenVersion &&
		f.State.acknowledgedVersion == state.acknowledgedVersion && (f.ends.IsZero() || now.Before(f.ends))
}
