package feed

// A silence is unusual if one of three rules holds. A fixed duration would not do, and neither would a number of missed
// events, because a feed whose events come in clusters misses many in each ordinary gap. simulation_test.go measures these values.
const (
	// Any feed: the same stretch usually had events in so many slots, which is more than the hour by which daylight saving
	// time moves an opening. The minimum of events keeps a feed with a few a day quiet over a long weekend.
	missedSlots, missedEvents = 18, 25

	// A busy feed: usually no slot within busyAround of the start was empty.
	minSilence, busyAround = 25 * minute, 2 * hour

	// A daily batch, which fills few slots: the stretch usually had so many events, not counting a margin at each end.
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

// misses reports whether the stretch has missed too much of what one period earlier had.
func (s *stretch) misses(period int64) bool {
	var slots int
	var events, inner float64
	for at := (s.end/slot + 1) * slot; at <= min(s.now, s.end+pastHours*hour); at += slot {
		n := s.expected(at, period)
		if n == 0 {
			continue
		}
		if slots, events = slots+1, events+n; s.end+batchMargin <= at && at <= s.now-batchMargin {
			inner += n
		}
		if slots >= missedSlots && events >= missedEvents || s.now-s.end >= batchSilence && inner >= batchEvents {
			return true
		}
	}
	return false
}
