package brokers

import (
	"errors"
	"log/slog"
	"os"

	"github.com/IBM/sarama"
)

// retryingAdmin repeats the requests about topics after a timeout, as Kafka's own admin client
// does. Sarama does not, so one pause of a busy broker would fail a command halfway.
type retryingAdmin struct {
	sarama.ClusterAdmin
	client sarama.Client
	logger *slog.Logger
}

// retry repeats request while the broker reports a timeout, or does not respond.
func retry[T any](a retryingAdmin, request func() (T, error)) (result T, err error) {
	const attempts = 4
	for attempt := range attempts {
		if err != nil {
			a.logger.Warn("topic request timed out; retrying", "attempt", attempt+1, "err", err)
		}
		switch result, err = request(); {
		case errors.Is(err, os.ErrDeadlineExceeded):
			// Sarama keeps that connection, and fails each later request on it with the same error.
			for _, broker := range a.client.Brokers() {
				_ = broker.Close() // fails if it is not open; the next request reopens it
			}
		case !errors.Is(err, sarama.ErrRequestTimedOut):
			return result, err
		}
	}
	return result, err
}

// CreateTopic implements sarama.ClusterAdmin. A request that timed out may have created the topic,
// and the next one then fails with sarama.ErrTopicAlreadyExists.
func (a retryingAdmin) CreateTopic(topic string, detail *sarama.TopicDetail, validateOnly bool) error {
	_, err := retry(a, func() (any, error) { return nil, a.ClusterAdmin.CreateTopic(topic, detail, validateOnly) })
	return err
}

// DescribeTopics implements sarama.ClusterAdmin.
func (a retryingAdmin) DescribeTopics(names []string) ([]*sarama.TopicMetadata, error) {
	return retry(a, func() ([]*sarama.TopicMetadata, error) { return a.ClusterAdmin.DescribeTopics(names) })
}

// DescribeConfig implements sarama.ClusterAdmin.
func (a retryingAdmin) DescribeConfig(resource sarama.ConfigResource) ([]sarama.ConfigEntry, error) {
	return retry(a, func() ([]sarama.ConfigEntry, error) { return a.ClusterAdmin.DescribeConfig(resource) }) //nolint:staticcheck // topics.Admin has this method
}
