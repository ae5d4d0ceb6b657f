package tablestore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/internal/testtier"
	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
)

const patience = 30 * time.Second

// ledger is a table with two partitions whose epochs are easy to check: the rows of a
// partition add up to the number in its boundary row.
type ledger struct {
	*kfake.Cluster
	admin *kadm.Client
	sums  [2]int
	keys  int
}

func newLedger(t *testing.T) *ledger {
	t.Helper()
	broker := kafkatest.Start(t)
	client := kafkatest.Connect(t, broker)
	l := &ledger{Cluster: broker, admin: kadm.NewClient(client)}
	l.create(t)
	return l
}

func (l *ledger) create(t *testing.T) {
	t.Helper()
	_, err := l.admin.CreateTopic(t.Context(), 2, 1, map[string]*string{"cleanup.policy": new("compact")}, "ledger")
	require.NoError(t, err)
}

// commit writes rows in a transaction of their own.
func (l *ledger) commit(t *testing.T, partition int32, rows ...Change) (last int64) {
	t.Helper()
	client := kafkatest.Connect(t, l, kgo.TransactionalID("writer"), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	require.NoError(t, client.BeginTransaction())
	for _, row := range rows {
		record := &kgo.Record{Topic: "ledger", Partition: partition, Key: []byte(row.Key), Value: row.Value}
		require.NoError(t, client.ProduceSync(t.Context(), record).FirstErr())
		last = record.Offset
	}
	require.NoError(t, client.EndTransaction(t.Context(), kgo.TryCommit))
	return last
}

// write commits epochs to each partition.
func (l *ledger) write(t *testing.T, epochs int) {
	t.Helper()
	for range epochs {
		l.keys++
		for p := range l.sums {
			l.sums[p] += l.keys
			l.commit(t, int32(p), number("k"+strconv.Itoa(l.keys), l.keys), number(epochEnd, l.sums[p]))
		}
	}
}

func number(key string, n int) Change {
	return Change{Key: key, Value: []byte(strconv.Itoa(n))}
}

// auditor keeps what a follower publishes, and checks it at each boundary.
type auditor struct {
	mu         sync.Mutex
	rows       [2]map[string]int
	boundaries int
	wrong      []string
}

func (a *auditor) Reset(p int32) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.rows[p] = map[string]int{}
	return true
}

func (a *auditor) Applied(p int32, batch []Change) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, row := range batch {
		n, _ := strconv.Atoi(string(row.Value))
		if row.Key != epochEnd {
			a.rows[p][row.Key] = n
			continue
		}
		a.boundaries++
		sum := 0
		for _, n := range a.rows[p] {
			sum += n
		}
		if sum != n {
			a.wrong = append(a.wrong, fmt.Sprintf("partition %d: rows add up to %d at boundary %d", p, sum, n))
		}
	}
}

// follow runs a follower of the ledger.
func (l *ledger) follow(t *testing.T, dir string, log io.Writer) (*Follower, *auditor, func()) {
	t.Helper()
	logger := slog.New(slog.NewTextHandler(io.MultiWriter(log, t.Output()), nil))
	stores := NewStores(dir, time.Millisecond, logger)
	f, err := NewFollower(FollowerConfig{
		Client: kafka.ClientConfig{Brokers: l.ListenAddrs(), ClientID: "test"}, Stores: stores, Table: "ledger", Boundary: epochEnd,
		StallAfter: time.Second, Logger: logger,
	})
	require.NoError(t, err)
	a := &auditor{}
	f.SendTo(a)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- f.Run(ctx) }()
	stop := sync.OnceFunc(func() {
		cancel()
		require.NoError(t, <-done)
		require.NoError(t, stores.Close())
	})
	t.Cleanup(stop)
	return f, a, stop
}

// text is a log that may be read while it is written.
type text struct {
	mu sync.Mutex
	b  strings.Builder
}

func (l *text) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(b)
}

func (l *text) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

func (l *text) contains(s string) bool { return strings.Contains(l.String(), s) }

