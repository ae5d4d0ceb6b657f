package trial

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"deliverystat/internal/humanize"
	"deliverystat/model"
)

// UndoneArrivals names the live statuses that follow a live successful one, as a reminder follows the arrival in a locker.
// Such a parcel has not arrived any more, so it can be overdue or late. It returns "" if there are none.
func (t *Review) UndoneArrivals() string {
	l := t.settings.Lifecycle
	undoing, deliveries := map[model.Status]int{}, 0
	for id := range t.counted {
		statuses := statusesAfterArrival(l, t.moments[id])
		for _, status := range statuses {
			undoing[status]++
		}
		deliveries += min(1, len(statuses))
	}
	if deliveries == 0 {
		return ""
	}
	var entries []string
	for _, status := range slices.Sorted(maps.Keys(undoing)) {
		entries = append(entries, fmt.Sprintf("%s in %d", l.Name(status), undoing[status]))
	}
	return fmt.Sprintf("In %s, a live status undid the arrival: %s. If a parcel still waits for its customer in such a status, "+
		"give it successful: true in the profile's lifecycle. If the collection has expired, list the status in %s",
		humanize.Count(deliveries, "delivery"), strings.Join(entries, ", "), ReturnsKey(l))
}

// ReturnsKey names the profile's key returns for an advice. The key replaces the default list, so the advice repeats that.
func ReturnsKey(l *model.Lifecycle) string {
	var names []string
	for _, s := range l.Defined() {
		if s.Return {
			names = append(names, s.Name)
		}
	}
	if len(names) == 0 {
		return "returns"
	}
	return "returns, together with " + strings.Join(names, ", ")
}

// statusesAfterArrival returns the unsuccessful live statuses between a live successful one and the next outcome or return.
func statusesAfterArrival(l *model.Lifecycle, events []moment) (statuses []model.Status) {
	var arrival *moment
	for _, e := range slices.SortedFunc(slices.Values(events), byTime) {
		switch {
		case e.corrects, l.Terminal(e.status), l.Return(e.status):
			arrival = nil
		case l.Successful(e.status):
			arrival = &e
		case arrival != nil && e.at > arrival.at && e.status != model.Unknown && !slices.Contains(statuses, e.status):
			statuses = append(statuses, e.status)
		}
	}
	return statuses
}
