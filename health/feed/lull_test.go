package feed_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/health/feed"
	"deliverystat/health/warnings"
	"deliverystat/model"
)

func TestAPauseIsALullUntilItLacks25Events(t *testing.T) {
	stop := time.Date(2026, 12, 16, 11, 59, 59, 0, time.UTC)
	for name, c := range map[string]struct {
		history, interval, pause time.Duration
		outage, lull             bool
	}{
		"10 events":                  {9 * day, 6 * time.Minute, 60 * time.Minute, false, true},
		"20 events":                  {9 * day, 6 * time.Minute, 120 * time.Minute, false, true},
		"28 events":                  {9 * day, 6 * time.Minute, 168 * time.Minute, true, false},
		"10 events on the first day": {5 * time.Hour, 6 * time.Minute, 60 * time.Minute, false, false},
		"28 events on the first day": {5 * time.Hour, 6 * time.Minute, 168 * time.Minute, true, false},
		"a busy feed":                {9 * day, time.Minute, 26 * time.Minute, true, false},
		"a busy feed, briefly":       {9 * day, time.Minute, 10 * time.Minute, false, false},
	} {
		counts, resumed := newTable(), stop.Add(c.pause)
		for at := stop.Add(-c.history); !at.After(stop); at = at.Add(c.interval) {
			counts.send(at, 0, 1)
		}

		status := feed.Judge(counts.commit(), resumed, nil)
		counts.send(resumed, 0, 1)

		require.True(t, status.Awaited, name)
		require.Equal(t, c.lull, status.Lull, name)
		require.Equal(t, c.outage, status.State != feed.Normal, name)
		require.Equal(t, c.outage, len(feed.Gaps(counts.commit(), time.UTC, nil)) > 0, name)
	}
}

// Without a baseline, only the rate before the outage shows that the rest of a backlog is more than a lull.
func TestTheRestOfABacklogIsMissingOnTheFirstDay(t *testing.T) {
	counts, outage := newTable(), time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)
	counts.steady(outage.Add(-5*time.Hour), outage, 0)
	resumed := outage.Add(3*time.Hour + 30*time.Minute)
	counts.backlog(outage, outage.Add(3*time.Hour), resumed)

	status := feed.Judge(counts.commit(), resumed, nil)

	require.Equal(t, outage.Add(3*time.Hour), status.Until.UTC())
	require.True(t, status.Missing)
	require.Equal(t, feed.Interrupted, status.State)
}

// The first evening may have been an outage too, so it must not silence the alert of the second.
func TestABusyFeedThatStopsOnTwoEveningsAlertsOnBoth(t *testing.T) {
	counts, closing := newTable(), time.Date(2026, 12, 15, 20, 0, 0, 0, time.UTC)
	for n := range 16 { // the shop usually closes at 21:30
		evening := closing.AddDate(0, 0, n-15)
		counts.steady(evening.Add(-10*time.Hour), evening, 0)
		if evening.Before(closing) {
			counts.steady(evening, evening.Add(90*time.Minute), 0)
		}
	}
	first := feed.Judge(counts.commit(), closing.Add(30*time.Minute), nil)
	for n := range 5 {
		counts.send(closing.Add(time.Duration(n+1)*40*time.Minute), 0, 1)
	}
	counts.steady(closing.Add(14*time.Hour), closing.Add(day), 0)

	second := feed.Judge(counts.commit(), closing.Add(day+30*time.Minute), nil)

	require.Equal(t, feed.Interrupted, first.State)
	require.False(t, first.Lull)
	require.Equal(t, feed.Interrupted, second.State)
	require.False(t, second.Lull)
}

func TestTheWaitEndsAtTheUsualClosingUnlessManyEventsAreDue(t *testing.T) {
	closing := time.Date(2026, 12, 16, 22, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		interval, stopsEarlyBy, afterClosing time.Duration
		awaited                              bool
	}{
		"a lull before the closing":  {4 * time.Minute, 20 * time.Minute, -5 * time.Minute, true},
		"a lull at the closing":      {4 * time.Minute, 20 * time.Minute, 0, false},
		"an outage of a small feed":  {4 * time.Minute, 40 * time.Minute, 0, true},
		"the closing of a busy feed": {time.Minute, 0, 0, false},
		"an outage of a busy feed":   {time.Minute, 20 * time.Minute, 0, true},
	} {
		counts := newTable()
		for at := closing.Add(-9 * day); at.Before(closing.Add(-c.stopsEarlyBy)); at = at.Add(c.interval) {
			if 8 <= at.Hour() && at.Hour() < closing.Hour() {
				counts.send(at, 0, 1)
			}
		}

		status := feed.Judge(counts.commit(), closing.Add(c.afterClosing), nil)

		require.Equal(t, c.awaited, status.Awaited, name)
	}
}

// The second early closing may be an outage, so either the wait or the doubt must cover the whole pause.
func TestASecondEarlyClosingIsAwaitedFor25MinutesWithoutAnAlert(t *testing.T) {
	for _, interval := range []time.Duration{time.Minute, 6 * time.Minute} {
		counts, closing := newTable(), time.Date(2026, 12, 16, 16, 0, 0, 0, time.UTC)
		for at := closing.Add(-16 * day); at.Before(closing); at = at.Add(interval) {
			closedEarly := at.Day() == closing.Day()-1 && at.Hour() >= closing.Hour()
			if 8 <= at.Hour() && at.Hour() < 22 && !closedEarly {
				counts.send(at, 0, 1)
			}
		}
		f := counts.commit()

		for pause := 20 * time.Minute; pause < 3*time.Hour; pause += 10 * time.Minute {
			isLull := pause < 25*time.Minute
			want := feed.Status{Until: time.UnixMilli(f.Last), Awaited: isLull, Lull: isLull, Missing: !isLull}

			got := feed.Judge(f, want.Until.Add(pause).UTC(), nil)

			require.Equal(t, want, got, "an event every %v, after %v", interval, pause)
		}
	}
}

func TestALullOfOneSourceDoesNotHideTheLaterOutageOfAnother(t *testing.T) {
	lullBegins := time.Date(2026, 12, 16, 16, 0, 0, 0, time.UTC)
	ledger := func(source string, interval time.Duration, last time.Time) model.TopicLedger {
		counts := newTable()
		for at := last.Add(-9 * day); !at.After(last); at = at.Add(interval) {
			counts.send(at, 0, 1)
		}
		return model.TopicLedger{Source: source, Feed: *counts.commit()}
	}
	small, busy := ledger("small", 6*time.Minute, lullBegins), ledger("busy", time.Minute, lullBegins.Add(30*time.Minute))
	for _, topics := range [][]model.TopicLedger{{small, busy}, {busy, small}} {
		counts := &model.Counts{Sources: []string{"small", "busy"}, Topics: topics}
		for after, outage := range map[time.Duration]bool{31 * time.Minute: false, time.Hour: true} {
			c := warnings.CompletenessOf(&warnings.Facts{Counts: counts, Now: lullBegins.Add(after)})

			outages := map[string]bool{}
			for _, source := range c.Sources {
				outages[source.Source] = source.Outage
			}
			require.Equal(t, map[string]bool{"small": false, "busy": outage}, outages)
			require.WithinDuration(t, lullBegins, c.Until, 0)
		}
	}
}
