package feed_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/health/feed"
	"deliverystat/health/ledger"
	"deliverystat/model"
)

// busyFeed returns nine days in which each minute has the events that send adds, and their end.
func busyFeed(send func(t *table, at time.Time)) (*table, time.Time) {
	t, at := newTable(), time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)
	for range 9 * 24 * 60 {
		at = at.Add(time.Minute)
		send(t, at)
	}
	return t, at
}

func (t *table) reject(at time.Time, n int) {
	a := model.Traffic{Hour: at.Unix() / 3600}
	for range n {
		feed.Count(&a, at.UnixMilli(), &input.Decoded{}, false)
	}
	t.recorder.Add(&a)
}

func TestNeitherOldRowsNorARejectedEventEndTheWarningOfAReplay(t *testing.T) {
	counts, end := busyFeed(func(t *table, at time.Time) {
		t.send(at, 0, 99)
		t.send(at, 200*day, 1)
	})
	now := end.Add(10 * time.Hour)
	counts.send(now, 5*time.Hour, 1000)
	counts.reject(now.Add(time.Second), 1)
	require.True(t, silent(counts.commit(), now.Add(time.Minute), nil))
}

func TestAFeedIsNotSilentWhileItsEventsAreRejected(t *testing.T) {
	counts, end := busyFeed(func(t *table, at time.Time) { t.send(at, 0, 10) })
	for at := end; at.Before(end.Add(3 * time.Hour)); at = at.Add(time.Minute) {
		counts.reject(at, 10)
		require.False(t, silent(counts.commit(), at, nil), at)
	}
}

func TestAFeedWhoseEventsAreAlwaysOldIsJudgedByItsRecords(t *testing.T) {
	for _, age := range []time.Duration{10 * time.Hour, 3 * day} {
		counts, end := busyFeed(func(t *table, at time.Time) {
			t.send(at, age, 9)
			t.reject(at, 1)
		})
		require.False(t, silent(counts.commit(), end.Add(20*time.Minute), nil), age)
		require.True(t, silent(counts.commit(), end.Add(30*time.Minute), nil), age)
	}
}

func TestTestEventsDoNotMakeAPastUsable(t *testing.T) {
	counts, live := newTable(), time.Date(2026, 12, 5, 0, 0, 0, 0, time.UTC)
	counts.send(live.Add(-3*day), 0, 5)
	counts.send(live.Add(-2*day), 0, 5)
	for at := live; at.Before(live.Add(day)); at = at.Add(time.Minute) {
		counts.send(at, 0, 1)
	}
	require.False(t, feed.Known(counts.commit()), "so the alert for new feeds stays on")
}

func TestOnlyADayOffThatWasNoneBeforeExcusesASilence(t *testing.T) {
	counts, end := busyFeed(func(t *table, at time.Time) { t.send(at, 0, 10) })
	holiday := model.NewCalendar(time.UTC, func(date time.Time) bool { return !date.Equal(end) })
	weekly := model.NewCalendar(time.UTC, func(date time.Time) bool { return date.Weekday() != end.Weekday() })
	require.False(t, silent(counts.commit(), end.Add(day), holiday))
	require.True(t, silent(counts.commit(), end.Add(day+130*time.Minute), holiday))
	require.True(t, silent(counts.commit(), end.Add(30*time.Minute), weekly))
}

func TestAYoungFeedIsComparedWithItsOnlyWorkingDay(t *testing.T) {
	counts, friday := newTable(), time.Date(2026, 12, 4, 7, 0, 0, 0, time.UTC)
	tuesday := friday.Add(3*day + 18*time.Hour)
	for at := friday; at.Before(tuesday); at = at.Add(time.Minute) {
		counts.send(at, 0, 1)
	}
	weekdays := model.NewCalendar(time.UTC, func(date time.Time) bool { return (date.Weekday()+1)%7 >= 2 })
	require.True(t, silent(counts.commit(), tuesday.Add(130*time.Minute), weekdays))
}

func TestShortenedTrafficIsRestored(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 1000 {
		var meter ledger.Meter
		want := model.Traffic{Hour: 499_000}
		for range 1 + random.IntN(4) {
			at := 499_000*time.Hour.Milliseconds() + random.Int64N(time.Hour.Milliseconds())
			e := ledger.Event{Decoded: &input.Decoded{Event: model.Event{OccurredAt: (at - random.Int64N(3)*5000) * 1e6}}, Replayed: random.IntN(5) == 0}
			if random.IntN(3) == 0 {
				e.Reason = model.Future
			}
			if meter.Event("", at, e); e.Replayed {
				want.Published++
			} else {
				feed.Count(&want, at, e.Decoded, e.Reason == "")
			}
		}
		var next ledger.Meter // a source reports to latest-delivery
		next.Add(&meter.Take()[0])
		require.Equal(t, want, feed.Of(&next.Take()[0]))
	}
}
