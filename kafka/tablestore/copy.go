package tablestore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/internal/backoff"
	"deliverystat/kafka"
)

// Copy is the state store of one table partition, shared by all its users in a process. It has one writer
// at a time: the session that owns the partition, or else a [Follower]. The writer reads its own writes.
// Readers see complete epochs, slightly later. They and the [Sink] can delay the writer, but not block it.
//
// Its states, of which loadingSink ends immediately if there is no sink:
//
//	           Complete                  sink has the rows            reset
//	restoring ─────────▶ loadingSink ──────────────────▶ serving ─────────▶ draining
//	    ▲                     │ read error, or reset                           │ readers have finished
//	    └─────────────────────┴────────────────────────────────────────────────┘
//
// The path of a row. The writer sees it from Put on; readers of a serving store see it from Store.pending on:
//
//	commit, or changelogReader.buffered ─▶ Put ─▶ unpublished ─▶ publishing ─▶ Sink
//	                                        │ restoring, or no sink             │
//	                                        └────────▶ Store.pending ◀──────────┘
//	                                                        └─▶ Store.flushing ─▶ LevelDB
//
// While it is serving, the position never goes back. A new writer first catches up to a freshly fetched
// end offset, and only then calls Put: compaction may have removed rows of the epochs in between.
//
// An unwritable disk blocks no reader: changes stay in memory, up to a limit at which restoring stops.
type Copy struct {
	store    *Store
	table    string
	boundary string // key of the row that ends each epoch
	sink     Sink   // nil without readers
	log      *slog.Logger

	current atomic.Int32 // a copyState, changed only by transition
	next    atomic.Int64 // next changelog offset that the writer reads
	target  atomic.Int64 // end offset that the writer must reach first; -1 if unknown
	closed  atomic.Bool  // for good: nothing would close it again if a writer that was abandoned at a shutdown opened it

	lost atomic.Pointer[lostRecord] // see Loss

	publishMu sync.Mutex   // held from when the sink receives a batch until readers see it
	viewMu    sync.RWMutex // shared by readers, exclusive while their rows change
	publisher sync.WaitGroup

	mu               sync.RWMutex
	writer           any               // nil if there is none
	writerChanged    chan struct{}     // closed when writer changes
	applied          storeMetadata     // of the last row, published or not
	unpublished      map[string][]byte // the next batch; a nil value is a tombstone
	unpublishedBytes int
	publishing       map[string][]byte // the batch that the sink is receiving
	publishStarted   chan struct{}     // closed when unpublished becomes publishing
	publisherActive  bool              // publishLoop is running, possibly since before a reset
	publishErr       error             // why loading the sink failed, until the next Open
	resets           int
	emptySince       time.Time // when the store was found empty; zero once it has caught up
}

func newCopy(table string, store *Store, boundary string, sink Sink, log *slog.Logger) *Copy {
	c := &Copy{
		table: table, store: store, boundary: boundary, sink: sink, log: log, applied: storeMetadata{Offset: -1},
		writerChanged: make(chan struct{}), publishStarted: make(chan struct{}), unpublished: map[string][]byte{},
	}
	c.target.Store(-1)
	return c
}

// Acquire makes writer the only one whose rows are accepted: those of two could overtake each other.
func (c *Copy) Acquire(writer any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.writer != writer {
		c.setWriter(writer)
	}
}

// tryAcquire is Acquire if there is no writer. The channel is closed when the writer next changes.
func (c *Copy) tryAcquire(writer any) (changed <-chan struct{}, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.writer != nil {
		return c.writerChanged, false
	}
	c.setWriter(writer)
	return c.writerChanged, true
}

func (c *Copy) setWriter(writer any) {
	c.writer = writer
	close(c.writerChanged)
	c.writerChanged = make(chan struct{})
}

// Release ends the ownership of writer. Its later rows are rejected.
func (c *Copy) Release(writer any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.writer == writer && writer != nil {
		c.setWriter(nil)
	}
}

func (c *Copy) isWriter(writer any) bool {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.writer == writer
}

