package reconcile_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

// liveRows sends a CREATED event of n deliveries, and returns their rows.
func liveRows(t *testing.T, s *clitest.Served, prefix string, n int) (rows string) {
	t.Helper()
	var events []clitest.Record
	for i := range n {
		events = append(events, clitest.Event(fmt.Sprint(prefix, i), "CREATED", time.Hour))
		rows += clitest.ExportRow(fmt.Sprint(prefix, i), "CREATED", time.Hour)
	}
	clitest.Send(t, s.Address, events...)
	return rows
}

func record(t *testing.T, s *clitest.Served, export string, wantCode int, flags ...string) clitest.Outcome {
	t.Helper()
	got := s.Reconcile(t, export, slices.Concat([]string{"--as-of=now", "--record=15m"}, flags)...)
	require.Equal(t, wantCode, got.Code, got.Stdout+got.Stderr)
	return got
}

func awaitWarnings(t *testing.T, s *clitest.Served, want string) {
	t.Helper()
	awaitMember(t, s, "/v1/counts", "warnings.#.type", want)
}

// printedRepair returns the flags of the repair in the first warning.
func printedRepair(t *testing.T, s *clitest.Served) []string {
	t.Helper()
	return repairIn(t, member(t, s, "/v1/counts", "warnings.0.detail"))
}

func repairIn(t *testing.T, detail string) []string {
	t.Helper()
	found := regexp.MustCompile(`deliverystat reconcile FILE((?: --\S+)* --repair(?: --\S+)*)`).FindStringSubmatch(detail)
	require.NotNil(t, found, detail)
	return strings.Fields(found[1])
}

func TestLastingDifferencesWarnUntilTheyAreRepaired(t *testing.T) {
	t.Parallel()
	s := clitest.ServeFor(t, "2")
	export := clitest.ExportHeader + liveRows(t, s, "same-", 10) + strings.ReplaceAll(liveRows(t, s, "closed-", 2), "CREATED", "DELIVERED")
	liveRows(t, s, "deleted-", 1)
	s.AwaitCounts(t, map[string]int{"CREATED": 13})
	require.Equal(t, 1, s.Reconcile(t, export, "--as-of=now").Code)
	require.Contains(t, member(t, s, "/v1/counts", "as_of"), `"compared_at":null`)

	asOf := time.Now().UTC().Format(time.RFC3339Nano)
	record(t, s, export, 0, "--as-of="+asOf)
	record(t, s, export, 0, "--as-of="+asOf)
	awaitMember(t, s, "/v1/counts", "as_of.compared_at", asOf)
	require.JSONEq(t, `{"differences":3,"overdue":false}`, member(t, s, "/v1/deliveries/same-0", "as_of.comparison"))
	awaitWarnings(t, s, "")

	record(t, s, export, 1)
	awaitWarnings(t, s, `["differs_from_database"]`)
	require.JSONEq(t, `{"missed_event":3}`, member(t, s, "/v1/counts", "warnings.0.causes"))
	_, metrics := clitest.Get(t, "http://"+s.Admin+"/metrics")
	for _, line := range []string{"deliverystat_comparison_differences 3", "deliverystat_comparison_overdue 0", `deliverystat_warnings{type="differs_from_database"} 1`} {
		require.Contains(t, metrics, "\n"+line+"\n")
	}

	require.Equal(t, []string{"--remove-missing"}, s.FollowRepair(t, export, printedRepair(t, s)...))
	record(t, s, export, 0)
	awaitWarnings(t, s, "")
	s.AwaitCounts(t, map[string]int{"CREATED": 10, "DELIVERED": 2})
}

