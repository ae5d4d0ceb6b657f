package views

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/counting"
	"deliverystat/internal/backoff"
	"deliverystat/kafka"
	"deliverystat/kafka/tablestore"
	"deliverystat/model"
)

// idleReplica watches a sourceWorld with an IdleInterval of a second, and the default SmallCommitInterval.
type idleReplica struct {
	*sourceWorld
	replica *Replica
	probes  atomic.Int64 // of the source and the input
}

// countedLog counts the probes of a log, each of which takes 2 ms.
type countedLog struct {
	sourceLog
	probes *atomic.Int64
}

func (l countedLog) Probe(ctx context.Context) (*Probe, error) {
	l.probes.Add(1)
	p, err := l.sourceLog.Probe(ctx)
	<-time.After(2 * time.Millisecond)
	return p, err
}

// startIdle returns when 10 records were counted a minute and 900 ms ago.
func startIdle(t *testing.T) *idleReplica {
	t.Helper()
	return startIdleFrom(t, &Replica{smallCommitInterval: 375 * time.Millisecond})
}

// startIdleFrom is like startIdle. It keeps the settings of a replica, and replaces its connections to Kafka.
func startIdleFrom(t *testing.T, replica *Replica) *idleReplica {
	t.Helper()
	replica.Counts, replica.Deliveries = &Counts{}, nil
	w := &sourceWorld{ends: []int64{4, 6}, committed: []int64{4, 6}, stable: 10, high: 10}
	r := &idleReplica{sourceWorld: w, replica: replica}
	r.count(10)
	r.replica.Freshness = NewFreshness(FreshnessConfig{
		Log: countedLog{worldInput{w}, &r.probes}, Logger: slog.New(slog.DiscardHandler), Positions: r.replica.positions, IdleInterval: time.Second,
	})
	w.sources = &Sources{
		input: r.replica.Freshness, counts: r.replica.Counts.Snapshot, stallAfter: 30 * time.Second,
		open: func(string) sourceLog { return countedLog{w, &r.probes} },
	}
	r.replica.Sources = w.sources
	var running sync.WaitGroup
	running.Go(func() { _ = r.replica.Freshness.Run(t.Context()) })
	running.Go(func() { _ = w.sources.run(t.Context()) })
	t.Cleanup(running.Wait)
	w.after(time.Minute+900*time.Millisecond, 10, func() {})
	return r
}

func (r *idleReplica) count(position int64) {
	counts := &model.Counts{Sources: []string{"orders"}, Position: model.Position{TopicID: "input", Next: []int64{position}}}
	r.replica.Counts.current.Store(&published{counts: counts})
}

// probesPerSecond returns the rate of probes of each topic in the next ten seconds.
func (r *idleReplica) probesPerSecond() float64 {
	r.probes.Store(0)
	r.after(10*time.Second, 10, func() {})
	return float64(r.probes.Load()) / 10 / 2
}

func TestIdleTopicsAreProbedOnceASecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := startIdle(t)
		require.InDelta(t, 1, r.probesPerSecond(), 0.01)
		require.Equal(t, 900*time.Millisecond, r.after(0, 10, func() {}).Staleness, "the age of the last probe")
	})
}

func TestAnyTroubleIsProbedFiveTimesASecond(t *testing.T) {
	for name, change := range map[string]func(*sourceWorld){
		"the input has unread records":  func(w *sourceWorld) { w.stable, w.high = 13, 13 },
		"the source has unread records": func(w *sourceWorld) { w.ends = []int64{4, 9} },
		"the source has no consumer":    func(w *sourceWorld) { w.unassigned = []int32{1} },
		"the source is unreachable":     func(w *sourceWorld) { w.err = context.DeadlineExceeded },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := startIdle(t)
				r.after(3*time.Second, 10, func() { change(r.sourceWorld) })
				require.InDelta(t, 5, r.probesPerSecond(), 0.01)
			})
		})
	}
}

func TestALateCommitIsNoTrouble(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := startIdle(t)
		r.probes.Store(0)
		f := r.after(2*time.Second, 10, func() { r.ends = []int64{4, 7} })
		require.Equal(t, 2900*time.Millisecond, f.Staleness)
		require.EqualValues(t, 2*2, r.probes.Load(), "of each topic, once a second")
	})
}

