package desk

import (
	"slices"
	"time"

	"deliverystat/model"
)

// InForce has the effective thresholds and claims, until one changes or expires. It is immutable.
type InForce struct {
	State  *State
	Limits *model.Limits
	Claims map[string]model.Claim // claims by delivery ID; each lasts until the delivery's next status

	ends time.Time // the first expiry; zero: none
}

// InForce returns the thresholds and claims that are effective at now. defaults apply to statuses
// without a stuck threshold.
func (s *State) InForce(lifecycle *model.Lifecycle, defaults map[model.Status]time.Duration, now time.Time) *InForce {
	out := &InForce{State: s}
	var stuckEnds, silenceEnds, marginEnds, claimsEnd time.Time
	out.Limits, stuckEnds = s.Limits.inForce(lifecycle, defaults, now)
	if len(s.silence.Valid(now)) > 0 {
		out.Limits.Silence, silenceEnds = s.silence.inForce(lifecycle, nil, now)
	}
	out.Limits.AtRisk, marginEnds = s.atRisk.inForce(lifecycle, defaultMargins(lifecycle), now)
	out.Limits.Calendars = s.WorkingDays.inForce()
	out.Claims, claimsEnd = s.inForce(lifecycle, now)
	out.ends = earlier(earlier(stuckEnds, silenceEnds), earlier(marginEnds, claimsEnd))
	return out
}

func defaultMargins(lifecycle *model.Lifecycle) map[model.Status]time.Duration {
	margins := map[model.Status]time.Duration{}
	for i := range lifecycle.Len() {
		if status := model.Status(i); !lifecycle.Terminal(status) {
			margins[status] = DefaultMargin
		}
	}
	return margins
}

// earlier returns the earlier of two expiries, of which a zero one never comes.
func earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}

// Holds reports whether f is still up to date for state at now.
func (f *InForce) Holds(state *State, now time.Time) bool {
	return f.State.versions() == state.versions() && f.State.ClaimsVersion == state.ClaimsVersion && f.State.stepsVersion == state.stepsVersion &&
		f.State.acknowledgedVersion == state.acknowledgedVersion && f.State.comparison == state.comparison &&
		(f.ends.IsZero() || now.Before(f.ends))
}

// ChangedDeliveries returns the IDs of the deliveries whose claims or notes differ between two states.
func ChangedDeliveries(before, after *InForce) map[string]bool {
	ids := map[string]bool{}
	addChangedKeys(ids, before.State.Claims, after.State.Claims, func(a, b Claim) bool { return a == b })
	addChangedKeys(ids, before.Claims, after.Claims, func(a, b model.Claim) bool { return a == b }) // a snooze ends without a record
	addChangedKeys(ids, before.State.notes, after.State.notes, slices.Equal)
	return ids
}

func addChangedKeys[V any](keys map[string]bool, before, after map[string]V, equal func(a, b V) bool) {
	for key, value := range after {
		if !equal(before[key], value) {
			keys[key] = true
		}
	}
	for key := range before {
		if _, kept := after[key]; !kept {
			keys[key] = true
		}
	}
}
