package corrections_test

import (
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

func TestCommandsReportAMissingEndingsTopic(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	clitest.Send(t, s.Address, clitest.OldEvent("a", "DELIVERED", 5*clitest.Day))
	s.EvictUntilToday(t, "a")
	require.Zero(t, s.Stop().Code)
	s.Administer(t, func(admin sarama.ClusterAdmin) error { return admin.DeleteTopic("delivery-endings") })
	file := clitest.ExportHeader + clitest.ExportRow("a", "PICKED_UP", time.Hour)

	for _, args := range [][]string{
		{"reconcile", "-", "--apply"}, {"import", "-"}, {"close", "a", "--status=FAILED", "--reason=x"}, {"verify", "--from=events"}, {"explain", "a"},
	} {
		got := clitest.InvokeWithInput(t, file, append(args, s.Broker)...)
		require.Equal(t, 2, got.Code, "%s: %s", args, got.Stdout)
		require.Contains(t, got.Stderr, "topic delivery-endings does not exist; run deliverystat topics create, restart deliverystat serve", args)
	}
	require.Zero(t, clitest.Invoke(t, "verify", s.Broker).Code)
	require.Zero(t, clitest.Invoke(t, "close", "today", "--status=FAILED", "--reason=x", "--dry-run", s.Broker).Code, "a delivery with a row needs no endings")

	s = clitest.ServeAt(t, s.Address, "1")
	clitest.Eventually(t, "the repair has worked", func() (string, bool) {
		got := clitest.InvokeWithInput(t, file, "import", "-", "--dry-run", s.Broker)
		return got.Stderr, got.Code == 0
	})
}