// steadyTraffic sends ten events a second to the source. A commit begins every 375 ms, and takes 50 ms.
func (r *idleReplica) steadyTraffic(ctx context.Context) {
	var inCommit int64
	for backoff.Pause(ctx, 5*time.Millisecond) == nil {
		r.mu.Lock()
		switch ms := time.Now().UnixMilli(); {
		case ms%100 == 30:
			r.ends = []int64{4, r.ends[1] + 1}
		case ms%375 == 0:
			inCommit = r.ends[1]
		case ms%375 == 50 && inCommit > 0:
			r.committed = []int64{4, inCommit}
			r.stable = 4 + inCommit
			r.high = r.stable
			r.count(r.stable)
		}
		r.mu.Unlock()
	}
}

func startSteady(t *testing.T) *idleReplica {
	t.Helper()
	r := startIdle(t)
	var running sync.WaitGroup
	running.Go(func() { r.steadyTraffic(t.Context()) })
	t.Cleanup(running.Wait)
	<-time.After(5 * time.Second)
	return r
}

func (r *idleReplica) staleness() time.Duration {
	return r.sources.Of(r.replica.Counts.Snapshot().Position).Staleness
}

func TestASmallCommitCostsNoProbe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := startSteady(t)
		require.InDelta(t, 1, r.probesPerSecond(), 0.01, "as without events")

		var highest time.Duration
		for range 300 {
			<-time.After(10 * time.Millisecond)
			highest = max(highest, r.staleness())
		}
		require.InDelta(t, 2, highest.Seconds(), 0.1)
	})
}

func TestRepeatedRequestsForOneSecondAreMetAtASteadyLowRate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := startSteady(t)
		for _, pause := range []time.Duration{0, 130 * time.Millisecond, 710 * time.Millisecond, 5 * time.Second, 2 * time.Minute} {
			for range 10 {
				<-time.After(pause)
				began := time.Now()

				r.replica.Refresh(t.Context(), time.Second)

				require.Less(t, r.staleness(), time.Second, "after a pause of %s", pause)
				require.Less(t, time.Since(began), 500*time.Millisecond, "after a pause of %s", pause)
			}
		}
	})
}

func TestWaitingRequestsShareAProbeRightAfterTheCommit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := startSteady(t)
		r.probes.Store(0)
		var requests sync.WaitGroup
		for range 100 {
			requests.Go(func() { r.replica.Refresh(t.Context(), 300*time.Millisecond) })
		}
		requests.Wait()

		require.LessOrEqual(t, r.staleness(), 60*time.Millisecond)
		require.LessOrEqual(t, r.probes.Load(), int64(2*4), "two at the arrival, one at the second and one after the commit")
	})
}

func TestASmallMaxStalenessIsMetOnIdleTopics(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := startIdle(t)
		request := func(maxStaleness time.Duration) (took, staleness time.Duration) {
			began := time.Now()
			r.replica.Refresh(t.Context(), maxStaleness)
			return time.Since(began), r.after(0, 10, func() {}).Staleness
		}
		took, _ := request(10 * time.Second)
		require.Zero(t, took)
		require.InDelta(t, 1, r.probesPerSecond(), 0.01, "these probes suffice")

		took, staleness := request(300 * time.Millisecond)
		require.LessOrEqual(t, took, 5*time.Millisecond, "one probe")
		require.LessOrEqual(t, staleness, 5*time.Millisecond)
		for range 20 {
			<-time.After(7130 * time.Millisecond)
			took, staleness = request(300 * time.Millisecond)
			require.Zero(t, took)
			require.LessOrEqual(t, staleness, 300*time.Millisecond)
		}

		<-time.After(time.Minute)
		require.InDelta(t, 1, r.probesPerSecond(), 0.01, "the client has gone")
	})
}

func TestOnlyTheFirstRequestsWaitForAFailingProbe(t *testing.T) {
	for smallCommitInterval, waited := range map[time.Duration]time.Duration{time.Second: 3100 * time.Millisecond, 0: time.Second} {
		for constructor, replica := range constructedReplicas(t, smallCommitInterval) {
			synctest.Test(t, func(t *testing.T) {
				r := startIdleFrom(t, replica)
				r.after(0, 10, func() { r.err = context.DeadlineExceeded })
				began := time.Now()

				r.replica.Refresh(t.Context(), 300*time.Millisecond)
				r.replica.Refresh(t.Context(), 300*time.Millisecond)
				r.replica.Refresh(t.Context(), 300*time.Millisecond)

				require.Equal(t, waited, time.Since(began), constructor)
				require.Equal(t, 900*time.Millisecond+waited, r.after(0, 10, func() {}).Staleness, constructor)
			})
		}
	}
}

