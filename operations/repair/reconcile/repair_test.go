package reconcile

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/health/comparison"
	"deliverystat/internal/terminal"
	"deliverystat/model"
)

// current is a delivery whose row shows that an export is as recent as it claims.
const current = "; z CREATED 19:59:45"

func TestWhatARepairCorrectsAndLeaves(t *testing.T) {
	const (
		stale    = "; z CREATED 11:30:01"
		reopened = "a FAILED 11:00; a PICKED_UP 12:00"
		tracked  = "a DELIVERING 10:00; a DELIVERING 19:59:40; a DELIVERING 20:00:20 arrived=20:00:21"
		byHand   = "a ASSIGNED 10:00; a CANCELLED 12:00 by=close"
		moved    = "a CREATED 10:00 region=seoul; a CREATED 12:00 region=busan"
	)
	for name, c := range map[string]struct {
		events, rows, newest, flags string
		left                        reason
		corrected                   string // unless the difference is left
	}{
		"never seen":          {"", "a ASSIGNED 11:00", stale, "", "", "ASSIGNED 11:00"},
		"a lost closing":      {"a CREATED 10:00", "a DELIVERED 11:00", stale, "--record", "", "DELIVERED 11:00"},
		"a lost soft delete":  {"a CREATED 10:00", "a CREATED 11:00 removed=true", stale, "--record", "", ""},
		"a lost reopening":    {"a FAILED 10:00", "a PICKED_UP 11:00", stale, "", "", "PICKED_UP 11:00"},
		"the same, by a job":  {"a FAILED 10:00", "a PICKED_UP 11:00", current, "--record", leftForPerson, ""},
		"a step back, by job": {"a PICKED_UP 10:00", "a ASSIGNED 11:00", current, "--record", leftForPerson, ""},
		"a reused ID, by job": {"a FAILED 10:00-3d", "a CREATED 11:00", current, "--record", "", "CREATED 11:00"},
		"after an unknown":    {"a AT_HUB 10:00", "a ASSIGNED 11:00", current, "--record", "", "ASSIGNED 11:00"},
		"before an unknown":   {"a AT_HUB 12:00", "a ASSIGNED 11:00", current, "", leftBackwards, ""},
		"an unknown status":   {"a CREATED 10:00", "a AT_HUB 11:00", current, "", leftUncorrectable, ""},

		"closed by hand":  {byHand, "a ASSIGNED 10:00", current, "", leftDesk, ""},
		"and moved since": {byHand, "a PICKED_UP 13:00", current, "", leftChanged, ""},
		"removed by hand": {
			"a CREATED 10:00; a CREATED 12:00 by=remove", "a CREATED 10:00", current, "", leftDesk, "",
		},
		"by hand, and absent":    {byHand, "", "; y FAILED 09:00" + current, "--remove-missing", leftDesk, ""},
		"abandoned":              {"a CREATED 10:00-7d", "a CREATED 10:00-7d", current, "", "", "CREATED 10:00"},
		"abandoned at once":      {"", "a CREATED 10:00-8d", current, "", leftAbandoned, ""},
		"abandoned, then closed": {"a CREATED 10:00-7d", "a FAILED 11:00", current, "", "", "FAILED 11:00"},

		"absent":             {"a CREATED 10:00", "", current, "", leftAbsent, ""},
		"absent, removed":    {"a CREATED 10:00", "", stale, "--remove-missing", "", ""},
		"absent, closed":     {"a CREATED 10:00", "", stale, "--close-missing", "", "CANCELLED 10:00"},
		"absent, but newer":  {"a CREATED 12:00", "", stale, "--remove-missing", leftOutdated, ""},
		"absent, but late":   {"a CREATED 10:00 arrived=12:00", "", stale, "--remove-missing", leftOutdated, ""},
		"absent and tracked": {tracked, "", current, "--remove-missing", leftRepeating, ""},

		"cancelled by SQL":     {"a ASSIGNED 12:00:40", "a CANCELLED updated_at=12:00:01", "", "", "", "CANCELLED 12:00"},
		"beyond the tolerance": {"a ASSIGNED 12:01:40", "a CANCELLED updated_at=12:00:01", "", "", leftOutdated, ""},
		"reopened at once":     {"a FAILED 12:00:01; a PICKED_UP 12:00:40", "a FAILED 12:00:01", "", "", leftOutdated, ""},
		"a resent event":       {reopened, "a FAILED 11:00", current, "", "", "FAILED 11:00"},
		"a resent history": {
			"a FAILED 23:00-1d;" + reopened + "; a FAILED 12:01", "a FAILED 23:00-1d", current, "", "", "FAILED 23:00",
		},
		"a frozen replica":    {reopened, "a FAILED 11:00", stale, "", leftOutdated, ""},
		"just before the row": {reopened, "a FAILED 11:00", "; z CREATED 12:00:30", "", leftOutdated, ""},
		"a row in the future": {reopened, "a FAILED 11:00", stale + "; y CREATED 20:00:30", "", leftOutdated, ""},
		"a quiet database":    {reopened, "a FAILED 11:00", stale, "--override=age", "", "FAILED 11:00"},
		"an offline phone":    {reopened + " arrived=14:00", "a FAILED 11:00", "; z CREATED 13:00", "", leftOutdated, ""},
		"and a touched row":   {reopened + " arrived=14:00", "a FAILED updated_at=13:00", "", "", leftOutdated, ""},
		"a later region":      {moved, "a CREATED 10:00 region=seoul", stale, "", leftOutdated, ""},
		"a wrong region":      {moved, "a CREATED 10:00 region=seoul", current, "", "", "CREATED 10:00"},
		"of the newest row":   {"a CREATED 10:00:02", "a CREATED 10:00:01 region=seoul", "", "", "", "CREATED 10:00"},
		"an earlier delivery": {"a FAILED 10:00-3d; a CREATED 11:00", "a FAILED 10:00-3d", current, "", leftBackwards, ""},
		"a later correction": {
			"a CREATED 10:00; a ASSIGNED 12:00 by=reconcile", "a CREATED 10:00", stale, "", leftOutdated, "",
		},

		"rolled back": {"a DELIVERED 12:00", "a ASSIGNED 11:00", current, "--override=age", leftBackwards, ""},
		"with the override": {
			"a DELIVERED 12:00", "a ASSIGNED 11:00", current, "--override=backwards", "", "ASSIGNED 11:00",
		},
		"but frozen": {"a DELIVERED 12:00", "a ASSIGNED 11:00", stale, "--override=backwards", leftOutdated, ""},
		"but by a job": {
			"a DELIVERED 12:00", "a ASSIGNED 11:00", current, "--override=backwards --record", leftForPerson, "",
		},
		"a tracker":          {tracked, "a CANCELLED 11:00", stale, "", "", "CANCELLED 11:00"},
		"a tracker, by job":  {tracked, "a CANCELLED 11:00", current, "--record", leftRepeating, ""},
		"a tracker is ahead": {tracked, "a ASSIGNED 09:00", current, "--override=backwards", leftRepeating, ""},
		"a second attempt": {
			"a DELIVERING 10:00; a DELIVERING 20:00:20", "a FAILED 11:00", current, "", leftRepeating, "",
		},
		"the same, frozen": {"a DELIVERING 10:00; a DELIVERING 12:00", "a FAILED 11:00", stale, "", leftOutdated, ""},
	} {
		t.Run(name, func(t *testing.T) {
			table := example{events: c.events + c.newest, rows: c.rows + c.newest, flags: "--repair " + c.flags}.count(t)
			before := table.state("a")
			differences := table.report().Differences
			require.Len(t, differences, 1)
			require.Equal(t, c.left, differences[0].left)

			table.apply()

			if c.left == "" {
				require.Equal(t, c.corrected, table.state("a"))
				require.Empty(t, findings(table.report()))
				return
			}
			require.Equal(t, before, table.state("a"))
			require.NotEmpty(t, c.left.advice())
		})
	}
}

