package tablestore

import (
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/internal/testtier"
)

// newTestCopy returns a state store without Kafka, and its sink.
func newTestCopy(t *testing.T) (*Copy, *recordingSink) {
	t.Helper()
	s := &recordingSink{rows: map[string]string{}}
	c := newCopy("rows", newTestStore(t), epochEnd, s, slog.New(slog.NewTextHandler(t.Output(), nil)))
	t.Cleanup(c.publisher.Wait)
	return c, s
}

// epochEnd is the key of the row that ends an epoch.
const epochEnd = "end"

// recordingSink keeps the rows that a state store has published.
type recordingSink struct {
	mu       sync.Mutex
	rows     map[string]string
	boundary bool          // Reset asks for the boundary row only
	hold     chan struct{} // if not nil, each batch first receives from it
}

func (s *recordingSink) Reset(int32) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.rows)
	return !s.boundary
}

func (s *recordingSink) Applied(_ int32, batch []Change) {
	if s.hold != nil {
		<-s.hold
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, row := range batch {
		s.rows[row.Key] = string(row.Value)
	}
}

func (s *recordingSink) get(key string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.rows[key]
}

// epoch puts a row and its epochEnd.
func (c *Copy) epoch(t *testing.T, writer any, n string, offset int64) {
	t.Helper()
	require.NoError(t, c.Put(writer, []Change{{"k", []byte(n)}, {epochEnd, []byte(n)}}, offset))
}

// read returns what readers see of a key.
func (c *Copy) read(t *testing.T, key string) string {
	t.Helper()
	var value []byte
	require.NoError(t, c.View(func(get func(string) ([]byte, error)) (err error) {
		value, err = get(key)
		return err
	}))
	return string(value)
}

func (c *Copy) requirePublished(t *testing.T, n string) {
	t.Helper()
	require.Eventually(t, func() bool { return c.read(t, "k") == n }, 10*time.Second, time.Millisecond)
}

// Nothing is published before the end of the log is reached; then everything is.
func TestRowsArePublishedOnceComplete(t *testing.T) {
	c, s := newTestCopy(t)
	require.NoError(t, c.open(nil, "id", always))
	c.epoch(t, nil, "1", 1)
	require.Empty(t, c.read(t, "k"))
	require.False(t, c.Recovered())
	require.NoError(t, c.Complete(nil))
	c.epoch(t, nil, "2", 3)
	c.requirePublished(t, "2")
	require.True(t, c.Recovered())
	require.Equal(t, "2", s.get("k"))
}

// A blocked reader or sink does not block the writer, which still reads its own writes.
func TestAWriterDoesNotWaitForReaders(t *testing.T) {
	c, s := newTestCopy(t)
	s.hold = make(chan struct{}, 1)
	require.NoError(t, c.open(nil, "id", always))
	require.NoError(t, c.Complete(nil))
	for n := range int64(100) {
		c.epoch(t, nil, strconv.FormatInt(n, 10), n)
		v, err := c.Committed().Get("k")
		require.NoError(t, err)
		require.Equal(t, strconv.FormatInt(n, 10), string(v))
	}
	_, rows, failed := c.Committed().Rows()
	got := map[string]string{}
	for k, v := range rows {
		got[k] = string(v)
	}
	require.NoError(t, failed())
	require.Equal(t, map[string]string{"k": "99", epochEnd: "99"}, got)
	require.Empty(t, c.read(t, "k"))
	require.NoError(t, c.Put(nil, []Change{{"large", make([]byte, 2*maxUnpublishedBytes)}, {epochEnd, nil}}, 100), "it is held up, and goes on")
	close(s.hold)
	c.requirePublished(t, "99")
}

// An epoch whose commit response arrives after the partition was released must not reach the
// state store: another owner's rows may follow it in the log.
func TestAStateStoreRejectsALateCommit(t *testing.T) {
	c, _ := newTestCopy(t)
	session, next := new(int), new(int)
	c.Acquire(session)
	require.NoError(t, c.open(session, "id", always))
	c.epoch(t, session, "1", 1)
	require.ErrorContains(t, c.Put(nil, []Change{{"a", []byte("x")}}, 2), "was released")
	c.Release(session)
	require.ErrorContains(t, c.Put(session, []Change{{"a", []byte("2")}}, 2), "was released")
	c.Acquire(next)
	require.ErrorContains(t, c.Put(session, []Change{{"a", []byte("2")}}, 2), "was released")
	require.ErrorContains(t, c.open(session, "id", always), "was released")
	require.ErrorContains(t, c.Complete(session), "was released")
	c.Release(session) // it is no longer the writer
	c.epoch(t, next, "2", 3)
	require.Equal(t, int64(3), c.Offset())
	_, free := c.tryAcquire(new(int))
	require.False(t, free)
}

// When a disk works again, the rows applied meanwhile stay visible, however long the validation takes.
func TestRowsStayVisibleWhileTheDiskRecovers(t *testing.T) {
	c, s := newTestCopy(t)
	disk := limited(c.store)
	require.NoError(t, c.open(nil, "id", always))
	require.NoError(t, c.Complete(nil))
	c.epoch(t, nil, "1", 1)
	c.requirePublished(t, "1")
	require.NoError(t, c.store.flush())
	disk.full.Store(true)
	c.epoch(t, nil, "2", 3)
	c.requirePublished(t, "2")
	require.Error(t, c.store.flush())
	require.NoError(t, c.open(nil, "id", always), "it can be followed all the same")
	require.Error(t, c.Fault())
	requireAll := func() {
		t.Helper()
		require.Equal(t, "2", c.read(t, "k"))
		require.True(t, c.Recovered())
		require.Equal(t, "2", s.get("k"))
	}
	requireAll()
	disk.full.Store(false)

	down := errors.New("broker down")
	require.ErrorIs(t, c.open(nil, "id", func(storeMetadata) error {
		requireAll()
		return down
	}), down)
	requireAll()
	require.NoError(t, c.open(nil, "id", always))
	requireAll()
	require.NoError(t, c.Fault())
	require.Equal(t, int64(3), c.Offset())
}

// A store whose disk has lost rows is not recovered, and its sink is loaded again.
func TestAStoreWhoseDiskLostRowsIsPublishedAgain(t *testing.T) {
	c, s := newTestCopy(t)
	require.NoError(t, c.open(nil, "id", always))
	require.NoError(t, c.Complete(nil))
	c.epoch(t, nil, "1", 1)
	c.requirePublished(t, "1")
	require.NoError(t, c.store.flush())
	older := t.TempDir()
	require.NoError(t, os.CopyFS(older, os.DirFS(c.store.dir)))
	c.epoch(t, nil, "2", 3)
	c.requirePublished(t, "2")
	c.publisher.Wait()
	require.NoError(t, c.store.close())
	require.NoError(t, os.RemoveAll(c.store.dir))
	require.NoError(t, os.Rename(older, c.store.dir))

	down := errors.New("broker down")
	require.ErrorIs(t, c.open(nil, "id", func(storeMetadata) error { return down }), down)
	require.False(t, c.Recovered())
	require.NoError(t, c.open(nil, "id", always))

	require.False(t, c.Recovered())
	require.Equal(t, int64(1), c.Offset())
	require.NoError(t, c.Complete(nil))
	c.requirePublished(t, "1")
	require.Equal(t, "1", s.get("k"))
}

// The disk fails while the sink is loaded: the next attempt loads all rows.
func TestAFailedSinkLoadIsRepeatedInFull(t *testing.T) {
	c, s := newTestCopy(t)
	require.NoError(t, c.open(nil, "id", always))
	c.epoch(t, nil, "1", 1)
	c.publisher.Wait()
	require.NoError(t, c.store.close())
	require.NoError(t, c.open(nil, "id", always))
	damageTables(t, c.store)
	require.NoError(t, c.Complete(nil))
	require.Eventually(t, func() bool { return c.Fault() != nil }, 10*time.Second, time.Millisecond)
	c.publisher.Wait()
	c.epoch(t, nil, "2", 2)

	require.NoError(t, c.open(nil, "id", always))
	require.Equal(t, int64(-1), c.Offset())
	c.epoch(t, nil, "3", 3)
	require.NoError(t, c.Complete(nil))

	c.requirePublished(t, "3")
	require.Equal(t, "3", s.get("k"))
}

func TestASinkThatWantsNoRowsGetsTheBoundary(t *testing.T) {
	c, s := newTestCopy(t)
	s.boundary = true
	require.NoError(t, c.open(nil, "id", always))
	c.epoch(t, nil, "1", 1)
	require.NoError(t, c.Complete(nil))
	c.requirePublished(t, "1")
	require.Equal(t, map[string]string{epochEnd: "1"}, s.rows)
}

// The snapshot and the batches that the sink receives after begin contain every row, without a gap.
func TestRowsIsASnapshotBetweenTwoBatches(t *testing.T) {
	c, sink := newTestCopy(t)
	require.NoError(t, c.open(nil, "id", always))
	require.NoError(t, c.Complete(nil))
	c.epoch(t, nil, "0", 0)
	c.requirePublished(t, "0")
	stop, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		for n := int64(1); ; n++ {
			select {
			case <-stop:
				return
			default:
				value := strconv.AppendInt(nil, n, 10)
				_ = c.Put(nil, []Change{{"k", value}, {epochEnd, value}}, n) // the test would see that rows are missing
			}
		}
	}()
	for range 50 {
		want := ""
		_, rows, failed := c.Rows(func() { want = sink.get("k") })
		got := map[string]string{}
		for k, v := range rows {
			got[k] = string(v)
		}
		require.NoError(t, failed())
		require.Equal(t, map[string]string{"k": want, epochEnd: want}, got)
	}
	close(stop)
	<-stopped
}

