package proposal

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"deliverystat/codecs"
)

// closing is a reading that may be the time at which deliveries got a terminal status.
type closing struct {
	*reading
	own   bool // no live record has it, or it is that of the latest scan
	named bool // it is its own, and its name is that of the status

	// Numbers of deliveries.
	earlier, overtaken, premature int // in which it precedes the report; that of the step before; the first one

	delays []time.Duration // until the reports, sorted
}

// closings writes closed_at for each terminal status whose records say when it happened, and returns the other readings.
func (w *writer) closings(readings []*reading) []*reading {
	p, err := codecs.ParseProfile([]byte(w.profile("")))
	if err != nil {
		return readings // the replay reports it
	}
	reports, live := w.sample.reports(w.roles, p.Lifecycle())
	var entries []string
	others := slices.Clone(readings)
	for _, name := range slices.Sorted(maps.Keys(reports)) {
		var all []*closing
		for _, x := range readings {
			if c := w.sample.closingOf(w.roles, x, name, reports[name], live); c != nil {
				all = append(all, c)
			}
		}
		if len(all) == 0 {
			continue
		}
		slices.SortStableFunc(all, func(a, b *closing) int { return cmp.Compare(median(a.delays), median(b.delays)) })
		c := all[max(0, slices.IndexFunc(all, func(c *closing) bool { return c.named }))]
		w.line("  # %s precedes the report of %s in %d of %d deliveries, such as %s.", oneLine(w.path(c.path)), name, c.earlier, len(c.delays), examples(c.field))
		entry := scalar(name) + ": " + w.value(c.reading)
		if w.needs(c.format); !c.named && (!c.own || 2*c.premature > len(c.delays)) {
			w.ask("Is it the time at which a delivery became %s? If so, add closed_at: {%s}", name, entry)
			continue
		}
		w.doubtClosing(name, c, all)
		entries = append(entries, entry)
		others = slices.DeleteFunc(others, func(x *reading) bool { return x == c.reading })
	}
	if len(entries) > 0 {
		w.line("  closed_at: {%s}", strings.Join(entries, ", "))
	}
	return others
}

// doubtClosing asks about the closing time of a status, unless its name and the sample agree, and about the others that may be it.
func (w *writer) doubtClosing(status string, c *closing, all []*closing) {
	const question = "Is it the time at which a delivery became %s%s? If not, remove %[1]s from closed_at."
	if c.delays[0] > time.Hour-5*time.Minute || 2*c.overtaken > len(c.delays) { // as a local time that is taken for UTC would be
		w.ask(question, status, ", and in the right time zone")
	} else if !c.named {
		w.ask(question, status, "")
	}
	for _, other := range all[:min(len(all), maxAlternatives)] {
		if other != c && other.own && other.named == c.named && !w.sample.equal(c.field, other.field) {
			w.ask("Or is it %s? Then set that path for %s in closed_at.", w.path(other.path), status)
		}
	}
}

// reports returns, by terminal status, the rows of each delivery up to its first with that status. It also returns the live rows.
func (s *Sample) reports(r *roles, l *codecs.Lifecycle) (reports map[string][][]int, live []int) {
	reports = map[string][][]int{}
	for _, id := range slices.Sorted(maps.Keys(r.groups)) {
		rows, seen := r.groups[id], map[codecs.Status]bool{}
		for n, i := range rows {
			switch status := l.Resolve(s.rows[i].text(r.sent), codecs.LatestRules); {
			case !l.Terminal(status):
				live = append(live, i)
			case !seen[status]:
				seen[status], reports[l.Name(status)] = true, append(reports[l.Name(status)], rows[:n+1])
			}
		}
	}
	return reports, live
}

// closingOf returns x as the closing time of a status, or nil. Such a time is new in the report, and lies before it.
func (s *Sample) closingOf(r *roles, x *reading, status string, reports [][]int, live []int) *closing {
	undated := r.time.field == nil && s.rows[reports[0][0]].sent == 0
	if undated || x.form != asTime || best(vocabulary().promise, x.words()) != 0 || isNative(x.field, "starts_at") {
		return nil
	}
	day := &reading{field: x.field, form: asDay} // as closed_at reads it
	whileLive, _ := s.probe(r, x, x.format, live[:min(len(live), maxProbed)])
	end, step := stageOf(status), stageOf(x.name)
	c := &closing{reading: x, own: countSet(whileLive) == 0 || x.inList}
	c.named = countSet(whileLive) == 0 && (strings.Contains(x.words(), words(status)) || end.terminal && step == end)
	// Without earlier records of its delivery, only the name or the live records of others show that a value is new.
	newAlone := c.named || c.own && len(live) > 0
	reports, later := reports[:min(len(reports), maxProbed)], 0
	for _, rows := range reports {
		last, before := rows[len(rows)-1], rows[:len(rows)-1]
		text := s.rows[last].text(x.field)
		if text == "" || len(before) == 0 && !newAlone || slices.ContainsFunc(before, func(i int) bool { return s.rows[i].text(x.field) == text }) {
			continue
		}
		times, _ := s.probe(r, day, x.format, []int{last})
		if times[0] == 0 {
			continue
		}
		at := time.Unix(0, times[0])
		delay := r.eventTimes[last].Sub(at)
		if c.delays = append(c.delays, delay); delay >= significant {
			c.earlier++
		} else if delay <= -significant {
			later++
		}
		if len(before) > 0 && !at.After(r.eventTimes[before[len(before)-1]]) {
			if c.overtaken++; !at.After(r.eventTimes[before[0]].Add(significant)) {
				c.premature++
			}
		}
	}
	slices.Sort(c.delays)
	usual := c.earlier > 0 && 2*len(c.delays) >= len(reports) && 10*later <= len(c.delays)
	ofEarlierStep := step.known() && !step.terminal && !x.inList || !c.own && 10*c.overtaken > 9*len(c.delays)
	switch {
	case c.named && (c.earlier > 0 || later > 0 && x.format.zone != ""): // the zone may be another
		return c
	case !c.named && usual && !ofEarlierStep:
		return c
	}
	return nil
}