func TestAStatusThatArrivedAfterTheExportIsNoDifferenceEvenIfItIsRepeated(t *testing.T) {
	for _, events := range []string{
		"a DELIVERING 19:40 arrived=20:00:30; a DELIVERING 19:50 arrived=20:00:30",
		"a DELIVERING 19:59:55; a DELIVERING 20:00:30",
	} {
		require.Empty(t, findings(example{events: events, rows: "a ASSIGNED 19:00"}.count(t).report()), events)
	}
}

func TestARepairPublishesKeepAlivesButNoTimeThatChangesNoCount(t *testing.T) {
	x := example{
		events: "silent CREATED 23:00-7d; shifted DELIVERED 14:00" + current,
		rows:   "silent CREATED 23:00-7d; shifted DELIVERED 11:00; unseen CREATED 23:00-7d" + current,
	}
	for flags, want := range map[string][]string{"--repair": {"silent", "unseen", "unseen"}, "": {"silent", "unseen", "unseen", "shifted"}} {
		x.flags = flags
		c := x.count(t).comparer()
		var published []string

		for e := range c.corrections(c.report(model.Position{}), nil, &model.Correction{}) {
			published = append(published, e.DeliveryID)
		}

		require.Equal(t, want, published, flags)
	}
}

// explain, the API and the board show the reason.
func TestTheReasonOfAKeepAliveClaimsNoDifference(t *testing.T) {
	x := example{
		events: "silent CREATED 23:00-7d; lost CREATED 10:00" + current,
		rows:   "silent CREATED 23:00-7d; lost ASSIGNED 11:00" + current,
	}
	for given, want := range map[string]map[string]string{
		DefaultReason: {"silent": "keep-alive: still live in the database", "lost": "differed from the database export"},
		"audit":       {"silent": "audit", "lost": "audit"},
	} {
		c := x.count(t).comparer()
		reasons := map[string]string{}

		for e := range c.corrections(c.report(model.Position{}), nil, &model.Correction{Reason: given}) {
			reasons[e.DeliveryID] = e.Correction.Reason
		}

		require.Equal(t, want, reasons)
	}
}

