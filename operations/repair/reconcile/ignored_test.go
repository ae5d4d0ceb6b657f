package reconcile

import (
	"cmp"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/operations/repair/corrections"
)

const exceptHub = "except: {status: [at_hub]}"

func TestTheReportNamesAnIgnoredStatusAndItsFilter(t *testing.T) {
	for _, filter := range []string{exceptHub, "only: {status: [CREATED, PICKED_UP]}"} {
		table := example{
			events:  "2*a PICKED_UP 10:00; gone PICKED_UP 10:00" + current,
			rows:    "2*a at_hub 11:00; uncounted at_hub 11:00" + current,
			profile: "event: {" + filter + "}",
		}.count(t)

		report := table.report()

		require.Equal(t, map[string]int64{"ignored_status": 2, "missed_event": 1}, report.verdict().Causes)
		require.Contains(t, fmt.Sprint(report.Notes),
			`2 counted deliveries in a status (2 "at_hub") that the profile ignores by the filter `+filter+"; to count that status, change the filter")
		require.ErrorContains(t, report.Err(), "the status that the profile ignores")
	}
}

func TestARowThatAnotherFilterExcludesHasNoIgnoredStatus(t *testing.T) {
	table := example{
		events: "a PICKED_UP 10:00" + current, rows: "a at_hub 11:00 kind=test" + current,
		profile: "event: {except: {status: [at_hub], kind: [test]}}",
	}.count(t)

	require.Equal(t, map[string]int64{"missed_event": 1}, table.report().verdict().Causes)
}

func TestTheGuardsBlameTheExportOnlyForWhatTheFilterDoesNotExplain(t *testing.T) {
	const (
		others = "; 30*b CREATED 12:00 region=busan" + current
		named  = `.* in a status \(\d+ "at_hub"\) that the profile ignores by the filter except`
	)
	for name, c := range map[string]struct{ events, rows, want string }{
		"all rows": {"3*a CREATED 10:00", "3*a at_hub 19:59", "^no row can be compared: " + named},
		"many rows": {
			"11*a CREATED 10:00" + others, "11*a at_hub 11:00" + others,
			"^--remove-missing would remove 11 of \\d+ live deliveries, because " + named,
		},
		"one row, in an export that is cut off": {
			"12*a CREATED 10:00" + others, "a0 at_hub 11:00" + others, "may be empty, cut off or outdated; besides, " + named,
		},
		"all rows of a region": {
			"5*a CREATED 10:00 region=seoul" + others, "5*a at_hub 11:00" + others,
			`^all 5 deliveries whose region is "seoul" would end: ` + named,
		},
		"one row of a region": {
			"6*a CREATED 10:00 region=seoul" + others, "a0 at_hub 11:00" + others,
			`^the export lacks 5 of the 6 deliveries whose region is "seoul": export every region; besides, ` + named,
		},
	} {
		table := example{events: c.events, rows: c.rows, flags: "--repair --remove-missing", profile: "event: {" + exceptHub + "}"}.count(t)
		guards := table.comparer()

		all := append([]*corrections.Refusal{guards.checkEmpty(true)}, guards.checkCorrections(table.report(), table.options())...)

		first := cmp.Or(all...)
		require.NotNil(t, first, name)
		require.Regexp(t, c.want, first.Reason, name)
	}
}

func TestRowsInAnIgnoredStatusAreNoSignOfOtherIDs(t *testing.T) {
	table := example{
		events: "20*a CREATED 10:00" + current, rows: "20*a at_hub 11:00; 20*lost CREATED 10:00" + current,
		flags: "--repair", profile: "event: {" + exceptHub + "}",
	}.count(t)

	require.Empty(t, table.refusals())
}

func TestRemoveMissingStillRemovesADeliveryInAnIgnoredStatus(t *testing.T) {
	for flags, removed := range map[string]bool{"--repair": false, "--repair --remove-missing": true} {
		table := example{
			events: "a PICKED_UP 10:00" + current, rows: "a at_hub 11:00" + current,
			flags: flags, profile: "event: {" + exceptHub + "}",
		}.count(t)

		table.apply()

		require.Equal(t, removed, table.state("a") == "", flags)
	}
}
