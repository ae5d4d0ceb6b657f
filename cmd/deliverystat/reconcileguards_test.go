package main

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
)

// with returns a row of an export with further cells.
func with(row string, cells ...string) string {
	return strings.TrimSuffix(row, "\n") + "," + strings.Join(cells, ",") + "\n"
}

func timeAgo(d time.Duration) string { return time.Now().Add(-d).UTC().Format(time.RFC3339) }

func TestReconcileComparesClosingsAndAttributes(t *testing.T) {
	t.Parallel()
	s := serveFor(t, "1", "--dimensions=region")
	send(t, s.address, old("slow", "PICKED_UP", 3*day), fromSeoul(event("settled", "DELIVERED", time.Hour)), fromSeoul(event("early", "DELIVERED", 9*time.Hour)),
		fromSeoul(event("rated", "DELIVERED", 5*time.Hour)), event("deleted", "CANCELLED", time.Hour), event("soft", "CREATED", time.Hour),
		event("nowhere", "CREATED", time.Hour), event("nowhere", "CREATED", 2*time.Minute))
	rows := map[string][]string{ // status, closed_at, removed
		"settled": {"DELIVERED", timeAgo(5 * day), "f"}, "early": {"DELIVERED", timeAgo(2 * time.Hour), "f"}, "rated": {"DELIVERED", timeAgo(5 * time.Hour), "f"},
		"slow": {"DELIVERED", timeAgo(2 * day), "f"}, "unseen": {"DELIVERED", timeAgo(4 * day), "f"}, "soft": {"CREATED", "", "t"}, "nowhere": {"CREATED", "", "f"},
	}
	full, undated := "delivery_id,status,updated_at,region,closed_at,removed\n", "delivery_id,status,updated_at\n"
	for id, row := range rows {
		full += with(exported(id, row[0], 10*time.Minute), "seoul", row[1], row[2])
		undated += exported(id, row[0], 10*time.Minute)
	}
	full += with(exported("oldest", "DELIVERED", 40*day), "seoul", timeAgo(40*day), "f")

	got := s.reconcile(t, undated, "--as-of=now", "--apply")
	require.Zero(t, got.code, got.stdout+got.stderr)
	require.Regexp(t, `\nnot proved by this export: 1 closings up to its oldest closed row \(.*\); the closing times of 4 deliveries .*; `+
		`the closing times of 1 rows that the table lacks.*; counts by region \(no column was read as that: export one AS region\)\n`, got.stdout)
	s.awaitCounts(t, map[string]int{"CREATED": 2, "DELIVERED": 3, "CANCELLED": 1})

	got = s.reconcile(t, full, "--as-of=now", "--output=json")
	require.Equal(t, map[string]string{
		"settled": "other_closed_at event_time", "early": "other_closed_at event_time", "deleted": "closed_only_here not_exported",
		"soft": "live_only_here marked_removed", "nowhere": "other_attributes event_attributes", "unseen": "missing never_seen",
	}, causes(t, got))
	got = s.reconcile(t, full, "--as-of=now", "--apply")
	require.Equal(t, 1, got.code)
	require.Contains(t, got.stderr, "--remove-missing removes the deliveries that it lacks")
	got = s.reconcile(t, full, "--as-of=now", "--apply", "--remove-missing", "--output=json")

	require.Zero(t, got.code, got.stdout+got.stderr)
	require.Equal(t, "[]", gjson.Get(got.stdout, "not_proved").Raw)
	s.awaitCounts(t, map[string]int{"CREATED": 1, "DELIVERED": 2})
	require.Equal(t, "seoul", s.deliveryField(t, "nowhere", "dimensions.region"))
	require.Equal(t, rows["early"][1], s.deliveryField(t, "early", "closed_at"))
	s.requireVerified(t)
}

