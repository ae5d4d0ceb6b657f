package exactlyonce

import (
	"log/slog"
	"net"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
)

// countingDialer counts open connections.
type countingDialer struct{ open atomic.Int64 }

type countedConn struct {
	net.Conn
	closed func()
}

func (d *countingDialer) Dial(network, address string) (net.Conn, error) {
	c, err := net.Dial(network, address)
	if err != nil {
		return nil, err
	}
	d.open.Add(1)
	return countedConn{c, sync.OnceFunc(func() { d.open.Add(-1) })}, nil
}

func (c countedConn) Close() error {
	c.closed()
	return c.Conn.Close()
}

// One is for the group, one for transactions, one for lookups, and one for those of the standby.
func TestAProcessorHoldsFourConnectionsToABroker(t *testing.T) {
	w := newWorld(t, fakeBroker(t))
	w.Side = "" // its standby has a fifth
	var dialer countingDialer
	cfg := w.replica(t, "one").config(slog.New(slog.DiscardHandler))
	cfg.Standby = true
	cfg.Client.Tune = func(s *sarama.Config) { s.Net.Proxy.Enable, s.Net.Proxy.Dialer = true, &dialer }
	r, err := New(cfg)
	require.NoError(t, err)
	stop := inBackground(t, r.Run)
	w.produce(t, 100)
	w.waitConsumed(t)

	open := func() string { return strconv.FormatInt(dialer.open.Load(), 10) + " are open" }
	wait(t, 30*time.Second, func() bool { return dialer.open.Load() == 4 }, open)
	stop()
	wait(t, 30*time.Second, func() bool { return dialer.open.Load() == 0 }, open)
}

func TestAProcessorIsBehindUntilItHasCaughtUp(t *testing.T) {
	w := newWorld(t, fakeBroker(t))
	w.produce(t, 20_000)
	cfg := w.replica(t, "one").config(slog.New(slog.DiscardHandler))
	var r *Runtime
	var wasBehind, isBehind atomic.Bool
	cfg.crash = func(point string) {
		if point == "stored" {
			isBehind.Store(r.Behind())
			wasBehind.CompareAndSwap(false, isBehind.Load())
		}
	}
	r, err := New(cfg)
	require.NoError(t, err)
	stop := inBackground(t, r.Run)
	w.waitConsumed(t)
	stop()

	require.True(t, wasBehind.Load())
	require.False(t, isBehind.Load())
}

// idleState has nothing to write, and counts how often it is polled.
type idleState struct {
	State
	polls atomic.Int64
}

func (s *idleState) Cut() Epoch {
	s.polls.Add(1)
	return nil
}

func TestAnIdleStateIsPolledOnceASecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		op, state := newOwnedPartition(0, 100, nil), &idleState{}
		op.state = state
		s := &session{
			a:    &Attempt{cfg: &Config{CommitInterval: 50 * time.Millisecond, pacer: &pacer{}}},
			byID: []*ownedPartition{op}, stop: make(chan struct{}), pending: make(chan struct{}, 1),
		}
		go s.commitLoop(s.commit)
		defer close(s.stop)

		<-time.After(10*time.Second + 500*time.Millisecond)
		require.EqualValues(t, 11, state.polls.Load())

		notify(s.pending)
		<-time.After(time.Millisecond)
		require.EqualValues(t, 12, state.polls.Load(), "a record does not wait for the next poll")
	})
}

func TestEpochsGrowWithTheBacklogOfTheirUpstream(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var upstream Runtime
		s := &session{a: &Attempt{cfg: &Config{hasTable: true, StallAfter: time.Minute, UpstreamBehind: upstream.Behind, pacer: &pacer{}}}}
		require.False(t, s.grows(0), "it does not run")

		attempt := &Attempt{cfg: &Config{MaxEpochEvents: 100}}
		commit := func(waiting int64) {
			attempt.noteBacklog(&transaction{[]partitionEpoch{{events: 100, lag: waiting}}})
		}
		upstream.current.Store(attempt)
		commit(100)
		require.True(t, s.grows(0))
		require.False(t, s.grows(maxCatchUpAge))
		s.a.cfg.hasTable = false
		require.False(t, s.grows(maxCatchUpAgeWithoutTable), "without a table nothing coalesces")
		s.a.cfg.hasTable = true
		commit(99)
		require.False(t, s.grows(0), "it has caught up")

		commit(100)
		<-time.After(time.Second)
		require.True(t, s.grows(0), "its next epoch is being committed")
		<-time.After(time.Second)
		require.False(t, s.grows(0), "it is blocked")
	})
}
