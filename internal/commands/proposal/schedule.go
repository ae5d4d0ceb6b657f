package proposal

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"time"

	"deliverystat/codecs"
)

// scheduleKeys returns the profile's keys for roles.schedule.
func scheduleKeys() [2]string { return [2]string{"promised_by", "starts_at"} }

// schedulesIn returns how many of the first values of f are valid as a promise under a format, and how many are
// not. Unset times are neither.
func (s *Sample) schedulesIn(r *roles, f *field, t timeFormat) (valid, invalid int) {
	d, _ := t.decoder() // its settings are valid
	for i := 0; i < len(s.rows) && valid+invalid < 200; i++ {
		v, ok := s.rows[i].at(f)
		if !ok {
			continue
		}
		raw, at := v.text, cmp.Or(s.rows[i].sent, time.Now().UnixNano())
		if f.texts > 0 {
			raw = string(quoted(raw))
		}
		if own := r.time.field; own != nil {
			if parsed, ok := timeOf(r.timeDecoder, s.rows[i].text(own), own.texts > 0); ok {
				at = parsed
			}
		}
		var out codecs.Decoded
		d.Decode(&codecs.Record{Key: "i", Value: fmt.Appendf(nil, `{"i":"i","s":"CREATED","t":%q,"p":%s}`, time.Unix(0, at).UTC().Format(time.RFC3339), raw)}, &out)
		if out.Event.PromisedBy != 0 {
			valid++
		} else if out.Repairs != 0 {
			invalid++
		}
	}
	return valid, invalid
}

// findSchedule chooses the promised time and the start time by their names, among the fields with times near the event time.
func (r *roles) findSchedule(s *Sample) {
	n := vocabulary()
	r.timeDecoder, _ = r.times.decoder() // its settings are valid
	used := append([]*field{r.delivery.field, r.status.field, r.time.field}, r.steps...)
	find := func(hints []hint) (all []candidate) {
		for _, f := range s.fields {
			score := best(hints, f.name)
			if f.inList || slices.Contains(used, f) || best(hints, f.parent) < 0 && score < 2 {
				continue
			}
			if score = cmp.Or(score, best(hints, f.parent+f.name[1:])); score > 0 && slices.ContainsFunc([]string{"day-first", "month-first"}, func(dates string) bool {
				valid, invalid := s.schedulesIn(r, f, timeFormat{zone: "Z", dates: dates})
				return valid > invalid
			}) {
				all = append(all, candidate{f, score + depth(f)})
			}
		}
		return all
	}
	for i, hints := range [][]hint{n.promise, n.start} {
		if r.schedule[i] = s.pick(find(hints), 0.5); r.schedule[i].field != nil {
			used = append(used, r.schedule[i].field)
			r.completeFormat(s, r.schedule[i].field)
		}
	}
	if r.schedule[0].field == nil {
		r.estimate = s.pick(find(n.estimate), 0.5).field
	}
}

var trailingOffset = regexp.MustCompile(`[+-]\d\d:\d\d$`)

// completeFormat adds the settings that the times in f need, and the event times do not.
func (r *roles) completeFormat(s *Sample, f *field) {
	valid := func(zone, dates string) int {
		n, _ := s.schedulesIn(r, f, timeFormat{zone: zone, dates: dates})
		return n
	}
	t := &r.scheduleTimes
	if r.times.dates == "" && t.dates == "" && slices.ContainsFunc(f.order, yearLast.MatchString) {
		day, month := valid("Z", "day-first"), valid("Z", "month-first")
		if t.dates, t.ambiguous = "day-first", day == month; month > day {
			t.dates = "month-first"
		}
	}
	if dates := cmp.Or(r.times.dates, t.dates); r.times.zone != "" || valid("Z", dates) == valid("", dates) {
		return
	}
	if t.zone = "Z"; r.time.field != nil {
		t.zone = cmp.Or(trailingOffset.FindString(r.time.order[0]), t.zone)
	}
	if s.isKorean() && (t.zone == "Z" || t.zone == "+09:00") {
		t.zone = "Asia/Seoul"
	}
}

// schedule writes the paths of the promised time and the start time, and the settings that they need.
func (w *writer) schedule() {
	r := w.roles
	for i, c := range r.schedule {
		key := scheduleKeys()[i]
		if c.field == nil || w.native && isNative(c.field, key) {
			continue
		}
		changed, _ := r.changes(w.sample, c.field, nil)
		w.field(key, c, fmt.Sprintf("%s, revised in %d deliveries", [...]string{"The promised time", "The scheduled start"}[i], changed), "")
		if c.score([][]hint{vocabulary().promise, vocabulary().start}[i]) < 1.5 {
			w.ask([...]string{
				"Is %s the time by which the customer was promised the delivery? If not, remove promised_by.",
				"Is %s the time before which nobody has to work on the delivery? If not, remove starts_at.",
			}[i], w.path(c.path))
		}
	}
	w.estimate()
	t := r.scheduleTimes
	_, _ = w.WriteString(t.lines()) // a strings.Builder does not fail
	if t.zone != "" {
		w.ask("Promised or start times have no time zone. In which zone do their days begin? Set a name such as Asia/Seoul, or a UTC offset.")
		if w.sample.tool != "" && r.time.field != nil && r.time.numbers > 0 {
			w.line("  unix_times: utc # the event times are not in that zone")
		}
	}
	if t.ambiguous {
		w.ask("Day and month of promised or start times are ambiguous. If the month comes first, set dates: month-first")
	}
}

// estimate names a time that may serve as the promise.
func (w *writer) estimate() {
	if f := w.roles.estimate; f != nil {
		w.line("  # %s looks like an estimate, so it is not mapped. If customers are promised that time, add promised_by: %s", oneLine(w.path(f.path)), w.paths(f.path))
	}
}
