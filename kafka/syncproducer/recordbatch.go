package syncproducer

import (
	"errors"
	"fmt"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/kafka/txn"
)

// maxRecordBatchBytes keeps a batch of several records well below the default max.message.bytes of 1 MiB.
const maxRecordBatchBytes = 256 << 10

// replicationTimeout is how long a leader waits for its followers. It leaves time for a retry within the transaction.
const replicationTimeout = 4 * time.Second

type topicPartition struct {
	topic     string
	partition int32
}

// recordBatch has consecutive messages of one partition. A retry keeps the sequence numbers, so the batch is written once.
type recordBatch struct {
	sarama.RecordBatch

	messages []*sarama.ProducerMessage
	bytes    int
}

// pendingBatches has the unacknowledged batches of each partition, in order. No list is empty.
type pendingBatches map[topicPartition][]*recordBatch

// batches assigns a partition and a batch to each message.
func (p *Transactional) batches(messages []*sarama.ProducerMessage) (pendingBatches, error) {
	pending, now := pendingBatches{}, time.Now() // package hanging knows a transaction by its one timestamp
	for _, m := range messages {
		if err := p.assignPartition(m); err != nil {
			return nil, fmt.Errorf("choosing a partition of %s: %w", m.Topic, err)
		}
		at := topicPartition{m.Topic, m.Partition}
		queue := pending[at]
		if len(queue) == 0 || queue[len(queue)-1].bytes+m.ByteSize(2) > maxRecordBatchBytes {
			queue = append(queue, p.newBatch(now))
			pending[at] = queue
		}
		if err := queue[len(queue)-1].add(m); err != nil {
			return nil, fmt.Errorf("%s/%d: %w", at.topic, at.partition, err)
		}
	}
	return pending, nil
}

func (p *Transactional) assignPartition(m *sarama.ProducerMessage) error {
	partitions, err := p.Client.Partitions(m.Topic)
	if err != nil {
		return err
	}
	m.Partition, err = p.Client.Config().Producer.Partitioner(m.Topic).Partition(m, int32(len(partitions)))
	return err
}

func (p *Transactional) newBatch(now time.Time) *recordBatch {
	config := &p.Client.Config().Producer
	return &recordBatch{RecordBatch: sarama.RecordBatch{
		Version: 2, Codec: config.Compression, CompressionLevel: config.CompressionLevel,
		FirstTimestamp: now, MaxTimestamp: now,
	}}
}

func (b *recordBatch) add(m *sarama.ProducerMessage) error {
	key, keyErr := encode(m.Key)
	value, valueErr := encode(m.Value)
	if err := errors.Join(keyErr, valueErr); err != nil {
		return fmt.Errorf("encoding a record: %w", err)
	}
	b.LastOffsetDelta = int32(len(b.Records))
	b.Records = append(b.Records, &sarama.Record{OffsetDelta: int64(b.LastOffsetDelta), Key: key, Value: value})
	b.messages = append(b.messages, m)
	b.bytes += m.ByteSize(2)
	return nil
}

func encode(e sarama.Encoder) ([]byte, error) {
	if e == nil {
		return nil, nil
	}
	return e.Encode()
}

// produce sends the first batch of each partition, and removes the acknowledged batches.
func (p *Transactional) produce(pending pendingBatches) (retriable, err error) {
	batches := make([]txn.Batch, 0, len(pending))
	for at, queue := range pending {
		batches = append(batches, txn.Batch{Topic: at.topic, Partition: at.partition, Records: &queue[0].RecordBatch})
	}
	for i, result := range p.txn.Produce(batches) {
		switch {
		case result.Err == nil:
			pending.acknowledge(topicPartition{batches[i].Topic, batches[i].Partition}, result.Offset)
		case result.Retriable:
			retriable = result.Err
		default:
			return nil, result.Err
		}
	}
	return retriable, nil
}

// acknowledge removes the first batch of a partition, which was written at an offset.
func (pending pendingBatches) acknowledge(at topicPartition, offset int64) {
	for i, m := range pending[at][0].messages {
		m.Offset = offset + int64(i)
	}
	pending[at] = pending[at][1:]
	if len(pending[at]) == 0 {
		delete(pending, at)
	}
}

func (pending pendingBatches) partitionsByTopic() map[string][]int32 {
	partitions := map[string][]int32{}
	for at := range pending {
		partitions[at.topic] = append(partitions[at.topic], at.partition)
	}
	return partitions
}
