package chaos

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// Event is one that a producer has had acknowledged on its own topic.
type Event struct {
	Delivery, Status string
	At               time.Time
}

// Oracle counts acknowledged events by the meaning that the manual gives them, with the default
// settings. It knows nothing of partitions, offsets or the input topic, and shares no code with the
// service. The events of one delivery must have different times, all within a week.
type Oracle struct {
	latest map[string]Event
	newest time.Time
}

// Acknowledged adds events.
func (o *Oracle) Acknowledged(events ...Event) {
	if o.latest == nil {
		o.latest = map[string]Event{}
	}
	for _, e := range events {
		if e.At.After(o.latest[e.Delivery].At) {
			o.latest[e.Delivery] = e
		}
		if e.At.After(o.newest) {
			o.newest = e.At
		}
	}
}

// Export returns the latest status of each delivery as CSV, as the producers' database has it.
func (o *Oracle) Export() string {
	lines := []string{"delivery_id,status,occurred_at"}
	for _, id := range slices.Sorted(maps.Keys(o.latest)) {
		lines = append(lines, id+","+o.latest[id].Status+","+o.latest[id].At.UTC().Format(time.RFC3339))
	}
	return strings.Join(lines, "\n") + "\n"
}

// Difference describes how a response differs from the events, or returns "".
func (o *Oracle) Difference(live, closed map[string]int64, closedSince time.Time) string {
	want := map[string]int64{}
	for _, e := range o.latest {
		ended := slices.Contains([]string{"DELIVERED", "CANCELLED", "RETURNED", "FAILED"}, e.Status)
		if !ended || !e.At.Before(closedSince) {
			want[e.Status]++
		}
	}
	got := map[string]int64{}
	maps.Copy(got, live)
	maps.Copy(got, closed)
	maps.DeleteFunc(got, func(_ string, n int64) bool { return n == 0 })
	if !maps.Equal(got, want) {
		return fmt.Sprintf("counted %v, acknowledged %v", got, want)
	}
	if after := closedSince.Sub(o.newest.Add(-24 * time.Hour)); after < 0 || after > 15*time.Minute {
		return fmt.Sprintf("closed since %v, and the newest event is of %v", closedSince, o.newest)
	}
	return ""
}
