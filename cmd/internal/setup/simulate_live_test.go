package setup_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
)

func TestLiveRejectsTheFlagsOfAFixedNumberOfEvents(t *testing.T) {
	t.Parallel()
	got := clitest.Invoke(t, "simulate", "--kafka-brokers="+clitest.FreeAddress(t), "--live", "--seed=2", "--events=10000", "--rate=5")

	require.Equal(t, 2, got.Code, got.Stderr)
	require.Contains(t, got.Stderr, "--events: has no effect with --live")
	require.Contains(t, got.Stderr, "--rate: has no effect with --live")
	require.NotContains(t, got.Stderr, "--seed")
}
