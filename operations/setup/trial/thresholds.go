package trial

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"deliverystat/internal/humanize"
	"deliverystat/model"
)

const (
	// minWaits is the number of waits from which a status gets a threshold of its own.
	minWaits = 20
	// neighbors is the number of consecutive waits whose median shows a pause of the whole business.
	neighbors = 15
	// longWait is the usual wait from which deliveries may stay live during days off.
	longWait = 4 * time.Hour
	// longWeekend is the longest silence at the end of a topic that may consist of days off.
	longWeekend = 4 * day
)

// Thresholds are the stuck thresholds that suit a sample.
type Thresholds struct {
	StuckAfter string   // the value of --stuck-after, with every live status; "" if the sample shows too little
	TooShort   bool     // StuckAfter is empty, or may be too low
	Notes      []string // sentences about what the sample cannot tell

	// AbandonAfter is a number of whole days. It is never below that of the review's settings.
	AbandonAfter time.Duration
	// LacksOlder says that a live delivery may have had its last event before the sample begins.
	LacksOlder bool
}

// AbandonAfter returns the value of --abandon-after that a stuck threshold needs. The desk then sees a stuck delivery
// for at least as long as the delivery took to get stuck.
func AbandonAfter(threshold time.Duration) time.Duration {
	return time.Duration(days(2*threshold)) * day
}

// InDays writes a duration as a flag takes it, rounded up to days.
func InDays(d time.Duration) string { return fmt.Sprintf("%dd", days(d)) }

// wait is the stay of one delivery in a live status, in Unix nanoseconds. to is 0 while the stay lasts.
type wait struct{ from, to int64 }

// Thresholds derives a threshold for each live status from the time that deliveries have spent in it. now is the time
// until which the events are complete, or zero if that is unknown.
func (t *Review) Thresholds(now time.Time) Thresholds {
	waits := t.waits()
	found := Thresholds{AbandonAfter: t.outlastSilences()}
	if !slices.ContainsFunc(waits, func(all []wait) bool { return len(finished(all)) >= minWaits }) {
		found.TooShort = true
		found.LacksOlder = len(t.rows) > 0 && !t.hasWholeDeliveries()
		found.Notes = []string{fmt.Sprintf(
			"The sample is too short to propose stuck-after: no status was left by %d deliveries.", minWaits)}
		return found
	}
	end := slices.Max(t.clocks[:])
	usual, longest := usualWaits(waits, end)
	// On a Sunday, parcels have waited since the last event on Friday. Meals that wait as long are stuck.
	if longest >= longWait && mayBeRest(time.Unix(0, end), now) {
		end = now.UnixNano()
		usual, longest = usualWaits(waits, end)
	}
	l := t.settings.Lifecycle
	var pairs, rare []string
	for i, all := range waits {
		status := model.Status(i)
		if l.Terminal(status) {
			continue
		}
		if len(all) < minWaits { // a status that the flag does not list would never be stuck
			usual[i] = max(longest, percentile(finished(all), 50)*3/2)
			if len(all) > 0 {
				rare = append(rare, l.Name(status))
			}
		}
		rounded := roundUp(usual[i] + usual[i]/4)
		pairs = append(pairs, l.Name(status)+"="+rounded)
		threshold, _ := humanize.ParseDuration(rounded) // roundUp writes valid durations
		found.AbandonAfter = max(found.AbandonAfter, AbandonAfter(threshold))
	}
	found.StuckAfter = strings.Join(pairs, ",")
	found.explain(time.Unix(0, beginning(waits)), time.Unix(0, end), longest, rare)
	return found
}

// hasWholeDeliveries reports whether most closed deliveries were also seen live.
func (t *Review) hasWholeDeliveries() bool {
	whole := 0
	for _, row := range t.counted {
		if t.settings.Lifecycle.Terminal(row.Latest.Status) && len(row.Timeline) > 1 {
			whole++
		}
	}
	return 2*whole > t.Closed()
}

// mayBeRest reports whether the silence since the last event may be a night or a weekend, rather than an outage.
func mayBeRest(last, now time.Time) bool {
	limit := day
	if last.UTC().Weekday() >= time.Thursday { // a working week ends on one of these days in any time zone
		limit = longWeekend
	}
	return now.After(last) && now.Sub(last) <= limit
}

// explain adds the notes for a sample that covers a period, in which the slowest status usually takes up to longest.
func (t *Thresholds) explain(from, to time.Time, longest time.Duration, rare []string) {
	if period := to.Sub(from); period < 2*longest {
		t.TooShort, t.LacksOlder = true, true
		t.Notes = append(t.Notes, "The sample is too short to show the longest waits, so stuck-after may be too low. "+
			"It covers less than "+roundUp(period)+".")
	}
	if len(rare) > 0 {
		t.Notes = append(t.Notes, "The sample has too few deliveries in "+strings.Join(rare, ", ")+
			" to tell, so stuck-after allows at least as long there as in the slowest status.")
	}
	switch {
	case longest < longWait:
	case !includesWeekend(from, to):
		t.Notes = append(t.Notes, "The sample may lack a whole weekend. If deliveries rest on days off, "+
			"set the working days on the board.")
	case longest >= 2*day:
		t.Notes = append(t.Notes, "stuck-after allows for any rest over the weekend. "+
			"With working days, shorter thresholds can find stuck deliveries sooner.")
	}
}

