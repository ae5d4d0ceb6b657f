package syncproducer

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
)

// failingProducer fails its first record, and then stays busy, as Sarama does while it retries the next record.
type failingProducer struct {
	sarama.AsyncProducer

	input  chan *sarama.ProducerMessage
	errors chan *sarama.ProducerError
}

func (p failingProducer) Input() chan<- *sarama.ProducerMessage     { return p.input }
func (p failingProducer) Errors() <-chan *sarama.ProducerError      { return p.errors }
func (p failingProducer) Successes() <-chan *sarama.ProducerMessage { return nil }

type configuredClient struct{ sarama.Client }

func (configuredClient) Config() *sarama.Config { return sarama.NewConfig() }

func TestASenderGivesUpWhenTheRetriesOfOneRecordAreSpent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		producer := failingProducer{input: make(chan *sarama.ProducerMessage), errors: make(chan *sarama.ProducerError)}
		go func() {
			producer.errors <- &sarama.ProducerError{Msg: <-producer.input, Err: sarama.ErrLeaderNotAvailable}
		}()
		s := &sender{client: configuredClient{}, producer: producer, budget: time.Minute}
		began := time.Now()

		acknowledged, err := s.send(t.Context(), []*sarama.ProducerMessage{{}, {}, {}})

		require.ErrorIs(t, err, sarama.ErrLeaderNotAvailable, "the cause, and not a timeout")
		require.Zero(t, acknowledged)
		require.Zero(t, time.Since(began))
	})
}
