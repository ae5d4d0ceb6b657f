package kafka

import (
	"context"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/internal/kafkaio/kafkaapi"
)

// CloseAfter makes the connections of the clients of s close a second after ctx is done. Sarama
// cannot cancel a JoinGroup request, to which the broker responds only when all members
// have rejoined: a shutdown would wait for them.
func CloseAfter(ctx context.Context, s *sarama.Config) { kafkaapi.CloseAfter(ctx, s, time.Second) }
