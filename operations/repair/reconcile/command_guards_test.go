package reconcile_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

func timeAgo(d time.Duration) string { return time.Now().Add(-d).UTC().Format(time.RFC3339) }

func TestReconcileComparesClosingsAndDimensions(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1", "--dimensions=region")
	clitest.Send(t, s.Address, clitest.OldEvent("slow", "PICKED_UP", 3*clitest.Day), fromSeoul(clitest.Event("settled", "DELIVERED", time.Hour)), fromSeoul(clitest.Event("early", "DELIVERED", 9*time.Hour)),
		fromSeoul(clitest.Event("rated", "DELIVERED", 5*time.Hour)), clitest.Event("deleted", "CANCELLED", time.Hour), clitest.Event("soft", "CREATED", time.Hour),
		clitest.Event("nowhere", "CREATED", time.Hour), clitest.Event("nowhere", "CREATED", 2*time.Minute))
	rows := map[string][]string{ // status, closed_at, removed
		"settled": {"DELIVERED", timeAgo(5 * clitest.Day), "f"}, "early": {"DELIVERED", timeAgo(2 * time.Hour), "f"}, "rated": {"DELIVERED", timeAgo(5 * time.Hour), "f"},
		"slow": {"DELIVERED", timeAgo(2 * clitest.Day), "f"}, "unseen": {"DELIVERED", timeAgo(4 * clitest.Day), "f"}, "soft": {"CREATED", "", "t"}, "nowhere": {"CREATED", "", "f"},
	}
	full, undated := "delivery_id,status,updated_at,region,closed_at,removed\n", "delivery_id,status,updated_at\n"
	for id, row := range rows {
		full += clitest.WithFields(clitest.ExportRow(id, row[0], 10*time.Minute), "seoul", row[1], row[2])
		undated += clitest.ExportRow(id, row[0], 10*time.Minute)
	}
	full += clitest.WithFields(clitest.ExportRow("oldest", "DELIVERED", 40*clitest.Day), "seoul", timeAgo(40*clitest.Day), "f")

	got := s.Reconcile(t, undated, "--as-of=now", "--apply")
	require.Zero(t, got.Code, got.Stdout+got.Stderr)
	require.Regexp(t, `\nnot proved by this export: 1 closings up to its oldest closed row \(.*\); the closing times of 4 deliveries .*; `+
		`the closing times of 1 rows that deliverystat lacks.*; counts by region \(no column was read as that: export one AS region\)\n`, got.Stdout)
	s.AwaitCounts(t, map[string]int{"CREATED": 2, "DELIVERED": 3, "CANCELLED": 1})

	got = s.Reconcile(t, full, "--as-of=now", "--output=json", midnightAgo(5*time.Hour))
	require.Equal(t, map[string]string{
		"settled": "other_closed_at event_time", "early": "other_closed_at event_time", "deleted": "closed_only_here not_exported",
		"soft": "live_only_here marked_removed", "nowhere": "other_attributes event_attributes", "unseen": "missing never_seen",
	}, clitest.Causes(t, got))
	got = s.Reconcile(t, full, "--as-of=now", "--apply")
	require.Equal(t, 1, got.Code)
	require.Contains(t, got.Stderr, "--remove-missing removes the deliveries that it lacks")
	got = s.Reconcile(t, full, "--as-of=now", "--apply", "--remove-missing", "--output=json")

	require.Zero(t, got.Code, got.Stdout+got.Stderr)
	require.Regexp(t, onlyStuckUnproved, gjson.Get(got.Stdout, "not_proved").Raw)
	s.AwaitCounts(t, map[string]int{"CREATED": 1, "DELIVERED": 2})
	require.Equal(t, "seoul", s.DeliveryField(t, "nowhere", "dimensions.region"))
	require.Equal(t, rows["early"][1], s.DeliveryField(t, "early", "closed_at"))
	s.RequireVerified(t)
}

