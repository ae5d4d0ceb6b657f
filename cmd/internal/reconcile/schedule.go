package reconcile

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"deliverystat/cmd/internal/corrections"
	"deliverystat/codecs"
	"deliverystat/internal/counting"
)

// schedule is the latest promised time and start time of a delivery; 0 for none.
type schedule [2]int64

const promisedBy, startsAt = 0, 1

func scheduleOf(r *corrections.Row) schedule {
	e := r.Event()
	return schedule{e.PromisedBy, e.StartsAt}
}

func scheduleColumn(i int) string { return [...]string{"promised_by", "starts_at"}[i] }

// otherSchedule returns the times of a live delivery that the export proves wrong. An empty cell proves
// nothing, because no event can clear a time.
func (c *comparer) otherSchedule(d *delivery) (wrong []int) {
	if c.settings.Lifecycle.Terminal(d.status) {
		return nil
	}
	for i, exported := range scheduleOf(d.export) {
		// A distant start is trimmed, so it depends on the time of the row or event that has it.
		trimmed := i == startsAt && exported-d.export.OccurredAt == int64(codecs.MaxStartAhead) && d.schedule[i] >= exported
		if exported != 0 && !trimmed && !sameTime(exported, d.schedule[i]) {
			wrong = append(wrong, i)
		}
	}
	return wrong
}

// sameTime reports whether an exported time is that of the table, perhaps without its fraction or its seconds.
func sameTime(exported, table int64) bool {
	precision := time.Second
	if exported%int64(time.Minute) == 0 {
		precision = time.Minute
	}
	return time.Duration(exported-table).Abs() < precision
}

// describeSchedule returns the two values of each time that differs.
func (c *comparer) describeSchedule(d *delivery) (details []string) {
	for _, i := range c.otherSchedule(d) {
		here := counting.FormatTime(cmp.Or(d.schedule[i], codecs.None))
		details = append(details, fmt.Sprintf("%s %s, here %s", scheduleColumn(i), corrections.Instant(scheduleOf(d.export)[i]), here))
	}
	return details
}

// addSchedule notes the times that a live delivery has only in the table. A start that has passed matters no more.
func (g gaps) addSchedule(c *comparer, d *delivery) {
	for i, here := range d.schedule {
		if here != 0 && scheduleOf(d.export)[i] == 0 && (i == promisedBy || here > c.asOf) && !slices.Contains(c.unread[d.id], scheduleColumn(i)) {
			g[scheduleColumn(i)+" of %d live deliveries (it has no value)"]++
		}
	}
}
