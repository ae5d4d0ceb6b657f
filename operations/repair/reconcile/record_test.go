package reconcile

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/health/comparison"
	"deliverystat/operations/repair/corrections"
)

func TestAVerdictCountsTheDifferencesThatRemain(t *testing.T) {
	r := example{
		events: "3*lost CREATED 10:00; 2*absent CREATED 10:00; 2*desk CREATED 10:00; 2*desk FAILED 12:00 by=close",
		rows:   "3*lost ASSIGNED 11:00; 4*new CREATED 11:00; 2*desk CREATED 10:00",
	}.count(t).report()
	before := r.verdict()
	for i := range r.Differences {
		d := &r.Differences[i]
		d.Corrected = slices.Contains([]string{"absent0", "desk0", "lost1", "new0", "new1", "new2", "new3"}, d.ID)
	}

	after := r.verdict()

	require.Equal(t, exampleTime(t, "20:00"), before.ComparedAt)
	require.Equal(t, map[string]int64{"missed_event": 5, "never_seen": 4}, before.Causes)
	require.Equal(t, []int64{2, 2}, []int64{before.Absent, before.LeftOut})
	require.Equal(t, map[string]int64{"missed_event": 3}, after.Causes)
	require.Equal(t, []int64{1, 1}, []int64{after.Absent, after.LeftOut})
	require.Len(t, after.Keys["missed_event"], 3)
}

func TestAVerdictHasTheLiveDeliveriesOfTheSideWithMore(t *testing.T) {
	const closed = "9*closed DELIVERED 09:00;"
	for want, x := range map[int64]example{
		5: {events: closed + "5*a CREATED 10:00", rows: closed + "2*a CREATED 10:00"},
		7: {events: closed + "5*a CREATED 10:00", rows: closed + "7*a CREATED 10:00"},
	} {
		require.Equal(t, want, x.count(t).report().verdict().Live)
	}
}

func TestADifferenceIsIntendedUntilTheDatabaseChangesTheStatus(t *testing.T) {
	const closed = "a ASSIGNED 10:00; a CANCELLED 12:00 by=close"
	const removed = "a ASSIGNED 10:00; a ASSIGNED 12:00 by=remove"
	for name, c := range map[string]struct {
		events, rows string
		leftOut      int64
	}{
		"closed by hand":            {closed, "a ASSIGNED 10:00", 1},
		"after a lost step":         {closed, "a PICKED_UP 11:00", 1},
		"the status was repeated":   {closed, "a ASSIGNED 13:00", 1},
		"perhaps delivered before":  {closed, "a DELIVERED updated_at=13:00", 1},
		"delivered since":           {closed, "a DELIVERED 13:00", 0},
		"removed by hand":           {removed, "a ASSIGNED 10:00", 1},
		"removed, and moved since":  {removed, "a PICKED_UP 13:00", 0},
		"abandoned":                 {"a CREATED 10:00-7d", "a CREATED updated_at=13:00", 0},
		"abandoned in any case":     {"a CREATED 10:00-7d", "a ASSIGNED 11:00-7d", 0},
		"abandoned and forgotten":   {"", "a CREATED 10:00-50d", 1},
		"abandoned for a lost step": {"a CREATED 10:00-7d", "a ASSIGNED 13:00", 0},
		"old, but scheduled":        {"", "a CREATED 10:00-9d starts_at=22:00", 0},
	} {
		verdict := example{events: c.events, rows: c.rows}.count(t).report().verdict()

		require.Equal(t, c.leftOut, verdict.LeftOut, name)
		require.Equal(t, 1-c.leftOut, verdict.Differences(), name)
	}
}

func TestADifferenceLastsOnlyIfTheDeliveryDiffersInTheSameWay(t *testing.T) {
	lostStep := example{events: "3*a CREATED 10:00", rows: "3*a ASSIGNED 11:00"}
	for name, c := range map[string]struct {
		first, second example
		warns         bool
	}{
		"the same":         {lostStep, lostStep, true},
		"other deliveries": {lostStep, example{events: "3*b CREATED 10:00", rows: "3*b ASSIGNED 11:00"}, false},
		"another step":     {lostStep, example{events: "3*a ASSIGNED 11:00", rows: "3*a PICKED_UP 12:00"}, false},
		"a wrong region in the next status": {
			example{events: "3*a CREATED 10:00", rows: "3*a CREATED 10:00 region=busan"},
			example{events: "3*a ASSIGNED 11:00", rows: "3*a ASSIGNED 11:00 region=busan"},
			true,
		},
	} {
		record := comparison.Next(nil, c.first.count(t).report().verdict())
		second := c.second.count(t)
		second.asOf = second.asOf.Add(time.Minute)

		record = comparison.Next(record, second.report().verdict())

		require.Equal(t, c.warns, record.Warning != nil, name)
	}
}

