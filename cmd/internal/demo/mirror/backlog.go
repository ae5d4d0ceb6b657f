package mirror

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/IBM/sarama"
	"golang.org/x/sync/errgroup"

	"deliverystat/kafka"
	"deliverystat/operations/setup/trial"
)

// The backlog is read from its end, in chunks. Offsets alone cannot tell where to start: transaction markers and
// compaction leave offsets without records, and the size of a record is known only after a fetch.
const (
	// backlogShare is the part of the limit that the backlog may take. The rest is for new records.
	backlogShare = 0.8
	// chunkShare is the part of the limit that one chunk of each partition should take, in total.
	chunkShare = 0.05
	// firstChunkOffsets is small enough for records of a megabyte.
	firstChunkOffsets = 16
)

// Backlog describes the records that the topics had when the mirror started.
type Backlog struct {
	Records int64 // read so far
	// Selected is true once the reading has ended. The following fields are zero until then.
	Selected bool
	Partial  bool      // older records were left out
	Since    time.Time // the copy has all records after this timestamp; zero if no record has one
	Topics   []trial.TopicExtent
}

// Backlog returns the current state of the backlog.
func (m *Mirror) Backlog() Backlog {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.backlog
}

func (m *Mirror) setBacklog(b Backlog) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.backlog = b
}

// chunk is consecutive records of a partition.
type chunk struct {
	records []*kafka.Record
	size    Size
	newest  time.Time // of the timestamps up to its end that are not in the future
}

// copyBacklog copies the newest records of all topics that fit.
func (m *Mirror) copyBacklog(ctx context.Context) error {
	for _, t := range m.copies {
		ends, err := t.probe(ctx)
		if err != nil {
			return err
		}
		copy(t.next, ends.Stable)
	}
	reading, stop := context.WithCancel(ctx)
	defer stop()
	readers, reading := errgroup.WithContext(reading)
	var chunks []chan *chunk // of the partitions of one topic after the other
	for _, t := range m.copies {
		for p, end := range t.next {
			ofPartition := make(chan *chunk)
			chunks = append(chunks, ofPartition)
			readers.Go(func() error {
				defer close(ofPartition)
				return t.readBackwards(reading, int32(p), end, ofPartition)
			})
		}
	}
	partitions, leftOut := m.takeNewest(chunks)
	stop()
	if err := readers.Wait(); err != nil && !errors.Is(err, context.Canceled) {
		return err
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return m.writeBacklog(alignStarts(partitions, leftOut), partitions)
}

func (m *Mirror) writeBacklog(backlog Backlog, partitions [][]*kafka.Record) error {
	m.setBacklog(backlog)
	for _, t := range m.copies {
		part := trial.TopicExtent{Name: t.name, Expired: t.expired.Load()}
		for p, records := range partitions[:len(t.next)] {
			part.Records += int64(len(records))
			part.Since = earlierStart(part.Since, records)
			partitions[p] = nil // frees the memory of each partition before the next one is written
			if err := t.write(int32(p), records); err != nil {
				return err
			}
		}
		partitions = partitions[len(t.next):]
		backlog.Topics = append(backlog.Topics, part)
	}
	m.setBacklog(backlog)
	return nil
}

// readBackwards sends the records of a partition before end, the newest chunk first.
func (t *topicCopy) readBackwards(ctx context.Context, partition int32, end int64, to chan<- *chunk) error {
	log := kafka.Log{Client: t.From.Client, Topic: t.name, Partition: partition}
	start, err := log.Start()
	if err != nil {
		return err
	}
	if start > 0 {
		t.expired.Store(true)
	}
	for offsets := int64(firstChunkOffsets); end > start; {
		from := max(start, end-offsets)
		c, err := t.read(ctx, partition, from, end)
		if errors.Is(err, sarama.ErrOffsetOutOfRange) {
			if later, _ := log.Start(); later > start { // retention has just deleted the oldest records
				start = later
				continue
			}
		}
		if err != nil {
			return err
		}
		end = from
		growth := chunkShare / float64(t.partitions) / c.size.shareOf(t.Limit)
		offsets = max(firstChunkOffsets, int64(float64(offsets)*min(growth, 4)))
		if len(c.records) == 0 {
			continue
		}
		c.newest, err = t.newestBefore(ctx, &log, start, from, c.newest)
		if err != nil {
			return err
		}
		select {
		case to <- c:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// read returns the committed records in [from, to) of a partition. It stops early if those alone exceed the limit.
func (t *topicCopy) read(ctx context.Context, partition int32, from, to int64) (*chunk, error) {
	c := &chunk{}
	wrongFrom := future()
	for r, err := range kafka.Records(ctx, t.From.Client, t.name, partition, from, to) {
		if err != nil {
			return nil, err
		}
		c.records = append(c.records, r)
		c.size = c.size.plus(sizeOf(r))
		if r.Timestamp.After(c.newest) && r.Timestamp.Before(wrongFrom) {
			c.newest = r.Timestamp
		}
		if c.size.shareOf(t.Limit) > 1 {
			break
		}
	}
	return c, nil
}

// takeNewest takes the newest chunks of all partitions until the backlog is full. It returns the records of each
// partition in their order, and the newest chunk that did not fit, or nil.
func (m *Mirror) takeNewest(chunks []chan *chunk) (partitions [][]*kafka.Record, leftOut *chunk) {
	heads := make([]*chunk, len(chunks))
	for p := range chunks {
		heads[p] = <-chunks[p]
	}
	taken := make([][][]*kafka.Record, len(chunks))
	var total Size
	for p := newestOf(heads, 0); p >= 0; p = newestOf(heads, p+1) {
		total = total.plus(heads[p].size)
		if total.shareOf(m.Limit) > backlogShare {
			leftOut = heads[p]
			break
		}
		m.setBacklog(Backlog{Records: total.Records})
		taken[p] = append(taken[p], heads[p].records)
		heads[p] = <-chunks[p]
	}
	for _, records := range taken {
		slices.Reverse(records)
		partitions = append(partitions, slices.Concat(records...))
	}
	return partitions, leftOut
}

// newestOf returns the index of the chunk with the newest record, or -1 if all chunks are nil. The search starts
// at first, so that the partitions of a bulk load, whose timestamps are equal, can take turns.
func newestOf(chunks []*chunk, first int) int {
	newest := -1
	for n := range chunks {
		i := (first + n) % len(chunks)
		if chunks[i] != nil && (newest < 0 || chunks[i].newest.After(chunks[newest].newest)) {
			newest = i
		}
	}
	return newest
}

// alignStarts makes all partitions start after the records that were left out, and describes the result. The events
// of a delivery may be in several partitions, and an older event without its closing would count as a live delivery.
func alignStarts(partitions [][]*kafka.Record, leftOut *chunk) Backlog {
	b := Backlog{Selected: true, Partial: leftOut != nil}
	for p, records := range partitions {
		for b.Partial && len(records) > 0 && records[0].Timestamp.Before(leftOut.newest) {
			records = records[1:]
		}
		partitions[p] = records
		b.Records += int64(len(records))
		b.Since = earlierStart(b.Since, records)
	}
	if b.Partial {
		b.Since = leftOut.newest
	}
	return b
}

// earlierStart returns the timestamp of the first record if that is before since, or if since is zero.
func earlierStart(since time.Time, records []*kafka.Record) time.Time {
	if len(records) > 0 && (since.IsZero() || records[0].Timestamp.Before(since)) {
		return records[0].Timestamp
	}
	return since
}
