package tablestore

import (
	"bytes"
	"context"
	"fmt"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/processors/kafka"
)

// changelogBytes is how much of a changelog a recovery reads at a time, compressed.
const changelogBytes = 1 << 20

// Readers bounds how many partitions are recovered at the same time: with more, a process
// that owns many would hold what it reads of all of them in memory at once.
type Readers chan struct{}

// NewReaders returns the bound that a process shares.
func NewReaders() Readers { return make(Readers, 8) }

// changelogWait is how long a broker may keep a fetch of a recovery waiting. What it asks
// for is there.
const changelogWait = 10 * time.Millisecond

// Recover reads the committed rows of [from, end) of the changelog into the copy, which is
// complete then. A record at end-1 has to be visible, and to end an epoch.
//
// A consumer of sarama's does the same for more CPU time: it gives each record through a
// channel, and decodes those of all partitions one after the other.
func (c *Copy) Recover(ctx context.Context, writer any, changelog *kafka.Log, from, end int64, readers Readers) error {
	r := newChangelogReader(c, writer, end)
	for pos := from; pos < end; {
		next, err := r.some(ctx, changelog, pos, readers)
		if err != nil {
			return err
		}
		pos = next
	}
	return r.finish()
}

// reading gives a copy what is read of its changelog: as it comes, before the copy is shown.
// Later readers must not see an epoch before all of it is there, nor before an end of the log
// was passed that was looked for when reading began: compaction may have removed rows of the
// epochs between.
type changelogReader struct {
	copy    *Copy
	writer  any
	end     int64
	fetched int // rows of the last fetch; the next has about as many

	buffered map[string][]byte // the newest values of rows that the copy was not given yet
	last     Change            // of them
	at       int64             // its offset
}

func newChangelogReader(c *Copy, writer any, end int64) *changelogReader {
	c.target.Store(end)
	return &changelogReader{copy: c, writer: writer, end: end}
}

// some reads the next rows below the end. It returns where to go on.
func (r *changelogReader) some(ctx context.Context, changelog *kafka.Log, pos int64, readers Readers) (next int64, err error) {
	select {
	case readers <- struct{}{}:
		defer func() { <-readers }()
	case <-ctx.Done():
		return 0, ctx.Err()
	}
	rows := make([]Change, 0, r.fetched+r.fetched/8)
	last := pos
	next, _, err = changelog.Read(ctx, pos, changelogBytes, changelogWait, func(offset int64, _ *sarama.RecordBatch, read *sarama.Record) {
		if offset < r.end {
			rows, last = append(rows, Change{string(read.Key), read.Value}), offset
		}
	})
	if err != nil {
		return 0, err
	}
	if next == pos { // a new leader does not know yet that the rows are committed
		return pos, kafka.Pause(ctx, changelogWait)
	}
	r.fetched = len(rows)
	r.copy.next.Store(min(next, r.end))
	return next, r.take(rows, last)
}

// take takes rows that were read, and the offset of the last of them.
func (r *changelogReader) take(rows []Change, offset int64) error {
	if len(rows) == 0 {
		return nil
	}
	if size, full := r.copy.store.unwritten(); full {
		return fmt.Errorf("%d bytes of rows are waiting for disk space in %s", size, r.copy.store.dir)
	}
	last := rows[len(rows)-1]
	complete := offset+1 >= r.end && (r.copy.boundary == "" || last.Key == r.copy.boundary)
	switch {
	case !r.copy.isPublishing():
		if err := r.copy.Put(r.writer, rows, offset); err != nil || !complete {
			return err
		}
		return r.copy.Complete(r.writer)
	case complete && r.buffered == nil:
		return r.copy.Put(r.writer, rows, offset)
	}
	if r.buffered == nil {
		r.buffered = map[string][]byte{}
	}
	for _, row := range rows {
		r.buffered[row.Key] = bytes.Clone(row.Value) // or it keeps all that was fetched with it
	}
	r.last, r.at = last, offset
	if !complete {
		return nil
	}
	return r.finish()
}

// finish gives the copy the rest, which makes it complete.
func (r *changelogReader) finish() error {
	if r.buffered != nil {
		delete(r.buffered, r.last.Key)
		if err := r.copy.Put(r.writer, append(changes(r.buffered), r.last), r.at); err != nil {
			return err
		}
		r.buffered = nil
	}
	return r.copy.Complete(r.writer)
}

// isPublishing reports whether readers see what the copy is given.
func (c *Copy) isPublishing() bool { return c.state().caughtUp() && c.sink != nil }

// endsEpoch reports whether the last row that the copy has taken ends an epoch.
func (c *Copy) endsEpoch() (bool, error) {
	c.mu.RLock()
	applied := c.applied
	c.mu.RUnlock()
	if applied.Offset < 0 || c.boundary == "" {
		return true, nil
	}
	last, err := c.Committed().Get(c.boundary)
	return last != nil && applied.Sum == kafka.Sum(c.boundary, last), err
}