// requirePublished waits until a follower has published all epochs.
func (l *ledger) requirePublished(t *testing.T, f *Follower, a *auditor) {
	t.Helper()
	for p, want := range l.sums {
		require.Eventually(t, func() bool {
			var v []byte
			err := f.View(int32(p), func(get func(string) ([]byte, error)) (err error) {
				v, err = get(epochEnd)
				return err
			})
			return f.Recovered() && err == nil && string(v) == strconv.Itoa(want)
		}, patience, 5*time.Millisecond)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	require.Empty(t, a.wrong)
}

func TestAFollowerPublishesCompleteEpochsOnly(t *testing.T) {
	testtier.Slow(t)
	l := newLedger(t)
	f, a, _ := l.follow(t, t.TempDir(), io.Discard) // before anything is there
	l.write(t, 20)
	l.requirePublished(t, f, a)
	require.Greater(t, a.boundaries, len(l.sums))
}

// A restarted follower publishes its stored rows, and then the newer ones.
func TestAFollowerStartsFromItsDisk(t *testing.T) {
	l := newLedger(t)
	dir := t.TempDir()
	l.write(t, 5)
	f, a, stop := l.follow(t, dir, io.Discard)
	l.requirePublished(t, f, a)
	stored := [2]int64{f.copies[0].Offset(), f.copies[1].Offset()}
	stop()
	l.write(t, 5)
	fetched := l.recordFetches()

	f, a, _ = l.follow(t, dir, io.Discard)

	l.requirePublished(t, f, a)
	for p, offsets := range fetched() {
		require.Positive(t, stored[p])
		require.NotEmpty(t, offsets)
		// It reads its last record again, to check that the changelog still has it.
		require.GreaterOrEqual(t, slices.Min(offsets), stored[p], "lowest offset fetched from partition %d", p)
	}
}

// recordFetches returns a function that lists, by partition, the offsets fetched from now on.
func (l *ledger) recordFetches() func() [2][]int64 {
	var mu sync.Mutex
	var offsets [2][]int64
	l.ControlKey(int16(kmsg.Fetch), func(r kmsg.Request) (kmsg.Response, error, bool) {
		l.KeepControl()
		mu.Lock()
		defer mu.Unlock()
		for _, topic := range r.(*kmsg.FetchRequest).Topics {
			for _, p := range topic.Partitions {
				offsets[p.Partition] = append(offsets[p.Partition], p.FetchOffset)
			}
		}
		return nil, nil, false
	})
	return func() [2][]int64 {
		mu.Lock()
		defer mu.Unlock()
		return offsets
	}
}

// A damaged store is restored from the changelog.
func TestAFollowerRestoresADamagedStore(t *testing.T) {
	l := newLedger(t)
	dir := t.TempDir()
	l.write(t, 5)
	f, a, stop := l.follow(t, dir, io.Discard)
	l.requirePublished(t, f, a)
	stop()
	for p := range l.sums {
		require.NoError(t, os.RemoveAll(filepath.Join(dir, fmt.Sprintf("ledger.%d", p))))
		require.NoError(t, os.WriteFile(filepath.Join(dir, fmt.Sprintf("ledger.%d", p)), nil, 0o600)) // where a directory should be
	}
	l.write(t, 5)
	var log text
	f, a, _ = l.follow(t, dir, &log)
	require.Eventually(t, func() bool { return log.contains("failed to consume table") }, patience, 5*time.Millisecond)
	for p := range l.sums {
		require.NoError(t, os.Remove(filepath.Join(dir, fmt.Sprintf("ledger.%d", p))))
	}
	l.requirePublished(t, f, a)
}

// A follower that was disconnected for so long that tombstones may be gone starts with an empty store.
func TestAFollowerDisconnectedForTooLongStartsEmpty(t *testing.T) {
	l := newLedger(t)
	var disconnected atomic.Bool
	var dropped atomic.Int64
	l.ControlKey(int16(kmsg.Fetch), func(request kmsg.Request) (kmsg.Response, error, bool) {
		l.KeepControl()
		if !disconnected.Load() || request.(*kmsg.FetchRequest).MaxWaitMillis != int32(waitOfSeveralPartitions/time.Millisecond) {
			return nil, nil, false
		}
		dropped.Add(1)
		return nil, errors.New("cut off"), true
	})
	l.write(t, 5)
	var log text
	f, a, _ := l.follow(t, t.TempDir(), &log)
	l.requirePublished(t, f, a)

	disconnected.Store(true)
	require.Eventually(t, func() bool { return dropped.Load() > 0 }, patience, 5*time.Millisecond)
	l.retainTombstones(t, "1")
	l.write(t, 5)
	require.Eventually(t, func() bool { return log.contains("older than half the tombstone retention") }, patience, 5*time.Millisecond)
	l.retainTombstones(t, "604800000")
	disconnected.Store(false)
	l.requirePublished(t, f, a)
}

func (l *ledger) retainTombstones(t *testing.T, ms string) {
	t.Helper()
	_, err := l.admin.AlterTopicConfigs(t.Context(), []kadm.AlterConfig{{Op: kadm.SetConfig, Name: "delete.retention.ms", Value: &ms}}, "ledger")
	require.NoError(t, err)
}

// A follower whose consumer is stuck restarts, immediately if its table was recreated: the new log may
// be longer than the follower's offset, and would be consumed without an error.
func TestASilentFollowerStartsAgain(t *testing.T) {
	testtier.Slow(t)
	for message, recreated := range map[string]bool{"records are available": false, "was recreated": true} {
		t.Run(message, func(t *testing.T) {
			l := newLedger(t)
			var log text
			var silent atomic.Bool
			var kept atomic.Int64
			l.ControlKey(int16(kmsg.Fetch), func(request kmsg.Request) (kmsg.Response, error, bool) {
				l.KeepControl()
				fetch := request.(*kmsg.FetchRequest)
				if !silent.Load() || fetch.MaxWaitMillis != int32(waitOfSeveralPartitions/time.Millisecond) || log.contains(message) {
					return nil, nil, false
				}
				kept.Add(1)
				return emptyResponse(fetch), nil, true
			})
			l.write(t, 3)
			f, a, _ := l.follow(t, t.TempDir(), &log)
			l.requirePublished(t, f, a)
			silent.Store(true)
			require.Eventually(t, func() bool { return kept.Load() > 1 }, patience, 5*time.Millisecond)
			if recreated {
				_, err := l.admin.DeleteTopic(t.Context(), "ledger")
				require.NoError(t, err)
				l.create(t)
				l.sums = [2]int{}
			}
			l.write(t, 5)
			require.Eventually(t, func() bool { return log.contains(message) }, patience, 5*time.Millisecond)
			l.requirePublished(t, f, a)
		})
	}
}

// emptyResponse is a fetch response without records.
func emptyResponse(fetch *kmsg.FetchRequest) *kmsg.FetchResponse {
	response := fetch.ResponseKind().(*kmsg.FetchResponse)
	for _, topic := range fetch.Topics {
		topicResponse := kmsg.NewFetchResponseTopic()
		topicResponse.Topic = topic.Topic
		for _, partition := range topic.Partitions {
			empty := kmsg.NewFetchResponseTopicPartition()
			empty.Partition, empty.RecordBatches = partition.Partition, []byte{}
			topicResponse.Partitions = append(topicResponse.Partitions, empty)
		}
		response.Topics = append(response.Topics, topicResponse)
	}
	return response
}

// A session that acquires a partition becomes its writer. After the release the follower resumes, including
// commits whose outcome the session did not know.
func TestAFollowerYieldsToASession(t *testing.T) {
	l := newLedger(t)
	l.write(t, 3)
	var log text
	f, a, _ := l.follow(t, t.TempDir(), &log)
	l.requirePublished(t, f, a)
	c, session := f.copies[0], new(int)
	for range 3 {
		c.Acquire(session)
		for range 5 {
			l.keys++
			l.sums[0] += l.keys
			rows := []Change{number("k"+strconv.Itoa(l.keys), l.keys), number(epochEnd, l.sums[0])}
			last := l.commit(t, 0, rows...)
			require.NoError(t, c.Put(session, rows, last))
		}
		l.requirePublished(t, f, a)
		l.write(t, 2) // a commit whose response is lost
		c.Release(session)
		require.ErrorContains(t, c.Put(session, []Change{number(epochEnd, 0)}, 1000), "was released")
		l.requirePublished(t, f, a)
	}
	require.NotRegexp(t, "level=(WARN|ERROR)", log.String(), "releasing a partition is not an error")
}
