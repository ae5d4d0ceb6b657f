package feed_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/health/feed"
	"deliverystat/internal/timeparse"
	"deliverystat/model"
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

// In each case, the compared weeks or the calendar expect under 25 further events, but more are lost.
func TestAStopBeforeTheUsualClosingMeansMissingEvents(t *testing.T) {
	berlin, date := timeparse.Zone("Europe/Berlin"), time.Date(2026, 12, 16, 0, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		date                        time.Time
		opens, closed, closes, stop time.Duration // closed applies until ten days ago
		holidays                    *model.Calendar
	}{
		"after daylight saving time": {
			date:  time.Date(2026, 10, 28, 0, 0, 0, 0, berlin),
			opens: 8 * time.Hour, closed: 22 * time.Hour, closes: 22 * time.Hour, stop: 21 * time.Hour,
		},
		"after longer opening hours": {
			date:  date,
			opens: 8 * time.Hour, closed: 18 * time.Hour, closes: 22 * time.Hour, stop: 17*time.Hour + 15*time.Minute,
		},
		"before a holiday on which the feed is open": {
			date: date, closed: day, closes: day, stop: 23*time.Hour + 15*time.Minute,
			holidays: model.NewCalendar(time.UTC, func(d time.Time) bool { return !d.Equal(date.Add(day)) }),
		},
	} {
		counts := newTable()
		send := func(days int, from, until time.Duration) {
			for at := from; at < until; at += 2 * time.Minute {
				counts.send(time.Date(2026, c.date.Month(), c.date.Day()+days, 0, int(at.Minutes()), 0, 0, c.date.Location()), 0, 1)
			}
		}
		for days := -22; days < -10; days++ {
			send(days, c.opens, c.closed)
		}
		for days := -10; days < 0; days++ {
			send(days, c.opens, c.closes)
		}
		send(0, c.opens, c.stop)

		status := feed.Judge(counts.commit(), c.date.Add(c.stop+3*time.Hour), c.holidays)

		require.True(t, status.Missing, name)
	}
}
