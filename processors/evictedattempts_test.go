package processors_test

import (
	"encoding/hex"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
	"deliverystat/processors/processorstest"
)

// evictedFailure has a failed attempt of the ID a, and an event of another ID that evicts it.
func evictedFailure() []fakeRecord {
	return []fakeRecord{
		wire("a", "CREATED", 0, "region", "north", "order_id", "O-1"), carriedBy("Ahn", "ASSIGNED", 0.5*hour), carriedBy("Kim", "PICKED_UP", hour),
		wire("a", "FAILED", 2*hour), wire("b", "CREATED", 240*hour),
	}
}

func TestAnEvictedFailedAttemptKeepsItsValuesInEveryOrderOfTheNextDelivery(t *testing.T) {
	t.Parallel()
	for _, outcome := range []string{"DELIVERED", "FAILED"} {
		second := []fakeRecord{
			wire("a", "CREATED", 240*hour, "order_id", "O-2"), carriedBy("Lee", "ASSIGNED", 241*hour), carriedBy("Lee", outcome, 242*hour),
		}
		for _, reuse := range permutations(second) {
			records := slices.Concat(evictedFailure(), arrivingAt(242*hour, reuse))
			want := []string{"FAILED 0-2 north O-1 Kim", outcome + " 240-242 O-2 Lee"}

			require.Equal(t, want, run(t, reportSettings(), records...).reportOfA())
			require.Equal(t, want, reportAfterRestarts(t, reportSettings(), records...))
		}
	}
}

func TestAChangeOfAnEvictedFailedAttemptKeepsItsValues(t *testing.T) {
	t.Parallel()
	again, repeated := wire("a", "CREATED", 240*hour), carriedBy("Lee", "FAILED", 241*hour)
	for name, c := range map[string]struct {
		records []fakeRecord
		want    string
	}{
		"duplicates arrive":            {[]fakeRecord{carriedBy("Kim", "PICKED_UP", hour), wire("a", "CREATED", 0)}, "FAILED 0-2 north O-1 Kim"},
		"a late closing follows reuse": {[]fakeRecord{again, wire("a", "CANCELLED", 3*hour)}, "CANCELLED 0-3 north O-1 Kim"},
		"a late closing follows a repeated failure": {
			[]fakeRecord{repeated, wire("a", "CREATED", 244*hour), wire("a", "CANCELLED", 3*hour), again}, "CANCELLED 0-3 north O-1 Kim",
		},
		"a replacement follows a repeated failure": {
			[]fakeRecord{repeated, replacing(nil, wire("a", "ASSIGNED", 242*hour)), again}, "FAILED 0-2 north O-1 Kim",
		},
		"a replacement has another outcome": {
			[]fakeRecord{replacing([]float64{2 * hour}, wire("a", "DELIVERED", 2*hour))}, "DELIVERED 0-2 north O-1 Kim",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			records := slices.Concat(evictedFailure(), arrivingAt(244*hour, c.records))

			require.Equal(t, []string{c.want}, reportAfterRestarts(t, reportSettings(), records...))
		})
	}
}

