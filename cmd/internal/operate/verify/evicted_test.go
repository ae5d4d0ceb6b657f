package verify_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

// No source names the delivery, so only its events in the input make verify keep its ending.
func TestVerifyFindsTheEventsOfTheInputInAnEnding(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	clitest.Send(t, s.Address,
		clitest.OldEvent("ended", "CREATED", 6*clitest.Day),
		clitest.OldEvent("ended", "DELIVERED", 5*clitest.Day))
	s.EvictUntilToday(t, "ended")

	got := clitest.Invoke(t, "verify", s.Broker, "--from=events")

	require.Zero(t, got.Code, got.Stdout+got.Stderr)
}
