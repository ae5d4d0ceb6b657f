// Package trial counts the events of a sample in memory, with the processors' counting logic. No row is evicted,
// so the result depends only on the events.
package trial

import (
	"cmp"
	"fmt"
	"slices"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/counting/closings"
	"deliverystat/kafka"
	"deliverystat/model"
)

// Partitions is the number of partitions of the demo's input: enough to show that there are several. A trial has as many,
// because each abandons its deliveries by its own stream time.
const Partitions = 4

// Trial holds the row of each delivery.
type Trial struct {
	settings *counting.Settings
	rows     map[string]*model.Row
	clocks   [Partitions]int64 // the stream times
}

// SettingsOf returns the default settings with the lifecycle of a profile.
func SettingsOf(p *input.Profile) *counting.Settings {
	settings := counting.DefaultSettings()
	settings.Lifecycle = p.Lifecycle()
	return settings
}

// New returns a trial without events.
func New(settings *counting.Settings) *Trial {
	return &Trial{settings: settings, rows: map[string]*model.Row{}}
}

// Add applies e, in any order.
func (t *Trial) Add(e *model.Event) {
	row := t.settings.Merge(t.rows[e.DeliveryID], e).Row
	if row == nil { // the delete of an unknown delivery
		return
	}
	at := e.OccurredAt
	if e.Correction != nil && e.Correction.Undated { // the row has given it its time
		at = counting.MaxEventTime(row)
	}
	t.rows[e.DeliveryID] = row
	*t.clockOf(e.DeliveryID) = max(*t.clockOf(e.DeliveryID), at)
}

func (t *Trial) clockOf(id string) *int64 {
	return &t.clocks[kafka.Murmur2.Partition([]byte(id), Partitions)]
}

// state returns the state of a delivery after the last event of its partition.
func (t *Trial) state(id string) counting.RowState {
	at := counting.NewStreamTime()
	at.Time = *t.clockOf(id)
	return t.settings.RowState(t.rows[id], at)
}

// counted yields the rows of the deliveries that are not removed.
func (t *Trial) counted(yield func(id string, row *model.Row) bool) {
	for id, row := range t.rows {
		if !t.settings.RowState(row, counting.NewStreamTime()).Removed && !yield(id, row) {
			return
		}
	}
}

// Delivery is what became of one delivery. Its times are Unix nanoseconds.
type Delivery struct {
	Schedule model.Schedule
	OpenedAt int64
	BegunAt  int64 // when it left its first status for one that is no failure; 0 if it has not
	ClosedAt int64

	Steps []Step // its live statuses before any return, in the order in which it first entered them

	Arrival     model.Arrival
	Punctuality model.Punctuality // OnTime, Late or NotJudged
}

// Step is a live status of a delivery.
type Step struct {
	Status     model.Status
	Name       string
	Successful bool
	At         int64
}

// stepsOf returns [Delivery.Steps].
func stepsOf(l *model.Lifecycle, row *model.Row) (steps []Step) {
	byFirst := func(a, b model.StatusTimes) int { return cmp.Compare(a.First, b.First) }
	for _, s := range slices.SortedStableFunc(slices.Values(row.Timeline), byFirst) {
		if l.Return(s.Status) {
			break
		}
		if !l.Terminal(s.Status) && s.Status != model.Unknown {
			steps = append(steps, Step{s.Status, l.Name(s.Status), l.Successful(s.Status), s.First})
		}
	}
	return steps
}

// Deliveries yields the deliveries that are counted.
func (t *Trial) Deliveries(yield func(Delivery) bool) {
	l := t.settings.Lifecycle
	for id, row := range t.counted {
		state := t.state(id)
		d := Delivery{Schedule: row.Schedule, OpenedAt: row.OpenedAt(), ClosedAt: state.ClosedAt, Steps: stepsOf(l, row)}
		for _, s := range row.Timeline {
			if s.First > d.OpenedAt && (!l.Terminal(s.Status) || l.Successful(s.Status)) {
				d.BegunAt = min(cmp.Or(d.BegunAt, s.First), s.First)
			}
		}
		d.Arrival = t.settings.Arrival(row)
		d.Punctuality = d.Arrival.Punctuality(row.Schedule.Times().FirstPromisedBy)
		if !yield(d) {
			return
		}
	}
}

// Differing returns how many of these deliveries have another status than the given one.
func (t *Trial) Differing(statuses map[string]model.Status) (n int) {
	for id, status := range statuses {
		if t.Status(id) != status {
			n++
		}
	}
	return n
}

// Closed returns how many deliveries have a terminal status.
func (t *Trial) Closed() (n int) {
	for _, row := range t.counted {
		if t.settings.Lifecycle.Terminal(row.Latest.Status) {
			n++
		}
	}
	return n
}

// Unchanging reports whether there are several deliveries, and none has had two statuses.
func (t *Trial) Unchanging() bool {
	for _, row := range t.rows {
		if len(row.Timeline) > 1 {
			return false
		}
	}
	return len(t.rows) > 1
}

// Dimensions returns the names of the dimensions in which the deliveries have at least this many values.
func (t *Trial) Dimensions(atLeast int) (names []string) {
	for _, dimension := range []model.Dimension{model.Region, model.Service, model.StoreID} {
		values := map[string]bool{}
		for _, row := range t.counted {
			values[row.Dimensions[dimension].Value] = true
		}
		delete(values, "")
		if len(values) >= atLeast {
			names = append(names, dimension.String())
		}
	}
	return names
}

// Status returns the current status of a delivery, or UNKNOWN if it has had no event.
func (t *Trial) Status(id string) model.Status {
	if t.rows[id] == nil {
		return model.Unknown
	}
	return t.rows[id].Latest.Status
}

// Counts returns the counts that are not 0 as the API gives them after the last event, as in "live: CREATED 1;
// closed: none". Deliveries that closed before the window of closed deliveries follow, if there are any.
func (t *Trial) Counts() string {
	l := t.settings.Lifecycle
	since := closings.NewLayout(l, t.settings.Lateness, t.settings.TerminalSkew).Since(slices.Max(t.clocks[:]), model.None)
	account := NewAccount(t.settings)
	for id := range t.counted {
		switch state := t.state(id); {
		case !state.Closed:
			account.Live[l.Name(state.Status)]++
		case state.ClosedAt >= since:
			account.Closed[l.Name(state.Status)]++
		default:
			account.Earlier[l.Name(state.Status)]++
		}
	}
	text := account.String()
	judged := map[model.Punctuality]int{}
	for d := range t.Deliveries {
		judged[d.Punctuality]++
	}
	if judged[model.OnTime]+judged[model.Late] > 0 {
		text += fmt.Sprintf("; of all arrivals, on time: %d, late: %d", judged[model.OnTime], judged[model.Late])
	}
	return text
}
