package processors_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/stored"
	"deliverystat/model"
)

func TestADeliveryWithTooManyEventsStaysPartialAfterItsEviction(t *testing.T) {
	var events []fakeRecord
	for i := range 35 {
		events = append(events, wire("a", "ASSIGNED", float64(2*i)), wire("a", "PICKED_UP", float64(2*i+1)))
	}
	f := run(t, reportSettings(), append(events, wire("a", "DELIVERED", hour), wire("b", "CREATED", 3*day))...)

	f.produceWithRestarts(3*day, carriedBy("Kim", "DELIVERED", hour))

	require.Equal(t, []string{"DELIVERED 0-1 Kim"}, f.reportOfA())
	summaries := f.decodedSummaries()["a"]
	require.True(t, summaries[len(summaries)-1].Partial)
}

func TestADuplicateOfAForgottenDeliveryBringsNoValueBack(t *testing.T) {
	f := run(t, reportSettings(), append(deliveredBy("Kim", 0), wire("a", "CREATED", 20*day), wire("a", "DELIVERED", 20*day+hour))...)
	f.produceWithRestarts(29*day, wire("b", "CREATED", 29*day))

	f.produceWithRestarts(32*day, wire("b", "CREATED", 32*day), deliveredBy("Kim", 0)[0])

	require.Contains(t, f.side, "a")
	require.NotContains(t, string(f.side["a"]), "Kim")
}

// During a rolling upgrade, release 0.12.0 can begin a row beside a complete ending.
func TestARowThatHasSkippedACompleteEndingTakesItsAttributesOver(t *testing.T) {
	f := run(t, reportSettings(), append(deliveredBy("Kim", 0), wire("b", "CREATED", 3*day))...)
	ending := f.side["a"]
	delete(f.side, "a")
	f.produceWithRestarts(4*day, wire("a", "CREATED", 4*day))
	row := mustRow(t, f, "a")
	row.SkippedEnding = true
	f.table["a"], f.side["a"] = stored.AppendRow(f.cfg.Settings.Lifecycle, nil, row), ending
	f.crash()

	f.produceWithRestarts(4*day, wire("a", "ASSIGNED", 0.5*hour, "region", "north"))

	require.Equal(t, []string{"DELIVERED 0-1 north order-of-Kim Kim"}, f.reportOfA())
}

func TestADuplicateThatHasLostATieChangesNoEnding(t *testing.T) {
	tied := []fakeRecord{wire("a", "ASSIGNED", 0, "region", "north"), wire("a", "ASSIGNED", 0, "region", "south")}
	f := run(t, reportSettings(), tied[0], tied[1], wire("a", "DELIVERED", hour), wire("b", "CREATED", 3*day))

	f.produceWithRestarts(3*day, tied...)

	require.Len(t, f.summaries()["a"], 1)
}

func TestTheSweepLeavesAnEndingThatHasJustReplacedAnExpiredOne(t *testing.T) {
	f := afterAnEviction(t)

	f.produce(wire("A", "CREATED", 190), wire("A", "DELIVERED", 191), wire("B", "ASSIGNED", 200))
	f.step(3)
	f.produce(wire("A", "PICKED_UP", 190.5).arriving(200))
	f.drain()

	require.Equal(t, map[string]string{"B": "ASSIGNED"}, f.statuses())
}

func TestASecondDeliveryThatALateEventRevealsIsATransition(t *testing.T) {
	f, reg := metered(t, rememberingSettings(),
		wire("a", "DELIVERED", 1), wire("a", "DELIVERED", 20), wire("Z", "CREATED", 30), wire("a", "CREATED", 15).arriving(30),
	)
	f.drain()

	require.Equal(t, 2.0, value(t, reg, "deliverystat_transitions_total", "from", "none", "to", "DELIVERED"))
}

// verify cannot replay what release 0.12.0 has counted.
func TestTheCheckpointRowRecordsWhereAnEarlierReleaseHasStopped(t *testing.T) {
	f := afterAnEviction(t)
	row := f.checkpointRow()
	row.Endings.CompleteFrom = 0
	f.table[model.CheckpointRowKey] = stored.AppendCheckpointRow(nil, row)
	f.crash()

	f.produceWithRestarts(60, wire("B", "ASSIGNED", 59), wire("B", "PICKED_UP", 60))

	require.EqualValues(t, 1+2, f.checkpointRow().Endings.CompleteFrom)
}
