package processors_test

import (
	"slices"
	"time"

	"deliverystat/health/warnings"
	"deliverystat/processors/processorstest/companytest"
)

// Orders are independent, so chance sometimes stops the events of a source for a while, or ends them early in the evening.
// Nothing in the stream tells that from an outage without a backlog. So notifications wait, and stay in doubt.

const (
	// monthEarlyClosing is a quarter of an hour before the usual end of the last orders.
	monthEarlyClosing = monthCloses + 15*time.Minute
	// monthLongPause is an interruption of 25 minutes, less the five minutes to which the product rounds.
	monthLongPause = 20 * time.Minute
	// monthLongestWait is for a source that is not usually busy by then.
	monthLongestWait = 4 * time.Hour
)

// chancePause is the time between two records of a source.
type chancePause struct {
	source   string
	from, to time.Time
}

// chancePauses returns the long pauses within the opening hours of the busy sources, without the outages.
func (w *monthWorld) chancePauses() (all []chancePause) {
	for source, age := range map[string]time.Duration{ownSource: 0, addedSource: 0, slowSource: partnerAge} {
		records := w.records[source]
		for i, r := range records {
			pause := chancePause{source, r.timestamp, monthTime(monthDays+1, 0)}
			if i+1 < len(records) {
				pause.to = records[i+1].timestamp
			}
			isOpen := pause.from.Before(monthTime(monthDayOf(pause.from), monthEarlyClosing+age))
			isOutage := source == ownSource && slices.ContainsFunc(w.outages, func(o monthOutage) bool {
				return pause.from.Before(o.to) && pause.to.After(o.from)
			})
			if pause.to.Sub(pause.from) >= monthLongPause && isOpen && !isOutage {
				all = append(all, pause)
			}
		}
	}
	slices.SortFunc(all, func(a, b chancePause) int { return a.from.Compare(b.from) })
	return all
}

// waitEnds returns the time by which the conditions of the pause are raised. One round sees the end of the wait, and the
// next one has waited for --notify-delay.
func (p chancePause) waitEnds() time.Time {
	return p.from.Add(min(p.to.Sub(p.from), monthLongestWait) + 2*monthNightRound)
}

// isInDoubtByChance reports whether each doubt of a record is a pause since which the delivery has had no event.
func (m *monthChecks) isInDoubtByChance(r monthRecord) bool {
	for _, doubt := range r.Doubts {
		explains := func(p chancePause) bool {
			follows := func(step companytest.Step) bool { return step.At.After(p.to) && step.At.Before(r.JudgedAt) }
			return p.source == doubt.Source && r.writtenAt.After(p.from) && !slices.ContainsFunc(m.deliveries[r.DeliveryID].steps, follows)
		}
		isAboutPause := doubt.Type == warnings.SourceSilent || doubt.Type == warnings.SourceGap
		if !isAboutPause || !slices.ContainsFunc(m.pauses, explains) {
			return false
		}
	}
	return len(r.Doubts) > 0
}

// warnsByChance reports whether a warning is about the gap of such a pause within a day.
func (m *monthChecks) warnsByChance(w *monthWarning) bool {
	return w.Type == warnings.SourceGap && slices.ContainsFunc(m.pauses, func(p chancePause) bool {
		return p.source == w.Source && monthDayOf(p.from) == monthDayOf(p.to) && w.EventTime.Sub(p.from).Abs() <= monthRound
	})
}