// tableLog is the log of a table whose epochs are easy to check: the rows of each add up to the
// number in its boundary row. It is compacted immediately.
type tableLog struct {
	rows    []Change // by offset; without a key where there is none any more
	at      map[string]int64
	numbers map[string]int
	epochs  int
}

func (l *tableLog) write(random *rand.Rand) (rows []Change, last int64) {
	l.epochs++
	for range 1 + random.IntN(4) {
		key := "k" + strconv.Itoa(random.IntN(12))
		l.numbers[key] = random.IntN(1000)
		value := []byte(strconv.Itoa(l.numbers[key]))
		if random.IntN(5) == 0 {
			value, l.numbers[key] = nil, 0
		}
		rows = append(rows, Change{key, value})
	}
	sum := 0
	for _, n := range l.numbers {
		sum += n
	}
	rows = append(rows, Change{epochEnd, []byte(fmt.Sprintf("%d %d", l.epochs, sum))})
	for _, r := range rows {
		if before, ok := l.at[r.Key]; ok {
			l.rows[before] = Change{}
		}
		l.at[r.Key] = int64(len(l.rows))
		l.rows = append(l.rows, r)
	}
	return rows, int64(len(l.rows) - 1)
}

// catchUp reads the log to its end, a few offsets at a time. With within, the end offset is inside an
// epoch, as it can be for a follower.
func (l *tableLog) catchUp(c *Copy, writer any, random *rand.Rand, interrupted, within bool) error {
	end := int64(len(l.rows))
	r := newChangelogReader(c, writer, end)
	if within {
		r.end = max(c.Offset()+1, end-1)
	}
	for pos := c.Offset() + 1; pos < end; {
		if interrupted && random.IntN(3) == 0 {
			return errors.New("interrupted")
		}
		next := min(end, pos+1+int64(random.IntN(6)))
		var rows []Change
		last := pos
		for at := pos; at < next; at++ {
			if l.rows[at].Key != "" {
				rows, last = append(rows, l.rows[at]), at
			}
		}
		if err := r.apply(rows, last); err != nil {
			return err
		}
		pos = next
	}
	return r.finish()
}

