package deployment

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"deliverystat/internal/health/warnings"
	"deliverystat/internal/notify"
)

// notableBacklog is the age of an unread record from which the processors are behind.
const notableBacklog = 5 * time.Minute

// recentGaps is how long most deliveries stay live without an event.
const recentGaps = 7 * 24 * time.Hour

// GapLines names the newest gap of each topic, because a gap without a warning also makes notifications unsafe.
func GapLines(facts *warnings.Facts, input string) (lines []string) {
	newest := map[string]warnings.Gap{}
	for _, gap := range warnings.CompletenessOf(facts).Gaps {
		if facts.Now.Sub(gap.To) <= recentGaps {
			newest[gap.Source] = gap
		}
	}
	for _, topic := range slices.Sorted(maps.Keys(newest)) {
		gap := newest[topic]
		lines = append(lines, fmt.Sprintf("gap: topic %s stopped at %s and has sent no backlog, so notifications about earlier deliveries are not safe: "+
			"if events are lost, run deliverystat reconcile FILE --as-of=now --apply with a current export; "+
			"a later run with --record=once that confirms all times and promises ends the gap", cmp.Or(topic, input), gap.From.UTC().Format(time.RFC3339)))
	}
	return lines
}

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
	if countedUntil.Sub(round.CompleteUntil) > notableBacklog {
		all = append(all, awaited)
	}
	if facts.Now.Sub(round.ProfileChangedAt) < notify.MaxCorrection {
		all = append(all, notify.Pause{Cause: notify.ProfileChanged})
	}
	return all
}
