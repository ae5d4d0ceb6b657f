package counting_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/counting/countingtest"
	"deliverystat/model"
	"deliverystat/processors/processorstest"
)

func TestAReplacementKeepsAllOfAnEventThatOnlyALaterOneMakesTheLatest(t *testing.T) {
	profile, err := input.ParseProfile([]byte(`name: p
event: {delivery_id: id, status: state, occurred_at: at}
lifecycle: [{name: CREATED}, {name: PICKED_UP}, {name: DELIVERED, terminal: true, final: true}]`))
	require.NoError(t, err)
	s := &counting.Settings{Lifecycle: profile.Lifecycle(), Lateness: time.Hour}
	created := s.Lifecycle.First()
	pickedUp, delivered := created+1, created+2
	require.Equal(t, "DELIVERED", s.Lifecycle.Name(delivered))
	// The final status outranks the pickup, until the last event starts a new delivery.
	r := &counting.Replacement{DeliveryID: "a", Add: []model.Event{
		{Status: delivered, OccurredAt: int64(time.Hour), Hash: 1},
		{Status: pickedUp, OccurredAt: int64(9 * time.Hour), Hash: 2, RawStatus: "sent", EventID: "e2"},
		{Status: created, OccurredAt: int64(9 * time.Hour), Hash: 3},
	}}

	row, _ := s.Replace(nil, nil, r, counting.StreamTime{})
	_, changedAgain := s.Replace(row, nil, r, counting.StreamTime{})

	require.False(t, changedAgain, "the second replacement changes the row")
	require.Equal(t, counting.KeyOf(&r.Add[1]), row.Latest)
	require.Equal(t, "sent", row.RawStatus)
}

func TestAReplacementAddsAnOutrankedEventToAnEvictedDelivery(t *testing.T) {
	s, at := rememberingSettings(), counting.NewStreamTime()
	s.Lifecycle = processorstest.LifecycleOf("final: [CANCELLED]")
	for name, c := range map[string]struct {
		evicted []*model.Event
		added   *model.Event
	}{
		"a scan":           {[]*model.Event{event("CANCELLED", 0)}, event("PICKED_UP", 20)},
		"an outcome":       {[]*model.Event{event("CANCELLED", 0)}, event("FAILED", 20)},
		"a first scan":     {[]*model.Event{event("CANCELLED", 0), event("PICKED_UP", 21)}, event("ASSIGNED", 20)},
		"before the scans": {[]*model.Event{event("CANCELLED", 0), event("PICKED_UP", 21)}, event("FAILED", 20)},
	} {
		r := &counting.Replacement{Add: []model.Event{*c.evicted[0], *c.added}}

		row, changed := s.Replace(nil, fold(s, c.evicted...), r, at)

		require.True(t, changed, name)
		reused := s.Merge(row, event("CREATED", 10)).Row
		require.Contains(t, reused.Timeline, model.StatusTimes{Status: c.added.Status, First: sec(20), Last: sec(20)}, name)
		_, changed = s.Replace(nil, row, r, at)
		require.False(t, changed, "%s is added again", name)
	}
}

// The final status outranks the scan, until a late first status starts a new delivery.
func TestAReplacementTakesBackAValueThatNoRowShowsYet(t *testing.T) {
	s, at := rememberingSettings(), counting.NewStreamTime()
	s.Lifecycle = processorstest.LifecycleOf("final: [DELIVERED]")
	promise := func(second float64) countingtest.Change { return func(e *model.Event) { e.PromisedBy = sec(second) } }
	closing, scan := event("DELIVERED", 0, region("north"), promise(1)), event("PICKED_UP", 20, region("south"), promise(50))
	last := event("DELIVERING", 21, promise(60))
	r := &counting.Replacement{Retract: []int64{sec(20)}, Add: []model.Event{*closing, *scan, *last}}
	for _, misread := range []*model.Event{event("PICKED_UP", 20, region("nowhere"), promise(50)), event("PICKED_UP", 20, region("south"), promise(40))} {
		stored := fold(s, closing, misread, last)
		for _, rowAndEnding := range [][2]*model.Row{{stored, nil}, {nil, stored}} {
			row, _ := s.Replace(rowAndEnding[0], rowAndEnding[1], r, at)

			reused := s.Merge(row, event("CREATED", 10)).Row
			require.Equal(t, "south", reused.Dimensions[model.Region].Value)
			require.Equal(t, sec(50), reused.Schedule.Times().FirstPromisedBy)
			_, changedAgain := s.Replace(row, nil, r, at)
			require.False(t, changedAgain)
		}
	}
}

func TestAReplacementTakesBackAHiddenStartOrARepeatedValue(t *testing.T) {
	s := rememberingSettings()
	s.Lifecycle = processorstest.LifecycleOf("final: [DELIVERED]")
	start := func(second float64) countingtest.Change { return func(e *model.Event) { e.StartsAt = sec(second) } }
	closing, last := event("DELIVERED", 0, region("north"), start(1)), event("DELIVERING", 21, start(60))
	r := &counting.Replacement{Retract: []int64{sec(20)}, Add: []model.Event{*closing, *event("PICKED_UP", 20, region("south"), start(50)), *last}}
	for name, misread := range map[string]*model.Event{
		"a start":                  event("PICKED_UP", 20, region("south"), start(40)),
		"the value of the closing": event("PICKED_UP", 20, region("north"), start(50)),
	} {
		_, changed := s.Replace(fold(s, closing, misread, last), nil, r, counting.NewStreamTime())

		require.True(t, changed, name)
	}
}
