package views_test

import (
	"context"
	"iter"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/codecs/stored"
	"deliverystat/kafka/tablestore"
	"deliverystat/model"
)

// fakeTable is an in-memory table whose changelog the test writes.
type fakeTable struct {
	sink       tablestore.Sink
	recovered  atomic.Bool
	publishing []sync.Mutex // by partition, held from when the sink gets a batch until it is published

	mu   sync.RWMutex
	rows []map[string][]byte
	// hold, if not nil, is received from between passing a batch to the sink and publishing it.
	hold chan struct{}
	// reading, if not nil, is called before each of the Rows.
	reading func()
}

// newFakeTable makes a table of n partitions.
func newFakeTable(n int) *fakeTable {
	f := &fakeTable{publishing: make([]sync.Mutex, n)}
	for range n {
		f.rows = append(f.rows, map[string][]byte{})
	}
	return f
}

func (f *fakeTable) SendTo(sink tablestore.Sink) { f.sink = sink }

func (f *fakeTable) Run(ctx context.Context) error {
	<-ctx.Done()
	return nil
}

func (f *fakeTable) Recovered() bool { return f.recovered.Load() }

func (f *fakeTable) Partitions() int32 { return int32(len(f.rows)) }

func (f *fakeTable) Remaining(partition int32) int64 {
	if f.recovered.Load() {
		return 0
	}
	return 100 + int64(partition)
}

func (f *fakeTable) View(partition int32, read func(get func(string) ([]byte, error)) error) error {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return read(func(key string) ([]byte, error) { return f.rows[partition][key], nil })
}

func (f *fakeTable) Rows(partition int32, begin func()) (n int, rows iter.Seq2[string, []byte], failed func() error) {
	f.publishing[partition].Lock()
	defer f.publishing[partition].Unlock()
	begin()
	f.mu.RLock()
	defer f.mu.RUnlock()
	now := maps.Clone(f.rows[partition])
	return len(now), func(yield func(string, []byte) bool) {
		for _, key := range slices.Sorted(maps.Keys(now)) {
			if f.reading != nil {
				f.reading()
			}
			if !yield(key, now[key]) {
				return
			}
		}
	}, func() error { return nil }
}

// write commits one epoch.
func (f *fakeTable) write(partition int32, rows ...tablestore.Change) {
	f.publishing[partition].Lock()
	defer f.publishing[partition].Unlock()
	f.sink.Applied(partition, rows)
	if f.hold != nil {
		<-f.hold
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, row := range rows {
		if row.Value == nil {
			delete(f.rows[partition], row.Key)
		} else {
			f.rows[partition][row.Key] = row.Value
		}
	}
}

// wipe resets the partition's state store.
func (f *fakeTable) wipe(partition int32) {
	f.recovered.Store(false)
	f.mu.Lock()
	clear(f.rows[partition])
	f.mu.Unlock()
	f.sink.Reset(partition)
}

func quiet() *slog.Logger { return slog.New(slog.DiscardHandler) }

// start runs run until the test ends, and fails the test if it fails.
func start(t *testing.T, run func(context.Context) error) {
	t.Helper()
	startUntil(t, run)
}

// startUntil is start with a function that stops run early.
func startUntil(t *testing.T, run func(context.Context) error) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- run(ctx) }()
	stop = sync.OnceFunc(func() {
		cancel()
		require.NoError(t, <-done)
	})
	t.Cleanup(stop)
	return stop
}

const topicA, topicB = "aaaa", "bbbb" // topic IDs

// total is the total row of scope.
func total(scope string, counts ...model.StatusCount) tablestore.Change {
	return tablestore.Change{Key: codecs.TotalKey(scope), Value: stored.AppendCounts([]byte{}, counts)}
}

// countsCheckpoint is the checkpoint row of the counts table with one partition per position, all with a
// full tally and equal settings.
func countsCheckpoint(topicID string, positions ...int64) tablestore.Change {
	return countsCheckpointOf(func(*model.PartitionCounts) {}, topicID, positions...)
}

// countsCheckpointOf applies change to each partition.
func countsCheckpointOf(change func(*model.PartitionCounts), topicID string, positions ...int64) tablestore.Change {
	p := model.CountsCheckpointRow{TopicID: "tallies"}
	for i, position := range positions {
		of := model.PartitionCounts{
			Partition: int32(i), TopicID: topicID, Position: position,
			StreamTime: position * 1e9, Watermark: model.None, SettingsHash: settings().Hash(), Full: true, Audit: model.Audit{At: model.None},
		}
		change(&of)
		p.Partitions = append(p.Partitions, of)
	}
	return tablestore.Change{Key: model.CheckpointRowKey, Value: stored.AppendCountsCheckpointRow(nil, &p)}
}
