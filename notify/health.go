package notify

import (
	"cmp"
	"time"

	"deliverystat/health/warnings"
)

// AddHealth sets the facts that follow from the warnings and from the states of the sources. It needs UnreadSources, and returns
// the pause for which CompleteUntil is behind, or the zero value.
//
// countedUntil is the time that the counts reflect, or zero if that is unknown. The sources are judged at that time, because a
// topic whose events are only waiting to be counted has not stopped. input is the name of the input topic.
func (f *Facts) AddHealth(health *warnings.Facts, countedUntil time.Time, input string) Pause {
	f.Warnings = warnings.Of(health)
	f.Rejected += health.Counts.RejectedEvents()
	changed, found := warnings.AwaitsReread(health)
	if found {
		f.ProfileChangedAt = time.Unix(0, changed.At)
	}
	then := *health
	if !countedUntil.IsZero() {
		then.Now = countedUntil.In(health.Now.Location())
	}
	c := warnings.CompletenessOf(&then, f.UnreadSources...)
	f.Doubts = warnings.Doubts(health, &c)
	f.Comparison = health.Comparison
	f.UsualLag = c.Lag
	if countedUntil.IsZero() {
		return Pause{}
	}
	f.CompleteUntil = c.Until
	switch {
	case c.Awaited == nil:
		return Pause{}
	case c.Status.MayBeHarmless():
		return Pause{SourceInterrupted, cmp.Or(c.Awaited.Source, input)}
	default:
		return Pause{SourceBehind, cmp.Or(c.Awaited.Source, input)}
	}
}
