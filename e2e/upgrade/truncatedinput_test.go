//go:build e2e

package upgrade_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
	"deliverystat/e2e/scenario"
)

// Release 0.9.0 leaves the position of a truncated partition beyond the log, and records no excess.
func TestATableWhosePositionIsBeyondTheLogIsUpgradedAndRolledBack(t *testing.T) {
	t.Parallel()
	previous, s := binaryOf(t, release090), scenario.NewTruncation(t)
	serve := func(binary replica.Binary, name, role string) *replica.Replica {
		r := s.NewReplicaWith(replica.Options{
			Binary: binary, Name: name, Flags: []string{"--allow-unsafe", "--roles=" + role, "--stale-after=3s", "--session-timeout=5m"},
		})
		require.NoError(t, r.Start())
		return r
	}
	processor, oldReader := serve(previous, "processor", "processors"), serve(previous, "old", "api")
	replace := func(binary replica.Binary) {
		_, err := processor.Stop()
		require.NoError(t, err)
		processor = serve(binary, "processor", "processors")
		s.Send(scenario.Emptied, 2)
		s.Send(scenario.Shortened, 3)
	}
	s.AwaitCurrent(oldReader)
	s.LoseRecords()
	s.Send(scenario.Emptied, 5)
	s.Send(scenario.Shortened, 4)
	s.AwaitCurrent(oldReader)

	t.Log("new readers beside the old processor")
	reader, counter := serve(harness.Binary, "reader", "api"), serve(harness.Binary, "counter", "counts")
	s.AwaitCurrent(reader, counter)
	s.RequireStallIsSeen(scenario.Emptied, processor, reader)

	t.Log("an old reader beside the new processor")
	replace(harness.Binary)
	s.AwaitCurrent(oldReader, reader, counter)
	s.RequireStallIsSeen(scenario.Shortened, processor, reader, counter)

	t.Log("the rollback")
	replace(previous)
	s.AwaitCurrent(oldReader, reader, counter)
}
