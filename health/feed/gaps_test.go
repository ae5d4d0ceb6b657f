package feed_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/health/feed"
	"deliverystat/internal/testtier"
	"deliverystat/model"
)

// steady adds ten events of an age for each minute after one time, up to another.
func (t *table) steady(from, to time.Time, age time.Duration) {
	for at := from.Add(time.Minute); !at.After(to); at = at.Add(time.Minute) {
		t.send(at, age, 10)
	}
}

// backlog sends at one time what steady would have sent.
func (t *table) backlog(from, to, sent time.Time) {
	for at := from.Add(time.Minute); !at.After(to); at = at.Add(time.Minute) {
		t.send(sent, sent.Sub(at), 10)
	}
}

func nineDays(age time.Duration) (*table, time.Time) {
	return busyFeed(func(t *table, at time.Time) { t.send(at, age, 10) })
}

func TestASilenceLeavesAGapUntilItsBacklogHasArrived(t *testing.T) {
	counts, stop := nineDays(0)
	resumed := stop.Add(6 * time.Hour)
	gaps := func() (spans [][2]time.Duration) {
		for _, g := range feed.Gaps(counts.commit(), time.UTC, nil) {
			require.True(t, g.Silent)
			spans = append(spans, [2]time.Duration{g.From.Sub(stop), g.To.Sub(stop)})
		}
		return spans
	}
	silence := counts.commit().Current

	counts.send(resumed, 0, 1)
	require.Equal(t, [][2]time.Duration{{0, 6 * time.Hour}}, gaps())
	require.Equal(t, silence, feed.Gaps(counts.commit(), time.UTC, nil)[0].Began, "so an acknowledgment of the silence covers it")

	counts.send(resumed.Add(time.Minute), 3*time.Hour, 50)
	require.Equal(t, [][2]time.Duration{{0, 6 * time.Hour}}, gaps(), "a few late phones are no backlog")

	counts.backlog(stop, stop.Add(2*time.Hour), resumed.Add(2*time.Minute))
	require.Equal(t, [][2]time.Duration{{2 * time.Hour, 6 * time.Hour}}, gaps())

	counts.backlog(stop.Add(2*time.Hour), resumed, resumed.Add(3*time.Minute))
	require.Empty(t, gaps())
}

func TestAnInterruptionInTheFirstDayLeavesAGapButIsNoSilence(t *testing.T) {
	counts, start := newTable(), time.Date(2026, 12, 1, 6, 0, 0, 0, time.UTC)
	stop, resumed := start.Add(6*time.Hour), start.Add(7*time.Hour)
	counts.steady(start, stop, 0)
	require.Equal(t, feed.Normal, feed.Judge(counts.commit(), stop.Add(24*time.Minute), nil).State)
	require.Equal(t, feed.Interrupted, feed.Judge(counts.commit(), stop.Add(25*time.Minute), nil).State)
	require.Equal(t, feed.Status{Until: time.UnixMilli(stop.UnixMilli()), Limited: true, Missing: true}, feed.Judge(counts.commit(), stop.Add(4*time.Hour), nil))

	counts.send(resumed, 0, 1)
	gaps := feed.Gaps(counts.commit(), time.UTC, nil)
	require.Len(t, gaps, 1)
	require.False(t, gaps[0].Silent)
	counts.backlog(stop, resumed, resumed)
	require.Empty(t, feed.Gaps(counts.commit(), time.UTC, nil))
}

func TestAFeedIsAwaitedOnlyAsFarAsItIsBehindItsUsualAge(t *testing.T) {
	const age = 45 * time.Minute
	young, end := newTable(), time.Date(2026, 12, 10, 0, 0, 0, 0, time.UTC)
	young.steady(end.Add(-3*time.Hour), end, age)
	old, _ := nineDays(age)
	for name, counts := range map[string]*table{"young": young, "old": old} {
		status := feed.Judge(counts.commit(), end.Add(time.Minute), nil)
		require.Equal(t, feed.Normal, status.State, name)
		require.Equal(t, end, status.Until.UTC(), name)

		counts.send(end.Add(15*time.Minute), age+10*time.Minute, 10)
		require.Equal(t, end.Add(5*time.Minute), feed.Judge(counts.commit(), end.Add(15*time.Minute), nil).Until.UTC(), name)
	}
}

