package feed

// A backlog has arrived for a part of a pause if late events make up a third of what that part usually has.
const backlogOf = 3

// A pause was an outage if late events make up a tenth of what it usually has. A feed that is closed has none.
const outageOf = 10

// minPart is the least number of expected events in a part that is judged alone. Smaller numbers vary too much.
const minPart = 75

// pausePart is an hour or more of a pause, with the events that it usually has and those that have arrived late.
type pausePart struct {
	from           int64
	expected, late float64
	// estimated marks the first and the last part of a night, if all events of the feed are late. Then late is only what
	// exceeds the usual number of that hour, and may be chance. The whole hours in between are better evidence.
	estimated bool
}

// parts divides the whole slots of a pause up to a time into hours of event time, by which late events are counted.
// later includes the hours since the pause, and age is the usual age of the events.
func (s *stretch) parts(later *baseline, until, age int64) (all []pausePart) {
	first, end := (s.end/slot+1)*slot, until/slot*slot
	shift := age / slot * slot
	nextHour := func(at int64) int64 { return ((at-shift)/hour+1)*hour + shift }
	ordinary := float64(min(later.hourOf(s.end-shift-hour).late, later.hourOf(s.end-shift-2*hour).late))
	var total float64
	for from := first; from < end; from = nextHour(from) {
		to := min(end, nextHour(from))
		expected := usual(s.periods, func(period int64) (sum float64) {
			for at := from; at < to; at += slot {
				sum += s.expectedWithoutBacklog(at, period)
			}
			return sum
		})
		outside := ordinary * float64(hour-(to-from)) / float64(hour) // the late events of the rest of that hour
		all = append(all, pausePart{
			from:      from,
			expected:  expected,
			late:      max(0, float64(later.hourOf(from-shift).late)-outside),
			estimated: shift > 0 && to-from < hour && end-first >= minNight,
		})
		total += expected
	}
	if len(all) == 0 {
		return nil
	}
	all[0].from = s.end
	if total == 0 { // the baseline has no such day, so the first hour is expected to be like the one before
		for before := slot; before <= min(hour, end-first); before += slot {
			all[0].expected += s.eventsAt(s.end - before)
		}
	}
	if !s.regularlyBusy() { // a batch has the events of the whole pause, whenever it is usually sent
		return []pausePart{joined(all)}
	}
	return all
}

// expectedWithoutBacklog is [stretch.expected] by event time. The hour after an outage has also received the backlog, and a
// pause at that time of a later day or week lacks only the usual events.
func (s *stretch) expectedWithoutBacklog(at, period int64) float64 {
	expected := s.expected(at, period)
	if before := s.backlogAt(at - period - hour); before > 0 {
		return min(expected, before)
	}
	return expected
}

func joined(parts []pausePart) pausePart {
	whole := pausePart{from: parts[0].from}
	for _, p := range parts {
		whole.expected, whole.late = whole.expected+p.expected, whole.late+p.late
	}
	return whole
}

// showsOutage reports whether a part of a backlog has certainly arrived for a pause.
func showsOutage(parts []pausePart) bool {
	var late float64
	for _, p := range parts {
		if !p.estimated {
			late += p.late
		}
	}
	return outageOf*late >= joined(parts).expected
}

// firstUnfilled returns the start of the first part that has had no backlog. It joins parts that are too small.
func firstUnfilled(parts []pausePart) (from int64, found bool) {
	for len(parts) > 0 {
		n, remaining := 0, joined(parts).expected
		for taken := 0.0; n < len(parts) && (taken < minPart || remaining < minPart); n++ {
			taken, remaining = taken+parts[n].expected, remaining-parts[n].expected
		}
		p := joined(parts[:n])
		if backlogOf*p.late < p.expected {
			return p.from, true
		}
		parts = parts[n:]
	}
	return 0, false
}
