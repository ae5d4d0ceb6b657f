package notify

import (
	"cmp"
	"time"

	"deliverystat/health/warnings"
)

// AddHealth sets the facts that follow from the warnings and from the states of the sources. It needs UnreadSources.
//
// countedUntil is the time that the counts reflect, or zero if that is unknown. The sources are judged at that time, because a
// topic whose events are only waiting to be counted has not stopped.
func (f *Facts) AddHealth(health *warnings.Facts, countedUntil time.Time) {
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
	f.Dependencies = warnings.DependenciesOf(health.Counts)
	if !countedUntil.IsZero() {
		f.CompleteUntil, f.YoungUntil, f.Sources = c.Until, c.YoungUntil, c.Sources
	}
}

// Outages returns a pause for each source whose deliveries wait because of its outage. input is the name of the input topic.
func (f *Facts) Outages(input string) (all []Pause) {
	for _, source := range f.Sources {
		if source.Outage {
			all = append(all, Pause{SourceBehind, cmp.Or(source.Source, input)})
		}
	}
	return all
}
