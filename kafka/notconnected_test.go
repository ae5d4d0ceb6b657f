package kafka_test

import (
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"deliverystat/kafka"
)

// dialing is a client whose first requests find the broker not connected.
type dialing struct {
	sarama.Client
	failures int
}

func (c *dialing) GetOffset(string, int32, int64) (int64, error) {
	if c.failures--; c.failures >= 0 {
		return -1, sarama.ErrNotConnected
	}
	return 7, nil
}

func TestAnOffsetRequestThatWasNeverSentIsRepeated(t *testing.T) {
	start, err := (&kafka.Log{Client: &dialing{failures: 2}}).Start()
	require.NoError(t, err)
	require.EqualValues(t, 7, start)
	_, err = (&kafka.Log{Client: &dialing{failures: 100}}).End()
	require.ErrorIs(t, err, sarama.ErrNotConnected)
}
