package tablestore

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/processors/kafka"
)

// Copy is the one copy of a table partition in a process. The session that owns the partition
// writes it, or else who follows the table. Others read it meanwhile.
//
// Its writer sees all that it has taken. Readers see whole epochs, a little later; they
// and the sink can slow the writer down, but not stop it. They see nothing before the copy has
// reached the visible end of the table once. From then on a position never goes back, and
// whoever goes on writing after somebody else has to reach an end that it has looked for
// before it gives the copy anything: compaction may have removed rows of the epochs between.
//
// A disk that cannot be written stops no reader: what changes stays in memory, up to a limit at
// which the copy stands still.
type Copy struct {
	store    *Store
	table    string
	boundary string // key of the row that ends each epoch
	sink     Sink   // nil if nobody reads
	log      *slog.Logger

	handing   sync.Mutex   // held from when the sink gets a batch until it is shown
	showing   sync.RWMutex // held while a batch is shown, and to read
	recovered atomic.Bool  // readers see something
	next      atomic.Int64 // offset at which the writer goes on reading
	target    atomic.Int64 // end of the log that it has to reach first; -1 if that is not known

	mu        sync.RWMutex
	writer    any               // whose rows are taken; nil for nobody's
	changed   chan struct{}     // closed when there is another writer
	taken     storeState        // what all rows reach, shown or not
	whole     bool              // it has reached a visible end of the log
	fresh     map[string][]byte // taken, and not shown yet; nil deletes
	bytes     int               // of fresh
	handed    map[string][]byte // on their way to the sink and to readers
	published bool              // the sink knows what the store holds
	busy      bool              // show runs
	begun     chan struct{}     // closed when fresh is handed over
	shows     sync.WaitGroup

	emptied    int       // how often it has forgotten all rows
	emptySince time.Time // when it was found empty; zero once it is whole
	publishErr error     // why its rows could not be shown, until it is opened again
}

func newCopy(table string, store *Store, boundary string, sink Sink, log *slog.Logger) *Copy {
	c := &Copy{
		table: table, store: store, boundary: boundary, sink: sink, log: log, taken: storeState{Offset: -1},
		changed: make(chan struct{}), begun: make(chan struct{}), fresh: map[string][]byte{},
	}
	c.target.Store(-1)
	return c
}

// Acquire makes writer the only one whose rows are taken: a session that commits epochs, or
// one who reads the changelog. Rows of two at a time could overtake each other.
func (c *Copy) Acquire(writer any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.writer != writer {
		c.passTo(writer)
	}
}

// acquireFree is Acquire if nobody else writes. It returns what is closed when somebody else
// begins to, or ends.
func (c *Copy) acquireFree(writer any) (changed <-chan struct{}, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.writer != nil {
		return c.changed, false
	}
	c.passTo(writer)
	return c.changed, true
}

func (c *Copy) passTo(writer any) {
	c.writer = writer
	close(c.changed)
	c.changed = make(chan struct{})
}

// Release ends the ownership of writer. Rows of its that come later are refused.
func (c *Copy) Release(writer any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.writer == writer && writer != nil {
		c.passTo(nil)
	}
}

func (c *Copy) isOf(writer any) bool {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.writer == writer
}

func (c *Copy) givenUp() error {
	return fmt.Errorf("state store %s: received rows after the partition was released", c.store.dir)
}

// Open opens the copy for its table topic, or finds it open already. It starts empty where
// its content must not be used. It returns the offset from which on it lacks records, and
// the high watermark.
func (c *Copy) Open(ctx context.Context, writer any, cluster *kafka.Cluster, topic string) (from, newest int64, err error) {
	identity, err := cluster.Topic(topic)
	if err != nil {
		return 0, 0, err
	}
	c.mu.RLock()
	emptySince := c.emptySince
	c.mu.RUnlock()
	if err := c.open(writer, identity.ID, check(ctx, cluster, topic, c.store.partition, emptySince)); err != nil {
		return 0, 0, err
	}
	oldest, err := cluster.Offset(ctx, topic, c.store.partition, sarama.OffsetOldest)
	if err != nil {
		return 0, 0, err
	}
	newest, err = cluster.Offset(ctx, topic, c.store.partition, sarama.OffsetNewest)
	from = max(oldest, c.Offset()+1) // what the copy has may be gone from the log
	c.next.Store(from)
	return from, newest, err
}

