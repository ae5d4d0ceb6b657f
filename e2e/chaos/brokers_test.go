//go:build chaos

package chaos_test

import (
	"fmt"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/chaos"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/proxy"
)

func killBroker(r *rig, s chaos.Step) {
	require.NoError(r.T, r.brokers.KillNode(s.Target+1))
	r.kills++
	r.calm(s.Lasts)
	harness.Eventually(r.T, "the others have taken over", func() (string, bool) { // why: onThreeBrokers in package e2e
		alive, err := r.Client.Alive(r.T.Context(), int32(s.Target+1))
		return fmt.Sprint("alive: ", alive, ", error: ", err), err == nil && !alive
	})
	require.NoError(r.T, r.brokers.StartNode(s.Target+1))
	r.awaitInSync()
}

func slowBroker(r *rig, s chaos.Step) {
	r.brokers.Proxies[s.Target].Slow(200 * time.Millisecond)
	r.calm(s.Lasts)
	r.brokers.Proxies[s.Target].Slow(0)
}

func (r *rig) slowAll(delay time.Duration) {
	for _, p := range r.brokers.Proxies {
		p.Slow(delay)
	}
}

// blockAll disconnects the replicas, but not the writers, from all brokers. Every replica keeps responding,
// reports staleness, and stays ready: a shared outage must not empty the load balancer. Gauges cannot carry
// that mark, so they disappear and return.
func blockAll(r *rig, _ chaos.Step) {
	healed := time.NewTimer(time.Minute)
	for _, p := range r.brokers.Proxies {
		p.Block(true)
	}
	for _, one := range r.serving() {
		harness.Eventually(r.T, "replica "+one.Name+" says that it is stale, and shows no gauges", func() (string, bool) {
			counts, err := one.Counts(r.T.Context(), "")
			require.NoError(r.T, err)
			metrics, err := one.Metrics(r.T.Context())
			require.NoError(r.T, err)
			gauges := metrics.By("deliverystat_deliveries", "status")
			return strconv.FormatFloat(counts.AsOf.StalenessSeconds, 'f', 1, 64), counts.AsOf.Stale && len(gauges) == 0
		})
	}
	<-healed.C
	for _, one := range r.serving() {
		ready, state := one.Ready(r.T.Context())
		require.True(r.T, ready, "replica %s: %s", one.Name, state)
	}
	for _, p := range r.brokers.Proxies {
		p.Block(false)
	}
}

func cutAll(r *rig, s chaos.Step) { r.cutFor(s.Lasts) }

// cutFor ends all connections four times within d.
func (r *rig) cutFor(d time.Duration) {
	r.T.Helper()
	for range 4 {
		r.cut()
		r.calm(d / 4)
	}
}

func (r *rig) cut() {
	for _, p := range r.brokers.Proxies {
		p.CutAll()
	}
}

// loseOutcomes cuts the connection between a commit and its response, ten times.
func loseOutcomes(r *rig, _ chaos.Step) {
	const n = 10
	var lost atomic.Int64
	r.judgeAll(func(f proxy.Frame) proxy.Verdict {
		if f.API == proxy.EndTxn && f.Answer && lost.Add(1) <= n {
			return proxy.Cut
		}
		return proxy.Pass
	})
	harness.Eventually(r.T, "outcomes are lost", func() (string, bool) {
		return strconv.FormatInt(lost.Load(), 10), lost.Load() >= n
	})
	r.judgeAll(nil)
}

// judgeAll lets judge decide on the frames of all brokers; nil heals.
func (r *rig) judgeAll(judge func(proxy.Frame) proxy.Verdict) {
	for _, p := range r.brokers.Proxies {
		p.Judge(judge)
	}
}
