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

	"deliverystat/internal/base/backoff"
	"deliverystat/internal/base/kafkaapi"
	"deliverystat/processors/kafka"
	"deliverystat/processors/tablestore"
)

// partitionWriter writes what one partition of a topic gets from a transaction, in order.
type partitionWriter struct {
	topicPartition
	rows    []tablestore.Change // if it is one of the table
	reached int64               // offset there of the last row that the local store has
	records []*Emitted
	batch   *sarama.RecordBatch // under way, nil if there is none
	size    int                 // of the batch, in bytes
	memory  *batchMemory        // of the batch
}

// partitionWriters sorts the rows and records of a transaction by their partitions.
func (p *producer) partitionWriters(t *transaction) ([]*partitionWriter, error) {
	var writers []*partitionWriter
	byTopic := map[string][]*partitionWriter{} // by partition
	var topic string                           // of the last record, and nearly always of the next
	var ofTopic []*partitionWriter
	for i := range t.epochs {
		part := &t.epochs[i]
		if len(part.rows) > 0 {
			writers = append(writers, &partitionWriter{topicPartition: topicPartition{p.cfg.table, part.partition.id}, rows: part.rows, reached: part.partition.table.Offset()})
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
			l := ofTopic[partition]
			if l == nil {
				l = &partitionWriter{topicPartition: topicPartition{topic, partition}}
				ofTopic[partition] = l
				writers = append(writers, l)
			}
			l.records = append(l.records, r)
		}
	}
	return writers, nil
}

// bytesOf is s without a copy, to be read only.
func bytesOf(s string) []byte {
	return unsafe.Slice(unsafe.StringData(s), len(s)) //nolint:gosec // nobody writes to it
}

// produce lets all writers write, one batch of each at a time, and returns the highest
// offset written to each partition of the table. A batch that may not have
// arrived is sent again with its sequence numbers, so it is written once.
func (p *producer) produce(ctx context.Context, writers []*partitionWriter) (map[int32]int64, error) {
	offsets := map[int32]int64{}
	retry := backoff.Exponential{Min: 10 * time.Millisecond, Max: 500 * time.Millisecond}
	for len(writers) > 0 {
		passing, err := p.round(ctx, writers, offsets)
		if err != nil {
			return nil, err
		}
		p.cfg.crash("mid-produce")
		left := writers[:0]
		for _, l := range writers {
			if l.batch != nil || len(l.rows)+len(l.records) > 0 {
				left = append(left, l)
			}
		}
		writers = left
		if passing == nil {
			retry.Reset()
			continue
		}
		if kafka.Pause(ctx, retry.Next()) != nil {
			return nil, fmt.Errorf("retries timed out: %w", passing)
		}
		_ = p.client.RefreshMetadata(topicsOf(writers)...) // the next round finds the leaders, or reports what matters
	}
	return offsets, nil
}

func topicsOf(writers []*partitionWriter) []string {
	topics := make([]string, len(writers))
	for i, l := range writers {
		topics[i] = l.topic
	}
	slices.Sort(topics)
	return slices.Compact(topics)
}

// round sends the next batches of the first writers, or those again that are under
// way. passing is an error that another round may mend.
func (p *producer) round(ctx context.Context, writers []*partitionWriter, offsets map[int32]int64) (passing, err error) {
	type request struct {
		*sarama.ProduceRequest
		writers  []*partitionWriter
		response *sarama.ProduceResponse
		err      error
	}
	requests := map[*sarama.Broker]*request{}
	size := 0
	for _, l := range writers {
		if size >= p.cfg.requestBytes {
			break
		}
		if l.batch == nil {
			if l.batch, err = l.nextBatch(&p.clock); err != nil {
				return nil, err
			}
			l.batch.Codec = p.cfg.Client.Compression.Codec()
			l.batch.ProducerID, l.batch.ProducerEpoch = p.id, p.producerEpoch
			l.batch.FirstSequence = p.next(l.topicPartition, len(l.batch.Records))
		}
		size += l.size
		leader, err := p.client.Leader(l.topic, l.partition)
		if err != nil {
			passing = err
			continue
		}
		r := requests[leader]
		if r == nil {
			r = &request{ProduceRequest: &sarama.ProduceRequest{
				Version: 9, TransactionalID: &p.txn, RequiredAcks: sarama.WaitForAll, Timeout: int32(p.cfg.CommitTimeout / time.Millisecond),
			}}
			requests[leader] = r
		}
		r.AddBatch(l.topic, l.partition, l.batch)
		r.writers = append(r.writers, l)
	}
	var sent sync.WaitGroup
	for leader, r := range requests {
		sent.Go(func() { r.response, r.err = leader.Produce(r.ProduceRequest) })
	}
	sent.Wait()
	for leader, r := range requests {
		if r.err != nil {
			p.dropConnection(leader)
			passing = r.err
		} else if pause := r.response.ThrottleTime; pause > 0 && p.cfg.pacer.throttle(time.Now(), pause) {
			p.cfg.Logger.Warn("writes are throttled by a Kafka quota; raise producer_byte_rate or request_percentage to catch up faster",
				"client_id", p.cfg.Client.ClientID, "broker", leader.ID(), "pause", pause)
		}
	}
	for _, r := range requests {
		if r.err != nil {
			continue
		}
		for _, l := range r.writers {
			block := r.response.GetBlock(l.topic, l.partition)
			if block == nil {
				return nil, fmt.Errorf("%s/%d: %w", l.topic, l.partition, sarama.ErrIncompleteResponse)
			}
			switch err := asError(block.Err); {
			case err == nil:
				if l.topic == p.cfg.table {
					if block.Offset <= l.reached { // what is committed there now would pass for the whole table
						return nil, at("topic", fmt.Errorf("%s/%d ends before the previously written offset %d: the topic was recreated, or the brokers lost records",
							l.topic, l.partition, l.reached))
					}
					offsets[l.partition] = block.Offset + int64(l.batch.LastOffsetDelta)
				}
				l.acknowledged()
			case errors.Is(err, sarama.ErrInvalidTimestamp) && l.batch.MaxTimestamp.After(l.batch.FirstTimestamp):
				// The topic accepts less than is usual. Nothing was written, so the
				// sequence numbers are still free.
				p.clock.mostAhead = 0
				l.batch = restamped(l.batch, p.clock.now())
				passing = fmt.Errorf("%s/%d: %w", l.topic, l.partition, err)
			case kafkaapi.Retriable(err):
				passing = fmt.Errorf("%s/%d: %w", l.topic, l.partition, err)
			default:
				return nil, fmt.Errorf("%s/%d: %w", l.topic, l.partition, err)
			}
		}
	}
	return passing, ctx.Err()
}