// Readers see complete epochs and never an older one, across changes of the writer, interruptions and resets.
func TestReadersSeeCompleteEpochsOnly(t *testing.T) {
	for seed := range testtier.Seeds(t, 20) {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(seed, 0))
			c, sink := newTestCopy(t)
			c.store.pendingLimit = 200
			log := &tableLog{at: map[string]int64{}, numbers: map[string]int{}}
			stop, checked := make(chan struct{}), make(chan error, 1)
			go func() { checked <- checkEpochs(c, stop) }()
			for range 60 {
				session := new(int)
				c.Acquire(session)
				usable := always
				if random.IntN(8) == 0 {
					usable = func(storeMetadata) error { return &unusableError{"as if it were too old"} }
				}
				require.NoError(t, c.open(session, "id", usable))
				if log.catchUp(c, session, random, random.IntN(3) == 0, random.IntN(2) == 0) == nil {
					for range random.IntN(20) {
						rows, last := log.write(random)
						require.NoError(t, c.Put(session, rows, last))
					}
				}
				for range random.IntN(3) {
					log.write(random) // in doubt
				}
				if random.IntN(2) == 0 {
					c.Release(session)
				}
			}
			last := new(int)
			c.Acquire(last)
			require.NoError(t, log.catchUp(c, last, random, false, false))
			require.Eventually(t, func() bool { return c.read(t, epochEnd) == string(log.rows[len(log.rows)-1].Value) }, 10*time.Second, time.Millisecond)
			close(stop)
			require.NoError(t, <-checked)
			for key, n := range log.numbers {
				for _, value := range []string{c.read(t, key), sink.get(key)} {
					got, _ := strconv.Atoi(value)
					require.Equal(t, n, got, key)
				}
			}
		})
	}
}