func TestAnAcknowledgmentOfDifferencesDoesNotCoverANewFault(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	export := clitest.ExportHeader + liveRows(t, s, "same-", 1)
	liveRows(t, s, "old-", 3)
	s.AwaitCounts(t, map[string]int{"CREATED": 4})
	record(t, s, export, 0)
	record(t, s, export, 1)

	require.Contains(t, clitest.Invoke(t, "warnings", "list", s.Broker).Stdout, "warning differs_from_database (active): 3 deliveries differ")
	require.Zero(t, clitest.Invoke(t, "warnings", "acknowledge", "differs_from_database", s.Broker, "--by=ops").Code)
	record(t, s, export, 0)
	awaitWarnings(t, s, "")

	liveRows(t, s, "new-", 6)
	s.AwaitCounts(t, map[string]int{"CREATED": 10})
	record(t, s, export, 0)
	record(t, s, export, 1)
	awaitWarnings(t, s, `["differs_from_database"]`)
}

func TestTheVerdictLeavesOutWhatWasIntended(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	clitest.Send(t, s.Address, clitest.OldEvent("closed-long-ago", "PICKED_UP", 3*clitest.Day))
	clitest.Send(t, s.Address, closedByHand("closed-long-ago", 2*clitest.Day))
	s.EvictUntilToday(t, "closed-long-ago")
	export := clitest.ExportHeader + clitest.ExportRow("forgotten", "PICKED_UP", 50*clitest.Day) + clitest.ExportRow("closed-long-ago", "PICKED_UP", 3*clitest.Day) +
		clitest.ExportRow("today", "CREATED", time.Minute) + liveRows(t, s, "D-", 3)
	s.CloseByCommand(t, "D-0")
	require.Zero(t, clitest.Invoke(t, "remove", s.Broker, "D-1", "--reason=test order").Code)

	record(t, s, export, 0)
	got := record(t, s, export, 0, "--output=json")

	require.Equal(t, map[string]string{
		"forgotten": "missing abandoned", "closed-long-ago": "other_status closed_by_hand", "D-0": "other_status closed_by_hand", "D-1": "missing removed",
	}, clitest.Causes(t, got))
	awaitMember(t, s, "/v1/counts", "as_of.comparison", `{"differences":0,"overdue":false,"left_out":4}`)
	status := gjson.Parse(clitest.Invoke(t, "status", s.Broker, "--output=json").Stdout)
	require.Equal(t, "[4,1]", status.Get("comparison.[left_out,forgotten]").Raw)
	require.Contains(t, status.Get("notes").Raw, "the counts lack 1 live row of the database")
	require.Equal(t, 1, s.Reconcile(t, export, "--as-of=now").Code)
}

func TestTwoRefusalsByTheGuardZoneWarn(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	right, shifted := clitest.ExportHeader+liveRows(t, s, "D-", 12), shiftedExport(12, -9*time.Hour)

	record(t, s, shifted, 2)
	require.Equal(t, "no recorded warnings\n", clitest.Invoke(t, "warnings", "list", s.Broker).Stdout)
	record(t, s, shifted, 2)
	awaitMember(t, s, "/v1/counts", "warnings.0.reason", "zone")
	require.Contains(t, member(t, s, "/v1/counts", "as_of"), `"compared_at":null`)

	record(t, s, right, 0)
	awaitWarnings(t, s, "")
}

// shiftedExport has the first n deliveries of liveRows, with times that are ahead by a zone's offset.
func shiftedExport(n int, ahead time.Duration) string {
	export := clitest.ExportHeader
	for i := range n {
		export += clitest.ExportRow(fmt.Sprint("D-", i), "CREATED", time.Hour-ahead)
	}
	return export
}

func TestTwoExportsFromTheFutureWarnOfTheirZone(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	right := clitest.ExportHeader + liveRows(t, s, "D-", 12)

	for range 2 {
		record(t, s, shiftedExport(1, 9*time.Hour), 2)
		record(t, s, shiftedExport(12, 9*time.Hour), 2, "--override=zone")
	}
	require.Equal(t, "no recorded warnings\n", clitest.Invoke(t, "warnings", "list", s.Broker).Stdout, "one row shows no zone, and an override records nothing")

	for range 2 {
		record(t, s, shiftedExport(12, 9*time.Hour), 2)
	}
	require.Contains(t, clitest.Invoke(t, "warnings", "list", s.Broker).Stdout, "the times of 12 rows are in the future: "+
		"check the time zone of the export (--zone), and the zone in the profile")
	awaitMember(t, s, "/v1/counts", "warnings.0.reason", "zone")

	record(t, s, right, 0)
	awaitWarnings(t, s, "")
}

