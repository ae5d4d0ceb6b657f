package counting_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/counting"
	"deliverystat/counting/countingtest"
	"deliverystat/model"
)

func TestWhenAnEarlierSummaryMayLackSomething(t *testing.T) {
	s := &counting.Settings{Lifecycle: model.BuiltinLifecycle(), OrderBy: counting.ByEventTime, Lateness: 100 * time.Second}
	opened, failed := counting.InputEvent{Event: event("CREATED", 0)}, counting.InputEvent{Event: event("FAILED", 20)}
	created, assigned := counting.InputEvent{Event: event("CREATED", 300)}, counting.InputEvent{Event: event("ASSIGNED", 310)}
	delivered, replaced := counting.InputEvent{Event: event("DELIVERED", 20)}, counting.InputEvent{Event: opened.Event, Replaced: true}
	summarized := counting.InputEvent{Event: created.Event, Replaced: true, Summarized: true}
	for name, c := range map[string]struct {
		arrivals []counting.InputEvent
		lacks    bool
	}{
		"in order":                        {[]counting.InputEvent{opened, failed, created, assigned}, false},
		"a duplicate":                     {[]counting.InputEvent{opened, failed, created, opened}, false},
		"a second attempt":                {[]counting.InputEvent{failed, assigned, opened}, false},
		"disorder within the later one":   {[]counting.InputEvent{delivered, assigned, created}, false},
		"a late start separates the two":  {[]counting.InputEvent{failed, assigned, created}, true},
		"a late closing does":             {[]counting.InputEvent{opened, created, failed}, true},
		"a late event of the earlier one": {[]counting.InputEvent{failed, created, opened}, true},
		"new summaries have followed":     {[]counting.InputEvent{failed, assigned, created, summarized}, false},
		"another replacement has":         {[]counting.InputEvent{failed, assigned, created, replaced}, true},
		"a replacement adds an old event": {[]counting.InputEvent{failed, created, replaced}, false},
	} {
		require.Equal(t, c.lacks, s.EarlierSummaryMayLack(c.arrivals), name)
	}
}

// The allowed lateness is 100 seconds.
func TestWhenASummaryLacksALateEvent(t *testing.T) {
	s := &counting.Settings{Lifecycle: model.BuiltinLifecycle(), OrderBy: counting.ByEventTime, Lateness: 100 * time.Second}
	arrives := func(status string, at, streamTime float64) counting.InputEvent {
		e := countingtest.Event(status, at)
		e.Hash = s.Lifecycle.HashEvent(e)
		return counting.InputEvent{Event: e, StreamTime: countingtest.Sec(streamTime), EvictsBefore: countingtest.Sec(streamTime)}
	}
	replaced := func(a counting.InputEvent) counting.InputEvent {
		return counting.InputEvent{Event: a.Event, Replaced: true}
	}
	closed, late := arrives("DELIVERED", 20, 20), arrives("CREATED", 0, 121)
	paused, oldClosing, unheld := late, arrives("DELIVERED", 20, 500), arrives("CREATED", 0, 501)
	paused.EvictsBefore, unheld.Unheld = model.None, true
	for name, c := range map[string]struct {
		arrivals []counting.InputEvent
		lacks    bool
	}{
		"after the eviction":           {[]counting.InputEvent{closed, late}, true},
		"just before it":               {[]counting.InputEvent{closed, arrives("CREATED", 0, 120)}, false},
		"during a pause":               {[]counting.InputEvent{closed, paused}, false},
		"a duplicate":                  {[]counting.InputEvent{arrives("CREATED", 0, 0), closed, late}, false},
		"a reopening":                  {[]counting.InputEvent{closed, arrives("RETURNING", 30, 500), arrives("RETURNED", 40, 500)}, true},
		"a new delivery of the ID":     {[]counting.InputEvent{closed, arrives("CREATED", 300, 300), arrives("DELIVERED", 310, 310)}, false},
		"a replacement has added it":   {[]counting.InputEvent{closed, late, replaced(late), replaced(closed)}, false},
		"a replacement has lacked it":  {[]counting.InputEvent{closed, late, replaced(closed)}, true},
		"late after a replacement":     {[]counting.InputEvent{replaced(closed), late}, true},
		"old events have held the row": {[]counting.InputEvent{oldClosing, arrives("CREATED", 0, 501)}, false},
		"too many rows were held":      {[]counting.InputEvent{oldClosing, unheld}, true},
	} {
		require.Equal(t, c.lacks, s.SummaryLacksEvent(c.arrivals), name)
	}
}

func TestWhenAReplacementHasAllDeliveries(t *testing.T) {
	s := shortSettings()
	opened, assigned, failed, reused := *event("CREATED", 0), *event("ASSIGNED", 1), *event("FAILED", 2), *event("CREATED", 300)
	for name, c := range map[string]struct {
		known []*model.Event
		added []model.Event
		want  bool
	}{
		"all that the row has":        {[]*model.Event{&assigned, &failed, &reused}, []model.Event{assigned, failed, reused}, true},
		"a step has expired":          {[]*model.Event{&opened, &assigned, &failed, &reused}, []model.Event{opened, failed, reused}, false},
		"a whole forgotten delivery":  {[]*model.Event{&reused}, []model.Event{opened, failed, reused}, true},
		"the rest of a forgotten one": {[]*model.Event{&reused}, []model.Event{failed, reused}, false},
	} {
		require.Equal(t, c.want, s.HasAllDeliveries(&counting.Replacement{Add: c.added}, fold(s, c.known...)), name)
	}
}

func TestWhenAnEventMayBeForgotten(t *testing.T) {
	s := shortSettings()
	ending := fold(s, event("CREATED", 300), event("DELIVERED", 310))

	require.True(t, s.MayBeForgotten(event("ASSIGNED", 294), ending))
	require.False(t, s.MayBeForgotten(event("ASSIGNED", 295), ending), "it is within the allowed lateness")
	require.False(t, s.MayBeForgotten(event("ASSIGNED", 294), nil))
}
