package serve_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

func TestASecondReplicaOnTheSameMachineHarmsNothing(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	address, joins := startBrokerCountingJoins(t)
	broker := "--kafka-brokers=" + address
	require.Zero(t, clitest.Invoke(t, "topics", "create", broker, "--partitions=2", "--replication-factor=1").Code)
	serve := func(admin string) []string {
		return []string{
			"serve", broker, "--allow-unsafe", "--state-dir=" + t.TempDir(),
			"--http-address=" + clitest.FreeAddress(t), "--admin-address=" + admin,
		}
	}
	firstAdmin, secondAdmin := clitest.FreeAddress(t), clitest.FreeAddress(t)
	first, second := serve(firstAdmin), serve(secondAdmin)
	_, stopFirst := clitest.Background(t, first...)
	clitest.AwaitReady(t, firstAdmin)
	joinsOfFirst := joins.Load()

	repeated := clitest.Invoke(t, first...)
	require.Equal(t, 2, repeated.Code)
	var flags []string
	for _, line := range repeated.Lines() {
		flags = append(flags, strings.Split(line, ": ")[1])
	}
	require.Equal(t, []string{"--http-address", "--admin-address", "--state-dir"}, flags)
	require.Contains(t, repeated.Stderr, "also needs its own --instance-id")

	unnamed := clitest.Invoke(t, second...)
	require.Equal(t, 1, unnamed.Code)
	require.Contains(t, unnamed.Stderr, "give each replica its own --instance-id")
	require.Equal(t, joinsOfFirst, joins.Load())

	_, stopSecond := clitest.Background(t, append(second, "--instance-id=two")...)
	clitest.AwaitReady(t, secondAdmin)
	require.Zero(t, stopSecond().Code)
	require.Zero(t, stopFirst().Code)
}
