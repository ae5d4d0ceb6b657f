package exactlyonce

import (
	"slices"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/processors/kafka"
)

// batchBytes is about where a batch ends. A larger one saves nothing, and takes
// its size in memory some times over.
const batchBytes = 256 << 10

// lazyBytes is the usual size of a lazy value.
const lazyBytes = 1 << 10

// batchMemory is what a batch needs until it is acknowledged. It is reused, because allocating it
// costs more than filling it.
type batchMemory struct {
	records  []sarama.Record
	pointers []*sarama.Record
	headers  []*kafka.Header
	values   []byte // the lazy ones
}

var batchMemories = sync.Pool{New: func() any { return new(batchMemory) }} //nolint:gochecknoglobals // a pool is shared

// acknowledged ends the batch that was under way.
func (l *partitionWriter) acknowledged() {
	m := l.memory
	clear(m.records) // or they keep their epoch in memory
	clear(m.headers)
	m.headers, m.values = m.headers[:0], m.values[:0]
	batchMemories.Put(m)
	l.batch, l.memory = nil, nil
}

// nextBatch makes a batch of what comes next, with the timestamps of clock.
func (l *partitionWriter) nextBatch(clock *brokerClock) (*sarama.RecordBatch, error) {
	n, size := 0, 0
	m := batchMemories.Get().(*batchMemory)
	l.memory = m
	for ; n < len(l.rows)+len(l.records) && size < batchBytes; n++ {
		var more int
		if n < len(l.rows) {
			more = len(l.rows[n].Key) + len(l.rows[n].Value)
		} else {
			r := l.records[n-len(l.rows)]
			m.encode(r)
			more = r.size()
		}
		if more > MaxRecordBytes {
			return nil, at("state", &recordTooLargeError{topic: l.topic, size: more})
		}
		if n > 0 && size+more > batchBytes {
			break
		}
		size += more
	}
	now := clock.now()
	m.records, m.pointers = slices.Grow(m.records[:0], n)[:n], slices.Grow(m.pointers[:0], n)[:n]
	for i := range m.records {
		r := &m.records[i]
		r.OffsetDelta = int64(i)
		if i < len(l.rows) {
			r.Key, r.Value = bytesOf(l.rows[i].Key), l.rows[i].Value
		} else {
			from := l.records[i-len(l.rows)]
			r.Key, r.Value, r.TimestampDelta = bytesOf(from.Key), from.Value, clock.ahead(now, from.NotBefore)
			first := len(m.headers)
			for h := range from.Headers {
				m.headers = append(m.headers, &from.Headers[h])
			}
			r.Headers = m.headers[first:]
		}
		m.pointers[i] = r
	}
	rows := min(n, len(l.rows))
	l.rows, l.records, l.size = l.rows[rows:], l.records[n-rows:], size
	return batchOf(now, m.pointers), nil
}

// encode gives r its value, if that is lazy, until the batch is acknowledged.
func (m *batchMemory) encode(r *Emitted) {
	if r.Lazy == nil {
		return
	}
	start := len(m.values)
	m.values = r.Lazy.AppendTo(m.values)
	r.Value = m.values[start:]
}

// batchOf is a batch of records whose timestamps count from now on.
func batchOf(now time.Time, records []*sarama.Record) *sarama.RecordBatch {
	ahead := time.Duration(0)
	for _, r := range records {
		ahead = max(ahead, r.TimestampDelta)
	}
	return &sarama.RecordBatch{
		Version: 2, CompressionLevel: sarama.CompressionLevelDefault, IsTransactional: true,
		FirstTimestamp: now, MaxTimestamp: now.Add(ahead), LastOffsetDelta: int32(len(records) - 1), Records: records,
	}
}

// restamped is batch with the one timestamp of now.
func restamped(batch *sarama.RecordBatch, now time.Time) *sarama.RecordBatch {
	for _, r := range batch.Records {
		r.TimestampDelta = 0
	}
	again := batchOf(now, batch.Records) // sarama keeps the encoded records in the former one
	again.Codec = batch.Codec
	again.ProducerID, again.ProducerEpoch, again.FirstSequence = batch.ProducerID, batch.ProducerEpoch, batch.FirstSequence
	return again
}

func (r *Emitted) size() int {
	n := len(r.Key) + len(r.Value)
	for i := range r.Headers {
		n += len(r.Headers[i].Key) + len(r.Headers[i].Value)
	}
	return n
}
