package tablestore

import (
	"io"
	"sync/atomic"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/kafka"
)

// endlessWait is the wait of a fetch that the broker does not answer during a test.
const endlessWait = time.Hour

// waitingConsumer returns a consumer of the ledger whose fetch of partition 0 is pending, and the stop of that partition.
func waitingConsumer(t *testing.T) (consumer *sharedConsumer, stop func()) {
	t.Helper()
	l := newLedger(t)
	var pending atomic.Bool
	l.ControlKey(int16(kmsg.Fetch), func(kmsg.Request) (kmsg.Response, error, bool) {
		pending.Store(true)
		return nil, nil, false
	})
	client := kafka.ClientConfig{Brokers: l.ListenAddrs(), ClientID: "test"}
	lookups, err := kafka.NewCluster(client, "ledger")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, lookups.Close()) })
	client.Tune = func(s *sarama.Config) { s.Net.ReadTimeout = endlessWait }
	consumer = &sharedConsumer{ctx: t.Context(), client: client, lookups: lookups, table: "ledger", wait: endlessWait}
	_, stop, err = consumer.consume(0, 0)
	require.NoError(t, err)
	require.Eventually(t, pending.Load, patience, 5*time.Millisecond)
	return consumer, stop
}

// requireReturns requires that f ends although the fetch is pending.
func requireReturns(t *testing.T, f func()) {
	t.Helper()
	done := make(chan struct{})
	go func() {
		defer close(done)
		f()
	}()
	select {
	case <-done:
	case <-time.After(patience):
		t.Fatal("the call waits for the pending fetch")
	}
}

func TestTheLastPartitionStopsDuringAFetch(t *testing.T) {
	_, stop := waitingConsumer(t)

	requireReturns(t, stop)
}

func TestAPartitionIsAddedDuringAFetch(t *testing.T) {
	consumer, stopFirst := waitingConsumer(t)
	var stopSecond func()
	var err error

	requireReturns(t, func() { _, stopSecond, err = consumer.consume(1, 0) })

	require.NoError(t, err)
	go stopFirst() // waits until the last partition has stopped
	requireReturns(t, stopSecond)
}

// stalledFollower returns a follower of the ledger whose consumer has sent a fetch that is never answered.
func stalledFollower(t *testing.T) (l *ledger, f *Follower, a *auditor, stop func()) {
	t.Helper()
	l = newLedger(t)
	l.write(t, 2)
	var pending atomic.Bool
	l.ControlKey(int16(kmsg.Fetch), func(request kmsg.Request) (kmsg.Response, error, bool) {
		fetch := request.(*kmsg.FetchRequest)
		if fetch.MaxWaitMillis == int32(waitOfSeveralPartitions/time.Millisecond) {
			fetch.MaxWaitMillis, fetch.MinBytes = int32(endlessWait/time.Millisecond), 1<<30
			pending.Store(true)
		}
		return nil, nil, false
	})
	f, a, stop = l.follow(t, t.TempDir(), io.Discard)
	l.requirePublished(t, f, a)
	require.Eventually(t, pending.Load, patience, 5*time.Millisecond)
	return l, f, a, stop
}

func TestASessionTakesOverAndTheFollowerStopsDuringAFetch(t *testing.T) {
	l, f, a, stop := stalledFollower(t)
	c, session := f.copies[0], new(int)
	l.sums[0] += 7
	rows := []Change{number("new", 7), number(epochEnd, l.sums[0])}
	last := l.commit(t, 0, rows...)

	requireReturns(t, func() { c.Acquire(session) })

	require.NoError(t, c.Put(session, rows, last))
	l.requirePublished(t, f, a)
	requireReturns(t, stop)
}
