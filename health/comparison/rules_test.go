package comparison_test

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/health/comparison"
)

func minute(n int) time.Time { return time.Date(2026, 12, 30, 8, n, 0, 0, time.UTC) }

// run has an export of a minute, in which the deliveries from first on differ.
func run(exported int, live, first, differences int64) *comparison.Run {
	r := &comparison.Run{Now: minute(exported + 1), Interval: 15 * time.Minute, Keys: map[string][]uint32{}}
	r.Result = comparison.Result{ComparedAt: minute(exported), Live: live, Causes: map[string]int64{"missed_event": differences}}
	for i := range differences {
		r.Keys["missed_event"] = append(r.Keys["missed_event"], uint32(first+i)*2654435761)
		r.Contradicted = append(r.Contradicted, fmt.Sprint("D-", first+i))
		r.ContradictedLive = append(r.ContradictedLive, comparison.LiveDelivery{ID: r.Contradicted[i], Status: "CREATED"})
	}
	return r
}

func refused(exported int) *comparison.Run {
	r := run(exported, 0, 0, 0)
	r.Refused = "the times differ"
	return r
}

func after(runs ...*comparison.Run) (r *comparison.Record) {
	for _, next := range runs {
		r = comparison.Next(r, next)
	}
	return r
}

func TestWhenTheWarningHolds(t *testing.T) {
	for name, c := range map[string]struct {
		runs []*comparison.Run
		want bool
	}{
		"one run":                              {[]*comparison.Run{run(0, 100, 0, 50)}, false},
		"one export twice":                     {[]*comparison.Run{run(0, 100, 0, 50), run(0, 100, 0, 50)}, false},
		"an older export":                      {[]*comparison.Run{run(15, 100, 0, 50), run(0, 100, 0, 50)}, false},
		"two repeated":                         {[]*comparison.Run{run(0, 100, 0, 2), run(15, 100, 0, 9)}, false},
		"three repeated":                       {[]*comparison.Run{run(0, 100, 0, 3), run(15, 100, 0, 3)}, true},
		"less than 0.1% repeated":              {[]*comparison.Run{run(0, 50_000, 0, 49), run(15, 50_000, 0, 49)}, false},
		"0.1% repeated":                        {[]*comparison.Run{run(0, 50_000, 0, 50), run(15, 50_000, 0, 50)}, true},
		"more repeated than the record keeps":  {[]*comparison.Run{run(0, 2_000_000, 0, 5000), run(15, 2_000_000, 0, 5000)}, true},
		"other deliveries each time":           {[]*comparison.Run{run(0, 1000, 0, 49), run(15, 1000, 100, 49)}, false},
		"5% each time":                         {[]*comparison.Run{run(0, 1000, 0, 50), run(15, 1000, 100, 50)}, true},
		"a large share of few deliveries":      {[]*comparison.Run{run(0, 20, 0, 9), run(15, 20, 100, 9)}, false},
		"a clean run in between":               {[]*comparison.Run{run(0, 100, 0, 5), run(15, 100, 0, 0), run(30, 100, 0, 5)}, false},
		"then a run below the threshold":       {[]*comparison.Run{run(0, 100, 0, 5), run(15, 100, 0, 5), run(30, 100, 0, 2)}, false},
		"then the same export after a repair":  {[]*comparison.Run{run(0, 100, 0, 5), run(15, 100, 0, 5), run(15, 100, 0, 0)}, false},
		"then a refusal":                       {[]*comparison.Run{run(0, 100, 0, 5), run(15, 100, 0, 5), refused(30)}, true},
		"two refusals":                         {[]*comparison.Run{refused(0), refused(15)}, true},
		"two refusals of one export":           {[]*comparison.Run{refused(0), refused(0)}, false},
		"two refusals with a run between them": {[]*comparison.Run{refused(0), run(15, 100, 0, 0), refused(30)}, false},
	} {
		require.Equal(t, c.want, after(c.runs...).Warning != nil, name)
	}
}

