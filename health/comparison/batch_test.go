package comparison_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/health/comparison"
)

func each(changes []comparison.Change, set func(*comparison.Change)) []comparison.Change {
	changes = slices.Clone(changes)
	for i := range changes {
		set(&changes[i])
	}
	return changes
}

// dated marks changes whose times the previous run has not doubted.
func dated(changes []comparison.Change) []comparison.Change {
	return each(changes, func(c *comparison.Change) { c.IsDated = true })
}

func TestOnlyTheRowsThatMayBelongToABatchWait(t *testing.T) {
	const minute, second = time.Minute, time.Second
	var (
		loss      = dated(stepsTo("DELIVERED", 80, 0, 20*minute))
		statement = stepsTo("CANCELLED", 50, -2*time.Hour+second, 0)
		script    = stepsTo("CANCELLED", 60, -2*time.Hour, 4*minute)
		later     = stepsTo("CANCELLED", 3, 0, 20*minute)
		otherOne  = stepsTo("AT_DEPOT", 1, 0, 0)
	)
	agreed := func(c *comparison.Change) { c.AgreedAt, c.Confirmed = limitNoon.Add(-15*minute), false }
	withoutStep := func(c *comparison.Change) { c.StepAt = time.Time{} }
	isNew := func(c *comparison.Change) { c.From, c.EventAt = "", time.Time{} }
	addsValues := func(c *comparison.Change) { c.LacksStart = true }
	for name, c := range map[string]struct {
		waiting, others []comparison.Change
		adjust          func(*comparison.Limit)
	}{
		"a statement within a loss": {stepsTo("CANCELLED", 10, 61*second, 0), loss, nil},
		"a statement before a loss": {stepsTo("DELIVERED", 20, -31*minute, 0), loss, nil},
		"a statement after a loss":  {stepsTo("DELIVERED", 15, 51*minute, 0), loss, nil},
		"two batches":               {slices.Concat(statement, stepsTo("AT_DEPOT", 10, 31*second, 0)), loss, nil},
		"lost steps to its status": {
			slices.Concat(loss, stepsTo("DELIVERED", 10, minute, 0)), stepsTo("AT_DEPOT", 8, second, 20*minute), rush,
		},

		"a short tail":         {slices.Concat(script, dated(stepsTo("CANCELLED", 4, -100*minute, 80*minute))), loss, nil},
		"a slow start":         {slices.Concat(script, dated(stepsTo("CANCELLED", 3, -200*minute, 80*minute))), loss, nil},
		"the last chunk":       {slices.Concat(statement, dated(stepsTo("CANCELLED", 1, -90*minute, 0))), loss, nil},
		"a chunk after a rest": {slices.Concat(statement, dated(stepsTo("CANCELLED", 2, second, 0))), loss, nil},
		"a script that rests":  {slices.Concat(script, dated(stepsTo("CANCELLED", 1, second, 0))), loss, nil},
		"a loss after a script": {
			script, each(dated(later), func(c *comparison.Change) { c.EventAt = limitNoon.Add(-time.Hour) }), nil,
		},

		"another status of a statement": {slices.Concat(statement, dated(stepsTo("AT_DEPOT", 2, -2*time.Hour+second, 0))), loss, nil},
		"another status of a script":    {slices.Concat(script, dated(stepsTo("AT_DEPOT", 3, -119*minute+second, minute))), loss, nil},
		"a loss between two statements": {
			slices.Concat(statement, stepsTo("CANCELLED", 50, -110*minute, 0)), dated(stepsTo("AT_DEPOT", 3, -115*minute, minute)), nil,
		},

		"touched rows":                    {slices.Concat(statement, later), nil, nil},
		"a touched row of another status": {slices.Concat(statement, otherOne), nil, refusedBefore},
		"a loss before the first refusal": {statement, otherOne, nil},
		"a loss that was dated":           {statement, dated(slices.Concat(later, stepsTo("AT_DEPOT", 1, second, 0))), refusedBefore},
		"new orders":                      {statement, each(slices.Concat(later, stepsTo("CREATED", 1, second, 0)), isNew), refusedBefore},
		"a loss after an agreeing export": {statement, each(later, agreed), refusedBefore},

		"a row without a time": {slices.Concat(statement, each(later, withoutStep)), loss, nil},
		"a filled column": {
			each(slices.Concat(statement, each(otherOne, withoutStep)), addsValues), dated(later), nil,
		},
	} {
		l, changes := carrier(), slices.Concat(c.waiting, c.others)
		if c.adjust != nil {
			c.adjust(l)
		}

		l.Apply(changes)

		for i, change := range changes {
			require.Equal(t, i < len(c.waiting), change.Refused, "%s: row %d", name, i)
			require.Equal(t, i < len(c.waiting), change.Batch != nil, "%s: row %d", name, i)
		}
	}
}

// Three rows with another status at the very time of their events would pass as a small share.
func TestTheRestOfAMistakeMustLookLikeALoss(t *testing.T) {
	l := carrier()
	refusedBefore(l)
	relabeled := slices.Repeat([]comparison.Change{{From: "ASSIGNED", To: "PICKED_UP", Confirmed: true}}, 3)
	changes := slices.Concat(relabeled, stepsTo("CANCELLED", 10, 0, 0))

	l.Apply(changes)

	require.True(t, changes[0].Refused)
	require.Nil(t, changes[0].Batch)
}

func TestRowsThatShowNoStepAreCountedByDay(t *testing.T) {
	for days, refused := range map[int]bool{1: true, 2: false} {
		changes := stepsTo("DELIVERED", 6, 0, 20*time.Minute)
		for i := range 189 {
			changes = append(changes, comparison.Change{From: "CREATED", EventAt: limitNoon.AddDate(0, 0, -i%days)})
		}

		carrier().Apply(changes)

		require.Equal(t, refused, changes[0].Refused, "%d days", days)
	}
}

func TestARecordDatesOnlyTheNewestRows(t *testing.T) {
	run := &comparison.Run{}
	for i := range uint32(1001) {
		run.Dated = append(run.Dated, 5000-i)
	}

	record := comparison.Next(nil, run)

	require.True(t, record.Dates(5000))
	require.True(t, record.Dates(4001))
	require.False(t, record.Dates(4000))
}
