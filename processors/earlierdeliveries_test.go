package processors_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/counting"
	"deliverystat/counting/replacement"
	"deliverystat/model"
	"deliverystat/model/attr"
	"deliverystat/processors/processorstest"
)

// reportAfterRestarts returns the report of the ID a. Each record finds its row in the table, and not in memory.
func reportAfterRestarts(t *testing.T, s *counting.Settings, records ...fakeRecord) []string {
	t.Helper()
	f := run(t, s)
	for _, r := range records {
		f.produce(r)
		f.drain()
		f.crash()
	}
	return f.reportOfA()
}

func TestEachDeliveryOfAReusedIDKeepsItsCourierInEveryOrder(t *testing.T) {
	t.Parallel()
	first := []fakeRecord{carriedBy("Ahn", "CREATED", 0), carriedBy("Kim", "ASSIGNED", hour), wire("a", "FAILED", 2*hour)}
	second := []fakeRecord{
		wire("a", "CREATED", 72*hour), carriedBy("Lee", "ASSIGNED", 73*hour), carriedBy("Park", "PICKED_UP", 74*hour), wire("a", "DELIVERED", 75*hour),
	}
	for _, reuse := range permutations(second) {
		records := slices.Concat(first, arrivingAt(75*hour, reuse))
		want := []string{"FAILED 0-2 Kim", "DELIVERED 72-75 Park"}

		require.Equal(t, want, run(t, reportSettings(), records...).reportOfA())
		require.Equal(t, want, reportAfterRestarts(t, reportSettings(), records...))
	}
}

func TestTheCourierOfAnEarlierDelivery(t *testing.T) {
	t.Parallel()
	created, failed := carriedBy("Kim", "CREATED", hour), wire("a", "FAILED", 2*hour)
	again, assigned := wire("a", "CREATED", 72*hour), carriedBy("Lee", "ASSIGNED", 73*hour)
	for name, c := range map[string]struct {
		records []fakeRecord
		want    []string
	}{
		"a clear replaces it": {
			[]fakeRecord{created, failed, withdrawn("ASSIGNED", 73*hour), again}, []string{"FAILED 1-2 Kim"},
		},
		"a repair replaces it": {
			[]fakeRecord{created, failed, wire("a", "ASSIGNED", 73*hour), repairing("a", "Lee", 73*hour), again}, []string{"FAILED 1-2 Kim"},
		},
		"it was cleared": {
			[]fakeRecord{created, withdrawn("ASSIGNED", 1.5*hour), failed, assigned, again}, []string{"FAILED 1-2"},
		},
		"it arrives after the next one": {
			[]fakeRecord{failed, assigned, created, again}, []string{"FAILED 1-2 Kim"},
		},
		"it arrives in a duplicate": {
			[]fakeRecord{wire("a", "CREATED", hour), failed, assigned, created, again}, []string{"FAILED 1-2 Kim"},
		},
		"a late event moves the opening": {
			[]fakeRecord{created, failed, again, assigned, wire("a", "CREATED", 0)}, []string{"FAILED 0-2 Kim"},
		},
		"a late event changes the outcome": {
			[]fakeRecord{created, failed, again, assigned, wire("a", "CANCELLED", 3*hour)}, []string{"CANCELLED 1-3 Kim"},
		},
		"a late event changes the courier": {
			[]fakeRecord{created, failed, again, assigned, carriedBy("Ahn", "ASSIGNED", 1.5*hour)}, []string{"FAILED 1-2 Ahn"},
		},
		"a replacement retracts only the value": {
			[]fakeRecord{created, failed, assigned, retractingKim(wire("a", "PICKED_UP", 74*hour), hour), again}, []string{"FAILED 1-2"},
		},
		"a third delivery follows": {
			[]fakeRecord{
				created, failed, assigned, wire("a", "FAILED", 74*hour), carriedBy("Park", "ASSIGNED", 101*hour), again, wire("a", "CREATED", 100*hour),
			},
			[]string{"FAILED 1-2 Kim", "FAILED 72-74 Lee"},
		},
		"a replacement reads it again": {
			[]fakeRecord{
				carriedBy("Wrong", "CREATED", hour), failed, assigned, replacing(nil, created, failed, assigned), again,
			},
			[]string{"FAILED 1-2 Kim"},
		},
		"a replacement retracts its event": {
			[]fakeRecord{
				created, carriedBy("Wrong", "ASSIGNED", 1.5*hour), failed, assigned, replacing([]float64{1.5 * hour}, created, failed, assigned), again,
			},
			[]string{"FAILED 1-2 Kim"},
		},
		"a replacement has only a later event": {
			[]fakeRecord{created, failed, assigned, replacing(nil, carriedBy("Park", "PICKED_UP", 74*hour)), again}, []string{"FAILED 1-2 Kim"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			require.Equal(t, c.want, reportAfterRestarts(t, reportSettings(), arrivingAt(101*hour, c.records)...))
		})
	}
}

