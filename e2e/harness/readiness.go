package harness

import (
	"fmt"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

// AwaitReady waits until /readyz of each replica succeeds. The test fails at once if a replica exits.
func AwaitReady(t *testing.T, replicas ...*replica.Replica) {
	t.Helper()
	for _, r := range replicas {
		Eventually(t, "replica "+r.Name+" is ready", func() (string, bool) {
			RequireRunning(t, r)
			ready, state := r.Ready(t.Context())
			return state, ready
		})
	}
}

// AwaitOwns waits until r owns n partitions of the input.
func (d *Deployment) AwaitOwns(r *replica.Replica, n int) {
	d.T.Helper()
	Eventually(d.T, fmt.Sprintf("replica %s owns %d partitions", r.Name, n), func() (string, bool) {
		owned, err := r.Owned(d.T.Context(), d.Topic("latest-delivery"))
		if err != nil {
			return err.Error(), false
		}
		return strconv.Itoa(owned), owned == n
	})
}

// AwaitShared waits until each partition of the input has an owner, and each replica owns a partition.
func (d *Deployment) AwaitShared(replicas ...*replica.Replica) {
	d.T.Helper()
	Eventually(d.T, "all partitions are owned", func() (string, bool) {
		total, idle, state := 0, false, ""
		for _, r := range replicas {
			n, err := r.Owned(d.T.Context(), d.Topic("latest-delivery"))
			if err != nil {
				return err.Error(), false
			}
			total, idle = total+n, idle || n == 0
			state += r.Name + " owns " + strconv.Itoa(n) + "; "
		}
		return state, total == Partitions && !idle
	})
}

// AwaitSources waits until all records of sources, given with their numbers of
// partitions, are republished.
func (d *Deployment) AwaitSources(sources map[string]int32) {
	d.T.Helper()
	Eventually(d.T, "the sources are read to their ends, and what was written of them is decided", func() (string, bool) {
		visible, err := d.Client.Ends(d.T.Context(), d.Events(), kafka.Committed)
		require.NoError(d.T, err)
		written, err := d.Client.Ends(d.T.Context(), d.Events(), kafka.Uncommitted)
		require.NoError(d.T, err)
		state, all := fmt.Sprintf("input visible to %v of %v; ", visible, written), slices.Equal(visible, written)
		for topic, n := range sources {
			offsets, err := d.Client.Offsets(d.T.Context(), d.Topic("normalize-"+topic), topic, n)
			if err != nil { // a transaction is under way
				return err.Error(), false
			}
			ends, err := d.Client.Ends(d.T.Context(), topic, kafka.Uncommitted)
			require.NoError(d.T, err)
			for p := range ends {
				all = all && max(offsets[p], 0) == ends[p]
			}
			state += fmt.Sprintf("%s at %v of %v; ", topic, offsets, ends)
		}
		return state, all
	})
}

// RequireRunning fails the test if a replica has exited. In a probe, it ends a wait that cannot succeed.
func RequireRunning(t testing.TB, r *replica.Replica) {
	t.Helper()
	if !r.Process().Running() {
		t.Fatalf("replica %s ended with code %d", r.Name, r.Process().ExitCode())
	}
}

// AwaitDecided waits until no open transaction hides records of a topic.
func (d *Deployment) AwaitDecided(topic string) {
	d.T.Helper()
	Eventually(d.T, "all transactions on "+topic+" are decided", func() (string, bool) {
		written, err := d.Client.Ends(d.T.Context(), topic, kafka.Uncommitted)
		require.NoError(d.T, err)
		visible, err := d.Client.Ends(d.T.Context(), topic, kafka.Committed)
		require.NoError(d.T, err)
		return fmt.Sprintf("visible up to %v of %v", visible, written), slices.Equal(visible, written)
	})
}
