package exactlyonce

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"
	"unsafe"

	"github.com/IBM/sarama"

	"deliverystat/internal/backoff"
	"deliverystat/internal/kafkaio/kafkaapi"
	"deliverystat/processors/kafka"
	"deliverystat/processors/tablestore"
)

// partitionWriter writes a transaction's records for one topic partition, in order.
type partitionWriter struct {
	topicPartition
	rows         []tablestore.Change // only for a table
	isTable      bool
	storedOffset int64 // last offset in the state store
	records      []*Emitted
	batch        *sarama.RecordBatch // in flight; nil if there is none
	size         int                 // of the batch, in bytes
	memory       *batchMemory        // of the batch
}

// partitionWriters groups the rows and records of a transaction by partition.
func (p *producer) partitionWriters(t *transaction) ([]*partitionWriter, error) {
	var writers []*partitionWriter
	byTopic := map[string][]*partitionWriter{} // by partition
	var topic string                           // of the last record, and nearly always of the next
	var ofTopic []*partitionWriter
	for i := range t.epochs {
		part := &t.epochs[i]
		for j, rows := range part.changes() {
			if len(rows) > 0 {
				at, stored := topicPartition{p.cfg.tables()[j], part.partition.id}, part.partition.tables()[j].Offset()
				writers = append(writers, &partitionWriter{topicPartition: at, rows: rows, isTable: true, storedOffset: stored})
			}
		}
		for j := range part.records {
			r := &part.records[j]
			if r.Topic != topic {
				topic, ofTopic = r.Topic, byTopic[r.Topic]
			}
			if len(ofTopic) == 0 {
				partitions, err := p.client.Partitions(r.Topic)
				if err != nil {
					return nil, fmt.Errorf("partitions of %s: %w", r.Topic, err)
				}
				ofTopic = make([]*partitionWriter, len(partitions))
				byTopic[topic] = ofTopic
			}
			partition := p.cfg.Client.Hasher.Partition(bytesOf(r.Key), int32(len(ofTopic)))
			w := ofTopic[partition]
			if w == nil {
				w = &partitionWriter{topicPartition: topicPartition{topic, partition}}
				ofTopic[partition] = w
				writers = append(writers, w)
			}
			w.records = append(w.records, r)
		}
	}
	return writers, nil
}

// bytesOf is s without a copy, to be read only.
func bytesOf(s string) []byte {
	return unsafe.Slice(unsafe.StringData(s), len(s)) //nolint:gosec // nobody writes to it
}

// produce sends all batches, one per partition at a time, and returns the highest offset written to each
// table partition. A retried batch keeps its sequence numbers, so it is written once.
func (p *producer) produce(ctx context.Context, writers []*partitionWriter) (map[topicPartition]int64, error) {
	offsets := map[topicPartition]int64{}
	retry := backoff.Exponential{Min: 10 * time.Millisecond, Max: 500 * time.Millisecond}
	for len(writers) > 0 {
		retriable, err := p.round(ctx, writers, offsets)
		if err != nil {
			return nil, err
		}
		p.cfg.crash("mid-produce")
		writers = slices.DeleteFunc(writers, func(w *partitionWriter) bool { return w.batch == nil && len(w.rows)+len(w.records) == 0 })
		if retriable == nil {
			retry.Reset()
			continue
		}
		if kafka.Pause(ctx, retry.Next()) != nil {
			return nil, fmt.Errorf("retries timed out: %w", retriable)
		}
		_ = p.client.RefreshMetadata(topicsOf(writers)...) // the next round reports any lasting error
	}
	return offsets, nil
}

func topicsOf(writers []*partitionWriter) []string {
	topics := make([]string, len(writers))
	for i, w := range writers {
		topics[i] = w.topic
	}
	slices.Sort(topics)
	return slices.Compact(topics)
}

// round sends or resends one batch per writer, up to requestBytes. After a retriable error, another round may succeed.
func (p *producer) round(ctx context.Context, writers []*partitionWriter, offsets map[topicPartition]int64) (retriable, err error) {
	type request struct {
		*sarama.ProduceRequest
		writers  []*partitionWriter
		response *sarama.ProduceResponse
		err      error
	}
	requests := map[*sarama.Broker]*request{}
	size := 0
	for _, w := range writers {
		if size >= p.cfg.requestBytes {
			break
		}
		if w.batch == nil {
			if w.batch, err = w.nextBatch(&p.clock); err != nil {
				return nil, err
			}
			w.batch.Codec = p.cfg.Client.Compression.Codec()
			w.batch.ProducerID, w.batch.ProducerEpoch = p.id, p.producerEpoch
			w.batch.FirstSequence = p.next(w.topicPartition, len(w.batch.Records))
		}
		size += w.size
		leader, err := p.client.Leader(w.topic, w.partition)
		if err != nil {
			retriable = err
			continue
		}
		r := requests[leader]
		if r == nil {
			r = &request{ProduceRequest: &sarama.ProduceRequest{
				Version: 9, TransactionalID: &p.txn, RequiredAcks: sarama.WaitForAll, Timeout: int32(p.cfg.CommitTimeout / time.Millisecond),
			}}
			requests[leader] = r
		}
		r.AddBatch(w.topic, w.partition, w.batch)
		r.writers = append(r.writers, w)
	}
	var sent sync.WaitGroup
	for leader, r := range requests {
		sent.Go(func() { r.response, r.err = leader.Produce(r.ProduceRequest) })
	}
	sent.Wait()
	for leader, r := range requests {
		if r.err != nil {
			p.dropConnection(leader)
			retriable = r.err
		} else if pause := r.response.ThrottleTime; pause > 0 && p.cfg.pacer.throttle(time.Now(), pause) {
			p.cfg.Logger.Warn("writes are throttled by a Kafka quota; raise producer_byte_rate or request_percentage to catch up faster",
				"client_id", p.cfg.Client.ClientID, "broker", leader.ID(), "pause", pause)
		}
	}
	for _, r := range requests {
		if r.err != nil {
			continue
		}
		for _, w := range r.writers {
			block := r.response.GetBlock(w.topic, w.partition)
			if block == nil {
				return nil, fmt.Errorf("%s/%d: %w", w.topic, w.partition, sarama.ErrIncompleteResponse)
			}
			switch err := kafkaapi.ErrorOf(block.Err); {
			case err == nil:
				if w.isTable {
					if block.Offset <= w.storedOffset { // else the new rows would be mistaken for the complete table
						return nil, at("topic", fmt.Errorf("%s/%d ends before the previously written offset %d: the topic was recreated, or the brokers lost records",
							w.topic, w.partition, w.storedOffset))
					}
					offsets[w.topicPartition] = block.Offset + int64(w.batch.LastOffsetDelta)
				}
				w.acknowledged()
			case errors.Is(err, sarama.ErrInvalidTimestamp) && w.batch.MaxTimestamp.After(w.batch.FirstTimestamp):
				// The topic has a stricter timestamp limit. Nothing was written, so the sequence numbers are still free.
				p.clock.maxAhead = 0
				w.batch = restamped(w.batch, p.clock.now())
				retriable = fmt.Errorf("%s/%d: %w", w.topic, w.partition, err)
			case kafkaapi.Retriable(err):
				retriable = fmt.Errorf("%s/%d: %w", w.topic, w.partition, err)
			default:
				return nil, fmt.Errorf("%s/%d: %w", w.topic, w.partition, err)
			}
		}
	}
	return retriable, ctx.Err()
}