func TestAJobCorrectsOnlyWhatItsPreviousRunHasFoundToo(t *testing.T) {
	lost := func(n int) example {
		return example{
			events: "200*a CREATED 10:00", rows: fmt.Sprintf("200*a CREATED 10:00; %d*a ASSIGNED 11:00", n),
		}
	}
	renamed := example{events: "5*a CREATED 10:00 region=busan", rows: "5*a CREATED 10:00 region=pusan"}
	for name, c := range map[string]struct {
		first, second example
		later         time.Duration
		want          map[reason]int
	}{
		"some are new":    {lost(2), lost(9), time.Second, map[reason]int{"": 2, leftUnconfirmed: 7}},
		"the same export": {lost(2), lost(2), 0, map[reason]int{leftUnconfirmed: 2}},
		"a large share":   {lost(2), lost(50), time.Second, map[reason]int{leftLargeShare: 50}},
		"a guard refuses": {renamed, renamed, time.Second, map[reason]int{leftByGuard: 5}},
	} {
		c.second.flags = "--repair --record"
		table := c.second.count(t)
		table.asOf = table.asOf.Add(c.later)
		o := table.options()
		o.Previous = comparison.Next(nil, c.first.count(t).report().verdict())
		report := table.report()

		require.NoError(t, table.comparer().admit(report, o), name)

		got := map[reason]int{}
		for _, d := range report.Differences {
			got[d.left]++
		}
		require.Equal(t, c.want, got, name)
	}
}