func TestLatePhonesDoNotPutTheWaitAheadOfABacklog(t *testing.T) {
	counts, stop := busyFeed(func(t *table, at time.Time) {
		t.send(at, 0, 9)
		t.send(at, 3*time.Hour, 1)
	})
	now := stop.Add(2 * time.Hour)
	counts.backlog(stop, stop.Add(30*time.Minute), now)
	require.Equal(t, stop.Add(30*time.Minute), feed.Judge(counts.commit(), now, nil).Until.UTC())
}

func TestALateBatchIsSilentButNotAwaited(t *testing.T) {
	counts, night := newTable(), time.Date(2026, 12, 1, 3, 0, 0, 0, time.UTC)
	for range 9 {
		night = night.Add(day)
		counts.send(night, time.Hour, 120)
		require.False(t, feed.Judge(counts.commit(), night.Add(day/2), nil).Awaited)
	}
	status := feed.Judge(counts.commit(), night.Add(day+5*time.Hour), nil)
	require.Equal(t, feed.Silent, status.State)
	require.False(t, status.Awaited)
}

func TestOnlyAPauseWithoutABacklogCanBeNewOpeningHours(t *testing.T) {
	for withBacklog, want := range map[bool]feed.State{false: feed.Normal, true: feed.Silent} {
		counts, stop := nineDays(0)
		resumed := stop.Add(7 * time.Hour)
		if withBacklog {
			counts.backlog(stop, resumed, resumed)
		}
		counts.steady(resumed, stop.Add(day), 0)
		require.Equal(t, want, feed.Judge(counts.commit(), stop.Add(day+3*time.Hour), nil).State)
		require.Equal(t, feed.Silent, feed.Judge(counts.commit(), resumed.Add(day+2*time.Hour), nil).State, "it does not open")
	}
}

func TestAFastClockDoesNotDelayTheWarning(t *testing.T) {
	counts, stop := nineDays(0)
	counts.send(stop.Add(time.Hour), 0, 1)
	counts.recorder.NoteClock(stop)
	require.Equal(t, feed.Silent, feed.Judge(counts.commit(), stop.Add(30*time.Minute), nil).State)
}

func TestAGapNeedsAClearShareOfTheDeliveriesThatWereLive(t *testing.T) {
	from := time.Date(2026, 12, 10, 12, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		waiting, forgotten, newer, then int
		want                            bool
	}{
		"all":                       {waiting: 40, newer: 1, then: 40, want: true},
		"a fifth of many":           {waiting: 2000, newer: 8000, then: 10_000, want: true},
		"a twentieth of many":       {waiting: 500, newer: 9500, then: 10_000},
		"two":                       {waiting: 2, newer: 3, then: 5},
		"forgotten long before":     {forgotten: 35, newer: 65, then: 100},
		"all of a quiet night":      {waiting: 60, newer: 600, then: 60, want: true},
		"a few that the night left": {waiting: 5, then: 100},
	} {
		for _, partitions := range []int{1, 12} {
			times, next := make([][]int64, partitions), 0
			for at, n := range map[time.Time]int{from.Add(-time.Minute): c.waiting, from.Add(-3 * day): c.forgotten, from.Add(3 * time.Hour): c.newer} {
				for range n {
					times[next%partitions] = append(times[next%partitions], at.UnixNano())
					next++
				}
			}
			var samples []model.LastEvents
			for p := range times {
				samples = append(samples, feed.Sample(times[p], int64(len(times[p])), int32(p), int32(partitions)))
			}
			gap := feed.Gap{From: from, Live: int64(c.then)}
			waiting, got := gap.Waiting(samples)
			require.Equal(t, c.want, got, "%s, in %d partitions", name, partitions)
			require.InDelta(t, c.waiting, waiting, 1+float64(next)/20, name)
		}
	}
}

