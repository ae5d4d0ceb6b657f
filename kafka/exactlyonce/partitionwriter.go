package exactlyonce

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"unsafe"

	"github.com/IBM/sarama"

	"deliverystat/kafka"
	"deliverystat/kafka/tablestore"
	"deliverystat/kafka/txn"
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

// partitionWriters groups the rows and records of a transaction by partition. Those of [Config.FencedOutput] come last.
func (p *producer) partitionWriters(t *transaction) ([]*partitionWriter, error) {
	var writers, last []*partitionWriter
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
				if topic == p.cfg.FencedOutput {
					last = append(last, w)
				} else {
					writers = append(writers, w)
				}
			}
			w.records = append(w.records, r)
		}
	}
	return append(writers, last...), nil
}

// bytesOf is s without a copy, to be read only.
func bytesOf(s string) []byte {
	return unsafe.Slice(unsafe.StringData(s), len(s)) //nolint:gosec // nobody writes to it
}

// produce sends all batches, one per partition at a time, and returns the highest offset written to each
// table partition. A retried batch keeps its sequence numbers, so it is written once.
func (p *producer) produce(ctx context.Context, writers []*partitionWriter) (map[topicPartition]int64, error) {
	offsets := map[topicPartition]int64{}
	round := func() (retriable, err error) {
		if retriable, err = p.round(ctx, writers, offsets); err != nil {
			return nil, err
		}
		p.cfg.crash("mid-produce")
		writers = slices.DeleteFunc(writers, (*partitionWriter).done)
		return retriable, nil
	}
	for len(writers) > 0 {
		if err := p.txn.RetryProduce(ctx, round); err != nil {
			return nil, err
		}
	}
	return offsets, nil
}

func (w *partitionWriter) done() bool { return w.batch == nil && len(w.rows)+len(w.records) == 0 }

func partitionsByTopic(writers []*partitionWriter) map[string][]int32 {
	partitions := map[string][]int32{}
	for _, w := range writers {
		partitions[w.topic] = append(partitions[w.topic], w.partition)
	}
	return partitions
}

// round sends or resends one batch per writer, up to requestBytes. After a retriable error, another round may succeed.
func (p *producer) round(ctx context.Context, writers []*partitionWriter, offsets map[topicPartition]int64) (retriable, err error) {
	batches := make([]txn.Batch, 0, len(writers))
	size, isLastRound := 0, true
	for _, w := range writers {
		if size >= p.cfg.requestBytes || w.topic == p.cfg.FencedOutput && !isLastRound {
			break
		}
		if w.batch == nil {
			if w.batch, err = w.nextBatch(&p.clock); err != nil {
				return nil, err
			}
			w.batch.Codec = p.cfg.Client.Compression.Codec()
			w.batch.CompressionLevel = kafka.CompressionLevel(w.batch.Codec)
			p.txn.Sequence(w.topic, w.partition, w.batch)
		}
		size += w.size
		isLastRound = isLastRound && len(w.rows)+len(w.records) == 0
		batches = append(batches, txn.Batch{Topic: w.topic, Partition: w.partition, Records: w.batch})
	}
	for i, result := range p.txn.Produce(batches) {
		switch w := writers[i]; {
		case result.Err == nil:
			if w.isTable {
				if result.Offset <= w.storedOffset { // else the new rows would be mistaken for the complete table
					return nil, at("topic", fmt.Errorf("%s/%d ends before the previously written offset %d: "+
						"the topic was recreated, or the brokers lost records", w.topic, w.partition, w.storedOffset))
				}
				offsets[w.topicPartition] = result.Offset + int64(w.batch.LastOffsetDelta)
			}
			w.acknowledged()
		case errors.Is(result.Err, sarama.ErrInvalidTimestamp) && hasOwnTimestamps(w.batch):
			// The topic has a stricter timestamp limit. Nothing was written, so the sequence numbers are still free.
			if w.batch.MaxTimestamp.After(w.batch.FirstTimestamp) {
				p.clock.maxAhead = 0
			}
			w.batch = restamped(w.batch, p.clock.began)
			retriable = result.Err
		case result.Retriable:
			retriable = result.Err
		default:
			return nil, result.Err
		}
	}
	return retriable, ctx.Err()
}
