package tablestore

import (
	"context"
	"log/slog"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
)

// tableOn is a table topic with one partition on a broker in memory.
func tableOn(t *testing.T, retention string) (*kafka.Cluster, *kgo.Client) {
	t.Helper()
	broker := kafkatest.Start(t)
	require.NoError(t, broker.CreateTopic("rows", 1, map[string]string{"cleanup.policy": "compact", "delete.retention.ms": retention}))
	c, err := kafka.NewCluster(kafka.ClientConfig{Brokers: broker.ListenAddrs(), ClientID: "test"}, "rows")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	client := kafkatest.Connect(t, broker, kgo.DefaultProduceTopic("rows"), kgo.TransactionalID("writer"))
	return c, client
}

// check returns the validation of a store of the only partition of a table.
func check(ctx context.Context, c *kafka.Cluster, emptySince time.Time) func(storeMetadata) error {
	s := &storeCheck{cluster: c, log: &kafka.Log{Client: c, Topic: "rows"}, emptySince: emptySince}
	return func(m storeMetadata) error { return s.usable(ctx, m) }
}

// Evicted rows could return from a store that is older than half the tombstone retention, if other records
// follow. Its age by either the local or the brokers' clock suffices: the other may have been set meanwhile.
func TestOldStoresAreNotUsed(t *testing.T) {
	c, client := tableOn(t, "3600000")
	produce := func(age time.Duration) (offset int64) {
		r := &kgo.Record{Key: []byte("k"), Value: []byte("v"), Timestamp: time.Now().Add(-age)}
		require.NoError(t, client.BeginTransaction())
		require.NoError(t, client.ProduceSync(t.Context(), r).FirstErr())
		require.NoError(t, client.EndTransaction(t.Context(), kgo.TryCommit))
		return r.Offset
	}
	usable := func(offset int64, read time.Duration) error {
		return check(t.Context(), c, time.Time{})(storeMetadata{Offset: offset, Sum: kafka.Sum("k", []byte("v")), Read: time.Now().Add(-read).Unix()})
	}
	const old = "half the tombstone retention of 1h0m0s"
	first := produce(2 * time.Hour)
	require.NoError(t, usable(first, 2*time.Hour), "old, but nothing follows")
	require.ErrorContains(t, usable(first+2, 0), "beyond the end offset 2")
	second := produce(time.Minute)
	require.ErrorContains(t, usable(first, 0), old, "by the clock of the brokers")
	half := storeMetadata{Offset: first, Read: time.Now().Unix()}
	require.NoError(t, check(t.Context(), c, time.Now().Add(-time.Minute))(half), "it was empty a minute ago")
	require.ErrorContains(t, check(t.Context(), c, time.Now().Add(-time.Hour))(half), old, "filling it takes too long")
	require.NoError(t, usable(second, 2*time.Hour), "nothing follows")
	third := produce(0)
	require.NoError(t, usable(second, time.Minute))
	require.ErrorContains(t, usable(second, 2*time.Hour), old, "by our clock")
	require.ErrorContains(t, usable(second, -2*time.Hour), old, "our clock was set back")
	require.ErrorContains(t, usable(second, time.Since(time.Unix(0, 0))), old, "a store of a former release has no time")
	require.NoError(t, usable(third, 0))
}

// Brokers that lose power together may truncate a log and continue from there. A store then has rows
// that no log has.
func TestStoresOfATruncatedChangelogAreNotUsed(t *testing.T) {
	c, client := tableOn(t, "86400000")
	usable := func(key, value string) error {
		return check(t.Context(), c, time.Time{})(storeMetadata{Offset: 0, Sum: kafka.Sum(key, []byte(value)), Read: time.Now().Unix()})
	}
	require.NoError(t, client.BeginTransaction())
	require.NoError(t, client.ProduceSync(t.Context(), &kgo.Record{Key: []byte("k"), Value: []byte("v")}).FirstErr())
	require.ErrorContains(t, usable("k", "lost"), "the brokers lost records", "the transaction is not decided yet")
	require.NoError(t, client.EndTransaction(t.Context(), kgo.TryCommit))

	require.NoError(t, usable("k", "v"))
	require.ErrorContains(t, usable("k", "lost"), "the brokers lost records")
	require.ErrorContains(t, usable("lost", "v"), "the brokers lost records")
}

func TestAStoreWithRowsOfAnAbortedTransactionIsNotUsed(t *testing.T) {
	c, client := tableOn(t, "-1")
	usable := func(offset int64) error {
		return check(t.Context(), c, time.Time{})(storeMetadata{Offset: offset, Sum: kafka.Sum("k", []byte("v")), Read: time.Now().Unix()})
	}
	var offsets []int64
	for _, outcome := range []kgo.TransactionEndTry{kgo.TryAbort, kgo.TryCommit, kgo.TryAbort} {
		r := &kgo.Record{Key: []byte("k"), Value: []byte("v")}
		require.NoError(t, client.BeginTransaction())
		require.NoError(t, client.ProduceSync(t.Context(), r, new(*r)).FirstErr())
		require.NoError(t, usable(r.Offset), "the marker of a commit can come late")
		require.NoError(t, client.EndTransaction(t.Context(), outcome))
		offsets = append(offsets, r.Offset)
	}

	require.ErrorAs(t, usable(offsets[0]), new(*unusableError))
	require.NoError(t, usable(offsets[1]))
	require.ErrorAs(t, usable(offsets[2]), new(*unusableError))
	require.NotErrorAs(t, usable(offsets[2]), new(lostRecordError), "the input still has the events, so no warning is due")

	ended, cancel := context.WithCancel(t.Context())
	cancel()
	unreadable := storeCheck{cluster: c, log: &kafka.Log{Client: c, Topic: "unknown"}}
	require.ErrorIs(t, unreadable.checkLastRow(ended, storeMetadata{}, 1), context.Canceled, "a failed fetch proves nothing")
}

