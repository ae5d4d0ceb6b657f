package proposal

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

// closingCandidate is a time field that may say when deliveries got a terminal status. An example is delivered_at:
// 14:00 in a record that reports DELIVERED at 14:20. In this file, the report is a delivery's first record with the
// terminal status, and the delay is the report's event time minus the candidate: here 20 minutes.
type closingCandidate struct {
	*timeReading
	own   bool // no record with a live status has the time, or the time is in a list such as scans
	named bool // no record with a live status has the time, and the field is named after the status

	// Numbers of deliveries.
	earlier   int // in which the time is at least a minute before the report
	overtaken int // in which the time is not after the record that precedes the report
	premature int // overtaken, and at most a minute after the delivery's first record

	delays []time.Duration // one for each delivery, sorted
}

// closings writes closed_at for each terminal status whose records say when the delivery closed. Among several
// candidates, a field named after the status wins, and then the shortest median delay. closings returns the readings
// (the time fields) that it has not used.
func (w *writer) closings(readings []*timeReading) []*timeReading {
	p, err := input.ParseProfile([]byte(w.profile("")))
	if err != nil {
		return readings // Sample.replay reports the error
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
			w.ask("Is %s the time at which a delivery became %s? If so, add closed_at: {%s}", w.path(c.path), name, entry)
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

// doubtClosing writes questions about c, the chosen closing time of a status. If the delays suggest a local time that
// was read as UTC, it asks about the field and the time zone. Otherwise it asks only if the field is not named after
// the status. It also offers the other candidates that fit equally well.
func (w *writer) doubtClosing(status string, c *closingCandidate, all []*closingCandidate) {
	const question = "Is %s the time at which a delivery became %s%s? If not, remove %[2]s from closed_at."
	if c.delays[0] > time.Hour-5*time.Minute || 2*c.overtaken > len(c.delays) { // signs of a wrong zone
		w.ask(question, w.path(c.path), status, ", and in the right time zone")
	} else if !c.named {
		w.ask(question, w.path(c.path), status, "")
	}
	for _, other := range all[:min(len(all), maxAlternatives)] {
		isRival := other != c && other.own && other.named == c.named
		if isRival && !w.sample.equal(c.field, other.field) {
			w.ask("Did a delivery become %s at %s instead of %s? If so, set that path for %[1]s in closed_at.",
				status, w.path(other.path), w.path(c.path))
		}
	}
}

// reports returns, for each terminal status, the deliveries that reached the status. Each delivery is a list of row
// indexes that ends with the delivery's first row in that status. live has the indexes of all rows whose status is not
// terminal.
func (s *Sample) reports(r *roles, l *model.Lifecycle) (reports map[string][][]int, live []int) {
	reports = map[string][][]int{}
	for _, id := range slices.Sorted(maps.Keys(r.groups)) {
		rows, seen := r.groups[id], map[model.Status]bool{}
		for n, i := range rows {
			switch status := l.Resolve(s.rows[i].text(r.sent)); {
			case !l.Terminal(status):
				live = append(live, i)
			case !seen[status]:
				seen[status], reports[l.Name(status)] = true, append(reports[l.Name(status)], rows[:n+1])
			}
		}
	}
	return reports, live
}

// closingOf returns x as a candidate for the closing time of a status, or nil if x does not behave like a closing time.
// The value of a closing time first appears in the record that reports the status, and is earlier than the event time
// of that record. A field that is not named after the status must have such a new value in at least half of the
// deliveries.
func (s *Sample) closingOf(r *roles, x *timeReading, status string, reports [][]int, live []int) *closingCandidate {
	undated := r.time.field == nil && s.rows[reports[0][0]].sent == 0
	isScheduled := best(vocabulary().promise, x.words()) != 0 || isNative(x.field, "starts_at")
	if undated || x.form != asTime || isScheduled {
		return nil
	}
	day := &timeReading{field: x.field, form: asDay} // as closed_at reads it
	whileLive, _ := s.probe(r, x, x.format, live[:min(len(live), maxProbed)])
	end, step := stageOf(status), stageOf(x.name)
	inList := x.inList || r.isTimeOfBatch(s, x.field)
	c := &closingCandidate{timeReading: x, own: countSet(whileLive) == 0 || inList}
	namedLikeStatus := strings.Contains(x.words(), words(status)) || end.terminal && step == end
	c.named = countSet(whileLive) == 0 && namedLikeStatus
	// If the report is the first record of its delivery, no earlier record shows that the value is new. The value then
	// counts only if the field is named after the status, or if the live records of other deliveries show that the
	// field belongs to the closing (see own).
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
		if isEndOfDay := at.Add(time.Millisecond).Truncate(time.Minute).After(at); isEndOfDay && delay > -24*time.Hour {
			delay = max(delay, 0) // a date does not follow a report of the same day
		}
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
	namedLikeLiveStep := step.known() && !step.terminal && !inList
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
