package ledger_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/health/ledger"
	"deliverystat/model"
)

func TestTheReportsOfTwoPartitionsOfASourceAddUp(t *testing.T) {
	stamp := func(n int) int64 { return minute(n).UnixMilli() }
	occurred := func(n int) *input.Decoded {
		return &input.Decoded{Event: model.Event{OccurredAt: minute(n).UnixNano()}}
	}
	list := occurred(0)
	list.More = 3
	var first, second, both ledger.Meter
	first.Event("orders", stamp(40), ledger.Event{Decoded: list, Reason: model.Future})
	first.Event("orders", stamp(10), ledger.Event{Decoded: occurred(10), Scheduled: true})
	first.Event("orders", stamp(20), ledger.Event{Decoded: occurred(1)})
	first.Ignored("orders", stamp(50))
	first.Ignored("orders", stamp(45))
	second.Event("orders", stamp(30), ledger.Event{Decoded: occurred(2), Replayed: true})
	second.Rejected("orders", stamp(30), model.TooLate, true)
	second.Ignored("orders", stamp(5))

	both.Add(&first.Take()[0])
	both.Add(&second.Take()[0])

	all := both.Take()
	require.Len(t, all, 1)
	require.True(t, all[0].Traffic.Scheduled)
	require.EqualValues(t, 1, all[0].Traffic.Late)
	require.EqualValues(t, 1, all[0].Traffic.Published)
	require.Equal(t, model.Activity{
		Source: "orders", Start: minute(0).Unix() / 3600, Events: 7, First: stamp(10), Last: stamp(40),
		Rejected:     []model.ReasonCount{{Reason: model.Future, Events: 4}, {Reason: model.TooLate, Events: 1}},
		LastRejected: stamp(40), Replayed: 1, Ignored: 3, LastIgnored: stamp(50), Traffic: all[0].Traffic,
	}, all[0])
}

func TestMonthsOfABacklogKeepTheirRecordsInABoundedTally(t *testing.T) {
	var meter ledger.Meter
	for hour := range 2000 {
		for _, source := range []string{"orders", "orders", "partner"} {
			meter.Ignored(source, minute(60*hour).UnixMilli())
		}
	}

	all := meter.Take()

	records := map[string]int64{}
	for _, a := range all {
		records[a.Source] += a.Ignored
	}
	require.Equal(t, map[string]int64{"orders": 4000, "partner": 2000}, records)
	require.LessOrEqual(t, len(all), 3000)
}
