package deployment

import (
	"cmp"
	"time"

	"deliverystat/health/warnings"
	"deliverystat/notify"
)

// notableBacklog is the age of an unread record from which the processors are behind.
const notableBacklog = 5 * time.Minute

// Pauses returns what holds the notifications back, as far as Kafka shows it.
func Pauses(facts *warnings.Facts, input string) (all []notify.Pause) {
	countedUntil := facts.Now
	if facts.ReadUntil == nil { // nothing has been counted
		return nil
	}
	for _, source := range append([]string{""}, facts.Counts.Sources...) {
		until := facts.ReadUntil(source)
		if until.Before(countedUntil) {
			countedUntil = until
		}
		if facts.Now.Sub(until) > notableBacklog {
			all = append(all, notify.Pause{Cause: notify.Backlog, Topic: cmp.Or(source, input)})
		}
		if source == "" && len(all) > 0 { // it has the events of all sources
			break
		}
	}
	var round notify.Facts
	awaited := round.AddHealth(facts, countedUntil, input)
	if countedUntil.Sub(round.CompleteUntil) > round.UsualLag+notableBacklog {
		all = append(all, awaited)
	}
	if facts.Now.Sub(round.ProfileChangedAt) < notify.MaxCorrection {
		all = append(all, notify.Pause{Cause: notify.ProfileChanged})
	}
	return all
}
