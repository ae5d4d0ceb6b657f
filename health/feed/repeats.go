package feed

// A pause that repeats on neighboring days, or in neighboring weeks, is taken for opening hours. Such a pause hides no
// events. The other days are compared by their events and not by their pauses, because a few late records divide each
// night differently.

const (
	// A pause of minNight has to repeat once. A shorter pause has to repeat twice, because two outages at the same
	// time of day are about as likely as a new lunch break.
	minNight = 4 * hour

	// leadIn is the time before a pause that shows how busy the feed was.
	leadIn = 2 * hour
	// Another day is comparable if its lead-in had a quarter of those events.
	comparableOf = 4
	// Another day was closed too if it had a tenth of that rate, and at most the events of closingMargin.
	closedOf = 10
)

// repeats reports whether a pause within s, which has ended at to, repeats as opening hours.
func (s *stretch) repeats(pause *stretch, to int64) bool {
	needed := 2
	if to-pause.end >= minNight {
		needed = 1
	}
	slots := pause.unexplainedSlots(to)
	if len(slots) == 0 {
		return false
	}
	for _, step := range [...]int64{day, week} {
		if s.repetitions(pause.end, slots, -step)+s.repetitions(pause.end, slots, step) >= needed {
			return true
		}
	}
	return false
}

// unexplainedSlots returns the slots of a pause in which the feed is not known to be closed.
func (s *stretch) unexplainedSlots(to int64) (slots []int64) {
	for at := (s.end/slot + 1) * slot; at < to; at += slot {
		open := !isDayOff(s.calendar, nanos(at))
		if len(s.periods) > 0 {
			open = usual(s.periods, func(period int64) float64 { return s.expected(at, period) }) > 0
		}
		if open {
			slots = append(slots, at)
		}
	}
	return slots
}

// repetitions counts how often in a row the feed was closed in the slots of a pause that began at stop, if those slots
// are moved by multiples of step. It skips the days of another kind, and the days without business.
func (s *stretch) repetitions(stop int64, slots []int64, step int64) (n int) {
	complete := s.completeUntil(s.feed) // a later slot may still get a backlog
	before := s.leadInEvents(stop)
	tolerated := before * float64(min(closingMargin, int64(len(slots))*slot/closedOf)) / float64(leadIn)
	for shift := step; stop+shift > s.first && slots[len(slots)-1]+shift < complete; shift += step {
		sameKind := s.isRestDay(stop+shift-leadIn) == s.isRestDay(stop-leadIn)
		if !sameKind || comparableOf*s.leadInEvents(stop+shift) < before {
			continue
		}
		events, filled := s.eventsIn(slots, shift)
		if events > tolerated || 2*filled > len(slots) {
			break
		}
		n++
	}
	return n
}

func (b *baseline) leadInEvents(stop int64) (events float64) {
	for at := stop; at > stop-leadIn; at -= slot {
		events += b.eventsAt(at)
	}
	return events
}

// eventsIn returns the events of some moved slots, including a backlog, and the number of those slots that have any.
func (b *baseline) eventsIn(slots []int64, shift int64) (events float64, filled int) {
	for _, at := range slots {
		if n := max(b.eventsAt(at+shift), b.backlogAt(at+shift)); n > 0 {
			events += n
			filled++
		}
	}
	return events, filled
}

// closesAsBefore reports whether s.closed are established opening hours, so that the present stop hides no events.
// One earlier pause is enough only without a baseline, because no day has then shown the feed to be open at this time.
func (s *stretch) closesAsBefore() bool {
	if len(s.periods) == 0 {
		return s.isClosed(s.now) || s.isClosed(s.now+closingMargin) || isDayOff(s.calendar, nanos(s.now))
	}
	for _, hours := range s.closed {
		if s.repeats(s.pause(hours.from, hours.resumed), hours.resumed) {
			return true
		}
	}
	return false
}
