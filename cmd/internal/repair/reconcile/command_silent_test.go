package reconcile_test

import (
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/internal/clitest"
)

// The periods are those of "reference/corrections.md#deliveries-without-recent-events".
func TestApplySaysWhenSilentDeliveriesCanBeAbandoned(t *testing.T) {
	s := clitest.ServeFor(t, "2")
	const nearlyAWeek = 7*clitest.Day - time.Hour
	clitest.Send(t, s.Address, clitest.OldEvent("nearly", "PICKED_UP", nearlyAWeek), clitest.Event("active", "CREATED", time.Hour))
	export := clitest.ExportHeader + clitest.ExportRow("nearly", "PICKED_UP", nearlyAWeek) + clitest.ExportRow("active", "CREATED", time.Hour) +
		clitest.ExportRow("ancient", "ASSIGNED", 10*clitest.Day) + clitest.ExportRow("before-topic", "ASSIGNED", 5*clitest.Day)
	line := regexp.MustCompile(`\n(\d+) without recent events are counted now, but can be abandoned after (\S+) `)

	got := s.Reconcile(t, export, "--as-of=now", "--apply")

	require.Zero(t, got.Code, got.Stderr)
	s.AwaitCounts(t, map[string]int{"CREATED": 1, "ASSIGNED": 2, "PICKED_UP": 1})
	printed := line.FindStringSubmatch(got.Stdout)
	require.NotNil(t, printed, got.Stdout)
	require.Equal(t, "2", printed[1], "nearly and ancient")
	until, err := time.Parse(time.RFC3339, printed[2])
	require.NoError(t, err)
	require.WithinDuration(t, time.Now().Add(6*clitest.Day), until, 10*time.Minute)
}