func TestTheWarningEndsWhenItsDifferencesHaveEnded(t *testing.T) {
	for name, c := range map[string]struct {
		first, differences, repaired int64 // the deliveries below 20 have differed before
		suspect, wantWarning         bool
	}{
		"one lasts, and three are new": {first: 19, differences: 4, repaired: 19},
		"somebody else has ended them": {first: 19, differences: 4},
		"all have ended":               {first: 20, differences: 19},
		"as many are new":              {first: 20, differences: 20, wantWarning: true},
		"three last":                   {first: 17, differences: 4, repaired: 17, wantWarning: true},
		"corrections were refused":     {first: 19, differences: 4, repaired: 19, suspect: true, wantWarning: true},
		"a large share is new":         {first: 19, differences: 50, repaired: 19, wantWarning: true},
		"half of that is new":          {first: 20, differences: 25, wantWarning: true},
		"the job has ended the others": {first: 20, differences: 25, repaired: 20},
	} {
		job := run(30, 1000, c.first, c.differences)
		job.Repaired, job.Suspect = c.repaired, c.suspect
		record := after(run(0, 1000, 0, 20), run(15, 1000, 0, 20), job)
		require.Equal(t, c.wantWarning, record.Warning != nil, name)
	}
}

func TestAWrongDeliveryThatAdvancesKeepsTheWarning(t *testing.T) {
	advanced := run(30, 1000, 0, 20)
	advanced.Keys = run(30, 1000, 100, 20).Keys

	require.NotNil(t, after(run(0, 1000, 0, 20), run(15, 1000, 0, 20), advanced).Warning)
}

func TestRowsWithoutATimeKeepNoWarning(t *testing.T) {
	runs := []*comparison.Run{run(0, 1000, 0, 20), run(15, 1000, 0, 20), run(30, 1000, 20, 4)}
	for _, r := range runs {
		r.Contradicted = append([]string{"A", "B", "C"}, r.Contradicted...)
	}

	require.Nil(t, after(runs...).Warning)
}

// Each run has six differences, of which up to four have lasted.
func TestASteadyLossKeepsOneWarning(t *testing.T) {
	record := after(run(0, 1000, 0, 6), run(15, 1000, 2, 6))
	first := int64(2)
	for i, lasting := range []int64{2, 0, 3, 1, 0, 0, 0, 4, 2, 0, 1, 3} {
		first += 6 - lasting

		record = comparison.Next(record, run(30+15*i, 1000, first, 6))

		require.NotNil(t, record.Warning, "run %d", i)
		require.Equal(t, minute(16), record.Warning.Since)
	}
}

func TestARepairEndsNoWarningWithoutANewExport(t *testing.T) {
	job := run(15, 1000, 19, 4)
	job.Repaired = 19

	require.NotNil(t, after(run(0, 1000, 0, 20), run(15, 1000, 0, 20), job).Warning)
}

func TestOnlyANewExportKeepsThePromise(t *testing.T) {
	stale, quiet := run(0, 10, 0, 0), run(0, 10, 0, 0)
	stale.Now, quiet.Now, quiet.Saved = minute(31), minute(31), minute(30)
	for name, c := range map[string]struct {
		second *comparison.Run
		due    int
	}{
		"a new export":                  {run(30, 10, 0, 0), 76},
		"the same export":               {stale, 46},
		"a new file with the same rows": {quiet, 76},
		"a refusal":                     {refused(30), 46},
	} {
		r := after(run(0, 10, 0, 0), c.second)

		require.False(t, r.Overdue(minute(c.due)), name)
		require.True(t, r.Overdue(minute(c.due+1)), name)
	}
}

func TestARecordStaysSmall(t *testing.T) {
	stored, err := json.Marshal(after(run(0, 1_000_000, 0, 500_000)))

	require.NoError(t, err)
	require.Less(t, len(stored), 12_000)
}

func TestDifferencesThatGrowAfterARepairAreANewOccurrence(t *testing.T) {
	repaired := after(run(0, 5000, 0, 1000), run(15, 5000, 0, 1000), run(30, 5000, 0, 5))
	require.Equal(t, minute(16), repaired.Warning.Since)

	grown := comparison.Next(comparison.Next(repaired, run(45, 5000, 0, 900)), run(60, 5000, 0, 900))

	require.Equal(t, minute(61), grown.Warning.Since)
}

