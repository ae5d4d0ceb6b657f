//go:build e2e

package service_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/scenario"
)

func orderedBySequence(t *testing.T) *scenario.Backdated {
	t.Helper()
	a := scenario.NewBackdated(t)
	a.Start("--order-by=sequence")
	return a
}

func TestARatingDoesNotMoveTheClosingOfASlowClock(t *testing.T) {
	t.Parallel()
	a := orderedBySequence(t)
	a.Produce(a.ClosedByASlowClock("yesterday", 30*time.Hour)...)
	a.Produce(a.ClosedByASlowClock("today", 10*time.Hour)...)

	a.Produce(a.Step("yesterday", 5, "DELIVERED", 8*time.Hour), a.Step("today", 5, "DELIVERED", 2*time.Hour))

	closed := harness.NonZero(a.CountsAtEnd(a.Replica).Closed)
	today := harness.AwaitResponse(t, a.Replica, "deliveries/today?wait=5s&min_position="+a.End())
	require.WithinDuration(t, harness.BaseTime.Add(-10*time.Hour), gjson.GetBytes(today, "closed_at").Time(), 0)
	require.Equal(t, "on_time", gjson.GetBytes(today, "promise").String())
	require.Equal(t, map[string]int64{"DELIVERED": 1}, closed, "the closing of yesterday is before the window")
	require.Len(t, summariesOf(a)["today"], 2)
	for _, summary := range summariesOf(a)["today"] {
		require.WithinDuration(t, harness.BaseTime.Add(-10*time.Hour), summary.ClosedAt, 0)
	}
}

func TestADelayedStepWithALowerSequenceDoesNotReopenAnEvictedDelivery(t *testing.T) {
	t.Parallel()
	a := orderedBySequence(t)
	a.Produce(a.ClosedByASlowClock("D", 30*time.Hour)...)
	a.Produce(a.PassTime(time.Hour)...)
	a.AwaitEnding("D")

	a.Produce(a.Step("D", 2, "PICKED_UP", 30*time.Hour-2*time.Minute))

	require.Equal(t, map[string]int64{"DELIVERING": scenario.Partitions}, harness.NonZero(a.CountsAtEnd(a.Replica).Counts))
	closedAt := harness.BaseTime.Add(-30 * time.Hour).UTC()
	want := summaryOfTrip{"DELIVERED", "", closedAt.Add(-30 * time.Minute), closedAt}
	require.Equal(t, []summaryOfTrip{want, want}, summariesOf(a)["D"], "the step causes a summary with the same outcome and times")
	require.Empty(t, a.DeadLetters())
}

func TestAReusedIDIsCountedWhileARatingKeepsTheRowOfASlowClock(t *testing.T) {
	t.Parallel()
	a := orderedBySequence(t)
	a.Produce(a.ClosedByASlowClock("D", 30*time.Hour)...)
	a.Produce(a.Step("D", 5, "DELIVERED", 20*time.Hour))

	a.Produce(a.Step("D", 1, "CREATED", 4*time.Hour), a.Step("D", 2, "ASSIGNED", 3*time.Hour))

	require.Equal(t, map[string]int64{"ASSIGNED": 1}, harness.NonZero(a.CountsAtEnd(a.Replica).Counts))
	a.MustRun([]string{"verify"}, "--from=events")
}