// includesWeekend reports whether a period reaches from a Thursday to the next Tuesday. That includes a weekend and the
// working hours around it in any time zone.
func includesWeekend(from, to time.Time) bool {
	thursday := from.UTC().Truncate(day)
	for thursday.Weekday() != time.Thursday {
		thursday = thursday.Add(day)
	}
	return to.After(thursday.Add(5 * day))
}

// waits returns the waits by status, in the order in which they began. As for the stuck counts, a repeated status
// continues a wait, and no wait begins before starts_at.
func (t *Review) waits() [][]wait {
	l := t.settings.Lifecycle
	waits := make([][]wait, l.Len())
	for id, row := range t.counted {
		changes := slices.SortedFunc(slices.Values(t.moments[id]), byTime)
		changes = slices.CompactFunc(changes, func(a, b moment) bool { return a.status == b.status })
		for i, change := range changes {
			if l.Terminal(change.status) {
				break // a later scan is no usual wait
			}
			w := wait{from: max(change.at, row.Schedule.Times().StartsAt)}
			if i+1 < len(changes) {
				w.to = changes[i+1].at
			}
			if w.from <= cmp.Or(w.to, slices.Max(t.clocks[:])) {
				waits[change.status] = append(waits[change.status], w)
			}
		}
	}
	for _, all := range waits {
		slices.SortFunc(all, func(a, b wait) int { return cmp.Or(cmp.Compare(a.from, b.from), cmp.Compare(a.to, b.to)) })
	}
	return waits
}

// beginning returns when the sample begins, regardless of a few late events.
func beginning(waits [][]wait) int64 {
	var times []int64
	for _, w := range slices.Concat(waits...) {
		times = append(times, w.from)
	}
	return percentile(times, 1)
}

// usualWaits returns the time within which nearly all deliveries leave each status that has enough waits, and the
// longest of these times.
func usualWaits(waits [][]wait, end int64) (usual []time.Duration, longest time.Duration) {
	usual = make([]time.Duration, len(waits))
	for status, all := range waits {
		if len(all) < minWaits {
			continue
		}
		// The sample has stuck deliveries too. With the margin and the rounding, the second limit keeps the
		// threshold below three times the 95th percentile.
		lengths := finished(all)
		usual[status] = min(percentile(lengths, 99), percentile(lengths, 95)*3/2)
	}
	if slices.Max(usual) < longWait { // such deliveries end before closing time, so only an incident holds many of them
		return usual, slices.Max(usual)
	}
	for status, all := range waits {
		if len(all) >= minWaits {
			usual[status] = max(usual[status], sharedWait(withoutOvertaken(all, usual[status]), end))
		}
	}
	return usual, slices.Max(usual)
}

// withoutOvertaken leaves out the unfinished waits that began more than the usual wait before a finished one. The
// business has not paused for those deliveries: they are stuck, or an outage has lost their events.
func withoutOvertaken(all []wait, usual time.Duration) []wait {
	var latest int64
	for _, w := range all {
		if w.to != 0 {
			latest = max(latest, w.from)
		}
	}
	return slices.DeleteFunc(slices.Clone(all), func(w wait) bool { return w.to == 0 && w.from < latest-int64(usual) })
}

// sharedWait returns how long deliveries wait together, as over a weekend. Such waits are few, but on a Sunday they
// are those of all live deliveries. Unfinished waits count until end. A delivery whose last event was lost has no
// effect, because its neighbors have moved on.
func sharedWait(all []wait, end int64) time.Duration {
	var medians []time.Duration
	lengths := make([]time.Duration, neighbors)
	for ; len(all) >= neighbors; all = all[1:] {
		for i, w := range all[:neighbors] {
			lengths[i] = time.Duration(cmp.Or(w.to, end) - w.from)
		}
		medians = append(medians, percentile(lengths, 50))
	}
	return percentile(medians, 98)
}

func finished(all []wait) (lengths []time.Duration) {
	for _, w := range all {
		if w.to != 0 {
			lengths = append(lengths, time.Duration(w.to-w.from))
		}
	}
	return lengths
}

// percentile sorts all. It returns 0 if all is empty.
func percentile[T ~int64](all []T, percent int) T {
	if len(all) == 0 {
		return 0
	}
	slices.Sort(all)
	return all[(len(all)*percent-1)/100]
}

// roundUp returns the next duration that a person would choose. Above a minute, it adds at most half.
func roundUp(d time.Duration) string {
	for text := range strings.FieldsSeq("1m 90s 2m 3m 4m 5m 7m 10m 15m 20m 30m 45m 1h 90m 2h 3h 4h 6h 8h 12h 18h 24h 36h") {
		if step, _ := time.ParseDuration(text); d <= step { // the texts are valid
			return text
		}
	}
	return InDays(d)
}
