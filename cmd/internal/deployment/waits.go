package deployment

import (
	"cmp"
	"time"

	"deliverystat/health/warnings"
	"deliverystat/notify"
)

// notableWait is the age of an unread record from which the processors are behind. It is also longer than the usual time
// between two events of a busy source.
const notableWait = 5 * time.Minute

// Waits is what holds the notifications back, as far as Kafka shows it.
type Waits struct {
	Pauses []notify.Pause
	// Sources are the topics that are behind, with or without an outage. The input has its name here.
	Sources []warnings.SourceCompleteness
}

// WaitsOf returns the waits of a deployment, whose input topic is named input.
func WaitsOf(facts *warnings.Facts, input string) (w Waits) {
	countedUntil := facts.Now
	if facts.ReadUntil == nil { // nothing has been counted
		return w
	}
	for _, source := range append([]string{""}, facts.Counts.Sources...) {
		until := facts.ReadUntil(source)
		if until.Before(countedUntil) {
			countedUntil = until
		}
		if facts.Now.Sub(until) > notableWait {
			w.Pauses = append(w.Pauses, notify.Pause{Cause: notify.Backlog, Topic: cmp.Or(source, input)})
		}
		if source == "" && len(w.Pauses) > 0 { // it has the events of all sources
			break
		}
	}
	var round notify.Facts
	round.AddHealth(facts, countedUntil)
	w.Pauses = append(w.Pauses, round.Outages(input)...)
	for _, source := range round.Sources {
		if source.Outage || countedUntil.Sub(source.Until) > notableWait {
			source.Source = cmp.Or(source.Source, input)
			w.Sources = append(w.Sources, source)
		}
	}
	if facts.Now.Sub(round.ProfileChangedAt) < notify.MaxCorrection {
		w.Pauses = append(w.Pauses, notify.Pause{Cause: notify.ProfileChanged})
	}
	return w
}