// checkEpochs reads a state store until stop, and returns the first inconsistency.
func checkEpochs(c *Copy, stop <-chan struct{}) error {
	newest, seen := 0, []string(nil)
	for {
		select {
		case <-stop:
			return nil
		default:
		}
		err := c.View(func(get func(string) ([]byte, error)) error {
			seen = seen[:0]
			end, err := get(epochEnd)
			if err != nil || end == nil {
				return err
			}
			var epoch, want, sum int
			if _, err := fmt.Sscan(string(end), &epoch, &want); err != nil {
				return err
			}
			for i := range 12 {
				value, err := get("k" + strconv.Itoa(i))
				if err != nil {
					return err
				}
				n, _ := strconv.Atoi(string(value))
				sum += n
				seen = append(seen, string(value))
			}
			if sum != want || epoch < newest {
				return fmt.Errorf("epoch %d after %d adds up to %d, not to %d: %v", epoch, newest, sum, want, slices.Clone(seen))
			}
			newest = epoch
			return nil
		})
		if err != nil {
			return err
		}
	}
}

// A disk that is slower than the log blocks the writer, but no reader.
func TestASlowDiskBlocksNoReader(t *testing.T) {
	c, _ := newTestCopy(t)
	require.NoError(t, c.open(nil, "id", always))
	require.NoError(t, c.Complete(nil))
	c.epoch(t, nil, "1", 1)
	c.requirePublished(t, "1")
	c.store.flushMu.Lock() // a flush is under way, and takes long
	c.store.mu.Lock()
	c.store.flushing = map[string][]byte{}
	c.store.mu.Unlock()
	end := sync.OnceFunc(func() {
		c.store.mu.Lock()
		c.store.flushing = nil
		c.store.flushEnded.Broadcast()
		c.store.mu.Unlock()
		c.store.flushMu.Unlock()
	})
	t.Cleanup(end)
	var written atomic.Int64
	var ended atomic.Bool
	done := make(chan error, 1)
	go func() {
		for n := int64(0); n < 1000 && !ended.Load(); n++ {
			value := strconv.AppendInt(nil, 2+n, 10)
			if err := c.Put(nil, []Change{{string(value) + " is large", make([]byte, minPendingBytes)}, {"k", value}, {epochEnd, value}}, 2+n); err != nil {
				done <- err
				return
			}
			written.Store(2 + n)
		}
		done <- nil
	}()
	require.Eventually(t, func() bool {
		n := written.Load()
		return n > 1 && c.read(t, "k") == strconv.FormatInt(n+1, 10) // the writer waits behind a row that readers see
	}, 10*time.Second, time.Millisecond)
	require.Empty(t, done)
	ended.Store(true)
	end()
	require.NoError(t, <-done)
	c.requirePublished(t, strconv.FormatInt(written.Load(), 10))
}

