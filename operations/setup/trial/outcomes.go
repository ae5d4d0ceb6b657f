package trial

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"deliverystat/internal/humanize"
	"deliverystat/model"
)

// This file has the findings about events that contradict an outcome.

// StrayPeriod is how long after an outcome a live event is taken for a stray scan. In the public tracking histories of
// three carriers, stray scans came within five hours, and scans of parcels that were still travelling after at least 17.
const StrayPeriod = 6 * time.Hour

// protectSetting returns the profile's setting that protects some outcomes for a whole day, and others for [StrayPeriod].
// A profile can have that key only once, so the setting repeats the other protections.
func (t *Review) protectSetting(forDay map[model.Status]bool, againstStrays []string) string {
	l := t.settings.Lifecycle
	var entries []string
	for status := l.First(); status < l.Abandoned(); status++ {
		period := l.Protection(status)
		if forDay[status] {
			period = dayProtection
		} else if slices.Contains(againstStrays, l.Name(status)) {
			period = StrayPeriod
		}
		if period > 0 {
			entries = append(entries, l.Name(status)+": "+strings.Replace(period.String(), "h0m0s", "h", 1))
		}
	}
	return "protect: {" + strings.Join(entries, ", ") + "}"
}

// contradictions are the deliveries in which one kind of event has followed another.
type contradictions struct {
	ids      map[string]bool
	statuses map[model.Status]bool // of the earlier events
	example  string
}

func (c *contradictions) add(l *model.Lifecycle, id string, earlier, later model.Status) {
	if c.ids == nil {
		c.ids, c.statuses = map[string]bool{}, map[model.Status]bool{}
	}
	c.ids[id], c.statuses[earlier] = true, true
	one := fmt.Sprintf("%q went from %s to %s", id, l.Name(earlier), l.Name(later))
	c.example = min(cmp.Or(c.example, one), one)
}

func (c *contradictions) count() string { return humanize.Count(len(c.ids), "delivery") }

// names returns the names of those earlier statuses for which selects returns true.
func (c *contradictions) names(l *model.Lifecycle, selects func(model.Status) bool) (names []string) {
	for _, status := range slices.Sorted(maps.Keys(c.statuses)) {
		if selects(status) {
			names = append(names, l.Name(status))
		}
	}
	return names
}

// undone returns the deliveries whose outcome a live event has undone, on the day of an outcome that has only its
// day, within [StrayPeriod], and later. The events that the profile expects are left out: a new attempt, an overruled scan, and the first event of a reused ID.
func (t *Review) undone() (sameDay, early, late contradictions) {
	l, wholeDays := t.settings.Lifecycle, t.outcomesOfWholeDays()
	for id := range t.counted {
		events := t.moments[id]
		slices.SortFunc(events, func(a, b moment) int { return cmp.Or(cmp.Compare(a.reportedAt, b.reportedAt), byTime(a, b)) })
		var outcome *moment
		for i := range events {
			e := &events[i]
			switch {
			case e.corrects, l.FailedAttempt(e.status), l.Final(e.status):
				outcome = nil
			case l.Terminal(e.status):
				outcome = e
			case outcome == nil, e.status == model.Unknown: // the next listed status decides
			case l.Protection(outcome.status) > 0 && time.Duration(e.at-outcome.reportedAt) <= l.Protection(outcome.status):
			case e.status == l.First() && time.Duration(e.at-outcome.at) > t.settings.Lateness:
				outcome = nil
			case wholeDays[outcome.status] && time.Duration(e.at-outcome.reportedAt) < day:
				sameDay.add(l, id, outcome.status, e.status)
				outcome = nil
			case time.Duration(e.at-outcome.reportedAt) <= StrayPeriod:
				early.add(l, id, outcome.status, e.status)
				outcome = nil
			default:
				late.add(l, id, outcome.status, e.status)
				outcome = nil
			}
		}
	}
	return sameDay, early, late
}