func (c *Copy) releasedError() error {
	return fmt.Errorf("state store %s: received rows after the partition was released", c.store.dir)
}

// Open opens the state store unless it is open, and clears it if its content is unusable. It returns
// the first offset that it lacks, and the high watermark of the table topic.
//
// If the transaction of the store's last row has no marker yet, Open waits for that marker, which may be an abort.
func (c *Copy) Open(ctx context.Context, writer any, cluster *kafka.Cluster, topic string) (from, newest int64, err error) {
	for {
		check, err := c.openChecked(ctx, writer, cluster, topic)
		if err != nil {
			return 0, 0, err
		}
		last := c.Offset()
		if !check.undecided || last < 0 {
			break
		}
		if _, err := kafka.StableVisibleEnd(ctx, cluster, topic, c.store.partition, last, last+1); err != nil {
			return 0, 0, err
		}
	}
	oldest, err := cluster.Offset(ctx, topic, c.store.partition, sarama.OffsetOldest)
	if err != nil {
		return 0, 0, err
	}
	newest, err = cluster.Offset(ctx, topic, c.store.partition, sarama.OffsetNewest)
	from = max(oldest, c.Offset()+1) // the log may start after the applied offset
	c.next.Store(from)
	return from, newest, err
}

// EndsWith reports whether the last row of the state store has an offset and a [kafka.Sum]. The commit of that row was
// acknowledged, even if the changelog has no marker for it. Any goroutine may call EndsWith, whoever the writer is.
func (c *Copy) EndsWith(ctx context.Context, cluster *kafka.Cluster, offset int64, sum uint64) (bool, error) {
	for writer := new(byte); ; {
		if _, free := c.tryAcquire(writer); free {
			_, err := c.openChecked(ctx, writer, cluster, c.table)
			c.Release(writer)
			if err != nil {
				return false, err
			}
		}
		c.mu.RLock()
		last := c.applied
		c.mu.RUnlock()
		if last.TopicID != "" { // else its writer is still opening the store
			return last.Offset == offset && last.Sum == sum, nil
		}
		if err := backoff.Pause(ctx, changelogWait); err != nil {
			return false, err
		}
	}
}

// openChecked opens the store, and returns the check that its content has passed.
func (c *Copy) openChecked(ctx context.Context, writer any, cluster *kafka.Cluster, topic string) (*storeCheck, error) {
	identity, err := cluster.Topic(topic)
	if err != nil {
		return nil, err
	}
	check := &storeCheck{cluster: cluster, log: &kafka.Log{Client: cluster, Topic: topic, Partition: c.store.partition}}
	c.mu.RLock()
	check.emptySince = c.emptySince
	c.mu.RUnlock()
	return check, c.open(writer, identity.ID, func(m storeMetadata) error { return check.usable(ctx, m) })
}

func (c *Copy) open(writer any, topicID string, check func(storeMetadata) error) error {
	stored, err := c.store.open(topicID, openHooks{
		allowed: func() error {
			if c.closed.Load() {
				return fmt.Errorf("opening state store %s: %w", c.store.dir, fs.ErrClosed)
			}
			if !c.isWriter(writer) {
				return c.releasedError()
			}
			return nil
		},
		usable: func(stored storeMetadata) error {
			c.mu.RLock()
			if c.applied.Offset > stored.Offset {
				stored = c.applied
			}
			c.mu.RUnlock()
			err := check(stored)
			if errors.As(err, new(lostRecordError)) {
				c.rememberLoss(stored)
			}
			return err
		},
		reset: c.reset,
	})
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case err != nil:
		return err
	case c.writer != writer: // the next writer may have cleared the store already
		return c.releasedError()
	}
	c.publishErr = nil
	if c.applied.Offset < 0 {
		c.applied, c.emptySince = stored, time.Time{}
		if stored.Offset < 0 {
			c.emptySince = time.Now()
		}
	}
	return nil
}