func TestARowKeepsOneCourierForEachDelivery(t *testing.T) {
	replay, apply := replayNative(t, reportSettings())
	for _, r := range []fakeRecord{
		carriedBy("Ahn", "CREATED", 0), wire("a", "FAILED", 2*hour), carriedBy("Lee", "ASSIGNED", 73*hour),
		carriedBy("Kim", "ASSIGNED", hour), carriedBy("Park", "PICKED_UP", 74*hour),
	} {
		apply(r)
	}

	require.Equal(t, `courier="Kim"`, attr.Describe(replay.Row("a").ReplacedAttributes))
}

func TestARowForgetsTheCourierOfAForgottenDelivery(t *testing.T) {
	replay, apply := replayNative(t, reportSettings())
	records := []fakeRecord{carriedBy("Kim", "CREATED", 0), wire("a", "FAILED", hour), wire("a", "CREATED", 72*hour)}
	for i := range 70 {
		records = append(records, wire("a", "ASSIGNED", 73*hour+float64(i)))
	}

	for _, r := range append(records, wire("a", "FAILED", 74*hour), carriedBy("Lee", "ASSIGNED", 100*hour)) {
		apply(r)
	}

	require.Empty(t, replay.Row("a").ReplacedAttributes)
}

func TestARowKeepsAnEarlierCourierWhenItsEndingIsRead(t *testing.T) {
	report := reportAfterRestarts(t, reportSettings(),
		wire("a", "CREATED", 0), wire("a", "DELIVERED", hour),
		carriedBy("Kim", "CREATED", 72*hour), wire("a", "FAILED", 73*hour), carriedBy("Lee", "ASSIGNED", 101*hour),
		wire("a", "PICKED_UP", 0.5*hour).arriving(101*hour), wire("a", "CREATED", 100*hour).arriving(101*hour),
	)

	require.Equal(t, []string{"DELIVERED 0-1", "FAILED 72-73 Kim"}, report)
}

func TestAnOverruledScanReplacesNoCourierOfAnEarlierDelivery(t *testing.T) {
	s := reportSettings()
	s.Lifecycle = processorstest.LifecycleOf("protect: {DELIVERED: 48h}")

	report := reportAfterRestarts(t, s, arrivingAt(172*hour, []fakeRecord{
		wire("a", "CREATED", hour), carriedBy("Kim", "DELIVERED", 2*hour), carriedBy("Depot", "DELIVERING", 30*hour),
		carriedBy("Lee", "CREATED", 172*hour), wire("a", "CREATED", 0),
	})...)

	require.Equal(t, []string{"DELIVERED 0-2 Kim"}, report)
}

func TestALateOverruledScanReplacesNoKeptCourier(t *testing.T) {
	replay, apply := replayNative(t, protectedSettings())

	for _, r := range arrivingAt(75*hour, []fakeRecord{
		carriedBy("Kim", "DELIVERED", hour), carriedBy("Park", "CREATED", 72*hour), carriedBy("Lee", "DELIVERING", 2*hour),
	}) {
		apply(r)
	}

	require.Equal(t, "Kim", protectedSettings().Deliveries(replay.Row("a"))[0].Attributes.Get("courier"))
}

// Release 0.11.0 has kept only Lee of the last two deliveries, but the summary of the second has Kim.
func TestALateEventLeavesASummaryWhoseCourierTheRowHasNotKept(t *testing.T) {
	s, at := reportSettings(), counting.NewStreamTime()
	merge := func(row *model.Row, r fakeRecord) *model.Row {
		e, err := replacement.NewCodec(s.Lifecycle).DecodeEvent(r.value)
		require.NoError(t, err)
		return s.Merge(row, &e).Row
	}
	var row *model.Row
	for _, r := range []fakeRecord{
		wire("a", "FAILED", 0), carriedBy("Kim", "CREATED", 72*hour), wire("a", "FAILED", 74*hour), carriedBy("Lee", "CREATED", 100*hour),
	} {
		row = merge(row, r)
	}
	row.ReplacedAttributes, row.SkippedEnding = "", true
	row = merge(s.Recall(row, nil), carriedBy("Park", "FAILED", 0)) // the courier of the first delivery is not that of the second

	for _, late := range []fakeRecord{wire("a", "CREATED", 71*hour), carriedBy("Ahn", "CREATED", 71*hour)} {
		require.Empty(t, new(counting.Summarizer).Summarize(s, &counting.Change{Row: row, Next: merge(row, late)}, at))
	}
}

