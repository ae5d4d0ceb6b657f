package proposal

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// promise chooses the promised time among the readings, which are the ways to read the sample's other time fields. The
// best candidate is used if its field is promised_by itself. Another field is used only if it is named like a promise,
// and the sample does not refute it. Doubtful cases get questions. promise returns the reading that the profile will
// use, or nil.
func (w *writer) promise(readings []*timeReading) *timeReading {
	all, estimate := w.promises(readings)
	all = w.withoutImpossible(all)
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
	if w.native && p.named < 0 { // a producer of native events would have called a promise promised_by
		w.noPromise(nil, p)
		return nil
	}
	w.needs(p.format)
	readByDefault := w.native && p.native() && p.form == asTime
	if p.named > 0 && !readByDefault {
		w.line("  # The promised time, revised in %d deliveries, such as %s.\n  promised_by: %s", p.revised, examples(p.field), p.value)
	}
	w.doubtChoice(p, all[1:])
	w.doubtForm(p)
	w.collections(p)
	if p.named <= 0 {
		return nil
	}
	return p.timeReading
}

// withoutImpossible removes each candidate that is named like a time of creation, and that most deliveries would meet
// as a promise. A delivery cannot close before it was created, so such a result suggests a wrong zone or event time,
// and withoutImpossible asks about both. It does not ask about a date without a time of day: a date is read as the end
// of its day, so a delivery can close before then.
func (w *writer) withoutImpossible(all []*promise) []*promise {
	return slices.DeleteFunc(all, func(p *promise) bool {
		if p.named != creationWord || 2*p.met <= p.judged {
			return false
		}
		hasClock := p.form == asTime && (p.numbers > 0 || strings.Contains(p.order[0], ":"))
		if hasClock && p.judged >= minEvidence && p.distance >= significant {
			w.ask("%d of %d deliveries closed before their %s, which is impossible. Are zone and occurred_at right? Until then, the on-time rate may be wrong too.", p.met, p.judged, p.value)
		}
		return true
	})
}

// doubtChoice asks whether p is the promise, unless both the name of p and the sample say so. It also offers up to
// maxAlternatives other candidates that would give different counts.
func (w *writer) doubtChoice(p *promise, others []*promise) {
	const question = "Is %s the time by which the customer was promised the delivery? %s"
	// A time that every delivery meets needs an explicit name, because every delivery also meets an unrelated deadline,
	// such as the deadline for a refund.
	isDistinct := p.named >= promiseWord || p.met < p.judged
	proven := p.named > 0 && p.supported() && isDistinct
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
		byName := p.supported() && other.named < 0
		isWeak := !other.supported() && other.named < promiseWord
		byEvidence := proven && isWeak && other.field != p.field
		countsAlike := p.judged > 0 && other.met == p.met && other.distance == p.distance
		unnamed := other.named <= 0 && (other.outer || 2*other.ahead <= other.stated) // as a connector's timestamp
		ruledOut := !other.possible() || unnamed
		losesToChoice := byName || byEvidence
		return ruledOut || losesToChoice || countsAlike
	})
	for _, other := range rivals[:min(len(rivals), maxAlternatives)] {
		w.needs(other.format)
		w.ask("Is %s the promised time instead of %s? If so, set promised_by: %[1]s", other.value, p.value)
	}
}

// doubtForm writes a question for each other way to read the values of p: in one fixed zone, with midnight as the
// deadline itself, with a separate time of day, or with a UTC offset in place of the end of a slot.
func (w *writer) doubtForm(p *promise) {
	if changed, _ := w.roles.changes(w.sample, p.field, nil); p.format.zone == eventZone && p.clock == nil && p.revised > changed {
		w.ask("The offset of the event times changes within %d deliveries, and the first one counts. Are all promises in one zone? If so, set its name as zone.", p.revised-changed)
	}
	if other := p.atMidnight; other != nil {
		w.ask("Does midnight in %s stand for the day that begins then? If it is the deadline itself, %d of %d are on time: then set promised_by: %s",
			w.path(p.path), other.met, other.judged, other.value)
	}
	if p.unread != nil {
		w.ask("The promise lasts for its whole day. Is %s, such as %s, its time of day? Then send that as 16:00 or 14:00-16:00.", w.path(p.unread.path), examples(p.unread))
	}
	if m := hyphenated.FindStringSubmatch(p.order[0]); m != nil && p.form == asSlot && !slices.ContainsFunc(p.order, func(text string) bool { return !strings.HasSuffix(text, m[2]) }) {
		w.ask("Does each slot in %s end at %s? If that is a UTC offset, set promised_by: %s", w.path(p.path), m[2], w.paths(p.paths()...))
	}
}

// noPromise explains, for a profile without promised_by, why a time that looks like a promise is not mapped: no
// delivery met the time, the values cannot be read, or the time looks like an estimate.
func (w *writer) noPromise(all []*promise, estimate *promise) {
	looksLikePromise := func(p *promise) bool {
		mostlyAhead := 2*p.ahead > p.stated
		neverMet := p.met == 0 && p.judged >= minEvidence
		byBehavior := p.named == 0 && mostlyAhead && neverMet
		return p.named > 0 || byBehavior
	}
	if i := slices.IndexFunc(all, looksLikePromise); i >= 0 {
		w.needs(all[i].format)
		w.ask("No delivery met %s, so it is not mapped. Is it the promised time nevertheless? If so, add promised_by: %[1]s. "+
			"If it is the start of the promised day in another zone, add promised_by: {date: %s} and set zone.", all[i].value, w.paths(all[i].paths()...))
	}
	for _, f := range w.sample.fields {
		isNumeric := !slices.ContainsFunc(f.order, func(text string) bool {
			return !strings.ContainsAny(text, "0123456789")
		})
		isRead := slices.ContainsFunc(all, func(p *promise) bool { return p.field == f || p.clock == f })
		namedLikePromise := f.score(vocabulary().promise) >= promiseWord && !isNative(f, "promised_by")
		if isNumeric && !isRead && namedLikePromise {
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

// start writes starts_at, the time before which nobody has to work on a delivery. A field named starts_at is always
// used. Otherwise the candidates are the times with a name such as scheduled_for, and then the start of the promised
// slot. A candidate is rejected if work began more than a minute before that time in more than a tenth of the
// deliveries.
func (w *writer) start(readings []*timeReading, promised *timeReading) {
	named := func(x *timeReading) float64 { return best(vocabulary().start, x.words()) }
	all := slices.DeleteFunc(slices.Clone(readings), func(x *timeReading) bool {
		return named(x) <= 0 || promised != nil && x.field == promised.field
	})
	slices.SortStableFunc(all, func(a, b *timeReading) int { return cmp.Compare(named(b), named(a)) })
	if i := slices.IndexFunc(readings, func(x *timeReading) bool { return isNative(x.field, "starts_at") }); i >= 0 {
		w.needs(readings[i].format)
		if !w.native || readings[i].form != asTime {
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
				begun++
				if time.Duration(start-d.BegunAt) > significant {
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
