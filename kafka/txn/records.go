package txn

import (
	"context"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/internal/backoff"
	"deliverystat/kafka"
)

type topicPartition struct {
	topic     string
	partition int32
}

// Batch is a record batch with its destination.
type Batch struct {
	Topic     string
	Partition int32
	Records   *sarama.RecordBatch
}

// Result is the outcome of sending a [Batch].
type Result struct {
	Offset    int64 // of the first record, if Err is nil
	Err       error
	Retriable bool // the same batch may succeed if it is sent again
}

// Sequence gives a complete batch the producer's identity and the next sequence numbers of its partition. Call it once
// for each batch, after [Producer.Begin]. A batch that is sent again keeps its numbers, so it is written only once.
func (p *Producer) Sequence(topic string, partition int32, batch *sarama.RecordBatch) {
	at := topicPartition{topic, partition}
	batch.IsTransactional = true
	batch.ProducerID = p.identity.ID
	batch.ProducerEpoch = p.identity.Epoch
	batch.FirstSequence = p.sequences[at]
	p.sequences[at] = (batch.FirstSequence + int32(len(batch.Records))) & math.MaxInt32 // Kafka wraps them to 0
}

// exchange is the request to one leader, and its outcome.
type exchange struct {
	request  sarama.ProduceRequest
	batches  []int // indexes into the argument of Produce
	response *sarama.ProduceResponse
	err      error
}

// Produce sends batches of different partitions to all their leaders at once, and returns a result for each batch.
// It makes one attempt: see [Producer.RetryProduce].
func (p *Producer) Produce(batches []Batch) []Result {
	results := make([]Result, len(batches))
	exchanges := map[*sarama.Broker]*exchange{}
	for i, b := range batches {
		leader, err := p.cfg.Client.Leader(b.Topic, b.Partition)
		if err != nil {
			results[i] = b.failure(err, true)
			continue
		}
		e := exchanges[leader]
		if e == nil {
			e = &exchange{request: sarama.ProduceRequest{
				Version: 9, TransactionalID: &p.cfg.ID,
				RequiredAcks: sarama.WaitForAll, Timeout: int32(p.cfg.ReplicationTimeout.Milliseconds()),
			}}
			exchanges[leader] = e
		}
		e.request.AddBatch(b.Topic, b.Partition, b.Records)
		e.batches = append(e.batches, i)
	}
	p.send(exchanges)
	for _, e := range exchanges {
		for _, i := range e.batches {
			results[i] = e.resultOf(batches[i])
		}
	}
	p.failedTopics = nil
	for i, b := range batches {
		if results[i].Err != nil && !slices.Contains(p.failedTopics, b.Topic) {
			p.failedTopics = append(p.failedTopics, b.Topic)
		}
	}
	return results
}

func (p *Producer) send(exchanges map[*sarama.Broker]*exchange) {
	var sending sync.WaitGroup
	for leader, e := range exchanges {
		sending.Go(func() { e.response, e.err = leader.Produce(&e.request) })
	}
	sending.Wait()
	for leader, e := range exchanges {
		if e.err != nil {
			e.err = p.disconnect(leader, e.err)
		} else if e.response.ThrottleTime > 0 {
			p.throttle(leader.ID(), e.response.ThrottleTime)
		}
	}
}

func (e *exchange) resultOf(b Batch) Result {
	if e.err != nil {
		return b.failure(e.err, true)
	}
	block := e.response.GetBlock(b.Topic, b.Partition)
	if block == nil {
		return b.failure(sarama.ErrIncompleteResponse, false)
	}
	if err := kafka.ErrorOf(block.Err); err != nil {
		refusal := &PartitionError{Topic: b.Topic, Partition: b.Partition, Err: err}
		if block.ErrorMessage != nil {
			refusal.Message = *block.ErrorMessage
		}
		return Result{Err: refusal, Retriable: kafka.Retriable(err)}
	}
	return Result{Offset: block.Offset}
}

func (b Batch) failure(err error, retriable bool) Result {
	return Result{Err: fmt.Errorf("%s/%d: %w", b.Topic, b.Partition, err), Retriable: retriable}
}

// throttle records a pause. A broker enforces a write quota by accepting a request and then pausing its connection.
func (p *Producer) throttle(broker int32, pause time.Duration) {
	if end := time.Now().Add(pause); end.After(p.pausedUntil) {
		p.pausedUntil = end
	}
	if p.cfg.Throttled != nil {
		p.cfg.Throttled(broker, pause)
	}
}

// AwaitQuota waits until the brokers accept records again. A transaction that begins afterwards, and needs only one
// call of [Producer.Produce], commits in time under any write quota.
func (p *Producer) AwaitQuota(ctx context.Context) error {
	if pause := time.Until(p.pausedUntil); pause > 0 {
		if err := backoff.Pause(ctx, pause); err != nil {
			return fmt.Errorf("waiting for a write quota: %w", err)
		}
	}
	return nil
}