func (c *Copy) open(writer any, topicID string, check func(storeState) error) error {
	stored, err := c.store.open(topicID, opening{
		allowed: func() error {
			if !c.isOf(writer) {
				return c.givenUp()
			}
			return nil
		},
		usable: func(stored storeState) error {
			c.mu.RLock()
			if c.taken.Offset > stored.Offset {
				stored = c.taken
			}
			c.mu.RUnlock()
			return check(stored)
		},
		forget: c.forget,
	})
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case err != nil:
		return err
	case c.writer != writer: // the next one may have emptied the store already
		return c.givenUp()
	}
	c.publishErr = nil
	if c.taken.Offset < 0 {
		c.taken, c.emptySince = stored, time.Time{}
		if stored.Offset < 0 {
			c.emptySince = time.Now()
		}
	}
	return nil
}

// forget forgets all rows, before the store does. Readers see nothing until the end of the
// log is reached again.
func (c *Copy) forget() {
	c.mu.Lock()
	c.emptied++
	c.whole, c.published, c.fresh, c.bytes, c.handed, c.taken = false, false, map[string][]byte{}, 0, nil, storeState{Offset: -1}
	c.mu.Unlock()
	c.target.Store(-1)
	c.handing.Lock() // what is being shown goes with the rest
	defer c.handing.Unlock()
	c.showing.Lock() // as does who reads
	c.recovered.Store(false)
	c.showing.Unlock()
	if c.sink != nil {
		c.sink.Reset(c.store.partition)
	}
}

// Put takes committed rows, in the order of the changelog, and the offset there of the last
// of them. They end an epoch if the copy is whole.
func (c *Copy) Put(writer any, rows []Change, offset int64) error {
	c.mu.Lock()
	if c.writer != writer {
		c.mu.Unlock()
		return c.givenUp()
	}
	if len(rows) == 0 {
		c.mu.Unlock()
		return nil
	}
	c.taken.advance(rows, offset)
	c.next.Store(max(c.next.Load(), offset+1))
	if !c.whole || c.sink == nil {
		c.store.apply(rows, c.taken)
		loading := !c.whole
		c.mu.Unlock()
		c.store.flushIfDue(loading, true)
		return nil
	}
	for _, r := range rows {
		c.fresh[r.Key] = r.Value
		c.bytes += rowSize(r)
	}
	much, begun := c.bytes > mostFresh, c.begun
	c.showSoon()
	c.mu.Unlock()
	c.store.flushIfDue(false, true)
	if much {
		timeout := time.NewTimer(mostHeldUp)
		defer timeout.Stop()
		select {
		case <-begun:
		case <-timeout.C:
		}
	}
	return nil
}

// More than mostFresh bytes that readers do not see yet hold up the writer, for mostHeldUp at
// a time: readers may slow down the processing of events, and cannot stop it.
const (
	mostFresh  = 16 << 20
	mostHeldUp = 100 * time.Millisecond
)

// rowSize is about what a row takes in memory.
func rowSize(r Change) int { return len(r.Key) + len(r.Value) + 64 }

// Complete says that the copy has reached a visible end of the log. From then on it is shown.
func (c *Copy) Complete(writer any) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.writer != writer {
		return c.givenUp()
	}
	c.whole, c.emptySince = true, time.Time{}
	if c.sink == nil {
		c.recovered.Store(true)
	} else if !c.published {
		c.showSoon()
	}
	return nil
}

// changes returns the rows of a map.
func changes(rows map[string][]byte) []Change {
	all := make([]Change, 0, len(rows)+1)
	for key, value := range rows {
		all = append(all, Change{key, value})
	}
	return all
}

// Offset returns the last offset of the changelog that the rows contain; -1 for none.
func (c *Copy) Offset() int64 {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.taken.Offset
}

// Version is a moment of one copy. As long as its version is the same, so are its rows.
type Version struct {
	emptied int
	offset  int64
}

// Version returns how far the copy has come.
func (c *Copy) Version() Version {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return Version{c.emptied, c.taken.Offset}
}

// Next returns the offset at which the writer goes on reading the changelog.
func (c *Copy) Next() int64 { return c.next.Load() }

// Recovered reports whether readers see something.
func (c *Copy) Recovered() bool { return c.recovered.Load() }

// Remaining returns how many offsets of the changelog are left to read before the copy can be
// used; -1 if that is not known.
func (c *Copy) Remaining() int64 {
	target := c.target.Load()
	switch {
	case c.recovered.Load():
		return 0
	case target < 0:
		return -1
	}
	return max(0, target-c.next.Load())
}

// Fault returns how the disk has failed, nil if it works.
func (c *Copy) Fault() error {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return cmp.Or(c.store.Fault(), c.publishErr)
}

func (c *Copy) close() error {
	c.shows.Wait()
	return c.store.close()
}
