package comparison_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/health/comparison"
)

const (
	little = comparison.CoversLittle
	counts = comparison.CoversCounts
	times  = comparison.CoversTimes
)

func covering(exported int, coverage comparison.Coverage, differences int64) *comparison.Run {
	r := run(exported, 100, 0, differences)
	r.Coverage = coverage
	return r
}

func TestOnlyACleanExportWithTimesProvesTheTimes(t *testing.T) {
	for name, c := range map[string]struct {
		second        *comparison.Run
		clean, proved int
	}{
		"with times":      {covering(30, times, 0), 30, 30},
		"without times":   {covering(30, counts, 0), 30, 15},
		"only live rows":  {covering(30, little, 0), 30, 15},
		"one difference":  {covering(30, times, 1), 15, 15},
		"an older export": {covering(0, times, 0), 15, 15},
		"a refusal":       {refused(30), 15, 15},
	} {
		r := after(covering(15, times, 0), c.second)

		require.Equal(t, minute(c.clean), r.CleanAt, name)
		require.Equal(t, minute(c.proved), r.ProvedAt, name)
	}
}

func TestTwoCleanExportsDisproveOnlyWhatPrecedesBoth(t *testing.T) {
	for name, c := range map[string]struct {
		previous *comparison.Record
		second   *comparison.Run
		coverage comparison.Coverage
		before   time.Time
	}{
		"both have times":         {after(covering(0, times, 0)), covering(15, times, 0), times, minute(0)},
		"the first has no times":  {after(covering(0, counts, 0)), covering(15, times, 0), counts, minute(0)},
		"the second has no times": {after(covering(0, times, 0)), covering(15, counts, 0), counts, minute(0)},
		"one run":                 {second: covering(15, times, 0)},
		"one export twice":        {previous: after(covering(0, times, 0)), second: covering(0, times, 0)},
		"the first differs":       {previous: after(covering(0, times, 1)), second: covering(15, times, 0)},
		"the second differs":      {previous: after(covering(0, times, 0)), second: covering(15, times, 1)},
		"the first is refused":    {previous: after(refused(0)), second: covering(15, times, 0)},
		"the second is refused":   {previous: after(covering(0, times, 0)), second: refused(15)},
	} {
		coverage, before := comparison.Disproved(c.previous, comparison.Next(c.previous, c.second))

		require.Equal(t, c.coverage, coverage, name)
		require.Equal(t, c.before, before, name)
	}
}

func TestAJobCountsAsScheduledWhileItKeepsItsPromise(t *testing.T) {
	once := covering(15, times, 0)
	once.Interval = 0
	for name, c := range map[string]struct {
		record *comparison.Record
		now    int
		want   bool
	}{
		"never run":           {nil, 20, false},
		"enough coverage":     {after(covering(0, counts, 0)), 46, true},
		"more coverage":       {after(covering(0, times, 0)), 46, true},
		"too little coverage": {after(covering(0, little, 0)), 46, false},
		"three runs missed":   {after(covering(0, counts, 0)), 47, false},
		"retired":             {after(covering(0, times, 0), once), 20, false},
	} {
		require.Equal(t, c.want, c.record.Scheduled(counts, minute(c.now)), name)
	}
	require.False(t, after(once).Overdue(minute(10_000)), "no further run was promised")
}

func TestAStalledExportIsAsOldAsItsNewestRow(t *testing.T) {
	stalled := func(queried, newest int) *comparison.Run {
		r := run(newest, 100, 0, 0)
		r.Now, r.NewestRow = minute(queried), minute(newest)
		r.Stall = &comparison.Stall{QueriedAt: minute(queried), NewestRow: minute(newest), Lacking: 3}
		return r
	}
	unnoticed := run(15, 100, 0, 2)
	unnoticed.NewestRow = minute(5)

	r := after(unnoticed, stalled(30, 5), stalled(45, 5), stalled(60, 5))

	require.Equal(t, minute(5), r.ComparedAt)
	require.Zero(t, r.Listed(), "the stall explains the two differences")
	require.False(t, r.Overdue(minute(60)))
	require.True(t, r.Overdue(minute(62)))
	require.True(t, comparison.Next(r, stalled(75, 10)).Overdue(minute(75)), "the replica only crawls")

	recovered := comparison.Next(r, run(75, 100, 0, 0))
	require.Nil(t, recovered.Stall)
	require.False(t, recovered.Overdue(minute(77)))

	older := after(unnoticed, stalled(30, 0))
	require.Equal(t, 2, older.Listed(), "older rows refute nothing")
	require.Equal(t, minute(0), older.Stall.NewestRow)
}
