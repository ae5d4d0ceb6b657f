package kafka

import (
	"context"
	"iter"
	"time"

	"github.com/IBM/sarama"
)

// Header is a header of a record.
type Header = sarama.RecordHeader

// Record is a record of a topic. Key, Value and Headers may be kept and must not be
// changed; keeping one of them keeps all that was fetched with it in memory.
type Record struct {
	Topic     string
	Partition int32
	Offset    int64
	Timestamp time.Time // of the producer or of the broker; zero if there is none
	Key       []byte
	Value     []byte // nil for a tombstone
	Headers   []*Header
}

// Fetch sizes of Records, compressed. They begin small, since the caller may need only a few
// records, and everything that is fetched is decoded.
const (
	minFetchBytes = 64 << 10
	maxFetchBytes = 1 << 20
)

// Records yields the committed records in [from, to) of a partition, in order of offset.
// Transaction markers may be anywhere, also before to. An open transaction below to
// is waited for, so to should come from [VisibleEnd]. An
// error ends the iteration; it is an [*EmptyFetchError] if the broker withholds records.
func Records(ctx context.Context, client sarama.Client, topic string, partition int32, from, to int64) iter.Seq2[*Record, error] {
	return func(yield func(*Record, error) bool) {
		l := Log{Client: client, Topic: topic, Partition: partition}
		wait := endWait
		for pos, limit := from, int32(minFetchBytes); pos < to; limit = min(2*limit, maxFetchBytes) {
			block, err := l.read(ctx, pos, limit, wait, sarama.ReadCommitted)
			if err == nil {
				err = ctx.Err()
			}
			if err != nil {
				yield(nil, err)
				return
			}
			records := 0
			more := true
			committed(block.FetchResponseBlock, pos, func(offset int64, b *sarama.RecordBatch, r *sarama.Record) {
				if more && offset < to {
					records++
					more = yield(&Record{
						Topic: topic, Partition: partition, Offset: offset, Timestamp: TimeOf(b, r),
						Key: r.Key, Value: r.Value, Headers: r.Headers,
					}, nil)
				}
			})
			if !more {
				return
			}
			if pos < block.next && block.next < to {
				TraceFetch(ctx, FetchTrace{
					Topic: topic, Partition: partition, Records: records, From: from, Next: block.next, To: to,
				})
			}
			pos, wait = block.next, block.wait // the next remote read is likely to take as long
		}
	}
}

// TimeOf returns the timestamp of a record of a batch: the broker's under LogAppendTime.
func TimeOf(b *sarama.RecordBatch, r *sarama.Record) time.Time {
	if b.LogAppendTime {
		return b.MaxTimestamp
	}
	return b.FirstTimestamp.Add(r.TimestampDelta)
}
