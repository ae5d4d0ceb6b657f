package proposal

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"deliverystat/model"
	"deliverystat/operations/setup/trial"
)

const (
	// minEvidence is how many deliveries it takes to confirm or refute what the name of a field suggests.
	minEvidence = 3
	// significant is the smallest difference between two times that matters. A smaller difference may only be the skew
	// between two clocks.
	significant = time.Minute
	// promiseWord and creationWord are scores of field names in vocabulary().promise. promiseWord is for an explicit
	// name such as promised_at; deadline and due score less. creationWord is for a name such as created_at.
	promiseWord, creationWord = 1.5, -2.0
	// maxAlternatives bounds the questions about one choice.
	maxAlternatives = 3
	// maxMeasured bounds how often the sample is counted to find the promise.
	maxMeasured = 30
)

// promise is a candidate for the promised time: one way to read a time field, with the result of counting the sample
// with that time as promised_by.
type promise struct {
	*timeReading
	value string  // the value of promised_by in the profile
	named float64 // the score of the field's name: positive suggests a promise, negative another time

	// Numbers of deliveries.
	stated  int // that have the time
	ahead   int // in which the time lay in the future when it first appeared
	revised int // in which the time changed
	judged  int // that succeeded, and so are on time or late
	met     int // that succeeded in time

	arrived []trial.Delivery // the judged deliveries that have had a live status

	distance time.Duration // the median distance between the first promise and the arrival
	far      bool          // distance exceeds five times a delivery's median duration, plus a day

	atMidnight *promise // the rival reading in which 00:00 is the deadline itself, and not the whole day
}

// refuted reports whether the sample rules p out, which takes minEvidence judged deliveries. p is ruled out if no
// delivery meets p. Unless p is named like a promise, p is also ruled out if the time never lay in the future when it
// first appeared.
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

// possible reports whether p can be offered as the promise. The field promised_by always can. A field that is named
// like a promise can unless the sample refutes it. Any other field must be plausible, and not named like a time of
// creation.
func (p *promise) possible() bool {
	byName := p.named > 0 && !p.refuted()
	bySample := p.named > creationWord && p.plausible()
	return p.native() || byName || bySample
}

func (p *promise) native() bool { return isNative(p.field, "promised_by") }

// compare orders the better candidate first. The criteria are, in this order: possible, native, the score of the name,
// and supported.
//
// In a tie between two fields that are named like a promise, the time that more deliveries meet wins, because the later
// time is the end of a delivery window. In a tie between other fields, the less negative name wins, and then the time
// nearer to the closings.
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

// measure counts the sample with x as the promise. value is x as written in the profile. After maxMeasured calls,
// measure no longer counts, and the result has no deliveries.
func (w *writer) measure(x *timeReading, value string) *promise {
	p := &promise{timeReading: x, value: value, named: best(vocabulary().promise, x.words())}
	w.measured++
	if w.measured > maxMeasured {
		return p
	}
	var distances, durations []time.Duration
	for d := range w.try("promised_by", value, x.format) {
		first := slices.IndexFunc(d.Schedule, func(s model.Scheduled) bool { return s.PromisedBy != 0 })
		if first < 0 {
			continue
		}
		times := d.Schedule.Times()
		withClosing := len(d.Steps) > 0 && d.ClosedAt != 0 && d.Schedule[first].OccurredAt >= d.ClosedAt
		p.stated++
		if times.FirstPromisedBy > d.Schedule[first].OccurredAt && !withClosing {
			p.ahead++
		}
		if times.PromisedBy != times.FirstPromisedBy {
			p.revised++
		}
		if d.Punctuality == model.NotJudged {
			continue
		}
		p.judged++
		if d.Punctuality == model.OnTime {
			p.met++
		}
		if len(d.Steps) > 0 {
			p.arrived = append(p.arrived, d)
		}
		distances = append(distances, time.Duration(d.Arrival.At-times.FirstPromisedBy).Abs())
		durations = append(durations, time.Duration(d.Arrival.At-d.OpenedAt))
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

// measureField measures the ways in which the field of x can be read as a promise, and returns those that the sample
// leaves open. A date can be joined with a time of day from another field. A time in a list can come from the first or
// the last element. A time of 00:00 can stand for the whole day that begins then.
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
	if before, after, inList := strings.Cut(w.inEvent(x.path), ".-1."); inList { // either end of the list may hold the promise
		if share == 1 {
			x = asDays
		}
		return append(all, w.measure(x, x.written(scalar(before+".0."+after), "")), w.measure(x, x.written(scalar(before+".-1."+after), "")))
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

// promises measures the readings as promised times. kept has the candidates, the best first. A time that changes in
// most deliveries with several events is not a candidate, unless its name explicitly says promise. estimate is the
// first such changing time that mostly lay in the future, such as an ETA, or nil.
func (w *writer) promises(readings []*timeReading) (kept []*promise, estimate *promise) {
	changed, several := map[*timeReading]int{}, 0
	for _, x := range readings {
		changed[x], several = w.roles.changes(w.sample, x.field, nil)
	}
	// Measure the likely candidates first, because a sample may have more than maxMeasured readings.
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
