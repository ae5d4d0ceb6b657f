package counting_test

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/stored"
	"deliverystat/counting/referencemodel"
	"deliverystat/internal/testtier"
	"deliverystat/model"
)

func TestAHistoryIsBoundedAndKeepsWhatTheRowShows(t *testing.T) {
	s := rememberingSettings()
	events := []*model.Event{event("CREATED", 0, region("seoul")), event("FAILED", 1)}
	for i := range 3000 {
		events = append(events, event([]string{"ASSIGNED", "PICKED_UP", "DELIVERING"}[i/1000], float64(2+i)))
	}

	row := fold(s, events...)

	require.Less(t, len(row.History), 400)
	require.Equal(t, "seoul", row.Dimensions[model.Region].Value)
	require.Equal(t, sec(2002), row.StatusSince())
	require.Contains(t, row.Timeline, model.StatusTimes{Status: status("PICKED_UP"), First: sec(1002), Last: sec(2001)})
}

func TestSequencesOrderAReassignmentWithinOneSecond(t *testing.T) {
	s := eternalSettings()
	created, assigned, dropped, again := event("CREATED", 0, sequence(1)), event("ASSIGNED", 120, sequence(2)), event("CREATED", 120, sequence(3)), event("ASSIGNED", 2520, sequence(4))
	next := event("PICKED_UP", 2600, sequence(5))
	for _, row := range []*model.Row{fold(s, created, assigned, dropped, again, next), fold(s, dropped, assigned, next, again, created)} {
		require.Equal(t, []model.StatusStart{
			{Status: created.Status, Since: sec(0)},
			{Status: again.Status, Since: sec(120)},
			{Status: created.Status, Since: sec(120)},
			{Status: again.Status, Since: sec(2520)},
			{Status: next.Status, Since: sec(2600)},
		}, s.Lifecycle.Stays(nil, row, model.Closing{}))
	}
}

// However many events there are, and in whatever order, the stays are right or say that they may not be.
func TestStaysBeyondTheLimitAreRightOrPartial(t *testing.T) {
	testtier.Slow(t)
	random, s := rand.New(rand.NewPCG(2, 2)), eternalSettings()
	var partial, rightBeyondLimit int
	for round := range 300 {
		reference, name, changes := referencemodel.NewUnbounded(rulesOf(s)), "CREATED", []int{3, 30}[round%2]
		var events []*model.Event
		for at := range 1 + random.IntN(200) {
			if random.IntN(changes) == 0 {
				name = []string{"CREATED", "ASSIGNED", "PICKED_UP", "DELIVERING"}[random.IntN(4)]
			}
			events = append(events, event(name, float64(at)))
			reference.Add(0, referencemodel.Entry{Timestamp: sec(200), Event: events[at]})
		}
		shuffled := round%4 >= 2
		if shuffled {
			random.Shuffle(len(events), func(i, j int) { events[i], events[j] = events[j], events[i] })
		}
		row, want := fold(s, events...), reference.Stays(events[0].DeliveryID)
		if row.Partial() {
			require.Greater(t, len(events), 18, "round %d", round)
			require.True(t, shuffled || len(want) > 32, "round %d: repeats in order hide no stay", round)
		} else {
			require.Equal(t, want, s.Lifecycle.Stays(nil, row, model.Closing{}), "round %d", round)
		}
		require.Less(t, len(stored.AppendRow(s.Lifecycle, nil, row)), 400)
		if row.Partial() {
			partial++
		} else if len(events) > 100 {
			rightBeyondLimit++
		}
	}
	require.Greater(t, min(partial, rightBeyondLimit), 20)
}
