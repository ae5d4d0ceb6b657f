package reread_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

// Both rejected events are recent. One continues a row from before --since, and the other precedes an ending.
func TestASelectedDeliveryKeepsItsEarlierRowAndEnding(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeUsersInput(t, "1")
	clitest.SendTo(t, s.Address, s.Input,
		clitest.OldEvent("ended", "DELIVERED", 5*clitest.Day),
		clitest.OldEvent("live", "CREATED", 3*time.Hour),
		clitest.OldEvent("other", "ASSIGNED", 3*time.Hour))
	s.EvictUntilToday(t, "ended", clitest.UsersInputFlag)
	for id, ago := range map[string]time.Duration{"live": time.Minute, "ended": 5*clitest.Day + time.Hour} {
		rejected := clitest.Event(id, "PICKED_UP", ago)
		rejected.Key = "wrong"
		clitest.SendTo(t, s.Address, s.Input, rejected)
	}
	s.AwaitDeadLetters(t, 2)

	got := clitest.Invoke(t, "reread", s.Broker, clitest.UsersInputFlag, "--since=1h")

	require.Zero(t, got.Code, got.Stderr)
	require.Contains(t, got.Stdout, "live: status CREATED")
	s.AwaitCounts(t, map[string]int{"CREATED": 1, "ASSIGNED": 1, "PICKED_UP": 1})
}