// A follower that is displaced while it opens a state store must not set its offset: the session may have
// cleared the store, and would then skip rows.
func TestADisplacedWriterLeavesNoOffset(t *testing.T) {
	c, _ := newTestCopy(t)
	require.NoError(t, c.store.start(always))
	c.store.put(7, Change{"a", []byte("1")})

	err := c.open(nil, "id", func(storeMetadata) error {
		c.Acquire(new(int))
		return nil
	})

	require.ErrorContains(t, err, "was released")
	require.Equal(t, int64(-1), c.Offset())
}

func TestRowsThatWaitForAFullDiskAreLimited(t *testing.T) {
	c, _ := newTestCopy(t)
	disk := limited(c.store)
	require.NoError(t, c.open(nil, "id", always))
	disk.full.Store(true)
	r := newChangelogReader(c, nil, 0)
	require.NoError(t, r.apply([]Change{{"large", make([]byte, maxUnwrittenFactor*minPendingBytes)}, number("k", 1), number(epochEnd, 1)}, 2))
	require.Error(t, c.store.flush())
	next := []Change{number("k", 2), number(epochEnd, 2)}

	require.ErrorContains(t, r.apply(next, 4), "waiting for disk space")

	c.requirePublished(t, "1")
	disk.full.Store(false)
	require.NoError(t, c.open(nil, "id", always))
	require.NoError(t, r.apply(next, 4))
	c.requirePublished(t, "2")
}

// A session has to learn that readers see nothing, also if the disk works again by then.
func TestAFailedSinkLoadIsReported(t *testing.T) {
	c, _ := newTestCopy(t)
	require.NoError(t, c.open(nil, "id", always))
	c.epoch(t, nil, "1", 1)
	require.NoError(t, c.store.close())
	require.NoError(t, c.Complete(nil))
	c.publisher.Wait()

	require.ErrorContains(t, c.Fault(), "is closed")

	require.NoError(t, c.open(nil, "id", always))
	require.NoError(t, c.Fault())
}

func TestTheVersionOfAStateStoreChangesWithItsRows(t *testing.T) {
	c, _ := newTestCopy(t)
	require.NoError(t, c.open(nil, "id", always))
	c.epoch(t, nil, "1", 1)
	version := c.Version()
	require.NoError(t, c.open(nil, "id", always))
	require.Equal(t, version, c.Version())
	c.epoch(t, nil, "2", 3)
	require.NotEqual(t, version, c.Version())

	require.NoError(t, c.open(nil, "another topic", always))
	c.epoch(t, nil, "other", 1)

	require.NotEqual(t, version, c.Version(), "filled again up to the same offset")
}

// A shutdown does not wait for a consumer that hangs, which may then still get to its state store.
func TestNoStoreIsOpenedAfterAllWereClosed(t *testing.T) {
	stores := NewStores(t.TempDir(), time.Hour, slog.New(slog.DiscardHandler))
	known := stores.Get("table", 0)
	require.NoError(t, known.open(nil, "id", always))

	require.NoError(t, stores.Close())

	for _, c := range []*Copy{known, stores.Get("table", 1)} {
		require.ErrorIs(t, c.open(nil, "id", always), os.ErrClosed)
		require.Nil(t, c.store.disk)
	}
}

func TestClosingReportsEveryStoreThatFailedToFlush(t *testing.T) {
	stores := NewStores(t.TempDir(), time.Hour, slog.New(slog.DiscardHandler))
	for partition := range int32(2) {
		c := stores.Get("table", partition)
		disk := limited(c.store)
		require.NoError(t, c.open(nil, "id", always))
		c.store.apply([]Change{{"a", []byte("CREATED")}}, storeMetadata{TopicID: "id", Partition: partition})
		disk.full.Store(true)
	}

	err := stores.Close()

	require.ErrorContains(t, err, "table.0")
	require.ErrorContains(t, err, "table.1")
}