func TestWhatAnExportProves(t *testing.T) {
	const little, counts, times = comparison.CoversLittle, comparison.CoversCounts, comparison.CoversTimes
	const live, promised = "b CREATED 09:00;", "a DELIVERED 10:00 promised_by=11:00"
	for name, c := range map[string]struct {
		events, rows string
		notProved    string
		coverage     comparison.Coverage
	}{
		"everything":                   {live + promised, live + promised + " closed_at=10:00", "", times},
		"no closed rows":               {live + "a DELIVERED 10:00", live, "closed", little},
		"no closed rows, and promises": {live + promised, live, "closed on_time", little},
		"no closing before the window": {live + "a DELIVERED 19:45-1d", live, "", times},
		"no closing after the export":  {live + "a DELIVERED 20:00:30", live, "", times},
		"no abandoned delivery":        {live + "a CREATED 10:00-7d", live, "", times},
		"no closing by hand":           {live + "a CREATED 10:00; a FAILED 11:00 by=close", live, "", times},
		"no removed delivery":          {live + "a DELIVERED 10:00; a DELIVERED 11:00 by=remove", live, "", times},
		"an unknown, undated closing":  {"", "a DELIVERED updated_at=10:00", "closed", little},
		"an old one":                   {"", "a DELIVERED updated_at=10:00-3d", "", times},
		"a lost, undated closing":      {"a CREATED 09:00", "a DELIVERED updated_at=10:00", "closed", counts},
		"a lost, dated closing":        {"a CREATED 09:00", "a DELIVERED 10:00", "", times},
		"updated at the closing":       {"a DELIVERED 10:00", "a DELIVERED updated_at=10:00", "closed", times},
		"updated after the closing":    {"a DELIVERED 10:00", "a DELIVERED updated_at=12:00", "closed", counts},
		"closed a little earlier":      {"a DELIVERED 10:00", "a DELIVERED 09:40", "closed", times},
		"closed hours earlier":         {"a DELIVERED 10:00", "a DELIVERED 07:00", "closed", counts},
		"updated with the status":      {"a CREATED 10:00", "a CREATED updated_at=10:00", "stuck", times},
		"updated after the status":     {"a CREATED 10:00", "a CREATED updated_at=12:00", "stuck", counts},
		"began a little earlier":       {"a CREATED 10:00", "a CREATED 09:40", "stuck", times},
		"a repeated status":            {"a CREATED 10:00; a CREATED 12:00", "a CREATED 12:00", "stuck", counts},
		"moved after the export":       {"a CREATED 10:00; a ASSIGNED 20:00:30", "a CREATED 10:00", "", times},
		"no promise of a live one":     {"a CREATED 10:00 promised_by=11:00", "a CREATED 10:00", "overdue", counts},
		"no future start":              {"a CREATED 10:00 starts_at=22:00", "a CREATED 10:00", "stuck", counts},
		"no past start":                {"a CREATED 10:00 starts_at=11:00", "a CREATED 10:00", "", times},
		"no promise of a closed one":   {promised, "a DELIVERED 10:00", "on_time", counts},
		"no promise of a failed one":   {"a FAILED 10:00 promised_by=11:00", "a FAILED 10:00", "", times},
		"a revised promise":            {"a CREATED 09:00 promised_by=09:30;" + promised, promised, "on_time", times},
		"no region": {
			"a CREATED 10:00 region=seoul;" + live, "a CREATED 10:00;" + live, "region", little,
		},
		"a promise without a closing time": {
			promised, "a DELIVERED updated_at=10:00 promised_by=11:00", "closed on_time", times,
		},
		"an unreadable promise": {
			promised + ";" + live, promised + "; b CREATED 09:00 promised_by=soon", "overdue", counts,
		},
		"an empty region": {
			"a CREATED 10:00 region=seoul;" + live, "a CREATED 10:00 region=seoul;" + live, "region", times,
		},
		"each region":          {"a CREATED 10:00 region=seoul", "a CREATED 10:00 region=seoul", "", times},
		"the larger gap first": {live, "a FAILED updated_at=10:00; b CREATED updated_at=09:00", "closed stuck", little},
		"the larger gap last":  {live, "b CREATED updated_at=09:00; a FAILED updated_at=10:00", "closed stuck", little},
	} {
		t.Run(name, func(t *testing.T) {
			verdict := example{events: c.events, rows: c.rows}.count(t).report().verdict()

			require.Equal(t, c.notProved, strings.Join(verdict.NotProved, " "))
			require.Equal(t, c.coverage, verdict.Coverage)
		})
	}
}

func TestAReportSaysHowManyDeliveriesAreNotProved(t *testing.T) {
	r := example{
		events: "3*a CREATED 10:00 promised_by=11:00; 2*b DELIVERED 10:00", rows: "3*a CREATED 10:00",
	}.count(t).report()

	require.Equal(t, []string{
		"2 closings (it has no closed rows)", "promised_by of 3 live deliveries (it has no value)",
	}, r.NotProved)
}

func TestTheIntervalOfARecordedRun(t *testing.T) {
	for text, want := range map[string]time.Duration{"once": 0, "1s": time.Second, "1d": 24 * time.Hour} {
		got, err := ParseInterval(text)
		require.NoError(t, err, text)
		require.Equal(t, want, got, text)
	}
	for _, text := range []string{"0s", "-15m", "15", "daily"} {
		_, err := ParseInterval(text)
		require.ErrorContains(t, err, "such as 15m", text)
	}
}

func TestARefusalOfFutureTimesIsDatedAsTheExport(t *testing.T) {
	asOf := time.Date(2026, 12, 1, 20, 0, 0, 0, time.UTC)
	o := Options{AsOf: asOf, Saved: asOf.Add(time.Hour)}

	err := o.CheckFuture(&corrections.File{Future: 100})

	var refused *refusedError
	require.ErrorAs(t, err, &refused)
	require.Equal(t, asOf, refused.asOf)
}
