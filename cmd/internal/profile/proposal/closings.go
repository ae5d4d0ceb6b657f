package proposal

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"deliverystat/codecs"
)

// closingCandidate is a reading that may be the time at which deliveries got a terminal status.
type closingCandidate struct {
	*timeReading
	own   bool // no live record has the time, or it is the time of the latest scan
	named bool // no live record has the time, and the name of its field is that of the status

	// Numbers of deliveries.
	earlier   int // in which the time precedes the report of the closing
	overtaken int // in which the time is not after the previous record
	premature int // in which the time is not clearly after the first record either

	delays []time.Duration // until the reports, sorted
}

// closings writes closed_at for each terminal status whose records say when it happened, and returns the other
// readings.
func (w *writer) closings(readings []*timeReading) []*timeReading {
	p, err := codecs.ParseProfile([]byte(w.profile("")))
	if err != nil {
		return readings // the replay reports it
	}
	reports, live := w.sample.reports(w.roles, p.Lifecycle())
	var entries []string
	others := slices.Clone(readings)
	for _, name := range slices.Sorted(maps.Keys(reports)) {
		var all []*closingCandidate
		for _, x := range readings {
			if c := w.sample.closingOf(w.roles, x, name, reports[name], live); c != nil {
				all = append(all, c)
			}
		}
		if len(all) == 0 {
			continue
		}
		slices.SortStableFunc(all, func(a, b *closingCandidate) int {
			return cmp.Compare(median(a.delays), median(b.delays))
		})
		c := all[max(0, slices.IndexFunc(all, func(c *closingCandidate) bool { return c.named }))]
		w.line("  # %s precedes the report of %s in %d of %d deliveries, such as %s.", oneLine(w.path(c.path)), name, c.earlier, len(c.delays), examples(c.field))
		entry := scalar(name) + ": " + w.value(c.timeReading)
		w.needs(c.format)
		doubtful := !c.own || 2*c.premature > len(c.delays)
		if !c.named && doubtful {
			w.ask("Is it the time at which a delivery became %s? If so, add closed_at: {%s}", name, entry)
			continue
		}
		w.doubtClosing(name, c, all)
		entries = append(entries, entry)
		others = slices.DeleteFunc(others, func(x *timeReading) bool { return x == c.timeReading })
	}
	if len(entries) > 0 {
		w.line("  closed_at: {%s}", strings.Join(entries, ", "))
	}
	return others
}

// doubtClosing asks about the closing time of a status, unless its name and the sample agree. It also asks about
// the other candidates.
func (w *writer) doubtClosing(status string, c *closingCandidate, all []*closingCandidate) {
	const question = "Is it the time at which a delivery became %s%s? If not, remove %[1]s from closed_at."
	if c.delays[0] > time.Hour-5*time.Minute || 2*c.overtaken > len(c.delays) { // as a local time that is taken for UTC would be
		w.ask(question, status, ", and in the right time zone")
	} else if !c.named {
		w.ask(question, status, "")
	}
	for _, other := range all[:min(len(all), maxAlternatives)] {
		isRival := other != c && other.own && other.named == c.named
		if isRival && !w.sample.equal(c.field, other.field) {
			w.ask("Or is it %s? Then set that path for %s in closed_at.", w.path(other.path), status)
		}
	}
}

// reports returns, by terminal status, the rows of each delivery up to its first with that status. It also returns the
// live rows.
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

// closingOf returns x as the closing time of a status, or nil. A closing time first appears in the record that reports
// the status, and lies before that report.
func (s *Sample) closingOf(r *roles, x *timeReading, status string, reports [][]int, live []int) *closingCandidate {
	undated := r.time.field == nil && s.rows[reports[0][0]].sent == 0
	isScheduled := best(vocabulary().promise, x.words()) != 0 || isNative(x.field, "starts_at")
	if undated || x.form != asTime || isScheduled {
		return nil
	}
	day := &timeReading{field: x.field, form: asDay} // as closed_at reads it
	whileLive, _ := s.probe(r, x, x.format, live[:min(len(live), maxProbed)])
	end, step := stageOf(status), stageOf(x.name)
	c := &closingCandidate{timeReading: x, own: countSet(whileLive) == 0 || x.inList}
	namedLikeStatus := strings.Contains(x.words(), words(status)) || end.terminal && step == end
	c.named = countSet(whileLive) == 0 && namedLikeStatus
	// Without earlier records of its delivery, only the name or the live records of others show that a value is new.
	newAlone := c.named || c.own && len(live) > 0
	reports, later := reports[:min(len(reports), maxProbed)], 0
	for _, rows := range reports {
		last, before := rows[len(rows)-1], rows[:len(rows)-1]
		text := s.rows[last].text(x.field)
		mayBeOld := len(before) == 0 && !newAlone
		hasText := func(i int) bool { return s.rows[i].text(x.field) == text }
		if text == "" || mayBeOld || slices.ContainsFunc(before, hasText) {
			continue
		}
		times, _ := s.probe(r, day, x.format, []int{last})
		if times[0] == 0 {
			continue
		}
		at := time.Unix(0, times[0])
		delay := r.eventTimes[last].Sub(at)
		c.delays = append(c.delays, delay)
		if delay >= significant {
			c.earlier++
		} else if delay <= -significant {
			later++
		}
		if len(before) > 0 && !at.After(r.eventTimes[before[len(before)-1]]) {
			c.overtaken++
			if !at.After(r.eventTimes[before[0]].Add(significant)) {
				c.premature++
			}
		}
	}
	slices.Sort(c.delays)
	usual := c.earlier > 0 && 2*len(c.delays) >= len(reports) && 10*later <= len(c.delays)
	namedLikeLiveStep := step.known() && !step.terminal && !x.inList
	nearlyAlwaysOvertaken := !c.own && 10*c.overtaken > 9*len(c.delays)
	ofEarlierStep := namedLikeLiveStep || nearlyAlwaysOvertaken
	mayBeInOtherZone := later > 0 && x.format.zone != ""
	switch {
	case c.named && (c.earlier > 0 || mayBeInOtherZone):
		return c
	case !c.named && usual && !ofEarlierStep:
		return c
	}
	return nil
}
