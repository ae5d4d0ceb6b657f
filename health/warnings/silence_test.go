package warnings_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/health/comparison"
	"deliverystat/health/healthtest"
	"deliverystat/health/warnings"
	"deliverystat/model"
)

const threeDays = 3 * 24 * 60 // minutes

// minute returns the time so many minutes after noon of a Thursday.
func minute(n int) time.Time { return time.Date(2026, 12, 17, 12, n, 0, 0, time.UTC) }

// named returns the type and the source of each warning.
func named(all []model.Warning) (names []string) {
	for _, w := range all {
		names = append(names, w.Type+" "+w.Source)
	}
	return names
}

// acknowledge does what warnings acknowledge does for a type.
func acknowledge(f *warnings.Facts, kind string) {
	chosen := warnings.IncidentsOf(f, kind)
	f.Acknowledged = func(in *model.Incident) bool { return slices.Contains(chosen, *in) }
}

func readUntil(n int) func(string) time.Time { return func(string) time.Time { return minute(n) } }

// stoppedSources has an old source that stops at 12:00, a new one that stops at 12:10, and two topics that are no
// sources any more.
func stoppedSources(t *testing.T) *model.Counts {
	t.Helper()
	d := healthtest.New(t, "old", "new")
	d.Steady("", minute(-threeDays), minute(-120))
	d.Steady("retired", minute(-threeDays), minute(-120))
	d.Steady("old", minute(-threeDays), minute(0))
	d.Steady("new", minute(-300), minute(10))
	return d.Commit(minute(10))
}

func TestASourceThatStopsIsInterruptedOrSilent(t *testing.T) {
	counts := stoppedSources(t)
	cache := &warnings.Cache{}
	silent := []string{"source_silent old"}
	interrupted := []model.Interruption{{Source: "new", EventTime: minute(10)}}
	for _, c := range []struct {
		now, read        int
		warnings, unread []string
		interrupted      []model.Interruption
	}{
		{now: 24, read: 24},
		{now: 25, read: 25, warnings: silent},
		{now: 35, read: 10, unread: []string{"source_unavailable old"}},
		{now: 35, read: 30, warnings: silent},
		{now: 35, read: 35, warnings: silent, interrupted: interrupted},
		{now: 249, read: 249, warnings: silent, interrupted: interrupted},
		{now: 250, read: 250, warnings: silent},
	} {
		f := &warnings.Facts{Counts: counts, Now: minute(c.now), ReadUntil: readUntil(c.read), Cache: cache}

		require.Equal(t, c.warnings, named(warnings.Of(f)), "%+v", c)
		require.Equal(t, c.unread, named(warnings.OfUnread(f)), "%+v", c)
		require.Equal(t, c.interrupted, warnings.Interrupted(f), "%+v", c)
	}
}

func TestASilenceStatesItsAge(t *testing.T) {
	counts := stoppedSources(t)
	for now, age := range map[int]string{119: "119 minutes", 120: "2 hours", 71 * 60: "71 hours", 72 * 60: "3 days"} {
		all := warnings.Of(&warnings.Facts{Counts: counts, Now: minute(now)})

		require.Len(t, all, 1)
		require.Equal(t, minute(0), all[0].EventTime)
		require.Contains(t, all[0].Detail, "source old is "+age+" old")
	}
}

func TestEventsAreCompleteUpToTheEarliestStopThatIsNotAcknowledged(t *testing.T) {
	f := &warnings.Facts{Counts: stoppedSources(t), Now: minute(60)}

	both := warnings.CompletenessOf(f)
	require.Equal(t, minute(0), both.Until.UTC())
	require.Equal(t, minute(0), both.UntilOf("old").UTC())
	require.Equal(t, minute(10), both.UntilOf("new").UTC())
	require.Len(t, both.Gaps, 2)
	for i, from := range []int{0, 10} {
		require.Equal(t, minute(from), both.Gaps[i].From.UTC())
		require.Zero(t, both.Gaps[i].To, "any delivery may have had an event since")
	}
	require.Equal(t, minute(10), warnings.CompletenessOf(f, "old").Until.UTC(), "an unread source is not judged")

	acknowledge(f, warnings.SourceSilent)

	require.Equal(t, f.Now, warnings.CompletenessOf(f).Until)
	require.Empty(t, warnings.Of(f))
	require.Empty(t, warnings.Interrupted(f))
}

