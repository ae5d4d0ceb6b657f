package syncproducer

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/internal/backoff"
	"deliverystat/internal/kafkaio/kafkaapi"
	"deliverystat/processors/kafka"
)

// Transactional writes one transaction at a time. It is not safe for concurrent use. After an error,
// only [Transactional.Abort] and [Transactional.Close] may be called.
//
// It sends Sarama's protocol requests from the caller's goroutine, because Sarama's own transactional producer
// has a data race if several batches fail at once (https://github.com/IBM/sarama/issues/2913).
// The request versions are those of Kafka 2.8. With the versions of Kafka 4, each commit would change the epoch.
type Transactional struct {
	Client sarama.Client

	transactionalID string
	producerID      int64
	epoch           int16
	sequences       map[topicPartition]int32 // of the next record

	abortable bool // a transaction is open, and none of its records can still be on the way to a broker
	endLost   bool // an EndTxn request of this epoch had no response, and may still reach the coordinator
}

// Write begins a transaction with one or more messages, and sets their partitions and offsets. Only the topic, key and
// value of a message are written. The messages of a partition keep their order.
func (p *Transactional) Write(ctx context.Context, messages []*sarama.ProducerMessage) error {
	if p.endLost { // a late copy of the previous commit would commit a part of this transaction
		if err := p.nextEpoch(ctx); err != nil {
			return fmt.Errorf("renewing the producer epoch: %w", err)
		}
	}
	pending, err := p.batches(messages)
	if err != nil {
		return err
	}
	if err := p.addPartitions(ctx, pending); err != nil {
		return fmt.Errorf("beginning a transaction: %w", err)
	}
	p.abortable = true
	for len(pending) > 0 {
		findLeaders := func() error { return p.Client.RefreshMetadata(pending.topics()...) }
		if err := retry(ctx, func() error { return p.produce(pending) }, findLeaders); err != nil {
			return err
		}
	}
	p.abortable = true // the brokers now recognize a late copy of any batch as a duplicate
	return nil
}

// Commit commits the transaction. After an error, the outcome is unknown.
func (p *Transactional) Commit(ctx context.Context) error { return p.end(ctx, true) }

// Abort aborts the open transaction, if there is one. If records may still be on their way, Abort leaves the transaction
// to the next writer or to its timeout. Both of those change the epoch, so that the brokers reject the records.
func (p *Transactional) Abort(ctx context.Context) error {
	if !p.abortable {
		return nil
	}
	return p.end(ctx, false)
}

// Close disconnects without ending an open transaction.
func (p *Transactional) Close() {
	_ = p.Client.Close() // every request has returned its result
}

// nextEpoch makes the brokers reject all earlier requests with the transactional ID. Only the first call takes the ID
// over. A later call presents the current epoch, so it fails if this producer was fenced. The coordinator may abort the
// successor's open transaction before that, which the successor handles like any failed commit.
func (p *Transactional) nextEpoch(ctx context.Context) error {
	return p.askCoordinator(ctx, func(coordinator *sarama.Broker) error {
		response, err := coordinator.InitProducerID(&sarama.InitProducerIDRequest{
			Version: 4, TransactionalID: &p.transactionalID, ProducerID: p.producerID, ProducerEpoch: p.epoch,
			TransactionTimeout: transactionTimeout,
		})
		if err != nil {
			return disconnect(coordinator, err)
		}
		if response.Err != sarama.ErrNoError {
			return kafkaapi.ErrorOf(response.Err)
		}
		p.producerID, p.epoch = response.ProducerID, response.ProducerEpoch
		p.sequences, p.endLost = map[topicPartition]int32{}, false
		return nil
	})
}

func (p *Transactional) addPartitions(ctx context.Context, pending pendingBatches) error {
	request := &sarama.AddPartitionsToTxnRequest{
		Version: 3, TransactionalID: p.transactionalID, ProducerID: p.producerID, ProducerEpoch: p.epoch,
		TopicPartitions: map[string][]int32{},
	}
	for at := range pending {
		request.TopicPartitions[at.topic] = append(request.TopicPartitions[at.topic], at.partition)
	}
	return p.askCoordinator(ctx, func(coordinator *sarama.Broker) error {
		response, err := coordinator.AddPartitionsToTxn(request)
		if err != nil {
			return disconnect(coordinator, err)
		}
		for topic, results := range response.Errors {
			for _, result := range results {
				// ErrOperationNotAttempted means that another partition has the cause.
				if result.Err != sarama.ErrNoError && result.Err != sarama.ErrOperationNotAttempted {
					return topicPartition{topic, result.Partition}.wrap(kafkaapi.ErrorOf(result.Err))
				}
			}
		}
		return nil
	})
}

func (p *Transactional) end(ctx context.Context, commit bool) error {
	p.abortable = false
	return p.askCoordinator(ctx, func(coordinator *sarama.Broker) error {
		response, err := coordinator.EndTxn(&sarama.EndTxnRequest{
			Version: 3, TransactionalID: p.transactionalID, ProducerID: p.producerID, ProducerEpoch: p.epoch,
			TransactionResult: commit,
		})
		if err != nil {
			p.endLost = true
			return disconnect(coordinator, err)
		}
		if response.Err != sarama.ErrNoError {
			return kafkaapi.ErrorOf(response.Err)
		}
		return nil
	})
}

// askCoordinator sends a request to the transaction coordinator, with retries.
func (p *Transactional) askCoordinator(ctx context.Context, request func(*sarama.Broker) error) error {
	attempt := func() error {
		coordinator, err := p.Client.TransactionCoordinator(p.transactionalID)
		if err != nil {
			return err
		}
		return request(coordinator)
	}
	return retry(ctx, attempt, func() error { return p.Client.RefreshTransactionCoordinator(p.transactionalID) })
}

// disconnect closes a connection on which a request has failed, and returns the error with the broker's address.
// The client reopens only a connection that is closed.
func disconnect(broker *sarama.Broker, err error) error {
	_ = broker.Close() // err is the cause
	return fmt.Errorf("broker %s: %w", broker.Addr(), err)
}

// retry repeats attempt after a retriable error, until ctx is done or a transaction would have timed out. Between attempts,
// findBrokers looks up where the request must go. retry returns the result of the last attempt.
func retry(ctx context.Context, attempt, findBrokers func() error) error {
	err := attempt()
	// The time starts here, because a connection that was dropped while idle fails only after the longer read timeout.
	ctx, cancel := context.WithTimeout(ctx, transactionTimeout)
	defer cancel()
	delay := backoff.Exponential{Min: 5 * time.Millisecond, Max: 200 * time.Millisecond}
	for err != nil && kafkaapi.Retriable(err) && kafka.Pause(ctx, delay.Next()) == nil {
		// With ErrConcurrentTransactions, the right broker is still completing the previous transaction.
		if !errors.Is(err, sarama.ErrConcurrentTransactions) {
			_ = findBrokers() // the attempt reports a lasting error
		}
		err = attempt()
	}
	return err
}
