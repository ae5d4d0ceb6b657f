package comparison_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/health/comparison"
)

var limitNoon = time.Date(2026, 3, 2, 12, 0, 0, 0, time.UTC)

// carrier has 900 live parcels, and has delivered four a minute for twelve hours.
func carrier() *comparison.Limit {
	l := &comparison.Limit{
		ComparedAt: limitNoon.Add(time.Hour), PreviousAt: limitNoon.Add(45 * time.Minute), Live: 900, ClosedPerDay: 2880,
	}
	for i := range l.ClosedPerDay {
		l.Pace.AddStep("DELIVERED", true, l.ComparedAt.Add(-time.Duration(i)*15*time.Second))
	}
	return l
}

// stepsTo returns n steps at equal intervals, from some time after noon.
func stepsTo(status string, n int, after, span time.Duration) (all []comparison.Change) {
	for i := range n {
		all = append(all, comparison.Change{
			From: "OUT", To: status, Closes: status == "DELIVERED" || status == "CANCELLED", Confirmed: true,
			EventAt: limitNoon.Add(-5 * time.Hour), StepAt: limitNoon.Add(after + span*time.Duration(i)/time.Duration(n)),
		})
	}
	return all
}

// rush has 70 closings a minute.
func rush(l *comparison.Limit) {
	for i := range 70 * 180 {
		l.Pace.AddStep("DELIVERED", true, limitNoon.Add(time.Duration(i)*time.Minute/70-2*time.Hour))
	}
}

func refusedBefore(l *comparison.Limit) { l.RefusedBefore = true }

// uncorrectable adds so many differences on the day of each age.
func uncorrectable(perDay int, ages ...int) func(*comparison.Limit) {
	return func(l *comparison.Limit) {
		for _, age := range ages {
			l.Uncorrectable = append(l.Uncorrectable, slices.Repeat([]time.Time{limitNoon.AddDate(0, 0, -age)}, perDay)...)
		}
	}
}

func TestTheLimitAllowsOnlyThePaceOfTheBusiness(t *testing.T) {
	const minute = time.Minute
	loss := stepsTo("DELIVERED", 80, 0, 20*minute)
	script := stepsTo("DELIVERED", 60, 0, 4*minute)
	few := stepsTo("DELIVERED", 6, 0, 0)
	var eachStatus, roundedLoss []comparison.Change
	for _, status := range []string{"A", "B", "C", "D", "E", "F"} {
		eachStatus = append(eachStatus, stepsTo(status, 9, 0, 0)...)
	}
	for i := range 20 {
		roundedLoss = append(roundedLoss, stepsTo("DELIVERED", 18, time.Duration(i)*minute, 0)...)
	}
	var everyTenSeconds []comparison.Change
	for i := range 18 {
		everyTenSeconds = append(everyTenSeconds, stepsTo("DELIVERED", 12, time.Duration(i)*10*time.Second, 0)...)
	}
	afterAnEvent := stepsTo("DELIVERED", 10, 0, 0)
	afterAnEvent[0].StepAt, afterAnEvent[0].UpdatedAt = time.Time{}, limitNoon
	realBatch := func(l *comparison.Limit) {
		for range 500 {
			l.Pace.AddStep("DELIVERED", true, limitNoon.Add(-10*minute))
		}
	}
	for name, c := range map[string]struct {
		changes []comparison.Change
		adjust  func(*comparison.Limit)
		refused bool
	}{
		"a loss":                         {loss, nil, false},
		"a loss of live steps":           {stepsTo("AT_DEPOT", 80, 0, 20*minute), nil, false},
		"a short loss among few live":    {stepsTo("DELIVERED", 22, 0, 5*minute), func(l *comparison.Limit) { l.Live = 100 }, false},
		"a tenth of the day in a rush":   {stepsTo("DELIVERED", 288, 0, 20*minute), nil, false},
		"a rush in whole minutes":        {roundedLoss, func(l *comparison.Limit) { l.Precision = minute }, false},
		"a loss after a refusal":         {loss[:30], refusedBefore, false},
		"rows written every ten seconds": {everyTenSeconds, rush, false},
		"a small statement":              {stepsTo("DELIVERED", 44, 0, 0), nil, false},
		"beside some deleted rows":       {few, uncorrectable(188, 0), false},
		"beside a week of them":          {loss, uncorrectable(188, 0, 1, 2, 3, 4, 5, 6, 7), false},

		"a statement":                    {stepsTo("DELIVERED", 45, 0, 0), nil, true},
		"a statement of many statuses":   {eachStatus, nil, true},
		"a statement and deleted rows":   {stepsTo("DELIVERED", 30, 0, 0), uncorrectable(15, 0), true},
		"the rest of a refused one":      {stepsTo("DELIVERED", 10, 0, 0), refusedBefore, true},
		"a row just after its event":     {afterAnEvent, refusedBefore, true},
		"a script":                       {script, nil, true},
		"a script among single losses":   {slices.Concat(script, stepsTo("DELIVERED", 5, 0, 25*minute)), nil, true},
		"a script after a real batch":    {script, realBatch, true},
		"a slow script of cancellations": {stepsTo("CANCELLED", 80, 0, 20*minute), nil, true},
		"another database":               {few, uncorrectable(189, 0), true},
		"the same after a weekend":       {few, uncorrectable(189, 3), true},
	} {
		l, changes := carrier(), slices.Clone(c.changes)
		if c.adjust != nil {
			c.adjust(l)
		}

		l.Apply(changes)

		for _, change := range changes {
			require.Equal(t, c.refused, change.Refused, name)
		}
	}
}

