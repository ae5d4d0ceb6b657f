package exactlyonce

import (
	"slices"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/kafka"
)

// batchBytes is the target size of a batch. A larger one saves nothing, and needs several times its size in memory.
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

// acknowledged releases the batch in flight.
func (w *partitionWriter) acknowledged() {
	m := w.memory
	clear(m.records) // or they keep their epoch in memory
	clear(m.headers)
	m.headers, m.values = m.headers[:0], m.values[:0]
	batchMemories.Put(m)
	w.batch, w.memory = nil, nil
}

// nextBatch builds a batch of the next rows and records, with timestamps from clock.
func (w *partitionWriter) nextBatch(clock *brokerClock) (*sarama.RecordBatch, error) {
	n, size := 0, 0
	m := batchMemories.Get().(*batchMemory)
	w.memory = m
	for ; n < len(w.rows)+len(w.records) && size < batchBytes; n++ {
		var more int
		if n < len(w.rows) {
			more = len(w.rows[n].Key) + len(w.rows[n].Value)
		} else {
			r := w.records[n-len(w.rows)]
			m.encode(r)
			more = r.size()
		}
		if more > MaxRecordBytes {
			return nil, at("state", &recordTooLargeError{topic: w.topic, size: more})
		}
		if n > 0 && size+more > batchBytes {
			break
		}
		size += more
	}
	now := clock.began
	m.records, m.pointers = slices.Grow(m.records[:0], n)[:n], slices.Grow(m.pointers[:0], n)[:n]
	for i := range m.records {
		r := &m.records[i]
		r.OffsetDelta = int64(i)
		if i < len(w.rows) {
			r.Key, r.Value = bytesOf(w.rows[i].Key), w.rows[i].Value
		} else {
			from := w.records[i-len(w.rows)]
			r.Key, r.Value, r.TimestampDelta = bytesOf(from.Key), from.Value, clock.ahead(now, from.NotBefore)
			if from.IsCopy {
				r.Key, r.TimestampDelta = from.CopiedKey, from.NotBefore.Sub(now)
			}
			first := len(m.headers)
			for h := range from.Headers {
				m.headers = append(m.headers, &from.Headers[h])
			}
			r.Headers = m.headers[first:]
		}
		m.pointers[i] = r
	}
	rows := min(n, len(w.rows))
	w.rows, w.records, w.size = w.rows[rows:], w.records[n-rows:], size
	return batchOf(now, m.pointers), nil
}

// encode sets the Value of a lazy record. It is valid until the batch is acknowledged.
func (m *batchMemory) encode(r *Emitted) {
	if r.Lazy == nil {
		return
	}
	start := len(m.values)
	m.values = r.Lazy.AppendTo(m.values)
	r.Value = m.values[start:]
}

// batchOf returns a batch of records whose timestamp deltas are relative to now.
func batchOf(now time.Time, records []*sarama.Record) *sarama.RecordBatch {
	ahead := time.Duration(0)
	for _, r := range records {
		ahead = max(ahead, r.TimestampDelta)
	}
	return &sarama.RecordBatch{
		Version:        2,
		FirstTimestamp: now, MaxTimestamp: now.Add(ahead), LastOffsetDelta: int32(len(records) - 1), Records: records,
	}
}

// hasOwnTimestamps reports whether a record of batch has another timestamp than the broker time.
func hasOwnTimestamps(batch *sarama.RecordBatch) bool {
	return slices.ContainsFunc(batch.Records, func(r *sarama.Record) bool { return r.TimestampDelta != 0 })
}

// restamped returns a copy of batch in which every timestamp is now.
func restamped(batch *sarama.RecordBatch, now time.Time) *sarama.RecordBatch {
	for _, r := range batch.Records {
		r.TimestampDelta = 0
	}
	again := batchOf(now, batch.Records) // Sarama caches the encoded records in the old batch
	again.Codec, again.CompressionLevel = batch.Codec, batch.CompressionLevel
	again.IsTransactional = batch.IsTransactional
	again.ProducerID, again.ProducerEpoch, again.FirstSequence = batch.ProducerID, batch.ProducerEpoch, batch.FirstSequence
	return again
}

func (r *Emitted) size() int {
	n := len(r.Key) + len(r.CopiedKey) + len(r.Value)
	for i := range r.Headers {
		n += len(r.Headers[i].Key) + len(r.Headers[i].Value)
	}
	return n
}
