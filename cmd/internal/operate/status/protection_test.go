package status_test

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

// Two drivers have tapped DELIVERED by mistake, and have taken it back.
func TestAProtectionThatTheDatabaseContradictsIsNamedUntilItIsRemoved(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	profile := filepath.Join(t.TempDir(), "scans.yaml")
	clitest.WriteFile(t, profile, "name: scans\nextends: built-in\nprotect: {DELIVERED: 6h}\n")
	events := []clitest.Record{clitest.OldEvent("D-3", "DELIVERING", 20*time.Minute)}
	rows := []string{clitest.ExportRow("D-3", "DELIVERING", 20*time.Minute)}
	for _, id := range []string{"D-1", "D-2"} {
		events = append(events, clitest.OldEvent(id, "DELIVERED", time.Hour), clitest.OldEvent(id, "DELIVERING", 30*time.Minute))
		rows = append(rows, clitest.ExportRow(id, "DELIVERING", 30*time.Minute))
	}
	d, stop := install(t, events, "profile: "+profile)
	d.awaitLive(1)
	d.export(rows...)
	const finding = "protect in the profile keeps 2 deliveries closed that the database has as live"

	for _, flags := range []string{"", "--apply", "--repair --record=once"} {
		compared := d.runAsPrinted("deliverystat reconcile export.csv --as-of=now " + flags + " " + d.config())
		require.Zero(t, compared.Code, compared.Stderr)
		require.Contains(t, strings.Split(compared.Stdout, "\n")[1], finding, flags)
	}
	require.Equal(t, "Found no problem, but protect keeps 2 deliveries closed that the database has as live.", firstLine(d.invoke("status")))
	require.EqualValues(t, 2, d.statusMember("comparison.protected").Int())
	require.Contains(t, d.statusMember("notes").Raw, finding)
	require.Contains(t, d.statusMember("notes").Raw, "remove protect, restart the replicas with --accept-new-meaning, and run deliverystat reread")

	require.Zero(t, stop().Code)
	clitest.WriteFile(t, profile, "name: scans\nextends: built-in\n")
	d.serveAsPrinted("deliverystat serve --accept-new-meaning " + d.config())
	d.await("profile_changed")
	reread := d.runAsPrinted("deliverystat reread " + d.config())
	require.Zero(t, reread.Code, reread.Stdout+reread.Stderr)
	d.awaitLive(3)
	require.Zero(t, d.runJob("--as-of=now --record=once").Code)
	require.Equal(t, "All is well.", firstLine(d.invoke("status")))
}
