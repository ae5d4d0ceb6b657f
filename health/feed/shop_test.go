package feed_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/health/feed"
)

// openUntil returns a feed that has opened at 08:00 on each day since 1 December, a Tuesday. It has closed at 22:00
// on so many days, and then at the given hours. It sends five events at an interval.
func openUntil(every time.Duration, days int, closings ...int) *table {
	counts := newTable()
	for d, closing := range append(slices.Repeat([]int{22}, days), closings...) {
		for at := hourOfDecember(24*d + 8); !at.After(hourOfDecember(24*d + closing)); at = at.Add(every) {
			counts.send(at, 0, 5)
		}
	}
	return counts
}

func TestHowTheStopOfAShopIsJudged(t *testing.T) {
	const busy, sparse, minute, hour = 5 * time.Minute, 20 * time.Minute, time.Minute, time.Hour
	type statuses = map[time.Duration]feed.Status
	closed := feed.Status{}
	awaited := feed.Status{Awaited: true}
	interrupted := feed.Status{State: feed.Interrupted, Awaited: true, Missing: true}
	silent := feed.Status{State: feed.Silent, Awaited: true, Missing: true}
	for name, c := range map[string]struct {
		counts *table
		after  statuses // the last event
	}{
		"dies at noon": {
			openUntil(busy, 8, 12), statuses{24 * minute: awaited, 25 * minute: silent, 14 * hour: silent},
		},
		"dies an hour after the opening": {
			openUntil(busy, 8, 9),
			statuses{24 * minute: awaited, 25 * minute: interrupted, 85 * minute: interrupted, 90 * minute: silent},
		},
		"does not open": {
			openUntil(busy, 8),
			statuses{
				30 * minute: closed, 9*hour + 30*minute: closed,
				10*hour + 10*minute: {Awaited: true, Lull: true}, 10*hour + 20*minute: awaited,
				10*hour + 30*minute: interrupted, 11*hour + 30*minute: silent,
			},
		},
		"closes an hour early": {
			openUntil(busy, 8, 21),
			statuses{
				30 * minute: interrupted,
				3 * hour:    {State: feed.Interrupted, Awaited: true, Limited: true, Missing: true},
				4 * hour:    {Limited: true, Missing: true},
			},
		},
		"a sparse one dies at noon": {
			openUntil(sparse, 8, 12),
			statuses{minute: closed, 350 * minute: closed, 6 * hour: {State: feed.Silent, Missing: true}},
		},
		"stops after its first events": {
			openUntil(busy, 0, 8),
			statuses{19 * minute: {Awaited: true, Limited: true}, 20 * minute: {Limited: true}},
		},
	} {
		f := c.counts.commit()
		for elapsed, want := range c.after {
			want.Until = time.UnixMilli(f.Last)

			got := feed.Judge(f, want.Until.Add(elapsed).UTC(), nil)

			require.Equal(t, want, got, "%s, after %v", name, elapsed)
		}
	}
}

func TestNewOpeningHoursWarnOnce(t *testing.T) {
	for name, c := range map[string]struct {
		closings []int // from a Monday
		want     feed.State
	}{
		"the first evening":  {[]int{16}, feed.Silent},
		"the second evening": {[]int{16, 16}, feed.Normal},
		"an hour later":      {[]int{16, 17}, feed.Normal},
		"two hours later":    {[]int{16, 18}, feed.Silent},
		"a week later":       {[]int{16, 22, 22, 22, 22, 22, 22, 17}, feed.Normal},
		"hours earlier":      {[]int{16, 12}, feed.Silent},
	} {
		f := openUntil(5*time.Minute, 20, c.closings...).commit()

		status := feed.Judge(f, time.UnixMilli(f.Last).Add(2*time.Hour).UTC(), nil)

		require.Equal(t, c.want, status.State, name)
		require.Equal(t, c.want == feed.Silent, status.Awaited, name)
	}
}

func TestTheProcessorsConfirmASilenceOnce(t *testing.T) {
	counts := openUntil(5*time.Minute, 3, 12)
	stop := hourOfDecember(3*24 + 12)
	confirms := func(after time.Duration) bool { return counts.recorder.ConfirmSilence(stop.Add(after)) }

	require.False(t, confirms(30*time.Minute), "it may still be read")
	require.False(t, confirms(30*time.Minute+59*time.Second))
	require.True(t, confirms(31*time.Minute))
	require.False(t, confirms(40*time.Minute))
	require.Equal(t, stop.Add(31*time.Minute).UnixMilli(), counts.commit().SilentAt)

	counts.steady(stop.Add(time.Hour), stop.Add(10*time.Hour), 0)
	require.Zero(t, counts.commit().SilentAt)
	require.False(t, confirms(12*time.Hour))
	require.False(t, confirms(13*time.Hour), "the night is no silence")
}