// The scan starts a new delivery. A correction then closes that one with the time that the database has for the first.
func TestRepairingAStrayScanLeavesTheSummaryOfTheDelivery(t *testing.T) {
	t.Parallel()
	delivery := []fakeRecord{wire("a", "CREATED", 0, "region", "north", "order_id", "O-1", courierMember, "Kim"), wire("a", "DELIVERED", hour)}
	const standing = "DELIVERED 0-1 north O-1 Kim"
	scan := wire("a", "DELIVERING", 72*hour)
	repair := wire("a", "DELIVERED", 73*hour).corrected(model.CorrectionReconcile, hour)
	for name, c := range map[string]struct {
		records []fakeRecord
		want    []string
	}{
		"repaired":                   {[]fakeRecord{scan, repair}, []string{standing}},
		"the scan arrives last":      {[]fakeRecord{repair, scan.arriving(73 * hour)}, []string{standing}},
		"another scan follows":       {[]fakeRecord{scan, repair, wire("a", "DELIVERING", 74*hour)}, []string{standing}},
		"it follows the eviction":    {[]fakeRecord{scan, repair, wire("b", "CREATED", 100*hour), scan.stamped(74 * hour).arriving(100 * hour)}, []string{standing}},
		"it has the first status":    {[]fakeRecord{wire("a", "CREATED", 72*hour), repair}, []string{standing}},
		"another outcome follows":    {[]fakeRecord{scan, repair, wire("a", "RETURNED", 74*hour)}, []string{standing, "RETURNED 72-74 north O-1"}},
		"the closing is a later one": {[]fakeRecord{scan, wire("a", "DELIVERED", 73*hour).corrected(model.CorrectionReconcile, 73*hour)}, []string{standing, "DELIVERED 72-73"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			require.Equal(t, c.want, reportAfterRestarts(t, reportSettings(), slices.Concat(delivery, c.records)...))
		})
	}
}

// reread must not take such a row for the source of the last summary.
func TestARowThatRestatesAClosingIsMarked(t *testing.T) {
	replay, apply := replayNative(t, reportSettings())

	apply(wire("a", "DELIVERED", hour))
	apply(wire("a", "DELIVERING", 72*hour))
	apply(wire("a", "DELIVERED", 73*hour).corrected(model.CorrectionReconcile, hour))

	require.True(t, replay.Row("a").Withheld)
}

// The delete takes the place of the removal. Once the ending is read, the delete yields, and leaves the evicted delivery.
func TestAnEvictedDeliveryThatBecomesTheLatestAgainKeepsItsSummary(t *testing.T) {
	f := run(t, reportSettings(),
		carriedBy("Kim", "DELIVERED", 2*hour), removal("CREATED", 100*hour), deleted("", model.DeletedKey, 100*hour),
		wire("a", "ASSIGNED", hour).arriving(100*hour),
	)

	require.Equal(t, []string{"DELIVERED 1-2 Kim"}, f.reportOfA())
}

// The terminal skew orders the second closing after the new CREATED, so that closing is a real one.
func TestAClosingThatNoCorrectionHasStatedGetsItsSummary(t *testing.T) {
	s := reportSettings()
	s.TerminalSkew = time.Hour

	f := run(t, s, wire("a", "DELIVERED", 0), wire("a", "CREATED", 24.5*hour), wire("a", "DELIVERED", 24*hour).arriving(25*hour))

	require.Equal(t, []string{"DELIVERED", "DELIVERED"}, f.outcomesOfA())
}

func TestAnEarlierDeliveryKeepsItsCourierIfTheNextOneBeginsWithASkewedClosing(t *testing.T) {
	t.Parallel()
	s := reportSettings()
	s.TerminalSkew = time.Hour

	report := reportAfterRestarts(t, s, wire("a", "DELIVERED", 0), carriedBy("Kim", "DELIVERED", 48*hour), carriedBy("Lee", "CANCELLED", 54*hour))

	require.Equal(t, []string{"DELIVERED 0-0 Kim", "CANCELLED 54-54 Lee"}, report)
}