func TestOpenWaitsForTheMarkerOfTheLastRow(t *testing.T) {
	broker := kafkatest.Start(t)
	require.NoError(t, broker.CreateTopic("rows", 1, map[string]string{"cleanup.policy": "compact", "delete.retention.ms": "-1"}))
	c, err := kafka.NewCluster(kafka.ClientConfig{Brokers: broker.ListenAddrs(), ClientID: "test"}, "rows")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	stores := NewStores(t.TempDir(), time.Hour, slog.New(slog.DiscardHandler))
	t.Cleanup(func() { require.NoError(t, stores.Close()) })
	store := stores.Get("rows", 0)
	store.Acquire(t)
	_, _, err = store.Open(t.Context(), t, c, "rows")
	require.NoError(t, err)
	client := kafkatest.Connect(t, broker, kgo.DefaultProduceTopic("rows"), kgo.TransactionalID("writer"))
	require.NoError(t, client.BeginTransaction())
	require.NoError(t, client.ProduceSync(t.Context(), &kgo.Record{Key: []byte("k"), Value: []byte("v")}).FirstErr())
	require.NoError(t, store.Put(t, []Change{{"k", []byte("v")}}, 0))
	// The second fetch reads the open row, so the check has found no marker by then.
	var fetches atomic.Int64
	checked, aborted := make(chan struct{}), make(chan error, 1)
	broker.ControlKey(kmsg.Fetch.Int16(), func(kmsg.Request) (kmsg.Response, error, bool) {
		if fetches.Add(1) == 2 {
			close(checked)
		}
		return nil, nil, false
	})
	go func() {
		select {
		case <-checked:
			aborted <- client.EndTransaction(t.Context(), kgo.TryAbort)
		case <-t.Context().Done():
		}
	}()

	from, _, err := store.Open(t.Context(), t, c, "rows")

	require.NoError(t, err)
	require.Zero(t, from, "the store is cleared")
	require.NoError(t, <-aborted)
}

func TestAStoreIsComparedWithItsChangelogInOneFetch(t *testing.T) {
	broker := kafkatest.Start(t)
	require.NoError(t, broker.CreateTopic("rows", 1, map[string]string{"cleanup.policy": "compact", "delete.retention.ms": "-1"}))
	require.NoError(t, kafkatest.Connect(t, broker).ProduceSync(t.Context(), &kgo.Record{Topic: "rows", Key: []byte("k"), Value: []byte("v")}).FirstErr())
	c, err := kafka.NewCluster(kafka.ClientConfig{Brokers: broker.ListenAddrs(), ClientID: "test"}, "rows")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	stores := NewStores(t.TempDir(), time.Hour, slog.New(slog.DiscardHandler))
	t.Cleanup(func() { require.NoError(t, stores.Close()) })
	store := stores.Get("rows", 0)
	store.Acquire(t)
	_, _, err = store.Open(t.Context(), t, c, "rows")
	require.NoError(t, err)
	require.NoError(t, store.Put(t, []Change{{"k", []byte("v")}}, 0))
	var fetches atomic.Int64
	broker.ControlKey(kmsg.Fetch.Int16(), func(kmsg.Request) (kmsg.Response, error, bool) {
		fetches.Add(1)
		return nil, nil, false
	})

	from, _, err := store.Open(t.Context(), t, c, "rows")

	require.NoError(t, err)
	require.EqualValues(t, 1, from, "the store is kept")
	require.EqualValues(t, 1, fetches.Load())
}

func TestTombstoneRetentionAsClustersReportIt(t *testing.T) {
	const assumed = "half the tombstone retention of 1h0m0s, which is assumed because the cluster does not report delete.retention.ms"
	for retention, want := range map[string]string{"-1": "", "9223372036854775807": "", "10000000000000": "", "": assumed} {
		c, client := tableOn(t, retention)
		require.NoError(t, client.BeginTransaction())
		for range 2 {
			require.NoError(t, client.ProduceSync(t.Context(), &kgo.Record{Key: []byte("k"), Value: []byte("v")}).FirstErr())
		}
		require.NoError(t, client.EndTransaction(t.Context(), kgo.TryCommit))
		usable := func(age time.Duration) error {
			return check(t.Context(), c, time.Time{})(storeMetadata{Sum: kafka.Sum("k", []byte("v")), Read: time.Now().Add(-age).Unix()})
		}

		require.NoError(t, usable(20*time.Minute), retention)
		if want == "" {
			require.NoError(t, usable(365*24*time.Hour), retention)
		} else {
			require.ErrorContains(t, usable(40*time.Minute), want)
		}
	}
}
