package reconcile_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

// The period is that of "reference/corrections.md#deliveries-without-recent-events".
func TestApplySaysThatSilentDeliveriesAreAbandonedLater(t *testing.T) {
	testtier.Slow(t)
	const (
		nearlyAWeek = 7*clitest.Day - time.Hour
		later       = "silent deliveries stay live for at least 30h0m0s after the export; without an event, they are abandoned later\n"
	)
	s := clitest.ServeFor(t, "2")
	clitest.Send(t, s.Address, clitest.Event("active", "CREATED", time.Hour))
	export := clitest.ExportHeader + clitest.ExportRow("active", "CREATED", time.Hour)
	apply := func() string {
		got := s.Reconcile(t, export, "--as-of=now", "--apply")
		require.Zero(t, got.Code, got.Stderr)
		return got.Stdout
	}

	export += clitest.ExportRow("ancient", "ASSIGNED", 10*clitest.Day)
	report := apply()
	require.Contains(t, report, ": 1 corrected, 0 remaining.")
	require.Contains(t, report, "\n"+later)

	clitest.Send(t, s.Address, clitest.OldEvent("nearly", "PICKED_UP", nearlyAWeek))
	s.AwaitCounts(t, map[string]int{"CREATED": 1, "ASSIGNED": 1, "PICKED_UP": 1})
	export += clitest.ExportRow("nearly", "PICKED_UP", nearlyAWeek)
	require.Contains(t, apply(), "\n1 kept live, which were about to be abandoned\n"+later)
}

func TestAnExportThatIsTooOldForAShortAbandonAfterNamesThatSetting(t *testing.T) {
	testtier.Slow(t)
	s := clitest.ServeFor(t, "2", "--abandon-after=12h")
	clitest.Send(t, s.Address, clitest.Event("active", "CREATED", time.Minute))
	s.AwaitCounts(t, map[string]int{"CREATED": 1})

	got := s.Reconcile(t, clitest.ExportHeader+clitest.ExportRow("silent", "ASSIGNED", 13*time.Hour), "--as-of=12h", "--apply")

	require.NotZero(t, got.Code)
	require.Contains(t, got.Stderr, "deliveries are abandoned after 12h0m0s (--abandon-after)")
}