func TestAWholeBacklogLeavesNoGapWheneverTheOutageBeginsAndEnds(t *testing.T) {
	testtier.Slow(t)
	for name, c := range map[string]struct{ age, begins, ends time.Duration }{
		"ends on the hour":              {0, 20 * time.Minute, 3 * time.Hour},
		"ends just after the hour":      {0, 20 * time.Minute, 183 * time.Minute},
		"begins just before the hour":   {0, 59 * time.Minute, 150 * time.Minute},
		"a poller that is 3 hours late": {3 * time.Hour, 20 * time.Minute, 5 * time.Hour},
	} {
		for _, withBacklog := range []bool{true, false} {
			counts, midnight := busyFeed(func(t *table, at time.Time) { t.send(at, c.age, 30) })
			resumed := midnight.Add(c.ends)
			for at := midnight.Add(time.Minute); !at.After(resumed); at = at.Add(time.Minute) {
				switch {
				case at.Sub(midnight) <= c.begins, at.Equal(resumed):
					counts.send(at, c.age, 30)
				case withBacklog:
					counts.send(resumed, resumed.Sub(at)+c.age, 30)
				}
			}
			require.Equal(t, withBacklog, len(feed.Gaps(counts.commit(), time.UTC, nil)) == 0, name)
		}
	}
}

func TestTheBacklogOfLastWeekIsNotExpectedAgain(t *testing.T) {
	const week = 7 * 24 * time.Hour
	start := time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)
	firstStop := start.Add(2*24*time.Hour + 8*time.Hour)
	firstResumed := firstStop.Add(4*time.Hour + time.Minute)
	stop := firstStop.Add(week + 4*time.Hour)
	resumed := stop.Add(2 * time.Hour)
	counts := newTable()
	counts.steady(start, firstStop, 0)
	counts.backlog(firstStop, firstResumed, firstResumed)
	counts.steady(firstResumed, stop, 0)
	counts.send(resumed, 0, 1)
	require.Len(t, feed.Gaps(counts.commit(), time.UTC, nil), 1)

	counts.backlog(stop, resumed, resumed)

	require.Empty(t, feed.Gaps(counts.commit(), time.UTC, nil))
}

func TestABacklogThatIsArrivingIsJudgedAsFarAsItHasCome(t *testing.T) {
	for skipped, want := range map[time.Duration]int{0: 0, 3 * time.Hour: 1} {
		counts, stop := nineDays(0)
		counts.backlog(stop.Add(skipped), stop.Add(skipped+30*time.Minute), stop.Add(4*time.Hour))
		require.Len(t, feed.Gaps(counts.commit(), time.UTC, nil), want, skipped)
	}
}

func TestOrdinaryLateEventsDoNotHideAShortGap(t *testing.T) {
	minute := func(t *table, at time.Time) {
		t.send(at, 0, 7)
		t.send(at, 10*time.Minute, 1)
	}
	counts, midnight := busyFeed(minute)
	for m := 1; m < 180; m++ {
		if m < 50 || m > 80 {
			minute(counts, midnight.Add(time.Duration(m)*time.Minute))
		}
	}
	require.Len(t, feed.Gaps(counts.commit(), time.UTC, nil), 1)
}

func TestALateBatchLeavesNoGap(t *testing.T) {
	counts, night := newTable(), time.Date(2026, 12, 1, 3, 0, 0, 0, time.UTC)
	for _, late := range []time.Duration{0, 0, 0, 0, 0, 0, 0, 0, 0, 5 * time.Hour, 0} {
		night = night.Add(day)
		for i := range 120 {
			counts.send(night.Add(late), late+time.Duration(i+1)*12*time.Minute, 1)
		}
		require.Empty(t, feed.Gaps(counts.commit(), time.UTC, nil))
	}
}