// With 10,000 live deliveries, the threshold is 10. An acknowledgment lasts while Since is unchanged.
func TestTheWarningReturnsAtTwiceTheDifferencesOfACausePlusTheThreshold(t *testing.T) {
	twoCauses := func(exported int, missed, neverSeen int64) *comparison.Run {
		r := run(exported, 10_000, 0, missed)
		r.Causes["never_seen"] = neverSeen
		r.Keys["never_seen"] = run(exported, 10_000, 5000, neverSeen).Keys["missed_event"]
		return r
	}
	for _, c := range []struct {
		missed, neverSeen int64
		since             int
	}{
		{missed: 8, neverSeen: 2, since: 16},
		{missed: 25, neverSeen: 13, since: 16},
		{missed: 26, neverSeen: 2, since: 46},
		{missed: 8, neverSeen: 14, since: 46},
	} {
		r := after(twoCauses(0, 8, 2), twoCauses(15, 8, 2),
			twoCauses(30, c.missed, c.neverSeen), twoCauses(45, c.missed, c.neverSeen))

		require.Equal(t, minute(c.since), r.Warning.Since, "%+v", c)
		require.Equal(t, c.missed+c.neverSeen, r.Differences())
	}
}

func TestAnotherReasonIsANewOccurrence(t *testing.T) {
	differing := func(exported int) *comparison.Run { return run(exported, 100, 0, 5) }

	require.Equal(t, minute(16), after(refused(0), refused(15), refused(30)).Warning.Since)
	require.Equal(t, minute(46), after(differing(0), differing(15), refused(30), refused(45)).Warning.Since)
	require.Equal(t, minute(46), after(refused(0), refused(15), differing(30), differing(45)).Warning.Since)
}

func TestALargeShareMustBeInBothRuns(t *testing.T) {
	require.NotNil(t, after(run(0, 100, 0, 10), run(15, 100, 100, 10)).Warning)
	require.Nil(t, after(run(0, 100, 0, 9), run(15, 100, 100, 50)).Warning)
	require.Nil(t, after(run(0, 100, 0, 50), run(15, 100, 100, 9)).Warning)
}

func TestAnExportIsCleanOnceAllItsDifferencesHaveEnded(t *testing.T) {
	first := run(0, 100, 1, 2)

	require.Equal(t, minute(0), after(first, run(15, 100, 3, 1)).CleanAt)
	require.Zero(t, after(first, run(0, 100, 3, 1)).CleanAt, "the same export")
	require.Zero(t, after(first, run(15, 100, 2, 2)).CleanAt, "one lasts")
	require.Zero(t, after(first, run(15, 100, 3, 10)).CleanAt, "a large share")
	require.Zero(t, after(run(0, 100_000, 1, 1001), run(15, 100_000, 2000, 1)).CleanAt, "more than the sample")
}

func TestOnlyThePreviousRunConfirmsADifference(t *testing.T) {
	first := run(0, 100, 1, 1)
	next := run(30, 100, 1, 2)
	keys := next.Keys["missed_event"]

	require.True(t, after(first).Confirms(next, keys[0], time.Time{}))
	require.False(t, after(first).Confirms(next, keys[1], time.Time{}))
	require.False(t, after(first, refused(15)).Confirms(next, keys[0], time.Time{}))
	require.False(t, after().Confirms(next, keys[0], time.Time{}))
}

func TestASmallWarningEndsOnceFourRunsHaveFoundOnlyLateEvents(t *testing.T) {
	record := after(run(0, 1000, 0, 3), run(15, 1000, 0, 3))
	for i, wantWarning := range []bool{true, true, true, false} {
		record = comparison.Next(record, run(30+15*i, 1000, int64(10+10*i), 4))

		require.Equal(t, wantWarning, record.Warning != nil, "run %d", i)
	}
}

func TestLateEventsKeepNoWarningAboutRefusals(t *testing.T) {
	require.Nil(t, after(refused(0), refused(15), run(30, 1000, 0, 4)).Warning)
}
