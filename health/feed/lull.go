package feed

import "math"

// A pause is the time since a feed's last event, and its stop is the time of that event. A lull is a pause that is too
// short for the feed's rate to suggest an outage.
//
// A small feed can fill most of its slots, and still pause for half an hour by chance. So a pause is only a lull until
// it lacks missedEvents. A feed with an event a minute lacks that many after minSilence. A feed that usually fills
// every slot has no lulls, so [stretch.wasBusy] needs no minimum of events.

// The alert DeliverystatNotificationsBehind fires no earlier than alertAfter after a stop, and is pending for alertFor.
const alertAfter, alertFor = 30 * minute, 10 * minute

// isLull reports whether a pause will lack too few events by the time at which its alert could fire. Looking ahead
// keeps the alert of a busy feed from being late.
func (s *stretch) isLull(stop int64, stoppedWhileBusy bool) bool {
	until := max(s.now+alertFor, stop+alertAfter)
	windsDown := isQuiet(s.usualBetween(stop, until)) // around closing time, the rate before the stop is no measure
	return windsDown || !s.lacksEnough(stop, until, stoppedWhileBusy)
}

// ordinaryEvents is the number of usual events that a pause lacks by chance in less than one of a hundred cases.
const ordinaryEvents = 5

// isOrdinary reports whether a short pause lacks fewer than ordinaryEvents. A baseline may expect too few, because it has an
// earlier outage at this time. So a backlog is never ordinary, and neither are hours in which the feed has only begun to close.
func (s *stretch) isOrdinary(stop int64) bool {
	isComparable := len(s.periods) > 0 && len(s.closed) == 0 && !s.behind
	return isComparable && s.now-stop < minSilence && s.usualBetween(stop, s.now) < ordinaryEvents
}

// hasClosedAsUsual reports whether a pause has reached the usual closing, and lacks only a few events. The feed still
// counts as usually busy for some minutes, but no further event is due that could end a wait.
func (s *stretch) hasClosedAsUsual(stop int64) bool {
	return !s.behind && s.usuallyFilled(s.now, minClosed) == 0 && isQuiet(s.usualBetween(stop, s.now))
}

// lacksEnough reports whether a pause from stop until a time is more than a lull. The baseline may be missing, or from
// quieter days. So the pause of a feed that has stopped while it was busy is also compared with the time before.
func (s *stretch) lacksEnough(stop, until int64, stoppedWhileBusy bool) bool {
	length := min(until-stop, maxInterruption)
	sample := max(length, min(leadIn, stop-s.first), slot) // the rate of a shorter time varies too much
	if stoppedWhileBusy && isEnough(s.eventsBefore(stop, sample)*float64(length)/float64(sample)) {
		return true
	}
	return isEnough(s.usualBetween(stop, until))
}

func isEnough(events float64) bool { return math.Round(events) >= missedEvents }

func isQuiet(events float64) bool { return !isEnough(2 * events) }

func (s *stretch) usualBetween(from, to int64) float64 {
	return usual(s.periods, func(period int64) float64 { return s.expectedBetween(from, to, period) })
}

// expectedBetween returns the events that a span of time had one period earlier. It stops counting at missedEvents.
func (s *stretch) expectedBetween(from, to, period int64) (events float64) {
	to = min(to, from+baselineHours*hour)
	for at := from; at < to && events < missedEvents; at += slot {
		events += s.expected(at, period) * shareOfSlot(to-at)
	}
	return events
}

// eventsBefore returns the events in a span of time before the slot of stop, which is incomplete. If the feed is
// sending a backlog, the span skips the empty slots of the outage.
func (s *stretch) eventsBefore(stop, length int64) (events float64) {
	for at := stop - slot; length > 0 && at >= s.first; at -= slot {
		n := s.eventsAt(at)
		if n > 0 || !s.behind {
			events += n * shareOfSlot(length)
			length -= slot
		}
	}
	return events
}

func shareOfSlot(length int64) float64 { return float64(min(length, slot)) / float64(slot) }
