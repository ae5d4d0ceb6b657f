package processors_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/processors"
	"deliverystat/processors/referencemodel"
)

func TestSinceDependsOnNeitherArrivalOrderNorDuplicates(t *testing.T) {
	random := rand.New(rand.NewPCG(6, 6))
	names := []string{"ASSIGNED", "ASSIGNED", "ASSIGNED", "ASSIGNED", "ASSIGNED", "CREATED", "DELIVERED"}
	for round := range 1000 {
		s, version := eternalSettings(), referencemodel.DefaultRules()
		if version.BySequence = round%3 == 0; version.BySequence {
			s.OrderBy = processors.BySequence
		}
		model := referencemodel.New(version)
		var events []*codecs.Event
		for i := range 1 + random.IntN(17) {
			e := event(names[random.IntN(len(names))], float64(random.IntN(30)), sequence(int64(i+1)))
			model.Apply(referencemodel.Entry{Timestamp: sec(30), Event: e})
			events = append(events, e)
		}
		row := fold(s, events...)
		require.Equal(t, model.Rows()[events[0].DeliveryID].Since, processors.Since(row), "round %d", round)

		events = append(events, events[:len(events)/2]...)
		random.Shuffle(len(events), func(i, j int) { events[i], events[j] = events[j], events[i] })
		require.Equal(t, row, fold(s, events...), "round %d", round)
	}
}

func TestEndlessRepeatsNeitherMoveSinceNorGrowTheRow(t *testing.T) {
	f := run(t, eternalSettings(), wire("a", "ASSIGNED", 1), wire("a", "CREATED", 2))
	for at := 3.0; at <= 500; at++ {
		f.produce(wire("a", "ASSIGNED", at))
		f.drain()
		require.Equal(t, sec(3), f.deliveries()["a"].Since)
		require.Less(t, len(f.table["a"]), 200)
		if int(at)%100 == 0 {
			f.crash()
			f.assign()
		}
	}
	// Too far back to be exact: the stay starts at the oldest repeat that is kept, and stays there.
	f.produce(wire("a", "CREATED", 100.5), wire("a", "ASSIGNED", 501), wire("a", "ASSIGNED", 502), wire("a", "ASSIGNED", 503))
	f.drain()
	require.Equal(t, sec(485), f.deliveries()["a"].Since)

	f.produce(wire("a", "CREATED", 487.5)) // after 16 later repeats
	f.drain()
	require.Equal(t, sec(488), f.deliveries()["a"].Since)
}

func TestARowOfAnOlderReleaseKeepsTheSinceThatItShowed(t *testing.T) {
	s := eternalSettings()
	row := fold(s, event("ASSIGNED", 1), event("CREATED", 2), event("ASSIGNED", 3), event("ASSIGNED", 4))
	row.Repeats = nil
	require.Equal(t, sec(4), processors.Since(row))
	require.Equal(t, sec(4), processors.Since(s.Apply(row, event("ASSIGNED", 5), processors.NewStreamTime()).Row))
}

func TestAnUndoneClosingInterruptsNothingAfterItsStatusWasRenamed(t *testing.T) {
	with := func(outcome codecs.StatusInfo) *processors.Settings {
		l, err := codecs.NewLifecycle([]codecs.StatusInfo{{Name: "CREATED"}, outcome})
		require.NoError(t, err)
		s := processors.DefaultSettings()
		s.Lifecycle = l
		return s
	}
	before, after := with(codecs.StatusInfo{Name: "CANCELLED", Terminal: true}), with(codecs.StatusInfo{Name: "VOID", Terminal: true, Aliases: []string{"CANCELLED"}})
	merge := func(s *processors.Settings, row *codecs.Row, name string, at float64, mark *codecs.Correction) *codecs.Row {
		status, _ := s.Lifecycle.Parse(name)
		e := &codecs.Event{DeliveryID: "a", Status: status, OccurredAt: sec(at), Correction: mark}
		e.Hash = s.Lifecycle.HashEvent(e)
		return s.Merge(row, e, processors.NewStreamTime()).Row
	}
	row := merge(before, nil, "CREATED", 1, nil)
	row = merge(before, row, "CANCELLED", 2, &codecs.Correction{Kind: codecs.CorrectionClose, By: "desk", AsOf: time.Unix(0, sec(2))})
	row = merge(before, row, "CREATED", 3, nil)
	require.Equal(t, sec(1), processors.Since(row))

	row, err := after.ReadRow(&codecs.RowBuffer{}, before.Lifecycle.AppendRow(nil, row))
	require.NoError(t, err)
	require.Equal(t, sec(1), processors.Since(merge(after, row, "CREATED", 4, nil)))
}
