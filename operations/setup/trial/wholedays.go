package trial

import (
	"fmt"
	"time"

	"deliverystat/model"
)

// A closing that has only its day is dated at midnight, and so precedes the other events of that day.

// dayProtection covers the longest day, on which daylight saving ends. A final status would also overrule later returns.
const dayProtection = day + time.Hour

// Clocks counts events by their time of day in UTC.
type Clocks map[time.Duration]int

// ClockOf returns the time of day of Unix nanoseconds.
func ClockOf(at int64) time.Duration { return time.Duration(at) % day }

// Midnight returns the time of day of those events that have only their day, if many have. The zone is unknown, so midnight
// is a time of day that many of the events share, while other events share none.
func (c Clocks) Midnight(others Clocks) (clock time.Duration, found bool) {
	const fewest, usualShare = 3, 0.25
	clock, share := c.usual()
	_, othersShare := others.usual()
	isMidnight := clock == 0 || clock%(15*time.Minute) == 0 && 2*othersShare < usualShare
	return clock, isMidnight && c[clock] >= fewest && share >= usualShare
}

// usual returns the most frequent time of day, and its share.
func (c Clocks) usual() (usual time.Duration, share float64) {
	total := 0
	for clock, n := range c {
		if total += n; n > c[usual] || n == c[usual] && clock < usual {
			usual = clock
		}
	}
	return usual, float64(c[usual]) / float64(max(1, total))
}

// outcomesOfWholeDays returns the terminal statuses whose events often have only their day.
func (t *Review) outcomesOfWholeDays() map[model.Status]bool {
	live, outcomes := Clocks{}, map[model.Status]Clocks{}
	for _, events := range t.moments {
		for _, e := range events {
			if !t.settings.Lifecycle.Terminal(e.status) {
				live[ClockOf(e.reportedAt)]++
				continue
			}
			if outcomes[e.status] == nil {
				outcomes[e.status] = Clocks{}
			}
			outcomes[e.status][ClockOf(e.reportedAt)]++
		}
	}
	found := map[model.Status]bool{}
	for status, clocks := range outcomes {
		_, found[status] = clocks.Midnight(live)
	}
	return found
}

// describeWholeDays is the finding about the deliveries in which a live event of the same day has undone such an outcome.
func (t *Review) describeWholeDays(c *contradictions) string {
	if len(c.ids) == 0 {
		return ""
	}
	return fmt.Sprintf("In %s, a live event of the same day undid an outcome that has only its day (%s). "+
		"To keep such outcomes, set %s in the profile", c.count(), c.example, t.protectSetting(c.statuses, nil))
}