func TestRelabeledRowsCountTowardsTheLimit(t *testing.T) {
	for relabeled, refused := range map[int64]bool{0: false, 8: true} {
		l := &comparison.Limit{Live: 100, ClosedPerDay: 1000, Uncorrectable: make([]time.Time, 8), Relabeled: relabeled}
		changes := slices.Repeat([]comparison.Change{{From: "ASSIGNED", To: "PICKED_UP", Confirmed: true}}, 8)

		l.Apply(changes)

		require.Equal(t, refused, changes[0].Refused)
	}
}

func TestBeyondTheSampleAStepBeforeThePreviousExportIsConfirmed(t *testing.T) {
	recordOf := func(n int) *comparison.Record {
		run := &comparison.Run{Keys: map[string][]uint32{}}
		run.ComparedAt, run.Causes = limitNoon, map[string]int64{"missed_event": int64(n)}
		for i := range uint32(n) {
			run.Keys["missed_event"] = append(run.Keys["missed_event"], 2*i)
		}
		return comparison.Next(nil, run)
	}
	next := &comparison.Run{Result: comparison.Result{ComparedAt: limitNoon.Add(time.Hour)}}
	before, after := limitNoon.Add(-time.Minute), limitNoon.Add(time.Minute)

	require.True(t, recordOf(4500).Confirms(next, 8000, before))
	require.False(t, recordOf(4500).Confirms(next, 8000, after))
	require.False(t, recordOf(4500).Confirms(next, 8000, time.Time{}))
	require.False(t, recordOf(4500).Confirms(next, 7, before), "the sample would have listed that key")
	require.False(t, recordOf(1000).Confirms(next, 8000, before), "the sample is complete")
}

func TestADeliveryIsContradictedUntilItChanges(t *testing.T) {
	listed := comparison.LiveDelivery{ID: "a", Status: "OUT"}
	r := comparison.Next(nil, &comparison.Run{
		Result: comparison.Result{ComparedAt: limitNoon}, ContradictedLive: []comparison.LiveDelivery{listed},
	})
	before := limitNoon.Add(-time.Minute)

	require.True(t, r.Contradicts(listed, before))
	require.False(t, r.Contradicts(listed, limitNoon))
	require.False(t, r.Contradicts(comparison.LiveDelivery{ID: "a", Status: "AT_DEPOT"}, before))
	require.False(t, r.Contradicts(comparison.LiveDelivery{ID: "b", Status: "OUT"}, before))
}
