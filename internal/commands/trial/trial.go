// Package trial counts the events of a sample in memory, with the processors' counting logic. Nothing expires,
// so the result depends only on the events.
package trial

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"deliverystat/codecs"
	"deliverystat/processors"
)

// Trial holds the row of each delivery.
type Trial struct {
	settings *processors.Settings
	rows     map[string]*codecs.Row
}

// New returns a trial without events.
func New(settings *processors.Settings) *Trial {
	return &Trial{settings: settings, rows: map[string]*codecs.Row{}}
}

// Add applies e, in any order.
func (t *Trial) Add(e *codecs.Event) {
	t.rows[e.DeliveryID] = t.settings.Merge(t.rows[e.DeliveryID], e, processors.NewStreamTime()).Row
}

// counted yields the rows of the deliveries that are not removed.
func (t *Trial) counted(yield func(id string, row *codecs.Row) bool) {
	for id, row := range t.rows {
		if !t.settings.RowState(row, processors.NewStreamTime()).Removed && !yield(id, row) {
			return
		}
	}
}

// Deliveries returns how many deliveries there are.
func (t *Trial) Deliveries() int { return len(t.rows) }

// Closed returns how many deliveries have a terminal status.
func (t *Trial) Closed() (n int) {
	for _, row := range t.counted {
		if t.settings.Lifecycle.Terminal(row.Winner.Status) {
			n++
		}
	}
	return n
}

// Status returns the current status of a delivery that was added.
func (t *Trial) Status(id string) codecs.Status { return t.rows[id].Winner.Status }

// Counts returns the counts that are not 0, as in "live: CREATED 1, PICKED_UP 2; closed: none".
func (t *Trial) Counts() string {
	l := t.settings.Lifecycle
	counts := make([]int, l.Len())
	for _, row := range t.counted {
		counts[row.Winner.Status]++
	}
	lists := map[bool][]string{}
	for i, n := range counts {
		if s := codecs.Status(i); n > 0 {
			lists[l.Terminal(s)] = append(lists[l.Terminal(s)], fmt.Sprintf("%s %d", l.Name(s), n))
		}
	}
	list := func(terminal bool) string { return cmp.Or(strings.Join(lists[terminal], ", "), "none") }
	return "live: " + list(false) + "; closed: " + list(true)
}

// Reopened says how many deliveries are live although they had a terminal status, and what to
// set. It returns "" if there are none.
func (t *Trial) Reopened() string {
	l := t.settings.Lifecycle
	n, example := 0, ""
	ends := map[string]bool{}
	for id, row := range t.counted {
		i := slices.IndexFunc(row.Timeline, func(s codecs.StatusTimes) bool { return l.Terminal(s.Status) && !t.isHalfOfAnUpdate(row, s) })
		if i < 0 || l.Terminal(row.Winner.Status) {
			continue
		}
		n++
		end := l.Name(row.Timeline[i].Status)
		ends[end] = true
		if one := fmt.Sprintf("%q went from %s to %s", id, end, l.Name(row.Winner.Status)); example == "" || one < example {
			example = one
		}
	}
	if n == 0 {
		return ""
	}
	what := fmt.Sprintf("%d deliveries were reopened by a later event and count", n)
	if n == 1 {
		what = "1 delivery was reopened by a later event and counts"
	}
	return fmt.Sprintf("%s as live (%s) until abandoned. If nothing can follow these statuses, set final: [%s] in the profile", what, example, strings.Join(slices.Sorted(maps.Keys(ends)), ", "))
}

// isHalfOfAnUpdate reports whether the closing of row has the very time of a live status, as the delete of a
// moved row does. Declaring its status final would keep such deliveries closed.
func (t *Trial) isHalfOfAnUpdate(row *codecs.Row, closing codecs.StatusTimes) bool {
	var history codecs.History
	_ = t.settings.Lifecycle.ReadHistory(row.History, &history) // only a reopened row has one
	live := func(status codecs.Status) bool { return !t.settings.Lifecycle.Terminal(status) }
	return row.Winner.Sequenced() && (slices.ContainsFunc(history.Events, func(e codecs.OrderKey) bool { return live(e.Status) && e.OccurredAt == closing.Last }) ||
		slices.ContainsFunc(row.Timeline, func(s codecs.StatusTimes) bool { return live(s.Status) && s.Last == closing.Last }))
}
