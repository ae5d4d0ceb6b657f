package reconcile_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

// behindItsExport has lost the last event of the delivery "a". The export is half an hour ahead of it.
func behindItsExport(t *testing.T) (s *clitest.Served, export string) {
	t.Helper()
	s = clitest.ServeFor(t, "1")
	clitest.Send(t, s.Address, clitest.OldEvent("a", "CREATED", time.Hour))
	s.Await(t, `"live":1`)
	return s, clitest.ExportHeader + clitest.ExportRow("a", "PICKED_UP", 30*time.Minute)
}

func listFromFile(t *testing.T, s *clitest.Served, export string, flags ...string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "export.csv")
	clitest.WriteFile(t, file, export)
	return clitest.Invoke(t, append([]string{"reconcile", file, s.Broker, "--in-flight=0s"}, flags...)...).Stdout
}

func TestReconcilePrintsARepairThatKeepsTheDateOfTheExport(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s, export := behindItsExport(t)

	got := listFromFile(t, s, export, "--as-of=10m")

	printed := regexp.MustCompile(`run: .* --as-of=(\S+) .*--repair\n`).FindStringSubmatch(got)
	require.NotNil(t, printed, got)
	require.Contains(t, got, "export as of "+printed[1]+",")
	require.Equal(t, 1, strings.Count(printed[0], "--as-of"))
}

func TestReconcilePrintsNoRepairFromAPipeThatHasAName(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s, export := behindItsExport(t)
	pipe, w, err := os.Pipe()
	require.NoError(t, err)
	defer func() { require.NoError(t, pipe.Close()) }()
	_, err = w.WriteString(export)
	require.NoError(t, err)
	require.NoError(t, w.Close())

	got := clitest.Invoke(t, "reconcile", fmt.Sprint("/dev/fd/", pipe.Fd()), s.Broker, "--in-flight=0s", "--as-of=now")

	require.Contains(t, got.Stdout, "Found 1 difference", got.Stderr)
	require.NotContains(t, got.Stdout, "run: ")
}

func TestReconcileCautionsInsteadOfPrintingARepairThatUndoesNewerEvents(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s, export := behindItsExport(t)
	clitest.Send(t, s.Address, clitest.OldEvent("a", "DELIVERING", 20*time.Minute))
	s.Await(t, `"DELIVERING":1`)

	got := listFromFile(t, s, export, "--as-of=now")

	require.Contains(t, got, "1 newer_event")
	require.Contains(t, got, "\nCaution: if the database gets some changes later than the topic, do not repair, but subtract that delay from --as-of.\n")
	require.NotContains(t, got, "run: ")
}

func TestReconcileQualifiesAnAgreementThatTheExportDoesNotProve(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s, _ := behindItsExport(t)

	got := listFromFile(t, s, clitest.ExportHeader+clitest.ExportRow("a", "CREATED", time.Hour), "--as-of=now", "--partial")

	require.Regexp(t, `(?s)^The counts agree with the export, except as noted below\.\n.*not proved by this export`, got)
}

func TestReconcileGivesNoVerdictIfAGuardStopsIt(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s, export := behindItsExport(t)
	for i := range 30 {
		clitest.Send(t, s.Address, clitest.Event(fmt.Sprint("absent-", i), "CREATED", time.Hour))
	}
	s.Await(t, `"live":31`)

	got := listFromFile(t, s, export, "--as-of=now", "--repair", "--remove-missing")

	require.Regexp(t, `^The run has stopped: .*\n\n`, got)
}

func TestReconcileSaysThatOnlyAttributesDiffer(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	f := newFleet(t, clitest.ServeFor(t, "1"))
	clitest.Send(t, f.Address, f.event("a", "ASSIGNED", 1, "Kim"), f.event("agrees", "ASSIGNED", 1, "Kim"))
	f.Await(t, `"live":2`)

	got := listFromFile(t, f.Served, fleetHeader+f.row("a", "ASSIGNED", 30, "Lee")+f.row("agrees", "ASSIGNED", 1, "Kim"), "--as-of=now")

	require.Regexp(t, `^The counts agree with the export.*
Attributes differ in 1 delivery, which changes no count per status\.
.*
    run: deliverystat reconcile .* --repair
`, got)
}
