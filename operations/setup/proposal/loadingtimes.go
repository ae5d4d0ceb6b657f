package proposal

import (
	"slices"
	"time"
)

// A record may have the time of its event, and the later time at which it was sent or loaded.

// preferEarlierTime replaces the event time by one that is never later, as the time of a scan is never later than that of its
// loading. Only a name that means the event's own time is stronger evidence.
func (r *roles) preferEarlierTime(s *Sample) {
	if r.time.field == nil || r.kind == deliveryTable {
		return
	}
	isNamedAsOwnTime := r.time.score(vocabulary().time) >= ownTimeWord
	hasSeveralFields := len(r.time.also) > 0
	if r.time.given || hasSeveralFields || isNamedAsOwnTime {
		return
	}
	for _, c := range r.advancing {
		format := s.formatOf(c.field, r.inRows)
		hasZone := format.zone == "" || format.proven
		isAsFrequent := c.n >= r.time.n
		mayBeEventTime := hasZone && c.field.score(vocabulary().time) >= 0
		if c.field != r.time.field && isAsFrequent && mayBeEventTime && r.isLoadedAfter(s, c.field) {
			others := slices.DeleteFunc(r.time.others, func(f *field) bool { return f == c.field })
			r.readings[r.time.field] = nil // a time of loading is neither a promise nor a closing time
			r.time, r.times = choice{field: c.field, others: append(others, r.time.field)}, format
			r.sortByTime(s)
			r.eventTimes = s.eventTimes(r)
		}
	}
}

// isLoadedAfter reports whether the event time never precedes f, and usually follows it sooner than the next step does.
// The time of the previous step is never later either, but lags by a whole step.
func (r *roles) isLoadedAfter(s *Sample, f *field) bool {
	times, _ := s.read(f, s.formatOf(f, r.inRows))
	var lags, steps []time.Duration
	for _, rows := range r.groups {
		for n, i := range rows {
			if times[i] == 0 {
				continue
			}
			lags = append(lags, r.eventTimes[i].Sub(time.Unix(0, times[i])))
			if n > 0 {
				steps = append(steps, r.eventTimes[i].Sub(r.eventTimes[rows[n-1]]))
			}
		}
	}
	slices.Sort(lags)
	slices.Sort(steps)
	if len(steps) < minEvidence || lags[0] <= -significant || lags[len(lags)-1] < significant {
		return false
	}
	return 2*median(lags) < median(steps) || r.reportsLate(s, f)
}

// addEarlierTimes adds an alternative for each time that the chosen time seems to report late. Only names have decided
// between such times, and a name such as timestamp fits the sending of a webhook as well as a scan. If the chosen time
// is that of a batch, any other time of its events is an alternative.
func (r *roles) addEarlierTimes(s *Sample) {
	precedesBatch := s.batch != "" && s.given.stopped && !s.given.has("events") // a guess for a list that seemed a history
	isAnswered := r.time.given && !precedesBatch
	if r.time.field == nil || isAnswered || r.kind == deliveryTable {
		return
	}
	for _, c := range r.advancing {
		isOffered := c.field == r.time.field || slices.ContainsFunc(r.time.others, func(f *field) bool { return s.equal(f, c.field) })
		if isOffered || len(r.time.others) >= maxAlternatives {
			continue
		}
		if r.isTimeOfBatch(s, c.field) && r.differsFromEventTime(s, c.field) || r.reportsLate(s, c.field) {
			r.time.others = append(r.time.others, c.field)
		}
	}
}

// reportsLate reports whether f puts some statuses into another order than the event time does, because the event time
// is delayed. If two times disagree about two events, either the second event is delayed in the event time, or the
// first event is delayed in f. The delayed event is further from the median difference between the times. That median
// also absorbs the offset of an unknown zone.
func (r *roles) reportsLate(s *Sample, f *field) bool {
	times, _ := s.read(f, s.formatOf(f, r.inRows))
	lag := func(i int) time.Duration { return r.eventTimes[i].Sub(time.Unix(0, times[i])) }
	var lags []time.Duration
	var swapped [][2]int
	for _, rows := range r.groups {
		for n, second := range rows[1:] {
			first := rows[n]
			if times[first] == 0 || times[second] == 0 || s.rows[first].text(r.status.field) == s.rows[second].text(r.status.field) {
				continue
			}
			lags = append(lags, lag(first), lag(second))
			if times[second] < times[first] {
				swapped = append(swapped, [2]int{first, second})
			}
		}
	}
	slices.Sort(lags)
	delayed := 0
	for _, pair := range swapped {
		if usual := median(lags); lag(pair[1])-usual > usual-lag(pair[0]) {
			delayed++
		}
	}
	return 3*delayed > 2*len(swapped) // an unrelated time has about as many of either kind
}
