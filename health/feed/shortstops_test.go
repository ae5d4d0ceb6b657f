package feed_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/health/feed"
	"deliverystat/internal/testtier"
	"deliverystat/processors/processorstest/companytest"
)

func TestAStopOf15MinutesLeavesAGapUntilItsBacklogHasArrived(t *testing.T) {
	begin := time.Date(2026, 12, 1, 6, 0, 0, 0, time.UTC)
	for _, history := range []time.Duration{25 * time.Minute, 5 * time.Hour, 3 * day, 9 * day} {
		for _, minute := range []int{0, 2, 4, 49, 57} {
			name := fmt.Sprint(history, " and ", minute, " minutes")
			counts, stop := newTable(), begin.Add(history+time.Duration(minute)*time.Minute)
			resumed := stop.Add(15 * time.Minute)
			counts.steady(begin, stop, 0)

			counts.steady(resumed, resumed.Add(time.Minute), 0)
			gaps := feed.Gaps(counts.commit(), time.UTC, nil)
			require.Len(t, gaps, 1, name)
			require.False(t, gaps[0].Silent, "%s: it is no warning", name)
			require.WithinDuration(t, stop, gaps[0].From, 5*time.Minute, name)
			require.WithinDuration(t, resumed, gaps[0].To, 5*time.Minute, name)

			counts.backlog(stop, resumed, resumed.Add(2*time.Minute))
			require.Empty(t, feed.Gaps(counts.commit(), time.UTC, nil), name)
		}
	}
}

func TestAShortLossSoonAfterAnotherLeavesItsOwnGap(t *testing.T) {
	begin := time.Date(2026, 12, 1, 6, 0, 0, 0, time.UTC)
	for _, history := range []time.Duration{5 * time.Hour, 3 * day, 9 * day} {
		for _, minute := range []int{0, 2, 4, 49} {
			for _, first := range []time.Duration{15 * time.Minute, 2 * time.Hour} {
				name := fmt.Sprintf("after %v and %d minutes, a loss of %v", history, minute, first)
				counts, stop := newTable(), begin.Add(history+time.Duration(minute)*time.Minute)
				again := stop.Add(first + 10*time.Minute)
				resumed := again.Add(15 * time.Minute)
				counts.steady(begin, stop, 0)
				counts.steady(stop.Add(first), again, 0)

				counts.steady(resumed, resumed.Add(time.Minute), 0)

				gaps := feed.Gaps(counts.commit(), time.UTC, nil)
				require.NotEmpty(t, gaps, name)
				require.WithinDuration(t, resumed, gaps[len(gaps)-1].To, 5*time.Minute, name)
			}
		}
	}
}

func TestTheGapOfAShortStopStaysWhileTheFeedContinues(t *testing.T) {
	counts, stop := nineDays(0)
	resumed := stop.Add(15 * time.Minute)

	counts.steady(resumed, resumed.Add(day), 0)

	gaps := feed.Gaps(counts.commit(), time.UTC, nil)
	require.Len(t, gaps, 1)
	require.WithinDuration(t, stop, gaps[0].From, 5*time.Minute)
}

func TestWhichShortStopsLeaveNoGap(t *testing.T) {
	stop := time.Date(2026, 12, 10, 12, 1, 0, 0, time.UTC)
	isStopped := func(at time.Time, length time.Duration) bool { return at.After(stop) && !at.After(stop.Add(length)) }
	for name, eventsAt := range map[string]func(at time.Time) int{
		"it lacks under 25 events": func(at time.Time) int { return map[bool]int{false: 1}[isStopped(at, 15*time.Minute)] },
		"it empties one slot":      func(at time.Time) int { return map[bool]int{false: 10}[isStopped(at, 9*time.Minute)] },
		"it is the daily break":    func(at time.Time) int { return map[bool]int{false: 10}[at.Hour() == 12 && at.Minute() < 16] },
		"the feed sends batches":   func(at time.Time) int { return map[bool]int{true: 500}[at.Minute()%15 == 0] },
		"it is a quiet holiday": func(at time.Time) int {
			if at.Day() == stop.Day() {
				return map[bool]int{false: 1}[isStopped(at, 15*time.Minute)]
			}
			return 10
		},
	} {
		counts := newTable()
		for at := stop.Add(-9*day + time.Hour); at.Before(stop.Add(time.Hour)); at = at.Add(time.Minute) {
			if n := eventsAt(at); n > 0 {
				counts.send(at, 0, n)
			}
		}

		for _, gap := range feed.Gaps(counts.commit(), time.UTC, nil) {
			require.True(t, gap.To.Before(stop.Add(-5*day)), "%s: only its first days may have a gap, but %v", name, gap)
		}
	}
}

// The last events of an evening can look like a short stop, but not for long.
func TestACompanyWithoutALossKeepsNoShortGap(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for name, c := range map[string]struct {
		company func() *companytest.Company
		perDay  int
	}{
		"meals": {companytest.Meals, 800}, "shop": {companytest.Meals, 210}, "small shop": {companytest.Meals, 100}, "parcels": {companytest.Parcels, 300},
	} {
		for seed := range uint64(3) {
			company, counts := c.company(), newTable()
			start := time.Date(2026, time.November, 2, 0, 0, 0, 0, company.Zone)
			company.NewHoursFrom, company.EarlierBy = start.AddDate(0, 0, 21), 3*time.Hour
			world := company.Simulate(companytest.Options{End: start.AddDate(0, 0, 30), Days: 30, PerDay: c.perDay, Seed: seed, Repeated: 0.01, Delayed: 0.05})
			for now := start; now.Before(world.Options.End); now = now.Add(6 * time.Hour) {
				for _, r := range world.Records(now, now.Add(6*time.Hour)) {
					counts.send(r.Timestamp, r.Timestamp.Sub(r.At), 1)
				}

				for _, gap := range feed.Gaps(counts.commit(), company.Zone, nil) {
					isShort := gap.To.Sub(time.UnixMilli(gap.Began)) <= 20*time.Minute
					require.False(t, isShort && gap.To.Before(now.Add(-6*time.Hour)), "%s, seed %d: %v", name, seed, gap)
				}
			}
		}
	}
}
