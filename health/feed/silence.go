package feed

// A silence is unusual if one of the three rules below holds. A fixed duration would not fit all feeds. Neither would
// a number of missed events, because a feed whose events come in clusters misses many in each ordinary pause.
// simulation_test.go measures these values.
const (
	// Any feed: the same stretch usually had missedEvents events in missedSlots slots. Those slots last longer than
	// the hour by which daylight saving time moves an opening. The minimum of events keeps a feed with a few events
	// a day from being called silent over a long weekend.
	missedSlots, missedEvents = 18, 25

	// A busy feed: usually no slot within busyAround of the start was empty.
	minSilence, busyAround = 25 * minute, 2 * hour

	// A daily batch, which fills few slots: the stretch has lasted for batchSilence, and usually had batchEvents
	// events, not counting batchMargin at each end.
	batchSilence, batchEvents, batchMargin = day, 100, 4 * hour
)

// silent reports whether the stretch is an unusually long time without recent events.
func (s *stretch) silent() bool {
	return s.now-s.end >= minSilence && usual(s.periods, func(period int64) int64 {
		if s.wasBusy(period) || s.misses(period) {
			return 1
		}
		return 0
	}) > 0
}

// wasBusy reports whether no slot was empty around the start of the stretch, one period earlier.
func (s *stretch) wasBusy(period int64) bool {
	for at := max(s.end-busyAround, s.first+period); at <= s.end+busyAround; at += slot {
		if s.expected(at, period) == 0 {
			return false
		}
	}
	return true
}

// misses reports whether the same stretch one period earlier had so many events that their absence is unusual.
func (s *stretch) misses(period int64) bool {
	var slots int
	var events, inner float64
	for at := (s.end/slot + 1) * slot; at <= min(s.now, s.end+baselineHours*hour); at += slot {
		n := s.expected(at, period)
		if n == 0 {
			continue
		}
		slots, events = slots+1, events+n
		if s.end+batchMargin <= at && at <= s.now-batchMargin {
			inner += n
		}
		missesSlots := slots >= missedSlots && events >= missedEvents
		missesBatch := s.now-s.end >= batchSilence && inner >= batchEvents
		if missesSlots || missesBatch {
			return true
		}
	}
	return false
}
