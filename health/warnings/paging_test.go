package warnings_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/health/comparison"
	"deliverystat/health/healthtest"
	"deliverystat/health/warnings"
	"deliverystat/model"
)

func TestAGapMutesUntilItIsAcknowledgedAlsoWithoutAWarning(t *testing.T) {
	for waiting, widespread := range map[int]bool{2: false, 17: false, 23: true} {
		f := &warnings.Facts{Counts: outage(t, waiting).Commit(minute(180)), Now: minute(180)}

		all := warnings.Muting(f)

		require.Len(t, all, 1)
		require.Equal(t, widespread, all[0].Widespread(f), waiting)
		require.Regexp(t, "^notifications about deliveries without an event since 2026-12-17T14:00:00Z are not safe, "+
			"because source orders stopped at 2026-12-17T12:00:00Z .* acknowledge source_gap orders$", all[0].Warning().Detail)

		acknowledge(f, warnings.SourceGap)
		require.Empty(t, warnings.Muting(f))
		effect := warnings.EffectOfAcknowledging(f, warnings.IncidentsOf(f, warnings.SourceGap))
		require.Contains(t, effect, "raised again only after a backlog, reread, or a comparison")
		require.Empty(t, warnings.EffectOfAcknowledging(f, nil))
	}
}

func TestTheGapOfAnInterruptionCanBeAcknowledged(t *testing.T) {
	d := healthtest.New(t)
	d.Steady("", minute(-300), minute(0))
	f := &warnings.Facts{Counts: d.Commit(minute(30)), Now: minute(30)}
	require.Empty(t, warnings.Muting(f), "notifications wait")

	d.Steady("", minute(40), minute(60))
	f = &warnings.Facts{Counts: d.Commit(minute(60)), Now: minute(60)}
	require.Len(t, warnings.Muting(f), 1)

	acknowledge(f, warnings.SourceGap)
	require.Empty(t, warnings.Muting(f))
}

func TestAVerdictOfRelease070MutesOnlyFromALargeShare(t *testing.T) {
	for differences, doubts := range map[int64]int{3: 0, 49: 0, 50: 1} {
		causes := map[string]int64{"missed_event": differences}
		f := &warnings.Facts{Counts: &model.Counts{}, Now: minute(0), Comparison: &comparison.Record{
			Result: comparison.Result{Live: 1000, Causes: causes}, Warning: &comparison.Warning{Lasting: causes},
		}}

		require.Len(t, warnings.Of(f), 1)
		require.Len(t, warnings.Muting(f), doubts, differences)
	}
}

func TestTheRejectedRecordsOfAllPartitionsDecideWhatAnAcknowledgmentDoes(t *testing.T) {
	for second, want := range map[int64]string{4: "are raised again as safe", 5: "can now cause false pages"} {
		incidents := []model.Incident{
			{Cause: model.CauseKeyMismatch, Count: 6, At: minute(-9).UnixNano()},
			{Cause: model.CauseKeyMismatch, Partition: 1, Count: second, At: minute(-5).UnixNano()},
		}
		f := &warnings.Facts{Counts: &model.Counts{Incidents: incidents}, Now: minute(0)}

		require.Contains(t, warnings.EffectOfAcknowledging(f, incidents), want)
		require.Len(t, warnings.Muting(f), 1)
		require.WithinDuration(t, minute(-5), warnings.Muting(f)[0].To, time.Millisecond)
	}
}

func TestOnlyAnExportWithTimesEndsTheDoubtAboutAChangedProfile(t *testing.T) {
	for coverage, doubts := range map[comparison.Coverage]int{comparison.CoversCounts: 1, comparison.CoversTimes: 0} {
		changed := []model.Incident{{Cause: warnings.CauseProfileChanged, At: minute(0).UnixNano()}}
		run := &comparison.Run{Result: comparison.Result{ComparedAt: minute(5), Live: 900, Coverage: coverage}}
		f := &warnings.Facts{Counts: &model.Counts{Incidents: changed}, Comparison: comparison.Next(nil, run), Now: minute(9)}

		require.Len(t, warnings.Muting(f), doubts)
	}
}