// ProposedProtection returns the setting that keeps the outcomes which live events have closely followed, and a question about it.
// Both are "" if there are none.
func (t *Review) ProposedProtection() (setting, question string) {
	sameDay, early, _ := t.undone()
	strays := early.names(t.settings.Lifecycle, t.mayProtect)
	switch {
	case len(sameDay.ids) > 0:
		question = "In " + sameDay.count() + ", the outcome has only its day, and so precedes a live event of that day. Is the outcome the later event? " +
			"With protect, it stays."
	case len(strays) > 0:
		question = "In " + early.count() + ", a live event closely follows the outcome. Is that a stray scan? With protect, it changes nothing."
	default:
		return "", ""
	}
	return t.protectSetting(sameDay.statuses, strays), question + " If the outcome was taken back, remove protect."
}

func (t *Review) mayProtect(status model.Status) bool {
	l := t.settings.Lifecycle
	return l.SuccessfulOutcome(status) && l.Protection(status) == 0
}

// undoneOutcomes says in how many deliveries a live event has undone an outcome, and what to set.
func (t *Review) undoneOutcomes() (findings []string) {
	l := t.settings.Lifecycle
	isProtected := func(status model.Status) bool { return l.Protection(status) > 0 }
	unsuccessful := func(status model.Status) bool { return !l.Successful(status) && !isProtected(status) }
	describe := func(c *contradictions, when, ifScans, ifUnsuccessful string) {
		if len(c.ids) == 0 {
			return
		}
		text := fmt.Sprintf("In %s, a live event %s undid the outcome (%s)", c.count(), when, c.example)
		if names := c.names(l, t.mayProtect); len(names) > 0 {
			text += fmt.Sprintf(ifScans, t.protectSetting(nil, names))
		}
		if names := c.names(l, unsuccessful); len(names) > 0 {
			text += fmt.Sprintf(ifUnsuccessful, strings.Join(names, ", "))
		}
		if names := c.names(l, isProtected); len(names) > 0 {
			text += ". After " + strings.Join(names, " or ") + ", the same delivery is then live until its next outcome"
		}
		findings = append(findings, text)
	}
	sameDay, early, late := t.undone()
	findings = append(findings, t.describeWholeDays(&sameDay))
	hours := humanize.Count(int(StrayPeriod/time.Hour), "hour")
	describe(&early, "within "+hours,
		". If such events are stray scans, and are not corrections, set %s in the profile",
		". If nothing can follow such an outcome, set final: [%s] in the profile")
	describe(&late, "after more than "+hours,
		". If such events continue the same delivery, and are not corrections, set %s in the profile",
		". If the same delivery is tried again after such an outcome, add %s to failed_attempts in the profile")
	return findings
}

var returnName = regexp.MustCompile(`RETURN|(^|_)(RTO|RTS)(_|$)`)

// successesAfterReturns asks about the deliveries that count as successful after their return had begun. Some carriers
// report the arrival at the sender as a delivery. It returns "" if there are none.
func (t *Review) successesAfterReturns() string {
	l := t.settings.Lifecycle
	var found contradictions
	closed, returned := map[model.Status]int{}, map[model.Status]int{}
	for id, row := range t.counted {
		if !l.SuccessfulOutcome(row.Latest.Status) {
			continue
		}
		closed[row.Latest.Status]++
		last := model.StatusTimes{First: model.None} // only the last step of the return must end it
		for _, s := range row.Timeline {
			mayBeReturn := l.Return(s.Status) || !l.Successful(s.Status) && returnName.MatchString(l.Name(s.Status))
			if mayBeReturn && s.First <= row.Latest.OccurredAt && s.First >= last.First {
				last = s
			}
		}
		if last.First != model.None {
			found.add(l, id, last.Status, row.Latest.Status)
			returned[row.Latest.Status]++
		}
	}
	for _, outcome := range slices.Sorted(maps.Keys(returned)) {
		if returned[outcome] == closed[outcome] && len(closed) > 1 {
			return fmt.Sprintf("%s is successful, but only follows a return. Does it mean that the parcel is back at its sender? "+
				"If so, set successful: false for it in the profile's lifecycle", l.Name(outcome))
		}
	}
	if len(found.ids) == 0 {
		return ""
	}
	return fmt.Sprintf("In %s, a success followed a return (%s). Did the parcel arrive at its sender? "+
		"If so, give %s terminal: true and final: true in the profile's lifecycle, so that it stays the outcome",
		found.count(), found.example,
		strings.Join(found.names(l, func(model.Status) bool { return true }), ", "))
}
