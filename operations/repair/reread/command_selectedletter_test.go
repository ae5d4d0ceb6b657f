package reread_test

import (
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

// The input has lost the rejected record, so only its dead letter says that the run needs the row.
func TestADeadLetterAloneSelectsItsDelivery(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeUsersInput(t, "1")
	rejected := clitest.Event("live", "PICKED_UP", time.Minute)
	rejected.Key = "wrong"
	clitest.SendTo(t, s.Address, s.Input, clitest.OldEvent("live", "CREATED", 3*time.Hour), rejected)
	s.AwaitDeadLetters(t, 1)
	s.Administer(t, func(admin sarama.ClusterAdmin) error {
		return admin.DeleteRecords(s.Input, map[int32]int64{0: 2})
	})

	got := clitest.Invoke(t, "reread", s.Broker, clitest.UsersInputFlag, "--since=1h")

	require.Zero(t, got.Code, got.Stderr)
	require.Contains(t, got.Stdout, "live: status CREATED")
	s.AwaitCounts(t, map[string]int{"PICKED_UP": 1})
}
