package syncproducer

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/internal/kafkaio/kafkaapi"
)

// maxRecordBatchBytes keeps a batch of several records well below the default max.message.bytes of 1 MiB.
const maxRecordBatchBytes = 256 << 10

// replicationTimeout is how long a leader waits for its followers. It leaves time for a retry within the transaction.
const replicationTimeout = 4 * time.Second

type topicPartition struct {
	topic     string
	partition int32
}

func (at topicPartition) wrap(err error) error {
	return fmt.Errorf("%s/%d: %w", at.topic, at.partition, err)
}

// recordBatch has consecutive messages of one partition. A retry keeps the sequence numbers, so the batch is written once.
type recordBatch struct {
	sarama.RecordBatch

	messages []*sarama.ProducerMessage
	bytes    int
}

// pendingBatches has the unacknowledged batches of each partition, in order. No list is empty.
type pendingBatches map[topicPartition][]*recordBatch

// batches assigns a partition and a sequence number to each message.
func (p *Transactional) batches(messages []*sarama.ProducerMessage) (pendingBatches, error) {
	pending := pendingBatches{}
	for _, m := range messages {
		if err := p.assignPartition(m); err != nil {
			return nil, fmt.Errorf("choosing a partition of %s: %w", m.Topic, err)
		}
		at := topicPartition{m.Topic, m.Partition}
		queue := pending[at]
		if len(queue) == 0 || queue[len(queue)-1].bytes+m.ByteSize(2) > maxRecordBatchBytes {
			queue = append(queue, p.newBatch(at))
			pending[at] = queue
		}
		if err := queue[len(queue)-1].add(m); err != nil {
			return nil, at.wrap(err)
		}
		p.sequences[at] = (p.sequences[at] + 1) & math.MaxInt32 // Kafka wraps sequence numbers to 0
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

func (p *Transactional) newBatch(at topicPartition) *recordBatch {
	config, now := &p.Client.Config().Producer, time.Now()
	return &recordBatch{RecordBatch: sarama.RecordBatch{
		Version: 2, Codec: config.Compression, CompressionLevel: config.CompressionLevel,
		FirstTimestamp: now, MaxTimestamp: now,
		IsTransactional: true, ProducerID: p.producerID, ProducerEpoch: p.epoch, FirstSequence: p.sequences[at],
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

// produce sends the first batch of each partition, in one request per leader, and removes the acknowledged batches.
func (p *Transactional) produce(pending pendingBatches) error {
	byLeader := map[*sarama.Broker][]topicPartition{}
	for at := range pending {
		leader, err := p.Client.Leader(at.topic, at.partition)
		if err != nil {
			return at.wrap(err)
		}
		byLeader[leader] = append(byLeader[leader], at)
	}
	for leader, partitions := range byLeader {
		if err := p.produceTo(leader, partitions, pending); err != nil {
			return err
		}
	}
	return nil
}

func (p *Transactional) produceTo(leader *sarama.Broker, partitions []topicPartition, pending pendingBatches) error {
	request := &sarama.ProduceRequest{
		Version: 9, TransactionalID: &p.transactionalID,
		RequiredAcks: sarama.WaitForAll, Timeout: int32(replicationTimeout / time.Millisecond),
	}
	for _, at := range partitions {
		request.AddBatch(at.topic, at.partition, &pending[at][0].RecordBatch)
	}
	response, err := leader.Produce(request)
	if err != nil {
		p.abortable = false
		return disconnect(leader, err)
	}
	for _, at := range partitions {
		switch block := response.GetBlock(at.topic, at.partition); {
		case block == nil:
			err = at.wrap(sarama.ErrIncompleteResponse)
		case block.Err == sarama.ErrNoError:
			pending.acknowledge(at, block.Offset)
		case kafkaapi.Retriable(block.Err):
			err = at.wrap(block.Err)
		default:
			return at.wrap(kafkaapi.ErrorOf(block.Err))
		}
	}
	return err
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

func (pending pendingBatches) topics() []string {
	var topics []string
	for at := range pending {
		if !slices.Contains(topics, at.topic) {
			topics = append(topics, at.topic)
		}
	}
	return topics
}
