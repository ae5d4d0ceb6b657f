package brokers

import (
	"errors"
	"os"

	"github.com/IBM/sarama"
)

// adminAttempts bounds how often a request is sent to a broker that does not complete it in time.
const adminAttempts = 4

// retryingAdmin repeats the requests about topics after a timeout, as Kafka's own admin client
// does. Sarama does not, so one pause of a busy broker would fail a command halfway.
type retryingAdmin struct {
	sarama.ClusterAdmin
	client sarama.Client
}

// retry repeats request while the broker reports a timeout, or does not respond.
func (a retryingAdmin) retry(request func() error) (err error) {
	for range adminAttempts {
		switch err = request(); {
		case errors.Is(err, os.ErrDeadlineExceeded):
			// Sarama keeps that connection, and fails each later request on it with the same error.
			for _, broker := range a.client.Brokers() {
				_ = broker.Close() // fails if it is not open; the next request reopens it
			}
		case !errors.Is(err, sarama.ErrRequestTimedOut):
			return err
		}
	}
	return err
}

// CreateTopic implements sarama.ClusterAdmin. A request that timed out may have created the topic,
// and the next one then fails with sarama.ErrTopicAlreadyExists.
func (a retryingAdmin) CreateTopic(topic string, detail *sarama.TopicDetail, validateOnly bool) error {
	return a.retry(func() error { return a.ClusterAdmin.CreateTopic(topic, detail, validateOnly) })
}

// DescribeTopics implements sarama.ClusterAdmin.
func (a retryingAdmin) DescribeTopics(names []string) (described []*sarama.TopicMetadata, err error) {
	err = a.retry(func() error {
		described, err = a.ClusterAdmin.DescribeTopics(names)
		return err
	})
	return described, err
}

// DescribeConfig implements sarama.ClusterAdmin.
func (a retryingAdmin) DescribeConfig(resource sarama.ConfigResource) (entries []sarama.ConfigEntry, err error) {
	err = a.retry(func() error {
		entries, err = a.ClusterAdmin.DescribeConfig(resource)
		return err
	})
	return entries, err
}
