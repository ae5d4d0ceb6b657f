package feed_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/health/feed"
)

// A carrier has an event every three minutes from 08:00 to 20:00 on weekdays, and sends them at an interval.
func TestTheClockOfBatchesPassesNoUnsentEvent(t *testing.T) {
	t.Parallel()
	monday := time.Date(2026, 11, 30, 0, 0, 0, 0, time.UTC)
	for _, interval := range []time.Duration{10 * time.Minute, 15 * time.Minute, time.Hour, 4 * time.Hour, day} {
		t.Run(interval.String(), func(t *testing.T) {
			t.Parallel()
			table := newTable()
			var unsent []time.Time
			for now := monday; now.Before(monday.Add(15 * day)); now = now.Add(time.Minute) {
				if now.Sub(monday)%interval == 0 {
					for _, at := range unsent {
						table.send(now, now.Sub(at), 1)
					}
					unsent = nil
				}
				isWeekend := now.Weekday() == time.Saturday || now.Weekday() == time.Sunday
				if !isWeekend && 8 <= now.Hour() && now.Hour() < 20 && now.Minute()%3 == 1 {
					unsent = append(unsent, now)
				}
				if now.Sub(monday) < 9*day || now.Minute() != 59 {
					continue
				}

				until, found := feed.BatchesUntil(table.commit(), now, nil)

				require.True(t, found, now)
				if len(unsent) > 0 {
					require.False(t, until.After(unsent[0]), "at %v, the clock %v has passed %v", now, until, unsent[0])
					require.WithinDuration(t, unsent[0], until, time.Hour, "at %v", now)
				} else {
					require.WithinDuration(t, now, until, time.Hour, "at %v, all events have been sent", now)
				}
			}
		})
	}
}

func TestOneBacklogIsNoRhythm(t *testing.T) {
	t.Parallel()
	table, now := newTable(), time.Date(2026, 12, 10, 12, 0, 0, 0, time.UTC)
	for at := now.Add(-5 * day); at.Before(now); at = at.Add(20 * time.Minute) {
		if age := now.Sub(at); age < 2*day {
			table.send(now, age, 1)
		} else {
			table.send(at, 0, 1)
		}
	}

	_, found := feed.BatchesUntil(table.commit(), now, nil)

	require.False(t, found)
}
