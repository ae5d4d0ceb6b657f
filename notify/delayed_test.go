package notify_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/health/healthtest"
	"deliverystat/health/warnings"
	"deliverystat/notify"
)

func TestTheClockWaitsForTheAgeOfTheFreshestBusySource(t *testing.T) {
	t.Parallel()
	const m = time.Minute
	type source struct{ age, every time.Duration }
	for name, c := range map[string]struct {
		orders, partner source
		behind          time.Duration
	}{
		"a sole source":            {orders: source{10 * m, m}, behind: 10 * m},
		"a current source":         {source{45 * m, m}, source{0, m}, 0},
		"two old sources":          {source{10 * m, m}, source{45 * m, m}, 10 * m},
		"a current but sparse one": {source{10 * m, m}, source{0, 60 * m}, 10 * m},
	} {
		d := healthtest.New(t, "orders", "partner")
		for topic, s := range map[string]source{"orders": c.orders, "partner": c.partner} {
			for at := noon.Add(-threeDays); s.every > 0 && !at.After(noon); at = at.Add(s.every) {
				d.Send(topic, at, s.age, 1)
			}
		}
		var f notify.Facts

		f.AddHealth(&warnings.Facts{Counts: d.Commit(noon), Now: minute(2)}, minute(2))

		require.Equal(t, noon.Add(-c.behind), f.CompleteUntil.UTC(), name)
	}
}

// D-1 arrives in time at 12:00:30, which the poll at 12:15 reports.
func TestAPolledInputNeedsNoLongerDelay(t *testing.T) {
	t.Parallel()
	const interval = 15
	w := newWorld(t)
	w.rules = rules{}
	w.promise(w.event("D-1", "PICKED_UP", 0), time.Minute)
	w.promise(w.event("late", "PICKED_UP", 0), time.Minute)
	d := healthtest.New(t)
	poll := func(at time.Time) {
		for age := range interval {
			d.Send("", at, time.Duration(age)*time.Minute, 3)
		}
	}
	for at := noon.Add(-threeDays); at.Before(noon); at = at.Add(interval * time.Minute) {
		poll(at)
	}
	for n := range interval + 1 {
		if n%interval == 0 {
			poll(minute(n))
		}
		if n == interval {
			w.event("D-1", "DELIVERED", w.now.Sub(noon)-30*time.Second)
		}
		w.follow(warnings.Facts{Counts: d.Commit(minute(n))})
		w.expect(minute(n).Sub(w.now))
	}

	w.expect(delay, "late overdue raised promise_passed")
}
