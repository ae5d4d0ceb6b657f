package counting_test

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/counting/referencemodel"
	"deliverystat/internal/testtier"
	"deliverystat/model"
)

func TestSince(t *testing.T) {
	s := shortSettings()
	tests := []struct {
		name   string
		events []*model.Event
		want   float64
	}{
		{"one event", []*model.Event{event("CREATED", 1)}, 1},
		{"the first of equal statuses", []*model.Event{event("CREATED", 1), event("ASSIGNED", 2), event("ASSIGNED", 4)}, 2},
		{"another status at the same time", []*model.Event{event("CREATED", 2), event("ASSIGNED", 2), event("ASSIGNED", 4)}, 2},
		{"another status in between", []*model.Event{event("ASSIGNED", 2), event("PICKED_UP", 3), event("ASSIGNED", 4)}, 4},
		{"a stale one in between", []*model.Event{event("ASSIGNED", 2), event("ASSIGNED", 4), event("PICKED_UP", 3)}, 4},
		{"back again and repeated", []*model.Event{event("ASSIGNED", 2), event("PICKED_UP", 3), event("ASSIGNED", 4), event("ASSIGNED", 5)}, 4},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			require.Equal(t, sec(tt.want), fold(s, tt.events...).StatusSince())
		})
	}
}

func TestSinceDependsOnNeitherArrivalOrderNorDuplicates(t *testing.T) {
	testtier.Slow(t)
	random := rand.New(rand.NewPCG(6, 6))
	names := []string{"ASSIGNED", "ASSIGNED", "ASSIGNED", "ASSIGNED", "ASSIGNED", "CREATED", "DELIVERED"}
	for round := range 1000 {
		s, rules := eternalSettings(), referencemodel.DefaultRules()
		if rules.BySequence = round%3 == 0; rules.BySequence {
			s.OrderBy = counting.BySequence
		}
		reference := referencemodel.New(rules)
		var events []*model.Event
		times := make([]float64, 1+random.IntN(17))
		for i := range times {
			times[i] = float64(random.IntN(30))
		}
		if rules.BySequence && round%2 == 0 { // in the other rounds, the times contradict the sequences
			slices.Sort(times)
		}
		for i, at := range times {
			e := event(names[random.IntN(len(names))], at, sequence(int64(i+1)))
			reference.Apply(referencemodel.Entry{Timestamp: sec(30), Event: e})
			events = append(events, e)
		}
		row := fold(s, events...)
		want := reference.Rows()[events[0].DeliveryID]

		events = append(events, events[:len(events)/2]...)
		random.Shuffle(len(events), func(i, j int) { events[i], events[j] = events[j], events[i] })
		shuffled := fold(s, events...)
		require.Equal(t, row.Latest, shuffled.Latest, "round %d", round)
		require.Equal(t, row.Timeline, shuffled.Timeline, "round %d", round)
		require.Equal(t, want.Since, row.StatusSince(), "round %d", round)
		require.Equal(t, want.Since, shuffled.StatusSince(), "round %d", round)
	}
}

func TestAStoredRowWithoutRepeatsKeepsTheSinceThatItShowed(t *testing.T) {
	s := eternalSettings()
	row := fold(s, event("ASSIGNED", 1), event("CREATED", 2), event("ASSIGNED", 3), event("ASSIGNED", 4))
	row.Repeats, row.History, row.Since = nil, "", 0
	require.Equal(t, sec(4), row.StatusSince())
	require.Equal(t, sec(4), s.Apply(row, event("ASSIGNED", 5), counting.NewStreamTime()).Row.StatusSince())
}

func TestAnUndoneClosingInterruptsNothingAfterItsStatusWasRenamed(t *testing.T) {
	with := func(outcome model.StatusInfo) *counting.Settings {
		l, err := model.NewLifecycle([]model.StatusInfo{{Name: "CREATED"}, outcome})
		require.NoError(t, err)
		s := defaultSettings()
		s.Lifecycle = l
		return s
	}
	before, after := with(model.StatusInfo{Name: "CANCELLED", Terminal: true}), with(model.StatusInfo{Name: "VOID", Terminal: true, Aliases: []string{"CANCELLED"}})
	merge := func(s *counting.Settings, row *model.Row, name string, at float64, mark *model.Correction) *model.Row {
		status, _ := s.Lifecycle.Parse(name)
		e := &model.Event{DeliveryID: "a", Status: status, OccurredAt: sec(at), Correction: mark}
		e.Hash = s.Lifecycle.HashEvent(e)
		return s.Merge(row, e).Row
	}
	row := merge(before, nil, "CREATED", 1, nil)
	row = merge(before, row, "CANCELLED", 2, &model.Correction{Kind: model.CorrectionClose, By: "desk", AsOf: time.Unix(0, sec(2))})
	row = merge(before, row, "CREATED", 3, nil)
	require.Equal(t, sec(1), row.StatusSince())

	row, err := after.ReadRow(&stored.RowBuffer{}, stored.AppendRow(before.Lifecycle, nil, row))
	require.NoError(t, err)
	require.Equal(t, sec(1), merge(after, row, "CREATED", 4, nil).StatusSince())
}
