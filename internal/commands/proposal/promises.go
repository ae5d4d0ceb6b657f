package proposal

import (
	"cmp"
	"maps"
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
	// promiseWord is the score of a name that says promise, and not only deadline; past is that of the time of the order.
	promiseWord, past = 1.5, -2.0
	// maxAlternatives bounds the questions about one choice.
	maxAlternatives = 3
	// maxMeasured bounds how often the sample is counted to find the promise.
	maxMeasured = 30
)

// promise is a reading that may be the promised time, with the result of counting the sample with it.
type promise struct {
	*reading
	value string  // in the profile
	named float64 // what its name says

	// Numbers of deliveries.
	stated, ahead, revised int // that have it; in whose event it first lay in the future; in which it changed
	judged, met            int // that succeeded; that did so in time

	byLastStep, lateAfter map[string]int // of the judged ones: all; those that entered that status in time, and closed late

	distance time.Duration // median, from the closing
	far      bool          // that is many times as long as a delivery takes

	atMidnight *promise // the same field as a time, if the sample supports that beside the day
}

// refuted reports whether no delivery meets p or, unless its name says promise, it is only known afterwards.
func (p *promise) refuted() bool {
	return p.judged >= minEvidence && (p.met == 0 || p.ahead == 0 && p.named <= 0)
}

// plausible reports whether the sample shows that p could be the promise, whatever its name.
func (p *promise) plausible() bool {
	return p.judged >= minEvidence && !p.refuted() && !p.far && p.distance >= significant
}

// supported reports whether p is plausible, and most deliveries meet it.
func (p *promise) supported() bool { return p.plausible() && 2*p.met >= p.judged }

// possible reports whether the name or the sample speaks for p, and neither rules it out.
func (p *promise) possible() bool {
	return p.native() || p.named > 0 && !p.refuted() || p.named > past && p.plausible()
}

func (p *promise) native() bool { return isNative(p.field, "promised_by") }

// compare orders the better choice first: by name, and then by evidence. Of two times with the same name, the later is the end
// of a window. Of two without one, the nearer is more likely meant for the closing.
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

// value returns a reading as it is written in the profile.
func (w *writer) value(x *reading) string {
	return x.written(w.paths(x.paths()...), w.paths(cmp.Or(x.clock, x.field).path))
}

// measure counts the sample with a reading as the promise.
func (w *writer) measure(x *reading, value string) *promise {
	p := &promise{reading: x, value: value, named: best(vocabulary().promise, x.words()), byLastStep: map[string]int{}, lateAfter: map[string]int{}}
	if w.measured++; w.measured > maxMeasured {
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
		if p.stated++; times.FirstPromisedBy > d.Schedule[first].OccurredAt && !withClosing {
			p.ahead++
		}
		if times.PromisedBy != times.FirstPromisedBy {
			p.revised++
		}
		if d.Punctuality == codecs.NotJudged {
			continue
		}
		if p.judged++; d.Punctuality == codecs.OnTime {
			p.met++
		} else if d.LastStepAt <= times.FirstPromisedBy {
			p.lateAfter[d.LastStep]++
		}
		p.byLastStep[d.LastStep]++
		distances, durations = append(distances, time.Duration(d.ClosedAt-times.FirstPromisedBy).Abs()), append(durations, time.Duration(d.ClosedAt-d.OpenedAt))
	}
	p.distance = median(distances)
	p.far = median(durations) > 0 && p.distance > 5*median(durations)+24*time.Hour
	return p
}

func median(all []time.Duration) time.Duration {
	if slices.Sort(all); len(all) == 0 {
		return 0
	}
	return all[len(all)/2]
}

