package proposal

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"deliverystat/codecs"
)

// closing is a reading that may be the time at which deliveries got a terminal status.
type closing struct {
	*reading
	named   bool          // its name is that of the status
	earlier int           // deliveries in which it precedes the report
	delay   time.Duration // median, until the report
}

// closings writes closed_at for each terminal status whose records say when it happened, and returns the other readings.
func (w *writer) closings(readings []*reading) []*reading {
	p, err := codecs.ParseProfile([]byte(w.profile("")))
	if err != nil {
		return readings // the replay reports it
	}
	l := p.Lifecycle()
	reports, live := w.sample.reports(w.roles, l)
	var entries, final []string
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
		slices.SortStableFunc(all, func(a, b *closing) int { return cmp.Compare(a.delay, b.delay) })
		c := all[max(0, slices.IndexFunc(all, func(c *closing) bool { return c.named }))]
		w.needs(c.format)
		w.line("  # %s precedes the report of %s in %d of %d deliveries, such as %s.", oneLine(w.path(c.path)), name, c.earlier, len(reports[name]), examples(c.field))
		if !c.named {
			w.ask("Is %s the time at which a delivery became %s? If not, remove %[2]s from closed_at.", w.path(c.path), name)
		}
		for _, other := range all {
			if other != c && other.named == c.named && !w.sample.equal(c.field, other.field) {
				w.ask("Or is it %s? Then set that path for %s in closed_at.", w.path(other.path), name)
			}
		}
		entries, final = append(entries, scalar(name)+": "+w.value(c.reading)), append(final, name)
		others = slices.DeleteFunc(others, func(x *reading) bool { return x == c.reading })
	}
	if len(entries) > 0 {
		w.line("  closed_at: {%s}", strings.Join(entries, ", "))
		w.rest += w.final(l, final)
	}
	return others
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

// closingOf returns x as the closing time of a status, or nil. Such a time comes with the report, lies before it, and is
// no time that the delivery had while it was live.
func (s *Sample) closingOf(r *roles, x *reading, status string, reports [][]int, live []int) *closing {
	if x.form != asTime || best(vocabulary().promise, x.words()) != 0 || isNative(x.field, "starts_at") {
		return nil
	}
	own, _ := stageOf(status)
	step, isStep := stageOf(x.name)
	c := &closing{reading: x, named: strings.Contains(x.words(), words(status)) || own.terminal && step == own}
	onlyClosed := len(live) > 0 && !slices.ContainsFunc(live, func(i int) bool { return s.rows[i].text(x.field) != "" })
	var news []int
	for _, rows := range reports {
		last := rows[len(rows)-1]
		text := s.rows[last].text(x.field)
		if text != "" && (len(rows) > 1 || c.named || onlyClosed) && !slices.ContainsFunc(rows[:len(rows)-1], func(i int) bool { return s.rows[i].text(x.field) == text }) {
			news = append(news, last)
		}
	}
	times, _ := s.probe(r, x, x.format, news)
	var delays []time.Duration
	later := 0
	for i, at := range times {
		delay := r.eventTime(&s.rows[news[i]]).Sub(time.Unix(0, at))
		if at == 0 {
			continue
		} else if delays = append(delays, delay); delay >= significant {
			c.earlier++
		} else if delay <= -significant {
			later++
		}
	}
	c.delay = median(delays)
	switch {
	case c.named && (c.earlier > 0 || later > 0 && x.format.zone != ""): // a date ends later, and the zone may be another
	case c.named, isStep && !step.terminal && onlyClosed, c.earlier == 0, 2*len(delays) < len(reports), 10*later > len(delays):
		return nil
	}
	return c
}

// final returns the setting that keeps a step from reopening a delivery that had closed by the time of its report. An end that
// may follow one of those statuses has to be final too. A status after which deliveries of the sample continue is left out.
func (w *writer) final(l *codecs.Lifecycle, dated []string) string {
	resumed, followed := map[string]bool{}, false
	for _, one := range w.all {
		name := resolve(l, one.sent)
		resumed[name] = resumed[name] || one.resumed > 0
		followed = followed || slices.Contains(dated, name) && one.rest < one.reached
	}
	if !slices.ContainsFunc(dated, func(name string) bool { return !resumed[name] }) {
		return ""
	}
	var names []string
	for status := range codecs.Status(l.Len()) {
		name := l.Name(status)
		stage, _ := stageOf(name)
		if l.Terminal(status) && status != l.Abandoned() && !resumed[name] && (followed || stage.name == "RETURNED" || slices.Contains(dated, name)) {
			names = append(names, scalar(name))
		}
	}
	return fmt.Sprintf("# A step may be reported after the time in closed_at, and must not reopen its delivery. Remove a status if deliveries can continue after it.\nfinal: [%s]\n", strings.Join(names, ", "))
}
