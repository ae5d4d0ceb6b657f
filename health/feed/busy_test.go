package feed_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/codecs/stored"
	"deliverystat/health/feed"
	"deliverystat/health/warnings"
	"deliverystat/internal/testtier"
	"deliverystat/model"
)

// awaited reports whether the clock of the notifications waits for a feed.
func awaited(f *model.Feed, at time.Time) bool {
	return feed.Judge(f, at, nil).Awaited
}

// awaitedThroughout reports whether a feed that has stopped is awaited until it has the warning source_silent.
func awaitedThroughout(f *model.Feed, stop time.Time) bool {
	for at := stop.Add(5 * time.Minute); !silent(f, at, nil); at = at.Add(5 * time.Minute) {
		if !awaited(f, at) {
			return false
		}
	}
	return true
}

// timeToNotice returns how long after its stop a feed is interrupted or silent, to the minute.
func timeToNotice(f *model.Feed, stop time.Time) time.Duration {
	for after := time.Minute; after <= time.Hour; after += time.Minute {
		if feed.Judge(f, stop.Add(after), nil).State != feed.Normal {
			return after
		}
	}
	return timeToWarn(f, stop, nil)
}

func TestAnOutageOfABusyFeedIsAwaitedAndAnOrdinaryGapIsNot(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for _, s := range []struct {
		name    string
		day     func(w *world, d int) []cluster
		dies    func(w *world, d int) (stop, due time.Time)
		awaited float64 // the least share of the outages
		sparse  bool
	}{
		{name: "ten a minute", day: always(10, 3), dies: anyTime, awaited: 1},
		{name: "one a minute", day: always(1, 1), dies: anyTime, awaited: 1},
		{name: "one a minute, in threes", day: always(1, 3), dies: anyTime, awaited: 0.9},
		{name: "closed at night, dies at noon", day: (*world).shop, dies: atNoon, awaited: 0.9},
		{name: "one in ten minutes", day: always(0.1, 1), dies: anyTime},
		{name: "five a day", day: always(5.0/1440, 1), dies: anyTime, sparse: true},
	} {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			var outages, held, longWaits, gaps int
			var noticed, warned []time.Duration
			for seed := range *seeds {
				w, table := newWorld(seed), newTable()
				w.peaks, w.holidays = 0, nil
				var last time.Time
				for d := range 28 {
					stop, _ := s.dies(w, d)
					for _, c := range s.day(w, d) {
						if d >= 3 && last.Before(stop) && c.at.After(stop) {
							if outages++; awaitedThroughout(table.commit(), stop.In(w.start.Location())) {
								held++
							}
							noticed = append(noticed, timeToNotice(table.commit(), stop.In(w.start.Location())))
							warned = append(warned, timeToWarn(table.commit(), stop, nil))
						}
						// The alert fires if the clock has stood still for half an hour.
						for at, waited := last, 0; d >= 3 && c.at.Sub(last) > 30*time.Minute && at.Before(c.at); at = at.Add(10 * time.Minute) {
							if waited++; !awaited(table.commit(), at.In(w.start.Location())) {
								waited = 0
							} else if waited == 4 {
								longWaits++
							}
						}
						table.send(c.at, c.age, c.events)
						last = c.at
					}
				}
				gaps += len(feed.Gaps(table.commit(), w.start.Location(), nil))
			}
			months := float64(*seeds) * 25 / 30
			t.Logf("%s: %d of %d outages were awaited throughout; %.1f waits of half an hour a month without an outage", s.name, held, outages, float64(longWaits)/months)
			t.Logf("%s: half of the outages were shown within %v and 95%% within %v, and had their warning within %v and %v; %.1f gaps in the stored past without an outage",
				s.name, quantile(noticed, 0.5), quantile(noticed, 0.95), quantile(warned, 0.5), quantile(warned, 0.95), float64(gaps)/float64(*seeds))
			require.Positive(t, outages)
			require.True(t, s.awaited == 0 || quantile(noticed, 0.95) <= 30*time.Minute)
			require.GreaterOrEqual(t, float64(held)/float64(outages), s.awaited)
			require.LessOrEqual(t, float64(longWaits)/months, 1.5)
			require.True(t, !s.sparse || held+longWaits == 0)
		})
	}
}