func TestAWrongExportDoesNoHarm(t *testing.T) {
	t.Parallel()
	s := serveFor(t, "2", "--dimensions=region")
	const header, uuid = "delivery_id,status,updated_at,region\n", "0f8fad5b-d9cb-469f-a165-70867728950e"
	var right, northern string
	for i := range 120 {
		id, status, region := fmt.Sprint(20400+i), []string{"PICKED_UP", "DELIVERED"}[i%2], "south"
		if i < 12 && i%2 == 0 {
			region = "north"
		}
		e := event(id, status, 2*time.Hour)
		e.value = strings.TrimSuffix(e.value, "}") + `,"region":"` + region + `"}`
		send(t, s.address, e)
		if row := with(exported(id, status, 2*time.Hour-time.Duration(i%2)*time.Hour), region); region == "north" { // a job updates closed rows an hour later
			northern += row
		} else {
			right += row
		}
	}
	send(t, s.address, event(uuid, "CREATED", time.Hour), event("D-5 ", "CREATED", time.Hour))
	right += with(exported(uuid, "CREATED", time.Hour), "")
	counts := map[string]int{"PICKED_UP": 60, "DELIVERED": 60, "CREATED": 2}
	s.awaitCounts(t, counts)
	require.Zero(t, s.reconcile(t, header+right+northern, "--apply", "--partial", "--as-of=now").code)

	row := func(id, region string) string { return with(exported(id, "ASSIGNED", time.Minute), region) }
	for name, c := range map[string]struct{ rows, guard, says, flag string }{
		"previous statuses":  {strings.NewReplacer("PICKED_UP", "ASSIGNED", "DELIVERED", "PICKED_UP").Replace(right), "mass-change", "would move backwards or reopen", "--partial"},
		"other region names": {strings.ReplaceAll(right, "south", "S"), "mass-change", "would get other attributes", "--partial"},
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
		results := []outcome{s.reconcile(t, header+c.rows, "--apply", "--as-of=now", c.flag)}
		if c.guard == "ids" || c.guard == "question-marks" {
			results = append(results, feed(t, header+c.rows, "import", "-", s.broker))
		}
		for _, got := range results {
			require.Equal(t, 2, got.code, name+got.stdout+got.stderr)
			require.Contains(t, got.stderr, c.says, name)
			require.Contains(t, got.stderr, "add --override="+c.guard+"\n", name)
		}
		require.Equal(t, counts, s.nonZero(t), name)
	}

	// The overrides work as printed, and the right export undoes them.
	for _, flags := range [][]string{{"--remove-missing", "--override=missing-region"}, {"--partial", "--override=mass-change"}} {
		rows := right
		if flags[0] == "--partial" {
			rows = strings.ReplaceAll(right, "DELIVERED", "PICKED_UP")
		}
		got := s.reconcile(t, header+rows, append(flags, "--apply", "--as-of=now")...)
		require.Zero(t, got.code, got.stdout+got.stderr)
	}
	s.awaitCounts(t, map[string]int{"PICKED_UP": 114, "CREATED": 1})
	got := s.reconcile(t, header+right+northern+row("new", "??"), "--apply", "--as-of=now", "--override=question-marks")
	require.Zero(t, got.code, got.stdout+got.stderr)
	s.awaitCounts(t, map[string]int{"PICKED_UP": 60, "DELIVERED": 60, "CREATED": 1, "ASSIGNED": 1})
	closedAt, err := time.Parse(time.RFC3339, s.deliveryField(t, "20401", "closed_at"))
	require.NoError(t, err)
	require.WithinDuration(t, time.Now().Add(-2*time.Hour), closedAt, 10*time.Minute, "that of its event, not of the update")
}

func TestIDsThatDifferInCaseAreAcceptedIfTheExportHasBoth(t *testing.T) {
	t.Parallel()
	s := serveFor(t, "1")
	send(t, s.address, event("aB", "DELIVERED", time.Hour))

	got := s.reconcile(t, exportHeader+exported("Ab", "CREATED", time.Minute)+exported("ab", "CREATED", time.Minute), "--apply")

	require.Zero(t, got.code, got.stdout+got.stderr)
	s.awaitCounts(t, map[string]int{"CREATED": 2, "DELIVERED": 1})
}

func TestTheKeyOfAHistoryTableIsNoDeliveryID(t *testing.T) {
	t.Parallel()
	profile := filepath.Join(t.TempDir(), "own.yaml")
	write(t, profile, "name: own\nevent: {delivery_id: id, status: status, occurred_at: updated_at}\n")
	s := serveFor(t, "1", "--profile="+profile)
	history := "id,delivery_id,status,updated_at\n1," + exported("501", "CREATED", time.Hour) + "2," + exported("501", "ASSIGNED", time.Minute)
	importing := []string{"import", "-", s.broker, "--profile=" + profile}

	got := feed(t, history, importing...)
	require.Equal(t, 2, got.code, got.stdout)
	require.Contains(t, got.stderr, "add --file-profile=built-in")

	got = feed(t, history, append(importing, "--file-profile=built-in")...)
	require.Zero(t, got.code, got.stderr)
	s.awaitCounts(t, map[string]int{"ASSIGNED": 1})
}

func TestWrongOptionalColumnsAreRefusedBesideManyOldRows(t *testing.T) {
	t.Parallel()
	s := serveFor(t, "1", "--dimensions=region")
	const header = "delivery_id,status,updated_at,region,closed_at,removed\n"
	var ended, live, closed string
	for i := range 60 {
		send(t, s.address, old(fmt.Sprint("old", i), "DELIVERED", 5*day))
		ended += with(exported(fmt.Sprint("old", i), "DELIVERED", 5*day), "seoul", "", "f")
	}
	for i := range 12 {
		a, b := fmt.Sprint("live", i), fmt.Sprint("closed", i)
		send(t, s.address, fromSeoul(event(a, "CREATED", time.Hour)), fromSeoul(event(b, "PICKED_UP", 2*time.Hour)), event(b, "DELIVERED", time.Hour))
		live += with(exported(a, "CREATED", time.Hour), "seoul", "", "f")
		closed += with(exported(b, "DELIVERED", time.Hour), "seoul", timeAgo(20*time.Hour), "f")
	}

	for says, rows := range map[string]string{
		"would get other attributes": strings.ReplaceAll(live, "seoul", "11"),
		"as removed":                 strings.ReplaceAll(live, ",f\n", ",t\n"),
		"precede other events":       live + closed,
	} {
		got := s.reconcile(t, header+ended+rows, "--apply", "--partial", "--as-of=now")
		require.Equal(t, 2, got.code, got.stdout)
		require.Contains(t, got.stderr, says)
	}
	s.awaitCounts(t, map[string]int{"CREATED": 12, "DELIVERED": 12})
}

func TestImportLeavesOutADeliveryThatEndsAsRemoved(t *testing.T) {
	t.Parallel()
	s := serveFor(t, "1")
	history := "delivery_id,status,occurred_at,removed\n" + with(exported("a", "CREATED", time.Hour), "f") + with(exported("a", "CREATED", time.Minute), "t") +
		with(exported("b", "ASSIGNED", time.Hour), "f")

	got := feed(t, history, "import", "-", s.broker)

	require.Contains(t, got.stdout, "2 marked as removed")
	s.awaitCounts(t, map[string]int{"ASSIGNED": 1})
}
