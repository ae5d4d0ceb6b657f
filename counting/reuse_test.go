package counting_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/counting"
)

// inEveryOrder calls check with the row that each permutation of events gives.
func inEveryOrder(s *counting.Settings, events []*codecs.Event, check func(*codecs.Row)) {
	var permute func(n int)
	permute = func(n int) {
		if n == len(events) {
			check(fold(s, events...))
		}
		for i := n; i < len(events); i++ {
			events[n], events[i] = events[i], events[n]
			permute(n + 1)
			events[n], events[i] = events[i], events[n]
		}
	}
	permute(0)
}

// The allowed lateness is 5 seconds.
func TestWhichEventsBelongToTheCurrentDeliveryOfAnID(t *testing.T) {
	seoul := func() *codecs.Event { return event("CREATED", 0, region("seoul")) }
	for name, c := range map[string]struct {
		events         []*codecs.Event
		status, region string
		opened, since  float64
	}{
		"reopened in time":        {[]*codecs.Event{seoul(), event("DELIVERED", 1), event("RETURNING", 6)}, "RETURNING", "seoul", 0, 6},
		"reused":                  {[]*codecs.Event{seoul(), event("DELIVERED", 1), event("CREATED", 7), event("ASSIGNED", 8)}, "ASSIGNED", "", 7, 8},
		"a long return":           {[]*codecs.Event{seoul(), event("DELIVERED", 1), event("RETURNING", 2), event("RETURNED", 30)}, "RETURNED", "seoul", 0, 30},
		"settled":                 {[]*codecs.Event{seoul(), event("DELIVERED", 1), event("DELIVERED", 30)}, "DELIVERED", "seoul", 0, 1},
		"delivered again":         {[]*codecs.Event{seoul(), event("DELIVERED", 1), event("DELIVERING", 2), event("DELIVERED", 30), event("DELIVERED", 60)}, "DELIVERED", "seoul", 0, 30},
		"a repeat does not wait":  {[]*codecs.Event{seoul(), event("DELIVERED", 1), event("DELIVERED", 5), event("RETURNING", 7)}, "RETURNING", "", 7, 7},
		"only a repeat continues": {[]*codecs.Event{seoul(), event("ASSIGNED", 1), event("FAILED", 2), event("ASSIGNED", 3), event("ASSIGNED", 30), event("PICKED_UP", 31)}, "PICKED_UP", "seoul", 0, 31},
	} {
		s := rememberingSettings()
		inEveryOrder(s, c.events, func(row *codecs.Row) {
			require.Equal(t, c.status, s.Lifecycle.Name(row.Winner.Status), name)
			require.Equal(t, c.region, row.Attributes[codecs.Region].Value, name)
			require.Equal(t, sec(c.since), row.StatusSince(), name)
			opened := row.Timeline[0].First
			for _, times := range row.Timeline {
				opened = min(opened, times.First)
			}
			require.Equal(t, sec(c.opened), opened, name)
		})
	}
}
