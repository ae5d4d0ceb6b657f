package syncproducer

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/kafka"
	"deliverystat/kafka/exactlyonce"
)

const (
	retryDelay = 200 * time.Millisecond
	// closeWait is how long a command waits for requests that Sarama cannot cancel.
	closeWait = 2 * time.Second
)

// senderConfig has the settings in which senders differ.
type senderConfig struct {
	client kafka.ClientConfig
	// topic is looked up first, so that the client knows the brokers. Otherwise Sarama would request a
	// producer ID from a single bootstrap address, even if that address is dead.
	topic       string
	partitioner sarama.PartitionerConstructor
	budget      time.Duration // see Batch.Budget
}

// sender is the producer of a [Batch]. Unlike Sarama's synchronous producer, it can give up: without a leader, that one
// spends all retries on each of thousands of records, and takes no context.
type sender struct {
	client   sarama.Client
	producer sarama.AsyncProducer
	budget   time.Duration
	stop     context.CancelFunc // ends the delays between retries, and the connections
}

// openSender connects within the budget, and returns as soon as ctx ends.
func openSender(ctx context.Context, c senderConfig) (*sender, error) {
	var s *sender
	opened := make(chan error)
	go func() {
		err := kafka.Request{Budget: c.budget}.Do(ctx, func() (err error) {
			s, err = connectSender(ctx, c)
			return err
		})
		select {
		case opened <- err:
		case <-ctx.Done():
			s.close()
		}
	}()
	select {
	case err := <-opened:
		return s, err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func connectSender(ctx context.Context, c senderConfig) (*sender, error) {
	ctx, stop := context.WithCancel(ctx)
	delay := func(int, int) time.Duration {
		if ctx.Err() != nil {
			return 0
		}
		return retryDelay
	}
	config, retries := c.client.Sarama(), int(c.budget/retryDelay)
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Idempotent, config.Net.MaxOpenRequests = true, 1
	config.Producer.Return.Successes, config.Producer.Return.Errors = true, true
	config.Producer.Partitioner = c.partitioner
	config.Producer.Flush.MaxMessages = maxBatchRecords
	config.Producer.MaxMessageBytes = exactlyonce.MaxRecordBytes + 4096
	config.Producer.Retry.Max = retries
	config.Producer.Retry.BackoffFunc = delay
	config.Metadata.Retry.Max = retries
	config.Metadata.Retry.BackoffFunc = delay
	config.Metadata.Timeout = max(c.budget, kafka.ElectionBudget) // also limits a first attempt
	kafka.CloseAtShutdown(ctx, config)
	client, err := kafka.Connect(c.client.Brokers, config, c.topic)
	if err != nil {
		stop()
		return nil, err
	}
	producer, err := sarama.NewAsyncProducerFromClient(client)
	if err != nil {
		stop()
		_ = client.Close() // nothing was sent
		return nil, fmt.Errorf("connecting producer: %w", err)
	}
	return &sender{client: client, producer: producer, budget: c.budget, stop: stop}, nil
}

// send returns how many messages were acknowledged, and the first error. After an error, s must be closed.
func (s *sender) send(ctx context.Context, messages []*sarama.ProducerMessage) (acknowledged int, err error) {
	// A broker that does not respond causes the first failure only after the read timeout.
	patience := s.client.Config().Net.ReadTimeout + s.budget
	silence := time.NewTimer(patience)
	defer silence.Stop()
	for open := len(messages); open > 0; {
		var input chan<- *sarama.ProducerMessage
		var next *sarama.ProducerMessage
		if len(messages) > 0 {
			input, next = s.producer.Input(), messages[0]
		}
		select {
		case input <- next:
			messages = messages[1:]
		case <-s.producer.Successes():
			open--
			acknowledged++
			silence.Reset(patience)
		case failed := <-s.producer.Errors():
			open--
			err = cmp.Or(err, failed.Err)
			if kafka.Retriable(failed.Err) { // so the retries are spent
				return acknowledged, failed.Err
			}
		case <-silence.C:
			return acknowledged, fmt.Errorf("no record was acknowledged for %v: %w", patience, sarama.ErrRequestTimedOut)
		case <-ctx.Done():
			return acknowledged, ctx.Err()
		}
	}
	return acknowledged, err
}

// close disconnects, and discards the records that are not sent yet. s may be nil.
func (s *sender) close() {
	if s == nil {
		return
	}
	s.stop()
	closed := make(chan struct{})
	go func() {
		defer close(closed)
		var closing sync.WaitGroup
		closing.Go(func() { _ = s.client.Close() }) // so that the remaining records fail at once
		_ = s.producer.Close()                      // send has reported the first failure
		closing.Wait()
	}()
	select {
	case <-closed:
	case <-time.After(closeWait):
	}
}