func TestTheTextReportIsShortAndEndsWithItsResult(t *testing.T) {
	r := example{
		events: "a CREATED 10:00-3d; gone CREATED 10:00" + current, flags: "--repair",
		rows: "a DELIVERED 11:00-3d; 300*old DELIVERED 10:00-3d; 120*forgotten CREATED 10:00-9d" + current,
	}.count(t).report()
	var preview, text, csv strings.Builder
	require.NoError(t, r.Write(terminal.NewPrinter(&preview), terminal.NewPrinter(io.Discard), "text", Sequel{}))
	require.NotContains(t, preview.String(), "Also corrected")
	r.Applied = true
	for d := range r.correctable() {
		d.Corrected = true
	}

	require.NoError(t, r.Write(terminal.NewPrinter(&text), terminal.NewPrinter(io.Discard), "text", Sequel{}))
	require.NoError(t, r.Write(terminal.NewPrinter(&csv), terminal.NewPrinter(io.Discard), "csv", Sequel{}))

	require.Regexp(t, `^Differences remain: 1 corrected, 1 remaining, 120 left out on purpose\.\nAlso corrected: 300 older closings, which .*\n.*\n\n1 equal, 0 moved after the export, 122 different`, text.String())
	require.Regexp(t, `\n300 older closings .*\nleft 120 \(abandoned\).*\nleft 1 \(not_exported\).*--remove-missing\n`, text.String())
	require.Regexp(t, `\nDELIVERY .*\ngone .*, left: not_exported\na .*, corrected\n(forgotten.*\n){98}and 22 more`, text.String())
	require.Regexp(t, `\nDELIVERED +1 +0 +0 +-1\n`, text.String())
	require.Equal(t, 1+422, strings.Count(csv.String(), "\n"))
}

// A delivery that was picked up before 18:00 is stuck.
func TestALatePhoneMovesNoStartOfAStatus(t *testing.T) {
	for _, c := range []struct{ event, row, flags, want string }{
		{"17:50", "18:10", "--repair --record", "17:50"},
		{"17:50", "18:10", "--repair", "17:50"},
		{"17:50", "18:10", "--record", "17:50"},
		{"17:50", "18:10", "--apply", "18:10"},
		{"17:50", "18:10", "--apply --record", "18:10"},
		{"17:50", "18:50", "--repair --record", "18:50"},
		{"18:10", "17:50", "--repair --record", "17:50"},
		{"17:50 by=reconcile", "18:10", "--repair --record", "18:10"},
	} {
		table := example{
			events: "a PICKED_UP " + c.event + current, flags: c.flags,
			rows: "a PICKED_UP " + c.row + " updated_at=19:00" + current + " updated_at=19:59:45",
		}.count(t)
		if c.want == c.event {
			require.Empty(t, findings(table.report()), c)
			require.Contains(t, table.report().NotProved, fmt.Sprintf(lateStartGap, 1), c)
		}

		table.apply()

		require.Equal(t, "PICKED_UP "+c.want, table.state("a"), c)
	}
}

func TestAJobDoesNotBringBackWhatARepairHasRemoved(t *testing.T) {
	table := example{events: "a CREATED 10:00" + current, rows: current, flags: "--repair --remove-missing"}.count(t)
	table.apply()
	table.rows = "a CREATED 10:00" + current
	table.flags = "--repair --record"

	require.Equal(t, leftForPerson, table.report().Differences[0].left)
}

func TestAnOutdatedExportAddsNoDeliveryThatMayHaveEndedUnnoticed(t *testing.T) {
	for newest, want := range map[string]reason{"": leftOutdated, "; z CREATED 11:00": ""} {
		c := example{events: newest, rows: "a CREATED 10:00-3d" + newest, flags: "--repair"}.count(t).comparer()
		c.inputStart = exampleTime(t, "10:00-2d").UnixNano()

		require.Equal(t, want, c.report(model.Position{}).Differences[0].left, newest)
	}
}