func TestWhichFeedsHoldTheClockBack(t *testing.T) {
	t.Parallel()
	monday := time.Date(2026, 6, 1, 0, 0, 0, 0, time.UTC)
	at := func(d int, hours float64) time.Time {
		return monday.Add(time.Duration(d)*day + time.Duration(hours*float64(time.Hour)))
	}
	// shop sends an event a minute from 08:00 to 22:00, from the first Monday until a time.
	shop := func(until time.Time) *model.Feed {
		table := newTable()
		for next := monday; !next.After(until); next = next.Add(time.Minute) {
			if 8 <= next.Hour() && next.Hour() < 22 {
				table.send(next, 0, 1)
			}
		}
		return table.commit()
	}
	holiday := model.NewCalendar(time.UTC, func(date time.Time) bool { return !date.Equal(at(15, 0)) })
	for name, c := range map[string]struct {
		stops, now   time.Time
		calendar     *model.Calendar
		acknowledged bool
		holds        bool
	}{
		"half an hour of past, 19 minutes": {stops: at(0, 8.5), now: at(0, 8.5).Add(19 * time.Minute), holds: true},
		"half an hour of past, 20 minutes": {stops: at(0, 8.5), now: at(0, 8.5).Add(20 * time.Minute)},
		"first day, almost four hours":     {stops: at(0, 12), now: at(0, 15.9), holds: true},
		"first day, four hours":            {stops: at(0, 12), now: at(0, 16)},
		"second night":                     {stops: at(1, 22), now: at(1, 22.5)},
		"dies before closing":              {stops: at(14, 20.67), now: at(14, 22.5), holds: true},
		"dies before closing, at night":    {stops: at(14, 20.67), now: at(15, 1)},
		"dies on a busy holiday":           {stops: at(15, 10), now: at(15, 13), calendar: holiday, holds: true},
		"closes on a busy holiday":         {stops: at(15, 22), now: at(15, 22.5), calendar: holiday},
		"interrupted and acknowledged":     {stops: at(0, 12), now: at(0, 13), acknowledged: true},
		"busy, before the warning":         {stops: at(14, 12), now: at(14, 12.35), holds: true},
		"just before closing":              {stops: at(14, 21), now: at(14, 21.9), holds: true},
		"the last order of the night":      {stops: at(14, 22), now: at(14, 22.25)},
		"at night":                         {stops: at(14, 22), now: at(15, 3)},
		"does not open":                    {stops: at(14, 22), now: at(15, 8.1), holds: true},
		"does not open on a holiday":       {stops: at(14, 22), now: at(15, 12), calendar: holiday},
		"silent, at night":                 {stops: at(14, 12), now: at(15, 3), holds: true},
		"silent, acknowledged, and busy":   {stops: at(14, 12), now: at(14, 15), acknowledged: true},
	} {
		counts := &model.Counts{Sources: []string{"orders"}, Topics: []model.TopicLedger{
			{Feed: *shop(at(0, 9))}, // the input is no feed if there are sources
			{Source: "orders", Feed: *shop(c.stops)},
		}}
		facts := &warnings.Facts{Counts: counts, Now: c.now, Calendar: c.calendar}
		if c.acknowledged {
			all := warnings.Incidents(facts)
			facts.Acknowledged = func(in *model.Incident) bool { return slices.Contains(all, *in) }
		}
		want := c.now
		if c.holds {
			want = time.UnixMilli(counts.Topics[1].Feed.Newest)
		}
		require.WithinDuration(t, want, warnings.CompletenessOf(facts).Until, 0, name)
	}
}

func TestARejectedRecordDoesNotEndAnOutage(t *testing.T) {
	t.Parallel()
	table, stop := newTable(), time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)
	for at := stop.Add(-9 * day); !at.After(stop); at = at.Add(time.Minute) {
		table.send(at, 0, 1)
	}
	now := stop.Add(40 * time.Minute)
	completeUntil := func() time.Time {
		stored, err := stored.ReadCountsCheckpointRow(stored.AppendCountsCheckpointRow(nil, &model.CountsCheckpointRow{Topics: []model.TopicLedger{{Feed: *table.commit()}}}))
		require.NoError(t, err)
		stored.Topics[0].Feed.Past = table.past
		return warnings.CompletenessOf(&warnings.Facts{Counts: &model.Counts{Topics: stored.Topics}, Now: now}).Until.UTC()
	}
	rejected := model.Traffic{Hour: now.Unix() / 3600}
	feed.Count(&rejected, now.UnixMilli(), &input.Decoded{}, false)
	table.recorder.Add(&rejected)
	require.Equal(t, stop, completeUntil())
	table.send(now, 30*time.Minute, 1) // the backlog begins
	require.Equal(t, stop.Add(10*time.Minute), completeUntil())
}
