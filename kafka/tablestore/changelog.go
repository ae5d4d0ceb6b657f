package tablestore

import (
	"bytes"
	"context"
	"fmt"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/internal/backoff"
	"deliverystat/kafka"
)

// changelogBytes is the fetch size of a recovery, in compressed bytes.
const changelogBytes = 1 << 20

// Readers is a semaphore for concurrent changelog fetches, which bounds the memory of a recovery.
type Readers chan struct{}

// NewReaders returns the semaphore that the partitions of a processor share.
func NewReaders() Readers { return make(Readers, 8) }

// changelogWait is the maximum wait of a recovery's fetch. It is short because the records already exist.
const changelogWait = 10 * time.Millisecond

// Recover applies the committed rows of [from, end) of the changelog, and calls Complete. The record at
// end-1 must be visible and end an epoch. Sarama's consumer would cost 20–25% more CPU time: it passes
// each record through a channel, and decodes the partitions sequentially.
func (c *Copy) Recover(ctx context.Context, writer any, changelog *kafka.Log, from, end int64, readers Readers) error {
	r := newChangelogReader(c, writer, end)
	for pos := from; pos < end; {
		var err error
		if pos, err = r.fetch(ctx, changelog, pos, readers); err != nil {
			return err
		}
	}
	return r.finish()
}

// changelogReader applies changelog rows to a state store. While the store is publishing, it buffers them
// until an epoch ends at or after the end offset: compaction may have removed rows of earlier epochs.
type changelogReader struct {
	copy    *Copy
	writer  any
	end     int64
	fetched int // rows of the last fetch; the next has about as many

	buffered   map[string][]byte // the latest values of the rows not yet applied
	last       Change            // the last buffered row
	lastOffset int64
}

func newChangelogReader(c *Copy, writer any, end int64) *changelogReader {
	c.target.Store(end)
	return &changelogReader{copy: c, writer: writer, end: end}
}

// fetch applies the next rows below the end offset, and returns the next offset to read.
func (r *changelogReader) fetch(ctx context.Context, changelog *kafka.Log, pos int64, readers Readers) (next int64, err error) {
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
		return pos, backoff.Pause(ctx, changelogWait)
	}
	r.fetched = len(rows)
	r.copy.next.Store(min(next, r.end))
	return next, r.apply(rows, last)
}

// apply applies or buffers rows; offset is that of the last.
func (r *changelogReader) apply(rows []Change, offset int64) error {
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
		r.buffered[row.Key] = bytes.Clone(row.Value) // or it retains the whole fetch response
	}
	r.last, r.lastOffset = last, offset
	if !complete {
		return nil
	}
	return r.finish()
}

// finish applies the buffered rows, and calls Complete.
func (r *changelogReader) finish() error {
	if r.buffered != nil {
		delete(r.buffered, r.last.Key)
		if err := r.copy.Put(r.writer, append(changes(r.buffered), r.last), r.lastOffset); err != nil {
			return err
		}
		r.buffered = nil
	}
	return r.copy.Complete(r.writer)
}

// isPublishing reports whether Put passes rows on to the sink.
func (c *Copy) isPublishing() bool { return c.state().caughtUp() && c.sink != nil }

// endsEpoch reports whether the last applied row ends an epoch.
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