func TestARecentClosedRowWithoutItsClosingTimeAsksForThatColumn(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	rows := liveRows(t, s, "D-", 1) + clitest.ExportRow("unseen", "DELIVERED", time.Hour)

	got := s.Reconcile(t, "delivery_id,status,updated_at\n"+rows, "--as-of=now")

	require.Contains(t, got.Stdout, "\n1 closed rows not compared, because deliverystat lacks them and the export has no closing time: add the column closed_at\n")
}

func TestMissedRunsAreNoWarning(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1", "--roles=processors,counts")
	export := clitest.ExportHeader + liveRows(t, s, "D-", 1)
	require.Equal(t, 2, s.Reconcile(t, export, "--record=15m", "--partial").Code)

	record(t, s, export, 0, "--record=1s")
	awaitMember(t, s, "/v1/counts", "as_of.comparison.overdue", "true")
	awaitWarnings(t, s, "")

	record(t, s, export, 0, "--record=once")
	awaitMember(t, s, "/v1/counts", "as_of.comparison.overdue", "false")
}

func TestTwoCleanComparisonsEndTheWarningThatTheyDisprove(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	broker := kafkatest.StartBroker(t)
	kafkatest.MakeTopic(t, broker, "orders", 1, nil)
	profile := profileFile(t, "event: {delivery_id: delivery_id, status: status, occurred_at: occurred_at, deleted: remove}")
	s := clitest.ServeAt(t, broker, "1", "--sources=orders="+profile)
	change := func(id, status string) clitest.Record {
		return clitest.Record{Key: id, Value: `{"op":"c","source":{"table":"deliveries"},"before":null,"after":` + clitest.Event(id, status, time.Hour).Value + `}`}
	}
	live := clitest.ExportHeader + clitest.ExportRow("again", "CREATED", time.Hour)
	whole := live + clitest.ExportRow("closed", "DELIVERED", time.Hour)
	clitest.SendTo(t, broker, "orders", change("again", "CREATED"), change("closed", "DELIVERED"))
	record(t, s, whole, 0)
	clitest.SendTo(t, broker, "orders", change("gone", "CREATED"), clitest.Record{Value: `{"op":"t","source":{"table":"deliveries"},"before":null,"after":null}`})
	awaitWarnings(t, s, `["events_lost"]`)
	require.Contains(t, member(t, s, "/v1/counts", "warnings.0.detail"), "two recorded comparisons without differences then end this warning")
	isActive := func() bool {
		return strings.Contains(clitest.Invoke(t, "warnings", "list", s.Broker).Stdout, "events_lost (active)")
	}

	record(t, s, whole, 0)
	s.FollowRepair(t, whole, printedRepair(t, s)...)
	record(t, s, whole, 0)
	require.True(t, isActive(), "after one clean comparison")
	record(t, s, live, 0)
	record(t, s, whole, 0)
	require.True(t, isActive(), "after a comparison without closed deliveries")

	require.Contains(t, record(t, s, whole, 0).Stdout, "have ended the warnings events_lost")
	awaitWarnings(t, s, "")
}

func TestTheVerdictHasWhatOnlyLooksIntended(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	clitest.Send(t, s.Address, clitest.OldEvent("moved-on", "CREATED", 8*clitest.Day))
	kept, cutOff := clitest.ExportHeader+liveRows(t, s, "D-", 5), liveRows(t, s, "cut-", 1)
	require.Zero(t, s.Reconcile(t, kept, "--as-of=now", "--apply", "--remove-missing", "--reason=ticket 12").Code)
	liveRows(t, s, "desk-", 1)
	s.CloseByCommand(t, "desk-0")

	got := record(t, s, kept+cutOff+clitest.ExportRow("moved-on", "PICKED_UP", time.Hour)+clitest.ExportRow("desk-0", "DELIVERED", 0), 0)

	require.Contains(t, got.Stdout, "recorded 3 differences;")
}
