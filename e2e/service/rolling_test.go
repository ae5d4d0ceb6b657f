//go:build e2e

package service_test

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
)

// Both replicas are restarted in turn, twice, as a deployment rolls, in the midst
// of the load. A client that sends its requests to those that say they are ready
// sees no error, no partition moves, and all is exact.
//
// Stopping has its time, so it has the machine to itself.
func TestARollingDeployLosesNoRequest(t *testing.T) {
	d := harness.Install(t)
	flags := []string{"--drain-delay=3s", "--session-timeout=60s"}
	one, two := d.Serve("one", flags...), d.Serve("two", flags...)
	harness.AwaitReady(t, one, two)
	d.AwaitShared(one, two)
	const rounds = 2
	simulation := d.Simulate(fmt.Sprint("--events=", 60_000*rounds), fmt.Sprint("--deliveries=", 10_000*rounds), "--rate=3000", "--seed=29", "--duplicates=0.1", "--out-of-order=0.1")
	waitProduced(d, 5000)

	b := balance(t, one, two)
	for round := range rounds {
		for _, r := range []*replica.Replica{one, two} {
			other := one
			if r == one {
				other = two
			}
			generations := groupGenerations(d, other)
			served := b.served(other)
			code, err := r.Stop()
			require.NoError(t, err)
			require.Zero(t, code, "exit code of replica %s", r.Name)
			require.NoError(t, r.Start())
			harness.AwaitReady(t, r)
			b.waitResponses(r, b.served(r)+20)
			require.Greater(t, b.served(other), served, "requests went to the other")
			require.Equal(t, generations, groupGenerations(d, other), "round %d: the group of replica %s has not rebalanced", round, other.Name)
			require.Equal(t, map[string]int64{d.Topic("latest-delivery"): 1, d.Topic("count-per-status"): 1}, groupGenerations(d, r))
		}
	}

	require.Empty(t, b.stop())
	d.RequireExact(simulation.Wait(t), one, two)
}

// groupGenerations returns how many generations of its groups a replica has joined.
func groupGenerations(d *harness.Deployment, r *replica.Replica) map[string]int64 {
	d.T.Helper()
	m, err := r.Metrics(d.T.Context())
	require.NoError(d.T, err)
	return m.By("deliverystat_rebalances_total", "group")
}

// balancer sends requests to ready replicas in turn, as a load balancer does.
type balancer struct {
	t         *testing.T
	replicas  []*replica.Replica
	ready     []atomic.Bool
	responses []atomic.Int64
	cancel    context.CancelFunc
	running   sync.WaitGroup

	mu     sync.Mutex
	errors []string
}

// balance starts to send requests, and to ask for readiness several times within
// a drain delay.
func balance(t *testing.T, replicas ...*replica.Replica) *balancer {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	b := &balancer{t: t, replicas: replicas, ready: make([]atomic.Bool, len(replicas)), responses: make([]atomic.Int64, len(replicas)), cancel: cancel}
	t.Cleanup(func() { b.stop() })
	for i, r := range replicas {
		b.ready[i].Store(true)
		b.running.Go(func() {
			for ctx.Err() == nil {
				ready, _ := r.Ready(ctx)
				b.ready[i].Store(ready)
				harness.Pause(ctx, 100*time.Millisecond)
			}
		})
	}
	b.running.Go(func() {
		for i := 0; ctx.Err() == nil; i++ {
			if n := i % len(replicas); b.ready[n].Load() {
				b.ask(ctx, n)
			}
			harness.Pause(ctx, 5*time.Millisecond)
		}
	})
	return b
}

func (b *balancer) ask(ctx context.Context, n int) {
	a, err := b.replicas[n].Get(ctx, "/v1/counts")
	switch {
	case ctx.Err() != nil:
	case err != nil:
		b.fail(err.Error())
	case a.Status != http.StatusOK:
		b.fail(fmt.Sprintf("replica %s: %d %s", b.replicas[n].Name, a.Status, a.Body))
	default:
		b.responses[n].Add(1)
	}
}

func (b *balancer) fail(text string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.errors = append(b.errors, text)
}

// served returns how many requests r has served.
func (b *balancer) served(r *replica.Replica) int64 {
	for i := range b.replicas {
		if b.replicas[i] == r {
			return b.responses[i].Load()
		}
	}
	return 0
}

// waitResponses waits until r has served n requests.
func (b *balancer) waitResponses(r *replica.Replica, n int64) {
	b.t.Helper()
	harness.Eventually(b.t, fmt.Sprintf("replica %s has answered %d requests", r.Name, n), func() (string, bool) {
		got := b.served(r)
		return fmt.Sprint(got), got >= n
	})
}

// stop ends the requests and returns the errors that there were.
func (b *balancer) stop() []string {
	b.cancel()
	b.running.Wait()
	return b.errors
}
