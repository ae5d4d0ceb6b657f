package feed_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/health/feed"
	"deliverystat/model"
)

func TestAFeedWithoutAPastIsAwaitedUntilItsBacklogHasEnded(t *testing.T) {
	counts, start := newTable(), time.Date(2026, 12, 1, 6, 0, 0, 0, time.UTC)
	stop := start.Add(6 * time.Hour)
	resumed := stop.Add(2 * time.Hour)
	counts.steady(start, stop, 0)

	for elapsed := time.Minute; elapsed < 39*time.Minute; elapsed += time.Minute {
		now, newest := resumed.Add(elapsed), stop.Add(4*elapsed)
		counts.send(now, now.Sub(newest), 40)
		status := feed.Judge(counts.commit(), now, nil)
		require.True(t, status.Awaited, elapsed)
		require.Equal(t, newest, status.Until.UTC())
	}
}

func TestANightlyBatchIsNotExpectedAfterAHoliday(t *testing.T) {
	counts, night := newTable(), time.Date(2026, 12, 1, 2, 0, 0, 0, time.UTC)
	for range 9 {
		night = night.Add(day)
		counts.send(night, 12*time.Hour, 120)
	}
	holiday := model.NewCalendar(time.UTC, func(date time.Time) bool { return !date.Equal(night.Truncate(day)) })

	require.True(t, silent(counts.commit(), night.Add(day+6*time.Hour), nil))
	require.False(t, silent(counts.commit(), night.Add(day+6*time.Hour), holiday))
	require.True(t, silent(counts.commit(), night.Add(2*day+6*time.Hour), holiday))
}

func TestAnOutageWithABacklogDoesNotHideTheOneAWeekLater(t *testing.T) {
	counts, start := newTable(), time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)
	first := start.Add(3*day + 12*time.Hour)
	resumed, second := first.Add(3*time.Hour), first.Add(7*day)
	counts.steady(start, first, 0)
	counts.backlog(first, resumed, resumed)
	counts.steady(resumed, second, 0)

	status := feed.Judge(counts.commit(), second.Add(30*time.Minute), nil)
	require.Equal(t, feed.Silent, status.State)
	require.True(t, status.Awaited)
}