func TestAWrongExportDoesNoHarm(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "2", "--dimensions=region")
	const header, uuid = "delivery_id,status,updated_at,region\n", "0f8fad5b-d9cb-469f-a165-70867728950e"
	var right, northern string
	for i := range 120 {
		id, status, region := fmt.Sprint(20400+i), []string{"PICKED_UP", "DELIVERED"}[i%2], "south"
		if i < 12 && i%2 == 0 {
			region = "north"
		}
		e := clitest.Event(id, status, 2*time.Hour)
		e.Value = strings.TrimSuffix(e.Value, "}") + `,"region":"` + region + `"}`
		clitest.Send(t, s.Address, e)
		if row := clitest.WithFields(clitest.ExportRow(id, status, 2*time.Hour-time.Duration(i%2)*time.Hour), region); region == "north" { // a job updates closed rows an hour later
			northern += row
		} else {
			right += row
		}
	}
	clitest.Send(t, s.Address, clitest.Event(uuid, "CREATED", time.Hour), clitest.Event("D-5 ", "CREATED", time.Hour))
	right += clitest.WithFields(clitest.ExportRow(uuid, "CREATED", time.Hour), "")
	counts := map[string]int{"PICKED_UP": 60, "DELIVERED": 60, "CREATED": 2}
	s.AwaitCounts(t, counts)
	require.Zero(t, s.Reconcile(t, header+right+northern, "--apply", "--partial", "--as-of=now").Code)

	row := func(id, region string) string {
		return clitest.WithFields(clitest.ExportRow(id, "ASSIGNED", time.Minute), region)
	}
	for name, c := range map[string]struct{ rows, guard, says, flag string }{
		"previous statuses":  {strings.NewReplacer("PICKED_UP", "ASSIGNED", "DELIVERED", "PICKED_UP").Replace(right), "mass-change", "would move backwards or reopen", "--partial"},
		"other region names": {strings.ReplaceAll(right, "south", "S"), "mass-change", "would get other dimensions", "--partial"},
		"no north":           {right, "missing-region", `lacks all 6 deliveries whose region is "north"`, "--remove-missing"},
		"no north to close":  {right, "missing-region", `lacks all 6 deliveries whose region is "north"`, "--close-missing=FAILED"},
		"another encoding":   {right + strings.ReplaceAll(northern, "north", "nÃ¸rth"), "missing-region", `whose events have "north"`, "--partial"},
		"upper case":         {row(strings.ToUpper(uuid), ""), "ids", `but the table has "` + uuid + `"`, "--partial"},
		"a grouped number":   {row(`"20,417"`, ""), "ids", `"20,417", but the table has "20417"`, "--partial"},
		"a float":            {row("20418.0", ""), "ids", `"20418.0", but the table has "20418"`, "--partial"},
		"padding":            {row("D-5 ", ""), "ids", `"D-5", but the table has "D-5 "`, "--partial"},
		"one question mark":  {row("new", "Pozna?"), "question-marks", `"Pozna?"`, "--partial"},
		"question marks":     {row("new", "??"), "question-marks", "--default-character-set=utf8mb4", "--partial"},
	} {
		results := []clitest.Outcome{s.Reconcile(t, header+c.rows, "--apply", "--as-of=now", c.flag)}
		if c.guard == "ids" || c.guard == "question-marks" {
			results = append(results, clitest.InvokeWithInput(t, header+c.rows, "import", "-", s.Broker))
		}
		for _, got := range results {
			require.Equal(t, 2, got.Code, name+got.Stdout+got.Stderr)
			require.Contains(t, got.Stderr, c.says, name)
			require.Contains(t, got.Stderr, "add --override="+c.guard+"\n", name)
		}
		require.Equal(t, counts, s.NonZero(t), name)
	}

	// The overrides work as printed, and the right export undoes them.
	for _, flags := range [][]string{{"--remove-missing", "--override=missing-region"}, {"--partial", "--override=mass-change"}} {
		rows := right
		if flags[0] == "--partial" {
			rows = strings.ReplaceAll(right, "DELIVERED", "PICKED_UP")
		}
		got := s.Reconcile(t, header+rows, append(flags, "--apply", "--as-of=now")...)
		require.Zero(t, got.Code, got.Stdout+got.Stderr)
	}
	s.AwaitCounts(t, map[string]int{"PICKED_UP": 114, "CREATED": 1})
	got := s.Reconcile(t, header+right+northern+row("new", "??"), "--apply", "--as-of=now", "--override=question-marks")
	require.Zero(t, got.Code, got.Stdout+got.Stderr)
	s.AwaitCounts(t, map[string]int{"PICKED_UP": 60, "DELIVERED": 60, "CREATED": 1, "ASSIGNED": 1})
	closedAt, err := time.Parse(time.RFC3339, s.DeliveryField(t, "20401", "closed_at"))
	require.NoError(t, err)
	require.WithinDuration(t, time.Now().Add(-2*time.Hour), closedAt, 10*time.Minute, "that of its event, not of the update")
}