// reset discards all rows, before the Store does. Readers see none until the changelog is restored again.
func (c *Copy) reset() {
	c.mu.Lock()
	c.transition(resetBegan)
	c.resets++
	c.unpublished, c.unpublishedBytes, c.publishing, c.applied = map[string][]byte{}, 0, nil, storeMetadata{Offset: -1}
	c.mu.Unlock()
	c.target.Store(-1)
	c.publishMu.Lock() // waits for the batch that the sink is receiving
	defer c.publishMu.Unlock()
	c.viewMu.Lock() // waits for readers
	c.mu.Lock()
	c.transition(readersDrained)
	c.mu.Unlock()
	c.viewMu.Unlock()
	if c.sink != nil {
		c.sink.Reset(c.store.partition)
	}
}

// Put applies committed rows in changelog order; offset is that of the last. After Complete, they must end an epoch.
func (c *Copy) Put(writer any, rows []Change, offset int64) error {
	c.mu.Lock()
	if c.writer != writer {
		c.mu.Unlock()
		return c.releasedError()
	}
	if len(rows) == 0 {
		c.mu.Unlock()
		if c.store.large != nil { // it may be read for hours without a change
			c.store.flushIfDue(false, false)
		}
		return nil
	}
	c.applied.advance(rows, offset)
	c.next.Store(max(c.next.Load(), offset+1))
	if loading := !c.state().caughtUp(); loading || c.sink == nil {
		c.store.apply(rows, c.applied)
		c.mu.Unlock()
		c.store.flushIfDue(loading, true)
		return nil
	}
	for _, r := range rows {
		c.unpublished[r.Key] = r.Value
		c.unpublishedBytes += rowSize(r)
	}
	lagging, started := c.unpublishedBytes > maxUnpublishedBytes, c.publishStarted
	c.startPublisher()
	c.mu.Unlock()
	c.store.flushIfDue(false, true)
	if lagging {
		select {
		case <-started:
		case <-time.After(maxWriterDelay):
		}
	}
	return nil
}

// Above maxUnpublishedBytes each Put waits up to maxWriterDelay: readers may slow processing, but not stop it.
const (
	maxUnpublishedBytes = 16 << 20
	maxWriterDelay      = 100 * time.Millisecond
)

// rowSize estimates the memory of a row in bytes.
func rowSize(r Change) int { return len(r.Key) + len(r.Value) + 64 }

// Complete reports that the writer has reached a visible end of the changelog. Publishing then begins.
func (c *Copy) Complete(writer any) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.writer != writer {
		return c.releasedError()
	}
	c.transition(reachedEnd)
	c.emptySince = time.Time{}
	if c.sink == nil {
		c.transition(sinkLoaded)
	} else if c.state() == loadingSink {
		c.startPublisher()
	}
	return nil
}

func changes(rows map[string][]byte) []Change {
	all := make([]Change, 0, len(rows)+1)
	for key, value := range rows {
		all = append(all, Change{key, value})
	}
	return all
}

// Offset returns the changelog offset of the last applied row; -1 for none.
func (c *Copy) Offset() int64 {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.applied.Offset
}

// Version identifies the content of one state store: equal versions have equal rows.
type Version struct {
	resets int
	offset int64
}

// Version returns the current version.
func (c *Copy) Version() Version {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return Version{c.resets, c.applied.Offset}
}

// Next returns the next changelog offset that the writer reads.
func (c *Copy) Next() int64 { return c.next.Load() }

// Recovered reports whether readers see the rows.
func (c *Copy) Recovered() bool { return c.state().readable() }

// Remaining returns the number of changelog offsets left to restore; -1 if it is unknown.
func (c *Copy) Remaining() int64 {
	target := c.target.Load()
	switch {
	case c.Recovered():
		return 0
	case target < 0:
		return -1
	}
	return max(0, target-c.next.Load())
}

// Fault returns the error of the disk or of publishing, or nil.
func (c *Copy) Fault() error {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return cmp.Or(c.store.Fault(), c.publishErr)
}

func (c *Copy) close() error {
	c.closed.Store(true)
	c.publisher.Wait()
	return c.store.close()
}
