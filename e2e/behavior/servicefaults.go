package behavior

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
)

// Crash implements [Harness]. It kills a replica that owns
// partitions: one that was killed before has come back by then. It does not
// wait until this one has.
func (s *service) Crash(t testing.TB, i int, wipe bool) {
	t.Helper()
	r := s.replicas[i]
	s.waitWorks(t, r)
	require.NoError(t, r.Kill())
	if wipe {
		require.NoError(t, r.WipeDisk())
	}
	require.NoError(t, r.Start())
}

// Rebalance implements [Harness]. By turns, one more replica
// comes, is killed, comes back on its disk and ends in good order; each time
// it waits until partitions have moved.
func (s *service) Rebalance(t testing.TB) {
	t.Helper()
	s.moves++
	switch s.moves % 4 {
	case 1, 3:
		require.NoError(t, s.passenger.Start())
		s.waitWorks(t, s.passenger)
		return
	case 2:
		require.NoError(t, s.passenger.Kill())
	case 0:
		code, err := s.passenger.Stop()
		require.NoError(t, err)
		require.Zero(t, code, "exit code of replica %s", s.passenger.Name)
	}
	harness.Eventually(t, "the other replicas own all partitions", func() (string, bool) {
		total := 0
		for _, r := range s.replicas {
			n, err := s.owned(t, r)
			if err != nil {
				return err.Error(), false
			}
			total += n
		}
		return fmt.Sprintf("%d of %d", total, s.config.Partitions), total == s.config.Partitions
	})
}

// RestartBroker implements [Harness].
func (s *service) RestartBroker(t testing.TB) {
	t.Helper()
	s.config.RestartBroker(t)
}

// waitWorks waits until r owns partitions of the input.
func (s *service) waitWorks(t testing.TB, r *replica.Replica) {
	t.Helper()
	harness.Eventually(t, "replica "+r.Name+" owns partitions", func() (string, bool) {
		harness.RequireRunning(t, r)
		n, err := s.owned(t, r)
		if err != nil {
			return err.Error(), false
		}
		return fmt.Sprintf("%d", n), n > 0
	})
}

func (s *service) owned(t testing.TB, r *replica.Replica) (int, error) {
	t.Helper()
	return r.Owned(t.Context(), s.Topic("latest-delivery"))
}
