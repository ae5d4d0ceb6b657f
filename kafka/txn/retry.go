package txn

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/internal/backoff"
	"deliverystat/kafka"
)

const maxRetryDelay = 500 * time.Millisecond

// Attempt tries something once. It returns an error that permits another attempt, or a final error, or neither.
type Attempt func() (retriable, err error)

// RetryProduce repeats an attempt that calls [Producer.Produce]. Between attempts, it looks up the leaders again.
func (p *Producer) RetryProduce(ctx context.Context, attempt Attempt) error {
	delays := backoff.Exponential{Min: 10 * time.Millisecond, Max: maxRetryDelay}
	return p.retry(ctx, delays, attempt, func() error { return p.cfg.Client.RefreshMetadata(p.failedTopics...) })
}

// retry repeats an attempt after each retriable error, until ctx is done or Config.RetryFor has passed. Between
// attempts, refresh looks up where the request must go.
func (p *Producer) retry(ctx context.Context, delays backoff.Exponential, attempt Attempt, refresh func() error) error {
	retriable, err := attempt()
	if p.cfg.RetryFor > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, p.cfg.RetryFor)
		defer cancel()
	}
	for retriable != nil && err == nil {
		if backoff.Pause(ctx, delays.Next()) != nil {
			return fmt.Errorf("retries timed out: %w", retriable)
		}
		// With ErrConcurrentTransactions, the right broker is still completing the previous transaction.
		if !errors.Is(retriable, sarama.ErrConcurrentTransactions) {
			_ = refresh() // the attempt reports a lasting error
		}
		retriable, err = attempt()
	}
	return err
}

// askCoordinator sends a request to the transaction coordinator, with retries.
func (p *Producer) askCoordinator(ctx context.Context, request func(*sarama.Broker) error) error {
	client := p.coordinatorClient()
	attempt := p.attemptAt(func() (*sarama.Broker, error) { return client.TransactionCoordinator(p.cfg.ID) }, request)
	return p.retry(ctx, p.delays, attempt, func() error { return client.RefreshTransactionCoordinator(p.cfg.ID) })
}

// askGroupCoordinator sends a request to the coordinator of a consumer group, with retries.
func (p *Producer) askGroupCoordinator(ctx context.Context, group string, request func(*sarama.Broker) error) error {
	client := p.coordinatorClient()
	attempt := p.attemptAt(func() (*sarama.Broker, error) { return client.Coordinator(group) }, request)
	return p.retry(ctx, p.delays, attempt, func() error { return client.RefreshCoordinator(group) })
}

func (p *Producer) coordinatorClient() sarama.Client {
	if p.pausedUntil.IsZero() {
		return p.cfg.Client
	}
	return p.cfg.Spare
}

// attemptAt returns an attempt that sends a request to the broker that find returns.
func (p *Producer) attemptAt(find func() (*sarama.Broker, error), request func(*sarama.Broker) error) Attempt {
	return func() (retriable, err error) {
		broker, err := find()
		if err != nil {
			return classify(err)
		}
		err = request(broker)
		responded := err == nil || errors.As(err, new(sarama.KError))
		if !responded {
			err = p.disconnect(broker, err)
		}
		return classify(err)
	}
}

func classify(err error) (retriable, final error) {
	if err != nil && kafka.Retriable(err) {
		return err, nil
	}
	return nil, err
}

// disconnect closes a connection that has lost a response, and returns the error with the broker's address.
// Sarama would keep the connection, but never read from it again.
func (p *Producer) disconnect(broker *sarama.Broker, err error) error {
	p.responseLost = true
	_ = broker.Close() // err is the cause
	return fmt.Errorf("broker %s: %w", broker.Addr(), err)
}