// measureField returns the readings of a time field that the sample leaves open.
func (w *writer) measureField(x *reading) (all []*promise) {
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
func (w *writer) promises(readings []*reading) (kept []*promise, estimate *promise) {
	changed, several := map[*reading]int{}, 0
	for _, x := range readings {
		changed[x], several = w.roles.changes(w.sample, x.field, nil)
	}
	// The likely ones come first, because a sample may have more times than are measured.
	named := func(x *reading) float64 { return max(0, best(vocabulary().promise, x.words())) }
	for _, x := range slices.SortedStableFunc(slices.Values(readings), func(a, b *reading) int { return cmp.Or(cmp.Compare(named(b), named(a)), changed[a]-changed[b]) }) {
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

// promise writes promised_by where name and evidence agree, and otherwise asks. It returns the reading that it wrote, or nil.
func (w *writer) promise(readings []*reading) *reading {
	all, estimate := w.promises(readings)
	if slices.ContainsFunc(all, func(p *promise) bool { return p.judged > 0 }) {
		w.line("  # Successful deliveries that would be on time, with each time that stays the same within a delivery:")
		for _, p := range all {
			w.line("  #   %d of %d (%d%%) with %s", p.met, p.judged, 100*p.met/max(1, p.judged), oneLine(p.value))
		}
	}
	if len(all) == 0 || !all[0].possible() {
		w.noPromise(all, estimate)
		return nil
	}
	p := all[0]
	if w.native && p.named < 0 { // a producer of native events knows the name for a promise
		w.noPromise(nil, p)
		return nil
	}
	if w.needs(p.format); p.named > 0 && !(w.native && p.native() && p.form == asTime) {
		w.line("  # The promised time, revised in %d deliveries, such as %s.\n  promised_by: %s", p.revised, examples(p.field), p.value)
	}
	w.doubtChoice(p, all[1:])
	w.doubtForm(p)
	w.collections(p)
	if p.named <= 0 {
		return nil
	}
	return p.reading
}

// doubtChoice asks whether p is the promise, unless its name and the sample agree, and asks about the others that may be it.
func (w *writer) doubtChoice(p *promise, others []*promise) {
	const question = "Is %s the time by which the customer was promised the delivery? %s"
	proven := p.named > 0 && p.supported() && (p.named >= promiseWord || p.met < p.judged) // every delivery also meets the deadline of a refund
	switch {
	case p.native() && !p.refuted():
		return
	case p.native():
		w.ask(question, p.value, "No delivery met it. If not, set promised_by to the path of that time.")
	case p.named <= 0:
		w.ask(question, p.value, "If so, add promised_by: "+p.value)
	case !proven && (p.judged >= minEvidence || p.named < promiseWord):
		w.ask(question, p.value, "If not, remove promised_by.")
	}
	rivals := slices.DeleteFunc(slices.Clone(others), func(other *promise) bool {
		outdone := p.supported() && other.named < 0 || proven && !other.supported() && other.named < promiseWord && other.field != p.field
		return !other.possible() || outdone || p.judged > 0 && other.met == p.met && other.distance == p.distance
	})
	for _, other := range rivals[:min(len(rivals), maxAlternatives)] {
		w.needs(other.format)
		w.ask("Or is it %s? Then set promised_by: %[1]s", other.value)
	}
}

// doubtForm asks where the values of a promise can be read in another way.
func (w *writer) doubtForm(p *promise) {
	if changed, _ := w.roles.changes(w.sample, p.field, nil); p.format.zone == eventZone && p.clock == nil && p.revised > changed {
		w.ask("The offset of the event times changes within %d deliveries, and the first one counts. Are all promises in one zone? If so, set its name as zone.", p.revised-changed)
	}
	if other := p.atMidnight; other != nil {
		w.ask("Does midnight stand for the day that begins then? If it is the deadline itself, %d of %d are on time: then set promised_by: %s", other.met, other.judged, other.value)
	}
	if p.unread != nil {
		w.ask("The promise lasts for its whole day. Is %s, such as %s, its time of day? Then send that as 16:00 or 14:00-16:00.", w.path(p.unread.path), examples(p.unread))
	}
	if m := hyphenated.FindStringSubmatch(p.order[0]); m != nil && p.form == asSlot && !slices.ContainsFunc(p.order, func(text string) bool { return !strings.HasSuffix(text, m[2]) }) {
		w.ask("Does each slot end at %s? If that is a UTC offset, set promised_by: %s", m[2], w.paths(p.paths()...))
	}
}

// collections asks about a step after which deliveries are late far more often than others, as at a pickup point, where they wait for the customer.
func (w *writer) collections(p *promise) {
	total := 0
	for _, late := range p.lateAfter {
		total += late
	}
	for _, step := range slices.Sorted(maps.Keys(p.lateAfter)) {
		late, all := p.lateAfter[step], p.byLastStep[step]
		stage, known := stageOf(step)
		if (!known || stage.name == "AT_PICKUP") && late >= minEvidence && 4*late >= all && late*(p.judged-all) > 2*(total-late)*all {
			w.ask("%d of %d deliveries reached %s in time, and closed late. Is the promise kept by then, as at a pickup point? If so, add terminal: true, successful: true and final: true to that status.", late, all, step)
		}
	}
}

// noPromise says why a time that looks like a promise is not mapped.
func (w *writer) noPromise(all []*promise, estimate *promise) {
	if i := slices.IndexFunc(all, func(p *promise) bool {
		return p.named > 0 || 2*p.ahead > p.stated && p.met == 0 && p.judged >= minEvidence && p.named == 0
	}); i >= 0 {
		w.needs(all[i].format)
		w.ask("No delivery met %s, so it is not mapped. Is it the promised time nevertheless? If so, add promised_by: %[1]s. "+
			"If it is the start of the promised day in another zone, add promised_by: {date: %s} and set zone.", all[i].value, w.paths(all[i].paths()...))
	}
	for _, f := range w.sample.fields {
		isNumeric := !slices.ContainsFunc(f.order, func(text string) bool { return !strings.ContainsAny(text, "0123456789") })
		if isNumeric && !slices.ContainsFunc(all, func(p *promise) bool { return p.field == f || p.clock == f }) && f.score(vocabulary().promise) >= promiseWord && !isNative(f, "promised_by") {
			w.ask("%s, such as %s, is no date or time within a year of the event time. Is it the promise? Then send it as in 2026-12-24T16:00:00+09:00.", w.path(f.path), examples(f))
		}
	}
	if i := slices.IndexFunc(all, func(p *promise) bool { return p.judged < minEvidence && p.ahead > 0 }); estimate == nil && i >= 0 {
		estimate = all[i]
	}
	if estimate != nil {
		w.line("  # %s looks like an estimate, so it is not mapped. If customers are promised that time, add promised_by: %[1]s", oneLine(estimate.value))
	}
}

// start writes starts_at for a time whose name says so, or for the start of the promised slot, unless work begins before it.
func (w *writer) start(readings []*reading, promised *reading) {
	named := func(x *reading) float64 { return best(vocabulary().start, x.words()) }
	all := slices.DeleteFunc(slices.Clone(readings), func(x *reading) bool { return named(x) <= 0 || promised != nil && x.field == promised.field })
	slices.SortStableFunc(all, func(a, b *reading) int { return cmp.Compare(named(b), named(a)) })
	if i := slices.IndexFunc(readings, func(x *reading) bool { return isNative(x.field, "starts_at") }); i >= 0 {
		if w.needs(readings[i].format); !w.native || readings[i].form != asTime {
			w.line("  starts_at: %s", w.value(readings[i]))
		}
		return
	}
	if promised != nil && (promised.form == asSlot || promised.form == asDateAndSlot) {
		all = append(all, promised)
	}
	for _, x := range all[:min(len(all), maxAlternatives)] {
		begun, early := 0, 0
		for d := range w.try("starts_at", w.value(x), x.format) {
			if start := d.Schedule.Times().StartsAt; start != 0 && d.BegunAt != 0 {
				if begun++; time.Duration(start-d.BegunAt) > significant {
					early++
				}
			}
		}
		if 10*early > begun {
			w.line("  # %s is not mapped as starts_at, because work began before it in %d of %d deliveries.", oneLine(w.value(x)), early, begun)
		} else if begun >= minEvidence || x != promised {
			w.needs(x.format)
			w.line("  # The scheduled start, before which work began in %d of %d deliveries, such as %s.\n  starts_at: %s", early, begun, examples(x.field), w.value(x))
			if begun < minEvidence {
				w.ask("Is %s the time before which nobody has to work on the delivery? If not, remove starts_at.", w.value(x))
			}
			return
		}
	}
}

// otherTimes writes the paths of the closing time, the promised time and the start time, and the settings that they need.
func (w *writer) otherTimes() {
	s, r := w.sample, w.roles
	var readings []*reading
	for _, f := range s.fields {
		if f != r.delivery.field && f != r.status.field && f != r.time.field && !slices.Contains(r.steps, f) {
			if x := s.readingOf(r, f, nil); x != nil {
				readings = append(readings, x)
			}
		}
	}
	readings = w.closings(readings)
	w.start(readings, w.promise(readings))
	w.settings(w.format)
	switch t := w.format; {
	case t.zone == eventZone && !t.proven:
		w.ask("Promised, start or closing times have no time zone. Are they in that of the event times? If not, set zone to a name such as Asia/Seoul.")
	case t.zone == eventZone:
		w.line("  # %s reads the times that have no zone in the offset of their event time.", eventZone)
	case t.zone != "":
		w.ask("Promised, start or closing times have no time zone. In which zone do their days begin? Set a name such as Asia/Seoul, or a UTC offset.")
	}
	if w.format.ambiguous {
		w.ask("Day and month of promised or start times are ambiguous. If the month comes first, set dates: month-first")
	}
}

// needs adds the settings of a reading to those that the profile gets.
func (w *writer) needs(t timeFormat) { w.format = w.format.with(t) }

// settings writes the settings of the times other than the event time.
func (w *writer) settings(t timeFormat) {
	_, _ = w.WriteString(t.lines()) // a strings.Builder does not fail
	if f := w.roles.time.field; t.zone != "" && w.sample.tool != "" && f != nil && f.numbers > 0 {
		w.line("  unix_times: utc # the event times are not in that zone")
	}
}
