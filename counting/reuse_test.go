package counting_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/counting"
	"deliverystat/model"
)

// inEveryOrder calls check with the row that each permutation of events gives.
func inEveryOrder(s *counting.Settings, events []*model.Event, check func(*model.Row)) {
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
	seoul := func() *model.Event { return event("CREATED", 0, region("seoul")) }
	for name, c := range map[string]struct {
		events         []*model.Event
		status, region string
		opened, since  float64
	}{
		"reopened in time":        {[]*model.Event{seoul(), event("DELIVERED", 1), event("RETURNING", 6)}, "RETURNING", "seoul", 0, 6},
		"reused":                  {[]*model.Event{seoul(), event("DELIVERED", 1), event("CREATED", 7), event("ASSIGNED", 8)}, "ASSIGNED", "", 7, 8},
		"a long return":           {[]*model.Event{seoul(), event("DELIVERED", 1), event("RETURNING", 2), event("RETURNED", 30)}, "RETURNED", "seoul", 0, 30},
		"settled":                 {[]*model.Event{seoul(), event("DELIVERED", 1), event("DELIVERED", 30)}, "DELIVERED", "seoul", 0, 1},
		"delivered again":         {[]*model.Event{seoul(), event("DELIVERED", 1), event("DELIVERING", 2), event("DELIVERED", 30), event("DELIVERED", 60)}, "DELIVERED", "seoul", 0, 30},
		"a repeat does not wait":  {[]*model.Event{seoul(), event("DELIVERED", 1), event("DELIVERED", 5), event("RETURNING", 7)}, "RETURNING", "seoul", 7, 7},
		"only a repeat continues": {[]*model.Event{seoul(), event("ASSIGNED", 1), event("FAILED", 2), event("ASSIGNED", 3), event("ASSIGNED", 30), event("PICKED_UP", 31)}, "PICKED_UP", "seoul", 0, 31},
	} {
		s := rememberingSettings()
		inEveryOrder(s, c.events, func(row *model.Row) {
			require.Equal(t, c.status, s.Lifecycle.Name(row.Latest.Status), name)
			require.Equal(t, c.region, row.Dimensions[model.Region].Value, name)
			require.Equal(t, sec(c.since), row.StatusSince(), name)
			opened := row.Timeline[0].First
			for _, times := range row.Timeline {
				opened = min(opened, times.First)
			}
			require.Equal(t, sec(c.opened), opened, name)
		})
	}
}