func TestOneDifferenceDoesNotKeepALossAmongTheCausesThatMutePaging(t *testing.T) {
	for exported, doubts := range map[int]int{-5: 1, 5: 0} {
		lost := []model.Incident{{Cause: model.CauseRetention, Count: 40, At: minute(0).UnixNano()}}
		result := comparison.Result{ComparedAt: minute(exported), Live: 900, Causes: map[string]int64{"missed_event": 1}}
		verdict := comparison.Next(nil, &comparison.Run{Result: result, Contradicted: []string{"D-1"}})
		f := &warnings.Facts{Counts: &model.Counts{Incidents: lost}, Comparison: verdict, Now: minute(9)}

		require.Len(t, warnings.Muting(f), doubts)
	}
}

func TestAShiftConcernsAnyRowUntilItHasEnded(t *testing.T) {
	d := healthtest.New(t)
	send := func(from, to int, age time.Duration) warnings.Doubt {
		for n := from; n <= to; n++ {
			d.SendZoneless("", minute(n), age, 3)
			d.Commit(minute(n))
		}
		all := warnings.Muting(&warnings.Facts{Counts: d.Commit(minute(to)), Now: minute(to)})
		require.Len(t, all, 1)
		return all[0]
	}

	require.Zero(t, send(0, 119, -time.Hour).To)
	require.WithinDuration(t, minute(179), send(120, 200, 0).To, time.Millisecond, "the last shifted event time")
}

func TestTheFirstEveningOfNewHoursMutesOnlyWhileItHasAWarning(t *testing.T) {
	const day = 24 * 60
	for waiting, doubts := range map[int]int{30: 1, 0: 0} {
		d := healthtest.New(t)
		d.Steady("", minute(-9*day), minute(0))
		d.Steady("", minute(300), minute(day))
		d.Steady("", minute(day+300), minute(day+360))
		d.AddLive(minute(-10), waiting)
		f := &warnings.Facts{Counts: d.Commit(minute(day + 360)), Now: minute(day + 360)}

		require.Len(t, warnings.Of(f), doubts)
		require.Len(t, warnings.CompletenessOf(f).Gaps, doubts)

		acknowledge(f, warnings.SourceGap)
		require.Empty(t, warnings.CompletenessOf(f).Gaps, "the repetition is evidence")
	}
}

func TestOnlyTheRejectedRecordsOfItsOwnSourceDecideWhatAnAcknowledgmentDoes(t *testing.T) {
	d := healthtest.New(t, "orders", "partner")
	for source, records := range map[string]int{"orders": 3, "partner": 50} {
		d.Steady(source, minute(0), minute(10))
		d.Reject(source, minute(10), model.Unreadable, records)
	}
	f := &warnings.Facts{Counts: d.Commit(minute(100)), Now: minute(100)}

	effects := map[string]string{}
	for _, in := range warnings.IncidentsOf(f, warnings.EventsRefused) {
		effects[in.Source] = warnings.EffectOfAcknowledging(f, []model.Incident{in})
	}

	require.Contains(t, effects["orders"], "are raised again as safe")
	require.Contains(t, effects["partner"], "can now cause false pages")
}

func TestAnAcknowledgedStopIsADoubtUntilTheSourceResumes(t *testing.T) {
	d := healthtest.New(t, "orders")
	d.Steady("orders", minute(-72*60), minute(0))
	f := &warnings.Facts{Counts: d.Commit(minute(60)), Now: minute(60)}
	require.Empty(t, warnings.Muting(f), "notifications wait")
	effect := warnings.EffectOfAcknowledging(f, warnings.IncidentsOf(f, warnings.SourceSilent))
	require.Contains(t, effect, "not safe while it is silent")

	acknowledge(f, warnings.SourceSilent)

	require.Len(t, warnings.Muting(f), 1)
	require.Contains(t, warnings.Muting(f)[0].Warning().Detail, "the deliveries that depend on source orders are not safe")

	d.Steady("orders", minute(90), minute(100))
	f.Counts, f.Now = d.Commit(minute(100)), minute(100)
	require.Empty(t, warnings.Muting(f))
}