// constructedReplicas returns a replica of each constructor that takes a Config, by name. None has connected.
func constructedReplicas(t *testing.T, smallCommitInterval time.Duration) map[string]*Replica {
	t.Helper()
	logger := slog.New(slog.DiscardHandler)
	stores := tablestore.NewStores(t.TempDir(), time.Minute, logger)
	t.Cleanup(func() { require.NoError(t, stores.Close()) })
	cfg := Config{
		Client: kafka.ClientConfig{Brokers: []string{"127.0.0.1:1"}}, Topics: model.NewTopics("", "input"),
		Settings: counting.DefaultSettings(), Stores: stores, Logger: logger,
		SmallCommitInterval: smallCommitInterval,
	}
	whole, err := New(cfg)
	require.NoError(t, err)
	alone, err := NewCountsAlone(cfg)
	require.NoError(t, err)
	return map[string]*Replica{"New": whole, "NewCountsAlone": (*Replica)(alone)}
}

// That is the case with --commit-interval.
func TestWithoutSmallCommitsARequestWaitsOnlyAfterAnIdleTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := startIdle(t)
		r.replica.smallCommitInterval = 0
		r.replica.Refresh(t.Context(), 300*time.Millisecond)
		require.LessOrEqual(t, r.after(0, 10, func() {}).Staleness, 300*time.Millisecond)

		f := r.after(1500*time.Millisecond, 10, func() { r.ends = []int64{4, 7} })
		require.Greater(t, f.Staleness, time.Second, "the event is not counted")
		began := time.Now()
		r.replica.Refresh(t.Context(), 300*time.Millisecond)

		require.Zero(t, time.Since(began))
	})
}

func TestARequestThatIsFreshEnoughDoesNotWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := startIdle(t)
		began := time.Now()
		r.replica.Refresh(t.Context(), 2*time.Second)
		require.Zero(t, time.Since(began))
	})
}

func TestARequestWaitsForTheNextCommitAtASteadyLowRate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := startIdle(t)
		send := func(n int64) { r.ends = []int64{4, 6 + n} }
		commit := func(n int64) {
			r.committed, r.stable, r.high = []int64{4, 6 + n}, 10+n, 10+n
			r.count(10 + n)
		}
		for n := range int64(10) {
			r.after(900*time.Millisecond, 10, func() { send(n + 1) })
			r.after(100*time.Millisecond, 10, func() { commit(n + 1) })
		}
		f := r.after(800*time.Millisecond, 20, func() { send(11) })
		require.Greater(t, f.Staleness, 500*time.Millisecond)
		time.AfterFunc(100*time.Millisecond, func() {
			r.mu.Lock()
			defer r.mu.Unlock()
			commit(11)
		})

		r.replica.Refresh(t.Context(), 500*time.Millisecond)

		require.Less(t, r.after(0, 21, func() {}).Staleness, 500*time.Millisecond)
	})
}

// Five probes a second would have proved a staleness of 600 ms at that moment.
func TestARequestWaitsForTheFirstEventAfterAnIdleTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := startIdle(t)
		f := r.after(400*time.Millisecond, 10, func() { r.ends = []int64{4, 7} })
		require.Equal(t, 1300*time.Millisecond, f.Staleness)
		time.AfterFunc(50*time.Millisecond, func() {
			r.mu.Lock()
			defer r.mu.Unlock()
			r.committed, r.stable, r.high = []int64{4, 7}, 11, 11
			r.count(11)
		})

		r.replica.Refresh(t.Context(), time.Second)

		require.Less(t, r.after(0, 11, func() {}).Staleness, time.Second)
	})
}

func TestASourceThatNobodyNamesIsNoLongerProbed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := startIdle(t)
		withoutSources := &model.Counts{Position: r.replica.Counts.Snapshot().Position}
		r.after(2*time.Second, 10, func() { r.replica.Counts.current.Store(&published{counts: withoutSources}) })
		r.probes.Store(0)

		r.after(10*time.Second, 10, func() {})

		require.EqualValues(t, 10, r.probes.Load(), "only the input")
	})
}
