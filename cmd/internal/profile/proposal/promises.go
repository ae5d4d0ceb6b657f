package proposal

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"deliverystat/codecs"
)

const (
	// minEvidence is how many deliveries it takes to support or refute a name.
	minEvidence = 3
	// significant is the least difference between two times of a record that is not that of two clocks.
	significant = time.Minute
	// promiseWord is the score of a name that says promise, and not only deadline. creationWord is the score of a
	// name for the time at which the order was created.
	promiseWord, creationWord = 1.5, -2.0
	// maxAlternatives bounds the questions about one choice.
	maxAlternatives = 3
	// maxMeasured bounds how often the sample is counted to find the promise.
	maxMeasured = 30
)

// promise is a reading that may be the promised time, with the result of counting the sample with it.
type promise struct {
	*timeReading
	value string  // in the profile
	named float64 // what its name says

	// Numbers of deliveries.
	stated  int // that have the time
	ahead   int // in which the time lay in the future when it first appeared
	revised int // in which the time changed
	judged  int // that succeeded, and so are on time or late
	met     int // that succeeded in time

	// Numbers of judged deliveries, by their last live status.
	byLastStep map[string]int // all of them
	lateAfter  map[string]int // those that entered that status in time, and closed late

	distance time.Duration // median, from the closing
	far      bool          // that is many times as long as a delivery takes

	atMidnight *promise // the same field as a time, if the sample supports that beside the day
}

// refuted reports whether the sample rules p out: no delivery meets p, or p is only known afterwards and is not named
// like a promise.
func (p *promise) refuted() bool {
	onlyKnownAfterwards := p.ahead == 0 && p.named <= 0
	return p.judged >= minEvidence && (p.met == 0 || onlyKnownAfterwards)
}

// plausible reports whether the sample shows that p could be the promise, whatever its name.
func (p *promise) plausible() bool {
	fitsClosings := !p.far && p.distance >= significant
	return p.judged >= minEvidence && !p.refuted() && fitsClosings
}

// supported reports whether p is plausible, and most deliveries meet it.
func (p *promise) supported() bool { return p.plausible() && 2*p.met >= p.judged }

// possible reports whether the name or the sample speaks for p, and neither rules it out.
func (p *promise) possible() bool {
	byName := p.named > 0 && !p.refuted()
	bySample := p.named > creationWord && p.plausible()
	return p.native() || byName || bySample
}

func (p *promise) native() bool { return isNative(p.field, "promised_by") }

// compare orders the better choice first: by name, and then by evidence. Of two times with the same name, the later is
// the end of a window. Of two without one, the nearer is more likely meant for the closing.
func (p *promise) compare(other *promise) int {
	first := func(is func(*promise) bool) int {
		return map[bool]int{true: 1}[is(other)] - map[bool]int{true: 1}[is(p)]
	}
	byName := cmp.Or(first((*promise).possible), first((*promise).native), cmp.Compare(max(0, other.named), max(0, p.named)), first((*promise).supported))
	if p.named > 0 {
		return cmp.Or(byName, other.met-p.met, cmp.Compare(other.distance, p.distance))
	}
	return cmp.Or(byName, cmp.Compare(other.named, p.named), cmp.Compare(p.distance, other.distance))
}

// measure counts the sample with a reading as the promise.
func (w *writer) measure(x *timeReading, value string) *promise {
	p := &promise{timeReading: x, value: value, named: best(vocabulary().promise, x.words()), byLastStep: map[string]int{}, lateAfter: map[string]int{}}
	w.measured++
	if w.measured > maxMeasured {
		return p
	}
	var distances, durations []time.Duration
	for d := range w.try("promised_by", value, x.format) {
		first := slices.IndexFunc(d.Schedule, func(s codecs.Scheduled) bool { return s.PromisedBy != 0 })
		if first < 0 {
			continue
		}
		times := d.Schedule.Times()
		withClosing := d.LastStep != "" && d.ClosedAt != 0 && d.Schedule[first].OccurredAt >= d.ClosedAt
		p.stated++
		if times.FirstPromisedBy > d.Schedule[first].OccurredAt && !withClosing {
			p.ahead++
		}
		if times.PromisedBy != times.FirstPromisedBy {
			p.revised++
		}
		if d.Punctuality == codecs.NotJudged {
			continue
		}
		p.judged++
		if d.Punctuality == codecs.OnTime {
			p.met++
		} else if d.LastStepAt <= times.FirstPromisedBy {
			p.lateAfter[d.LastStep]++
		}
		p.byLastStep[d.LastStep]++
		distances, durations = append(distances, time.Duration(d.ClosedAt-times.FirstPromisedBy).Abs()), append(durations, time.Duration(d.ClosedAt-d.OpenedAt))
	}
	slices.Sort(distances)
	slices.Sort(durations)
	p.distance = median(distances)
	p.far = median(durations) > 0 && p.distance > 5*median(durations)+24*time.Hour
	return p
}

// median returns the middle of sorted durations, or 0.
func median(sorted []time.Duration) time.Duration {
	if len(sorted) == 0 {
		return 0
	}
	return sorted[len(sorted)/2]
}

// measureField returns the readings of a time field that the sample leaves open.
func (w *writer) measureField(x *timeReading) (all []*promise) {
	s, r := w.sample, w.roles
	alone := true
	pairs, unread := s.joined(r, x)
	for _, pair := range pairs {
		all = append(all, w.measure(pair, w.value(pair)))
		alone = alone && !isPair(pair.field, pair.clock)
	}
	if !alone {
		return all
	}
	x.unread = unread
	asDays, share := s.midnights(r, x)
	if before, after, inList := strings.Cut(x.path, ".-1."); inList { // the stops of a tour are in no order of time
		if share == 1 {
			x = asDays
		}
		return append(all, w.measure(x, x.written(scalar(before+".0."+after), "")), w.measure(x, x.written(scalar(x.path), "")))
	}
	plain := w.measure(x, w.value(x))
	if share == 0 {
		return append(all, plain)
	}
	day := w.measure(asDays, w.value(asDays))
	if gained := day.met - plain.met; share == 1 || gained >= minEvidence && float64(2*gained) > share*float64(day.judged) {
		if plain.supported() && gained > 0 {
			day.atMidnight = plain
		}
		return append(all, day)
	}
	return append(all, plain) // some times fall on midnight by chance
}

// promises measures the readings. It returns those that deliveries keep, the best first, and an estimate, or nil.
func (w *writer) promises(readings []*timeReading) (kept []*promise, estimate *promise) {
	changed, several := map[*timeReading]int{}, 0
	for _, x := range readings {
		changed[x], several = w.roles.changes(w.sample, x.field, nil)
	}
	// The likely ones come first, because a sample may have more times than are measured.
	named := func(x *timeReading) float64 { return max(0, best(vocabulary().promise, x.words())) }
	for _, x := range slices.SortedStableFunc(slices.Values(readings), func(a, b *timeReading) int { return cmp.Or(cmp.Compare(named(b), named(a)), changed[a]-changed[b]) }) {
		if w.measured >= maxMeasured {
			break
		}
		for _, p := range w.measureField(x) {
			switch varies := 2*min(changed[x], p.revised) > several; {
			case p.stated == 0:
			case !varies || p.named >= promiseWord:
				kept = append(kept, p)
			case 2*p.ahead > p.stated && p.distance >= significant:
				estimate = cmp.Or(estimate, p)
			}
		}
	}
	slices.SortStableFunc(kept, (*promise).compare)
	return kept, estimate
}
