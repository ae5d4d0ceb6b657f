package feed_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/internal/health/feed"
)

func TestABacklogIsAwaitedBeyondTheUsualClosing(t *testing.T) {
	counts, closing := newTable(), time.Date(2026, 12, 16, 22, 0, 0, 0, time.UTC)
	for at := closing.Add(-9 * day); at.Before(closing.Add(-20 * time.Minute)); at = at.Add(4 * time.Minute) {
		if 8 <= at.Hour() && at.Hour() < closing.Hour() {
			counts.send(at, 0, 1)
		}
	}
	require.False(t, feed.Judge(counts.commit(), closing, nil).Awaited, "a lull")

	counts.send(closing.Add(-time.Second), 20*time.Minute, 1)

	require.True(t, feed.Judge(counts.commit(), closing, nil).Awaited, "the first event of a backlog")
}

// A gap puts the deliveries of all sources in doubt, and a night is long enough for any rate to reach 25 events.
func TestAnEarlyClosingLeavesAGapOnlyIfItLacks25Events(t *testing.T) {
	lastDay := time.Date(2026, 12, 16, 0, 0, 0, 0, time.UTC)
	const opens, closes = 8 * time.Hour, 22 * time.Hour
	for name, c := range map[string]struct {
		usualInterval, lastInterval, stopsEarlyBy time.Duration
		gap                                       bool
	}{
		"10 events":                       {4 * time.Minute, 4 * time.Minute, 40 * time.Minute, false},
		"30 events":                       {4 * time.Minute, 4 * time.Minute, 2 * time.Hour, true},
		"27 events in over an hour":       {4 * time.Minute, 3 * time.Minute, 80 * time.Minute, true},
		"40 events of a busier day":       {4 * time.Minute, time.Minute, 40 * time.Minute, true},
		"21 events, at the end of a slot": {70 * time.Second, 70 * time.Second, 25 * time.Minute, false},
	} {
		counts := newTable()
		send := func(date time.Time, until, interval time.Duration) {
			for at := opens; at < until; at += interval {
				counts.send(date.Add(at), 0, 1)
			}
		}
		for n := -9; n < 0; n++ {
			send(lastDay.AddDate(0, 0, n), closes, c.usualInterval)
		}
		send(lastDay, closes-c.stopsEarlyBy, c.lastInterval)

		atNight := feed.Judge(counts.commit(), lastDay.Add(day+3*time.Hour), nil)
		send(lastDay.Add(day), opens+time.Hour, c.usualInterval)
		gaps := slices.DeleteFunc(feed.Gaps(counts.commit(), time.UTC, nil), func(g feed.Gap) bool { return g.Repeats })

		require.Equal(t, c.gap, atNight.Missing, name)
		require.Equal(t, c.gap, len(gaps) > 0, name)
	}
}

// The last orders of a day are still delivered after the closing, so most slots of that hour have an event.
func TestTheRateOfTheDayDoesNotApplyToAThinLastHour(t *testing.T) {
	lastDay := time.Date(2026, 12, 16, 0, 0, 0, 0, time.UTC)
	counts := newTable()
	for n := -9; n <= 0; n++ {
		date := lastDay.AddDate(0, 0, n)
		for at := 8 * time.Hour; at < 21*time.Hour; at += time.Minute {
			counts.send(date.Add(at), 0, 1)
		}
		for at := 21 * time.Hour; at < 22*time.Hour && n < 0; at += 5 * time.Minute {
			counts.send(date.Add(at), 0, 1)
		}
	}

	atNight := feed.Judge(counts.commit(), lastDay.Add(day+3*time.Hour), nil)

	require.False(t, atNight.Missing, "only 12 usual events are missing")
}

// A source that is busy on a holiday is open on that day, so its usual closing applies.
func TestAnEarlyClosingOnABusyHolidayLeavesAGapOnlyIfItLacks25Events(t *testing.T) {
	holiday := time.Date(2026, 12, 16, 0, 0, 0, 0, time.UTC)
	calendar := codecs.NewCalendar(time.UTC, func(date time.Time) bool { return !date.Equal(holiday) })
	for stopsEarlyBy, missing := range map[time.Duration]bool{40 * time.Minute: false, 2 * time.Hour: true} {
		counts, stop := newTable(), holiday.Add(22*time.Hour-stopsEarlyBy)
		for at := holiday.Add(-9 * day); at.Before(stop); at = at.Add(4 * time.Minute) {
			if 8 <= at.Hour() && at.Hour() < 22 {
				counts.send(at, 0, 1)
			}
		}

		atNight := feed.Judge(counts.commit(), holiday.Add(day+3*time.Hour), calendar)

		require.Equal(t, missing, atNight.Missing, "%v early", stopsEarlyBy)
	}
}