func TestAnOutageIsNoClosingOnceItsHoursHaveHadEventsAgain(t *testing.T) {
	counts, thursday := nineDays(0)
	again := thursday.Add(4*day + 30*time.Minute)
	counts.steady(thursday.Add(3*time.Hour), again, 0)
	require.Equal(t, feed.Silent, feed.Judge(counts.commit(), again.Add(30*time.Minute), nil).State)
}

func TestABacklogThatAnOlderReleaseHasReadLeavesNoGap(t *testing.T) {
	counts, stop := nineDays(0)
	resumed := stop.Add(3 * time.Hour).UnixMilli()
	counts.recorder.Add(&model.Traffic{Hour: resumed / 3_600_000, Events: 1800, Slots: 1, Age: 1800 * 5400, Last: resumed, Newest: resumed})
	require.Empty(t, feed.Gaps(counts.commit(), time.UTC, nil))
}

func TestAGapKnowsTheLiveDeliveriesOfItsStart(t *testing.T) {
	counts, stop := nineDays(0)
	counts.recorder.NoteLive(500, stop)
	counts.recorder.NoteLive(400, stop.Add(time.Minute))
	counts.recorder.NoteLive(900, stop.Add(time.Hour))
	counts.send(stop.Add(3*time.Hour), 0, 5)

	gaps := feed.Gaps(counts.commit(), time.UTC, nil)

	require.Len(t, gaps, 1)
	require.EqualValues(t, 500, gaps[0].Live)
}

func TestTheBacklogOfAFeedWithOldEventsFillsItsGap(t *testing.T) {
	const age = 2 * time.Hour
	counts, stop := nineDays(age)
	resumed := stop.Add(4 * time.Hour)
	counts.send(resumed, age, 10)
	require.Len(t, feed.Gaps(counts.commit(), time.UTC, nil), 1)

	counts.backlog(stop.Add(-age), resumed.Add(-age), resumed)

	require.Empty(t, feed.Gaps(counts.commit(), time.UTC, nil))
}

// Release 0.5.0 has stored only the mean age of each hour.
func TestTheUsualAgeSurvivesAnUpgrade(t *testing.T) {
	const age = 45 * time.Minute
	counts, end := nineDays(age)
	counts.send(end.Add(15*time.Minute), age+10*time.Minute, 10)
	f := counts.commit()
	for i := range f.Past {
		f.Past[i].Last = 0
		f.Past[i].Newest = 0
	}

	require.Equal(t, end.Add(5*time.Minute), feed.Judge(f, end.Add(15*time.Minute), nil).Until.UTC())
}

func TestOneOldEventAfterAGapIsNotItsBacklog(t *testing.T) {
	counts, stop := nineDays(0)
	resumed := stop.Add(2 * time.Hour)
	counts.send(resumed, 0, 20)

	counts.send(resumed, 11*time.Hour, 1)

	require.Len(t, feed.Gaps(counts.commit(), time.UTC, nil), 1)
}

// All events of a poller count as late. Those from before and after a loss are still not its backlog.
func TestAShortLossOfAPollerIsAGapWhateverTheAgeOfItsEvents(t *testing.T) {
	for _, age := range []time.Duration{20 * time.Minute, 40 * time.Minute, 80 * time.Minute, 90 * time.Minute} {
		for _, begins := range []time.Duration{0, 25 * time.Minute} {
			counts, midnight := nineDays(age)
			stop := midnight.Add(begins)
			resumed := stop.Add(40 * time.Minute)
			counts.steady(midnight, stop, age)
			counts.steady(resumed, resumed.Add(time.Hour), age)

			require.Len(t, feed.Gaps(counts.commit(), time.UTC, nil), 1, "age %v, from %v", age, begins)

			counts.backlog(stop.Add(-age), resumed.Add(-age), resumed.Add(time.Hour))

			require.Empty(t, feed.Gaps(counts.commit(), time.UTC, nil), "age %v, from %v", age, begins)
		}
	}
}
