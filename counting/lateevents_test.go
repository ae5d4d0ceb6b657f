package counting_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/counting"
	"deliverystat/counting/countingtest"
	"deliverystat/model"
)

// The allowed lateness is 100 seconds.
func TestWhenASummaryLacksALateEvent(t *testing.T) {
	s := &counting.Settings{Lifecycle: model.BuiltinLifecycle(), OrderBy: counting.ByEventTime, Lateness: 100 * time.Second}
	arrives := func(status string, at, streamTime float64) counting.Arrival {
		e := countingtest.Event(status, at)
		e.Hash = s.Lifecycle.HashEvent(e)
		return counting.Arrival{Event: e, StreamTime: countingtest.Sec(streamTime), EvictsBefore: countingtest.Sec(streamTime)}
	}
	replaced := func(a counting.Arrival) counting.Arrival { return counting.Arrival{Event: a.Event, Replaced: true} }
	closed, late := arrives("DELIVERED", 20, 20), arrives("CREATED", 0, 121)
	paused, oldClosing, unheld := late, arrives("DELIVERED", 20, 500), arrives("CREATED", 0, 501)
	paused.EvictsBefore, unheld.Unheld = model.None, true
	for name, c := range map[string]struct {
		arrivals []counting.Arrival
		lacks    bool
	}{
		"after the eviction":           {[]counting.Arrival{closed, late}, true},
		"just before it":               {[]counting.Arrival{closed, arrives("CREATED", 0, 120)}, false},
		"during a pause":               {[]counting.Arrival{closed, paused}, false},
		"a duplicate":                  {[]counting.Arrival{arrives("CREATED", 0, 0), closed, late}, false},
		"a reopening":                  {[]counting.Arrival{closed, arrives("RETURNING", 30, 500), arrives("RETURNED", 40, 500)}, true},
		"a new delivery of the ID":     {[]counting.Arrival{closed, arrives("CREATED", 300, 300), arrives("DELIVERED", 310, 310)}, false},
		"a replacement has added it":   {[]counting.Arrival{closed, late, replaced(late), replaced(closed)}, false},
		"a replacement has lacked it":  {[]counting.Arrival{closed, late, replaced(closed)}, true},
		"late after a replacement":     {[]counting.Arrival{replaced(closed), late}, true},
		"old events have held the row": {[]counting.Arrival{oldClosing, arrives("CREATED", 0, 501)}, false},
		"too many rows were held":      {[]counting.Arrival{oldClosing, unheld}, true},
	} {
		require.Equal(t, c.lacks, s.SummaryLacksEvent(c.arrivals), name)
	}
}