// outage returns a deployment whose source has lost its events from 12:00 to 14:00, when 40 deliveries were live. Some
// of those have had no event since. Another source is healthy.
func outage(t *testing.T, waiting int) *healthtest.Deployment {
	t.Helper()
	d := healthtest.New(t, "partner", "orders")
	d.Steady("partner", minute(-threeDays), minute(180))
	d.Steady("orders", minute(-threeDays), minute(0))
	d.Steady("orders", minute(120), minute(180))
	d.AddLive(minute(-10), waiting)
	d.AddLive(minute(150), 40-waiting)
	return d
}

func TestWhatEndsTheWarningOfAGap(t *testing.T) {
	counts := outage(t, 30).Commit(minute(180))
	compared := func(exported int, differences int64) func(*warnings.Facts) {
		result := comparison.Result{ComparedAt: minute(exported), Causes: map[string]int64{"missed_event": differences}}
		return func(f *warnings.Facts) { f.Comparison = comparison.Next(nil, &comparison.Run{Result: result}) }
	}
	backlog := func(f *warnings.Facts) {
		d := outage(t, 30)
		for n := range 120 {
			d.Send("orders", f.Now, f.Now.Sub(minute(n)), 3)
		}
		f.Counts = d.Commit(f.Now)
	}
	for name, c := range map[string]struct {
		change func(*warnings.Facts)
		ends   bool
	}{
		"the backlog":                    {backlog, true},
		"a clean comparison":             {compared(130, 0), true},
		"a comparison within the gap":    {compared(110, 0), false},
		"a comparison with a difference": {compared(130, 1), false},
		"its acknowledgment":             {func(f *warnings.Facts) { acknowledge(f, warnings.SourceGap) }, true},
		"another acknowledgment":         {func(f *warnings.Facts) { acknowledge(f, warnings.EventsLost) }, false},
		"events of most deliveries":      {func(f *warnings.Facts) { f.Counts = outage(t, 2).Commit(f.Now) }, true},
	} {
		f := &warnings.Facts{Counts: counts, Now: minute(180), Cache: &warnings.Cache{}}
		before := warnings.Of(f)
		require.Equal(t, []string{"source_gap orders"}, named(before))
		require.InDelta(t, 30, before[0].Count, 1)
		require.Contains(t, before[0].Detail, "from 2026-12-17T12:00:00Z to 2026-12-17T14:00:00Z")

		c.change(f)

		require.Equal(t, c.ends, len(warnings.Of(f)) == 0, name)
	}
}

func TestEachGapOfASourceIsJudgedByItself(t *testing.T) {
	d := outage(t, 2)
	d.Steady("partner", minute(181), minute(300))
	d.Steady("orders", minute(240), minute(300))
	f := &warnings.Facts{Counts: d.Commit(minute(300)), Now: minute(300)}

	all := warnings.Of(f)
	require.Equal(t, []string{"source_gap orders"}, named(all))
	require.Equal(t, minute(180), all[0].EventTime)

	f.ReadUntil = readUntil(100)
	require.Empty(t, warnings.Of(f), "another partition may have the events")
	require.Len(t, warnings.Incidents(f), 2, "so that their acknowledgments are kept")

	f.ReadUntil = nil
	acknowledge(f, warnings.SourceGap)
	d.AddLive(minute(-10), 30)
	f.Counts = d.Commit(f.Now)
	require.Empty(t, warnings.Of(f), "the acknowledgment covers the gap that was below the threshold")
	f.Acknowledged = nil
	require.Len(t, warnings.Of(f), 2)
}

func TestAnAcknowledgedSilenceLeavesNoWarningOfAGap(t *testing.T) {
	for _, resumed := range []int{50, 120} {
		d := healthtest.New(t)
		d.Steady("", minute(-threeDays), minute(1))
		d.AddLive(minute(-10), 30)
		f := &warnings.Facts{Counts: d.Commit(minute(1)), Now: minute(30)}
		acknowledge(f, warnings.SourceSilent)

		d.Steady("", minute(resumed), minute(180))
		f.Now = minute(180)
		f.Counts = d.Commit(f.Now)

		require.Empty(t, warnings.Of(f), resumed)
		f.Acknowledged = nil
		require.Equal(t, []string{"source_gap "}, named(warnings.Of(f)), resumed)
	}
}

