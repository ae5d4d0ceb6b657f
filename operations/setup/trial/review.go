package trial

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"deliverystat/counting"
	"deliverystat/internal/humanize"
	"deliverystat/model"
)

const day = 24 * time.Hour

// Review is a trial that also keeps the time of each event, for its findings.
type Review struct {
	*Trial
	moments map[string][]moment
}

// moment is what a review keeps of each event. Rows keep only the first and the last time of a status.
type moment struct {
	at     int64
	status model.Status

	reportedAt int64 // as at, unless a closing was reported after its time
	corrects   bool  // the event is a correction, or the delete of a row
}

func byTime(a, b moment) int { return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.status, b.status)) }

// NewReview returns a review without events.
func NewReview(settings *counting.Settings) *Review {
	return &Review{New(settings), map[string][]moment{}}
}

// Add applies e, in any order.
func (t *Review) Add(e *model.Event) {
	t.Trial.Add(e)
	t.moments[e.DeliveryID] = append(t.moments[e.DeliveryID], moment{
		at: e.OccurredAt, status: e.Status, reportedAt: max(e.OccurredAt, e.ReportedAt), corrects: e.Correction != nil,
	})
}

// Findings returns a sentence for each sign that the settings do not fit the events, with what to set. If an ID has
// several parcels, a live event after an outcome belongs to another parcel, and no setting would be right for it.
func (t *Review) Findings(severalParcels bool) []string {
	all := []string{t.ConstantTimes(), t.UndoneArrivals(), t.successesAfterReturns(), t.longSteps()}
	if !severalParcels {
		all = append(t.undoneOutcomes(), all...)
	}
	return slices.DeleteFunc(all, func(text string) bool { return text == "" })
}

// ConstantTimes returns a sentence if no delivery's events differ in their time, as with the time of the order. It
// returns "" otherwise, and if too few deliveries change their status.
func (t *Review) ConstantTimes() string {
	const leastDeliveries = 10
	changing := 0
	for _, events := range t.moments {
		if slices.ContainsFunc(events, func(e moment) bool { return e.at != events[0].at }) {
			return ""
		}
		if slices.ContainsFunc(events, func(e moment) bool { return e.status != events[0].status }) {
			changing++
		}
	}
	if changing < leastDeliveries {
		return ""
	}
	return fmt.Sprintf("The event time advances in none of the %d deliveries whose status changes, so their durations and "+
		"on-time rates are wrong. Set occurred_at in the profile to the time of each event", changing)
}

// silences returns, for each live status, the longest time without an event of each delivery that continued, sorted.
func (t *Review) silences() map[model.Status][]time.Duration {
	l := t.settings.Lifecycle
	silences := map[model.Status][]time.Duration{}
	for id, row := range t.counted {
		events, start := t.moments[id], row.Schedule.Times().StartsAt
		slices.SortFunc(events, byTime)
		longest := map[model.Status]time.Duration{}
		for i, next := range events[1:] {
			if e := events[i]; !l.Terminal(e.status) {
				longest[e.status] = max(longest[e.status], time.Duration(next.at-max(e.at, start)))
			}
		}
		for status, silence := range longest {
			silences[status] = append(silences[status], silence)
		}
	}
	for _, all := range silences {
		slices.Sort(all)
	}
	return silences
}

// outlastSilences returns the value of --abandon-after, raised if several deliveries continued after a longer silence.
// A single such delivery may have a wrong time, so only longSteps reports it.
func (t *Review) outlastSilences() time.Duration {
	needed := t.settings.AbandonAfter
	for _, all := range t.silences() {
		if i := len(all) - 1 - max(1, len(all)/100); i >= 0 && all[i] > t.settings.AbandonAfter {
			needed = max(needed, withMargin(all[i]))
		}
	}
	return time.Duration(days(needed)) * day
}

// longSteps names the statuses in which deliveries were silent for longer than --abandon-after and then continued, and the value
// to set. It returns "" if there are none. The longest hundredth of the silences of a status are forgotten deliveries, and left out.
func (t *Review) longSteps() string {
	l, limit := t.settings.Lifecycle, t.settings.AbandonAfter
	silences := t.silences()
	var steps []string
	var longest time.Duration
	for _, status := range slices.Sorted(maps.Keys(silences)) {
		all := silences[status]
		if usual := all[len(all)-1-len(all)/100]; limit > 0 && usual > limit {
			within, _ := slices.BinarySearch(all, limit+1)
			steps = append(steps, fmt.Sprintf("%d in %s, after up to %s", len(all)-within, l.Name(status), humanize.Count(days(usual), "day")))
			longest = max(longest, usual)
		}
	}
	if len(steps) == 0 {
		return ""
	}
	return fmt.Sprintf("Deliveries continued after they had counted as %s: %s. To keep them live, set --abandon-after=%dh",
		model.AbandonedName, strings.Join(steps, "; "), 24*days(withMargin(longest)))
}

// QuestionAboutAbandoned asks whether the deliveries that are abandoned at the end of the sample are still waiting, and
// names the value that keeps them live. It returns "" if there are none. No sample can tell a long wait from a lost event.
func (t *Review) QuestionAboutAbandoned() string {
	l, end := t.settings.Lifecycle, counting.NewStreamTime()
	end.Time = slices.Max(t.clocks[:]) // a deployment has other partitions, any of which may get that far
	silences := map[model.Status][]time.Duration{}
	for _, row := range t.counted {
		if t.settings.RowState(row, end).Status == l.Abandoned() && !l.Terminal(row.Latest.Status) {
			silences[row.Latest.Status] = append(silences[row.Latest.Status], time.Duration(end.Time-counting.ActiveAt(row)))
		}
	}
	if len(silences) == 0 {
		return ""
	}
	var steps []string
	var longest time.Duration
	for _, status := range slices.Sorted(maps.Keys(silences)) {
		all := silences[status]
		steps = append(steps, fmt.Sprintf("%d in %s, for up to %s", len(all), l.Name(status), humanize.Count(days(slices.Max(all)), "day")))
		longest = max(longest, slices.Max(all))
	}
	return fmt.Sprintf("Are these deliveries still waiting? They will count as %s, because they have had no event for %s: %s. "+
		"If so, set abandon-after: %s.",
		model.AbandonedName, humanize.Count(days(t.settings.AbandonAfter), "day"), strings.Join(steps, "; "), InDays(withMargin(longest)))
}

// withMargin returns the value of --abandon-after for a silence. A sample lacks the longest silences, which have not ended yet.
func withMargin(silence time.Duration) time.Duration { return silence + silence/2 }

func days(d time.Duration) int { return int((d + day - 1) / day) }
