package ledger

import (
	"cmp"
	"slices"

	"deliverystat/health/feed"
	"deliverystat/model"
)

// DefaultThreshold is the percentage of a topic's events in an hour or a day whose rejection raises
// events_refused.
const DefaultThreshold = 1.0

// threshold is a percentage of events.
type threshold float64

func (t threshold) reached(rejected, events int64) bool {
	return rejected >= feed.MinEvents && 100*float64(rejected) >= float64(t)*float64(events)
}

// Reached reports whether so many of the events reach the default threshold.
func Reached(rejected, events int64) bool {
	return threshold(DefaultThreshold).reached(rejected, events)
}

// window returns the index of the window that begins at an hour, which is added if it is missing.
func window(all *[]model.Window, start int64) int {
	i, found := slices.BinarySearchFunc(*all, start, func(w model.Window, start int64) int {
		return cmp.Compare(w.Start, start)
	})
	if !found {
		*all = slices.Insert(*all, i, model.Window{Activity: model.Activity{Start: start}})
	}
	return i
}

// add adds activity to a window. Events that follow an alarm never end it. Earlier ones can: during
// a backlog, the partition with the rejected events may be read before the others.
func (t threshold) add(w *model.Window, a *model.Activity) {
	addActivity(&w.Activity, a)
	alarm := &w.Alarm
	mayEndAlarm := alarm.Rejected > 0 && w.Replayed < feed.MinEvents
	precedesAlarm := a.Events > 0 && a.First <= alarm.At
	if mayEndAlarm && precedesAlarm {
		earlier := a.Events - eventsAfter(a, alarm.At)
		alarm.Events, alarm.Seen = alarm.Events+earlier, alarm.Seen+earlier
		if !t.reached(rejected(&w.Activity), alarm.Events) {
			*alarm = model.Alarm{}
		}
	}
}

// check raises the alarms of a topic's windows, each length milliseconds long, and ends those whose
// events are no longer outstanding. It reports whether it raised any.
func (t threshold) check(source string, all []model.Window, length int64, outstanding []model.Balance) (raised bool) {
	for i := range all {
		w := &all[i]
		if len(w.Rejected) == 0 {
			continue
		}
		before, oldest := rejected(&w.Activity), w.Rejected[0].Reason
		w.Rejected = slices.DeleteFunc(w.Rejected, func(c model.ReasonCount) bool {
			_, found := slices.BinarySearchFunc(outstanding, model.Balance{Source: source, Reason: c.Reason, Day: w.Start / 24}, compareBalances)
			return !found
		})
		if len(w.Rejected) == 0 || w.Rejected[0].Reason != oldest {
			// An acknowledgment names the window by this time, and must not cover the events that take the place
			// of the counted ones. A millisecond changes no share.
			w.First++
		}
		n, events := rejected(&w.Activity), w.Events
		if n < before && !t.reached(n, w.Alarm.Events) { // the other reasons would not have raised it
			w.Alarm, w.Replayed = model.Alarm{}, 0
		}
		if i > 0 { // the first minutes of a window have too few events for a share
			events += eventsAfter(&all[i-1].Activity, max(w.Last, w.LastRejected)-length)
		}
		w.Alarm.Rejected = min(w.Alarm.Rejected, n)
		// A replay that comes too late must not end a warning by moving its events to a busier hour.
		reached := t.reached(n, events) || w.Replayed >= feed.MinEvents
		// An alarm is renewed, which voids its acknowledgment, only if the events since then would raise it.
		if reached && (w.Alarm.Rejected == 0 || t.reached(n-w.Alarm.Rejected, w.Events-w.Alarm.Seen)) {
			w.Alarm, raised = model.Alarm{At: w.LastRejected, Rejected: n, Events: max(n, events), Seen: w.Events}, true
		}
	}
	return raised
}

// eventsAfter returns how many events of a are after a time, assuming that they are evenly spread.
func eventsAfter(a *model.Activity, at int64) int64 {
	switch {
	case at >= a.Last:
		return 0
	case at < a.First:
		return a.Events
	default:
		return int64(float64(a.Events) * float64(a.Last-at) / float64(a.Last-a.First))
	}
}

// lastAlarm returns the latest alarm of a topic that the events of a balance have contributed to.
func lastAlarm(t *model.TopicLedger, b *model.Balance) (last model.Alarm) {
	for _, all := range [][]model.Window{t.Hours, t.Days} {
		for i := range all {
			w := &all[i]
			alarmedThatDay := w.Start/24 == b.Day && w.Alarm.Rejected > 0
			isLatest := last.Rejected == 0 || w.Alarm.At > last.At
			hasReason := func(c model.ReasonCount) bool { return c.Reason == b.Reason }
			if alarmedThatDay && isLatest && slices.ContainsFunc(w.Rejected, hasReason) {
				last = w.Alarm
			}
		}
	}
	return last
}