func TestWhenIgnoredRecordsAreAWarning(t *testing.T) {
	const day = 24 * 60
	const silent, ignored = "source_silent orders", "events_ignored orders"
	fridayOff := model.NewCalendar(time.UTC, func(date time.Time) bool { return date.Weekday() != time.Friday })
	for name, c := range map[string]struct {
		history, now, records int
		calendar              *model.Calendar
		want                  []string
	}{
		"not silent yet":           {threeDays, 20, 3, nil, nil},
		"two records":              {threeDays, 30, 2, nil, []string{silent}},
		"three records":            {threeDays, 30, 3, nil, []string{silent, ignored}},
		"for over a day":           {threeDays, day + 1, 3, nil, []string{silent, ignored}},
		"a new source, for a day":  {60, day, 3, nil, nil},
		"a new source, for longer": {60, day + 1, 3, nil, []string{ignored}},
		"over a day off":           {60, 2*day - 1, 3, fridayOff, nil},
		"and over a working day":   {60, 2*day + 1, 3, fridayOff, []string{ignored}},
	} {
		d := healthtest.New(t, "partner", "orders")
		d.Send("partner", minute(-day), 0, 3)
		d.Steady("orders", minute(-c.history), minute(0))
		d.Commit(minute(0))
		d.Ignore("orders", minute(c.now), c.records)

		all := warnings.Of(&warnings.Facts{Counts: d.Commit(minute(c.now)), Now: minute(c.now), Calendar: c.calendar})

		require.Equal(t, c.want, named(all), name)
	}
}

func TestOnlyASilenceLeavesTheWarningOfAGap(t *testing.T) {
	d := healthtest.New(t)
	d.Steady("", minute(-threeDays-300), minute(-threeDays)) // without a history, its end is only an interruption
	d.Steady("", minute(-threeDays+60), minute(0))
	d.Steady("", minute(120), minute(180))
	d.AddLive(minute(-threeDays-10), 20)
	d.AddLive(minute(-10), 20)
	f := &warnings.Facts{Counts: d.Commit(minute(180)), Now: minute(180), Cache: &warnings.Cache{}}

	f.ReadUntil = readUntil(100)
	require.Empty(t, warnings.Of(f))
	f.ReadUntil = nil
	all := warnings.Of(f)
	require.Len(t, all, 1, "the first response that is not stale has the warning")
	require.Equal(t, minute(0), all[0].EventTime)

	f.Calendar = model.NewCalendar(time.UTC, func(date time.Time) bool { return date.Day() != f.Now.Day() })
	require.Empty(t, warnings.Of(f), "the day is now listed as a holiday")
}

func TestARejectedRecordDoesNotDateAnInterruption(t *testing.T) {
	d := healthtest.New(t)
	d.Steady("", minute(-300), minute(0))
	d.Commit(minute(0))
	d.Reject("", minute(10), model.Unreadable, 1)

	all := warnings.Interrupted(&warnings.Facts{Counts: d.Commit(minute(10)), Now: minute(40)})

	require.Equal(t, []model.Interruption{{EventTime: minute(0)}}, all)
}

func TestEachUnreadSourceIsReported(t *testing.T) {
	f := &warnings.Facts{Counts: outage(t, 30).Commit(minute(180)), Now: minute(240), ReadUntil: readUntil(100)}

	want := []string{"source_unavailable partner", "source_unavailable orders"}
	require.ElementsMatch(t, want, named(warnings.OfUnread(f)))
}

// The small source usually has an event every three minutes.
func TestOneOfSeveralSourcesIsAwaitedOnlyBrieflyDuringAnOrdinaryPause(t *testing.T) {
	for name, c := range map[string]struct {
		sources    []string
		hoursKnown int64
		now, until int
	}{
		"just after an event": {[]string{"small", "other"}, 72, 1, 0},
		"an ordinary pause":   {[]string{"small", "other"}, 72, 8, 6},
		"a long pause":        {[]string{"small", "other"}, 72, 20, 0},
		"the only source":     {[]string{"small"}, 72, 8, 0},
		"a young source":      {[]string{"small", "other"}, 1, 8, 0},
	} {
		d := healthtest.New(t, c.sources...)
		for at := -72 * 60; at <= 0; at += 3 {
			d.Send("small", minute(at), 0, 1)
		}
		counts := d.Commit(minute(0))
		counts.Topics[0].Handovers.Hours = c.hoursKnown

		got := warnings.CompletenessOf(&warnings.Facts{Counts: counts, Now: minute(c.now)})

		require.Equal(t, minute(c.until), got.UntilOf("small").UTC(), name)
	}
}