func TestIDsThatDifferInCaseAreAcceptedIfTheExportHasBoth(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	clitest.Send(t, s.Address, clitest.Event("aB", "DELIVERED", time.Hour))

	got := s.Reconcile(t, clitest.ExportHeader+clitest.ExportRow("Ab", "CREATED", time.Minute)+clitest.ExportRow("ab", "CREATED", time.Minute), "--apply")

	require.Zero(t, got.Code, got.Stdout+got.Stderr)
	s.AwaitCounts(t, map[string]int{"CREATED": 2, "DELIVERED": 1})
}

func TestTheKeyOfAHistoryTableIsNoDeliveryID(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	profile := filepath.Join(t.TempDir(), "own.yaml")
	clitest.WriteFile(t, profile, "name: own\nevent: {delivery_id: id, status: status, occurred_at: updated_at}\n")
	s := clitest.ServeFor(t, "1", "--profile="+profile)
	history := "id,delivery_id,status,updated_at\n1," + clitest.ExportRow("501", "CREATED", time.Hour) + "2," + clitest.ExportRow("501", "ASSIGNED", time.Minute)
	importing := []string{"import", "-", s.Broker, "--profile=" + profile}

	got := clitest.InvokeWithInput(t, history, importing...)
	require.Equal(t, 2, got.Code, got.Stdout)
	require.Contains(t, got.Stderr, "add --file-profile=built-in")

	got = clitest.InvokeWithInput(t, history, append(importing, "--file-profile=built-in")...)
	require.Zero(t, got.Code, got.Stderr)
	s.AwaitCounts(t, map[string]int{"ASSIGNED": 1})
}

func TestWrongOptionalColumnsAreRefusedBesideManyOldRows(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1", "--dimensions=region")
	const header = "delivery_id,status,updated_at,region,closed_at,removed\n"
	var ended, live, closed string
	for i := range 60 {
		clitest.Send(t, s.Address, clitest.OldEvent(fmt.Sprint("old", i), "DELIVERED", 5*clitest.Day))
		ended += clitest.WithFields(clitest.ExportRow(fmt.Sprint("old", i), "DELIVERED", 5*clitest.Day), "seoul", "", "f")
	}
	for i := range 12 {
		a, b := fmt.Sprint("live", i), fmt.Sprint("closed", i)
		clitest.Send(t, s.Address, fromSeoul(clitest.Event(a, "CREATED", time.Hour)), fromSeoul(clitest.Event(b, "PICKED_UP", 2*time.Hour)), clitest.Event(b, "DELIVERED", time.Hour))
		live += clitest.WithFields(clitest.ExportRow(a, "CREATED", time.Hour), "seoul", "", "f")
		closed += clitest.WithFields(clitest.ExportRow(b, "DELIVERED", time.Hour), "seoul", timeAgo(20*time.Hour), "f")
	}

	for says, rows := range map[string]string{
		"would get other dimensions": strings.ReplaceAll(live, "seoul", "11"),
		"as removed":                 strings.ReplaceAll(live, ",f\n", ",t\n"),
		"precede other events":       live + closed,
	} {
		got := s.Reconcile(t, header+ended+rows, "--apply", "--partial", "--as-of=now")
		require.Equal(t, 2, got.Code, got.Stdout)
		require.Contains(t, got.Stderr, says)
	}
	s.AwaitCounts(t, map[string]int{"CREATED": 12, "DELIVERED": 12})
}
