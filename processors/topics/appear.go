package topics

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/processors/kafka"
)

// appearPollInterval is the delay between metadata requests.
const appearPollInterval = 50 * time.Millisecond

// Appear waits until all brokers know the topics. Kafka acknowledges a new topic earlier, so a
// service that starts immediately could miss it. It returns the topics as last described, because
// another request might reach a lagging broker.
func Appear(ctx context.Context, admin Admin, specs []Spec) (map[string]Topic, error) {
	for {
		existing, err := Describe(admin, specs)
		switch {
		case errors.Is(err, sarama.ErrUnknownTopicOrPartition): // one broker knows the topic, the next one does not yet
		case err != nil:
			return nil, err
		case len(existing) == len(specs):
			return existing, nil
		}
		if err := kafka.Pause(ctx, appearPollInterval); err != nil {
			return nil, fmt.Errorf("waiting for %d topics to appear on all brokers: %w", len(specs), err)
		}
	}
}
