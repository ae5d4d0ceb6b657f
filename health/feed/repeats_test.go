package feed_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/health/feed"
)

// repeating returns for each gap after so many days whether it repeats.
func repeating(counts *table, days int) (all []bool) {
	for _, gap := range feed.Gaps(counts.commit(), time.UTC, nil) {
		if gap.From.After(hourOfDecember(24 * days)) {
			all = append(all, gap.Repeats)
		}
	}
	return all
}

func TestWhichEarlyClosingsAreOpeningHours(t *testing.T) {
	for name, c := range map[string]struct {
		closings []int // from a Monday
		want     []bool
	}{
		"once":                      {[]int{16, 22, 12}, []bool{false}},
		"the second has not ended":  {[]int{16, 16}, []bool{false}},
		"twice":                     {[]int{16, 16, 12}, []bool{true, true}},
		"with a usual day between":  {[]int{16, 22, 16, 12}, []bool{false, false}},
		"on two Mondays":            {[]int{16, 22, 22, 22, 22, 22, 22, 16, 12}, []bool{true, true}},
		"a Friday and a Saturday":   {[]int{22, 22, 22, 22, 16, 16, 12}, []bool{false, false}},
		"a Friday and a Monday":     {[]int{22, 22, 22, 22, 16, 22, 22, 16, 12}, []bool{true, true}},
		"an outage under new hours": {[]int{16, 16, 15, 12}, []bool{true, true, false}},
	} {
		require.Equal(t, c.want, repeating(openUntil(5*time.Minute, 20, c.closings...), 20), name)
	}
	require.Equal(t, []bool{false}, repeating(openUntil(5*time.Minute, 1, 12), 0), "the first night")
	require.Equal(t, []bool{true, true}, repeating(openUntil(5*time.Minute, 2, 12), 0), "the first two nights")
}

func TestAShortPauseMustRepeatTwiceAndWithoutABacklog(t *testing.T) {
	for name, c := range map[string]struct {
		length  time.Duration
		days    []int // from a Monday
		backlog bool  // on the second day
		want    []bool
	}{
		"short, twice":       {235 * time.Minute, []int{0, 1}, false, []bool{false, false}},
		"short, three times": {time.Hour, []int{0, 1, 2}, false, []bool{true, true, true}},
		"long, twice":        {4 * time.Hour, []int{0, 1}, false, []bool{true, true}},
		"with a backlog":     {4 * time.Hour, []int{0, 1}, true, []bool{false}},
	} {
		counts, sent := nineDays(0)
		monday := sent.Add(4*day + 12*time.Hour)
		for _, d := range c.days {
			stop := monday.AddDate(0, 0, d)
			counts.steady(sent, stop, 0)
			sent = stop.Add(c.length)
			if c.backlog && d == 1 {
				counts.backlog(stop, sent, sent)
			}
		}
		counts.steady(sent, sent.Add(time.Hour), 0)

		require.Equal(t, c.want, repeating(counts, 0), name)
	}
}

func TestAStopAtEstablishedHoursHidesNoEvents(t *testing.T) {
	for name, c := range map[string]struct {
		counts  *table
		hours   int // after the stop
		missing bool
	}{
		"the second evening of new hours": {openUntil(5*time.Minute, 20, 16, 16), 2, true},
		"the third evening":               {openUntil(5*time.Minute, 20, 16, 16, 16), 2, false},
		"no opening after it":             {openUntil(5*time.Minute, 20, 16, 16, 16), 18, true},
		"the first night":                 {openUntil(5*time.Minute, 1), 5, true},
		"the second night":                {openUntil(5*time.Minute, 2), 5, false},
		"no opening on the third day":     {openUntil(5*time.Minute, 2), 11, true},
	} {
		f := c.counts.commit()

		status := feed.Judge(f, time.UnixMilli(f.Last).Add(time.Duration(c.hours)*time.Hour).UTC(), nil)

		require.Equal(t, c.missing, status.Missing, name)
	}
}

func TestTheLagIgnoresQuietHoursAndEndsWithItsCause(t *testing.T) {
	counts, end := busyFeed(func(t *table, at time.Time) {
		if at.Hour() < 6 || at.Hour() >= 22 {
			t.send(at, 3*time.Hour, 1)
		} else {
			t.send(at, 10*time.Minute, 20)
		}
	})
	lag, busy := feed.Lag(counts.commit())
	require.True(t, busy)
	require.Equal(t, 10*time.Minute, lag)

	counts.send(end.Add(time.Minute), time.Second, 1)
	lag, _ = feed.Lag(counts.commit())
	require.Equal(t, time.Second, lag)
}

func TestADayWithFewButSteadyEventsRepeatsNoPause(t *testing.T) {
	const length = 4 * time.Hour
	counts, sent := nineDays(0)
	monday := sent.Add(4*day + 12*time.Hour)
	tuesday := monday.Add(day)
	counts.steady(sent, monday, 0)
	counts.steady(monday.Add(length), tuesday, 0)
	for after := 2 * time.Minute; after <= length; after += 2 * time.Minute {
		counts.send(tuesday.Add(after), 0, 1)
	}
	counts.steady(tuesday.Add(length), tuesday.Add(length+time.Hour), 0)

	require.Equal(t, []bool{false}, repeating(counts, 0))
}

func TestTheFirstNightsOfAPollerAreOpeningHours(t *testing.T) {
	const age = 90 * time.Minute
	for name, lastOrders := range map[string]int{"steady until the closing": 10, "busier before the closing": 14} {
		counts := newTable()
		for d := range 3 {
			opens, closes := hourOfDecember(24*d+8), hourOfDecember(24*d+20)
			counts.steady(opens.Add(age), closes.Add(age), age)
			for at := closes; at.Before(closes.Add(25 * time.Minute)); at = at.Add(time.Minute) {
				counts.send(at.Add(age), age, lastOrders)
			}
		}

		require.Equal(t, []bool{true, true}, repeating(counts, 0), name)
	}
}

func TestAPartOfABacklogShowsThatARepeatedPauseIsAnOutage(t *testing.T) {
	for name, c := range map[string]struct{ age, length, resent time.Duration }{
		"a short pause of a poller": {6 * time.Minute, 55 * time.Minute, 55 * time.Minute},
		"a long pause of a poller":  {20 * time.Minute, 5 * time.Hour, 5 * time.Hour},
		"only the first minutes":    {0, 5 * time.Hour, 45 * time.Minute},
	} {
		counts, sent := nineDays(c.age)
		monday := sent.Add(4*day + 12*time.Hour)
		perMinute := int(2 * c.length / c.resent) // about a fifth of the backlog
		for d := range 3 {
			stop := monday.AddDate(0, 0, d)
			counts.steady(sent, stop, c.age)
			sent = stop.Add(c.length)
			for at := stop.Add(time.Minute); at.Before(stop.Add(c.resent)); at = at.Add(time.Minute) {
				counts.send(sent, sent.Sub(at)+c.age, perMinute)
			}
		}
		counts.steady(sent, sent.Add(2*time.Hour), c.age)

		require.Equal(t, []bool{false, false, false}, repeating(counts, 0), name)
	}
}