func TestASecondAttemptHasTheValuesOfAnEvictedFirstOne(t *testing.T) {
	t.Parallel()
	delivered := wire("a", "DELIVERED", 242*hour)
	for name, c := range map[string]struct {
		records []fakeRecord
		want    string
	}{
		"without new values":          {nil, "DELIVERED 0-242 north O-1 Kim"},
		"with another courier":        {[]fakeRecord{carriedBy("Lee", "ASSIGNED", 241*hour)}, "DELIVERED 0-242 north O-1 Lee"},
		"after a repeated failure":    {[]fakeRecord{wire("a", "FAILED", 241*hour)}, "DELIVERED 0-242 north O-1 Kim"},
		"after a late courier":        {[]fakeRecord{carriedBy("Park", "DELIVERING", 1.5*hour)}, "DELIVERED 0-242 north O-1 Park"},
		"after a late former courier": {[]fakeRecord{carriedBy("Park", "ASSIGNED", 0.7*hour)}, "DELIVERED 0-242 north O-1 Kim"},
		"after a joined reuse":        {[]fakeRecord{wire("a", "CREATED", 240*hour), wire("a", "ASSIGNED", 239*hour)}, "DELIVERED 0-242 north O-1 Kim"},
		"after a corrected order ID": {
			[]fakeRecord{replacing([]float64{0}, wire("a", "CREATED", 0, "region", "north", "order_id", "O-9"))}, "DELIVERED 0-242 north O-9 Kim",
		},
		"after a corrected courier": {[]fakeRecord{retractingKim(carriedBy("Cho", "PICKED_UP", hour), hour)}, "DELIVERED 0-242 north O-1 Cho"},
		"after a retracted courier": {[]fakeRecord{retractingKim(wire("a", "FAILED", 2*hour), hour)}, "DELIVERED 0-242 north O-1"},
		"after an unlisted status":  {[]fakeRecord{wire("a", "RESCHEDULED", 241*hour)}, "DELIVERED 0-242 north O-1 Kim"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			records := slices.Concat(evictedFailure(), arrivingAt(242*hour, append(c.records, delivered)))

			require.Equal(t, []string{c.want}, reportAfterRestarts(t, reportSettings(), records...))
		})
	}
}

func TestAnEndingHasTheOrderIDAndTheAttributes(t *testing.T) {
	for _, outcome := range []string{"FAILED", "DELIVERED", "CANCELLED"} {
		replay, apply := replayNative(t, reportSettings())

		for _, r := range []fakeRecord{
			wire("b", "CREATED", 0), wire("a", outcome, hour, "order_id", "O-1", courierMember, "Kim"), wire("b", "CREATED", 240*hour),
		} {
			apply(r)
		}

		ending := replay.Ending("a")
		require.Equal(t, []string{"O-1", "Kim"}, []string{ending.Dimensions[model.OrderID].Value, ending.Attributes.Get("courier")}, outcome)
		require.NotContains(t, ending.History, "Kim", "a replacement could not retract such a copy")
	}
}

func TestAnOverruledScanReplacesNoCourierOfAnEvictedFailedAttempt(t *testing.T) {
	t.Parallel()
	s := reportSettings()
	s.Lifecycle = processorstest.LifecycleOf("protect: {DELIVERED: 48h}") // longer than the lateness, so the ending has both couriers
	attempt := arrivingAt(61*hour, []fakeRecord{
		wire("a", "CREATED", 0, "region", "north", "order_id", "O-1"), carriedBy("Kim", "PICKED_UP", hour), wire("a", "DELIVERED", 2*hour),
		carriedBy("Depot", "DELIVERING", 30*hour), wire("a", "DELIVERING", 60*hour), wire("a", "FAILED", 61*hour),
	})
	records := slices.Concat(attempt, []fakeRecord{wire("b", "CREATED", 240*hour), wire("a", "DELIVERED", 242*hour)})

	require.Equal(t, []string{"DELIVERED 0-242 north O-1 Kim"}, reportAfterRestarts(t, s, records...))
}

// The bytes are the ending that evictedFailure has left in generation 1. They must never be written again.
func TestAStoredEndingOfAFailedAttemptStaysReadable(t *testing.T) {
	value, err := hex.DecodeString("0210034493c0a4eab00ddc20a038e2c9a03800034f2d3102056e6f7274680527ffff998f9b94e5ec31870300636f75726965724b696d00e0ab0997cdec18000000000000000004")
	require.NoError(t, err)
	s := reportSettings()

	ending, err := s.NewEndingCodec().Decode(value, 1, model.None)

	require.NoError(t, err)
	require.Equal(t, "FAILED", s.Lifecycle.Name(ending.Latest.Status))
	require.Equal(t, "north", ending.Dimensions[model.Region].Value)
	require.Equal(t, "O-1", ending.Dimensions[model.OrderID].Value)
	require.Equal(t, map[string]string{"courier": "Kim"}, ending.Attributes.Map())
}
