package kafka

import (
	"errors"

	"github.com/IBM/sarama"
)

// NewAdmin returns an admin client that sends its lookups, and CreateTopic, as a [Request]. Closing it closes client.
func NewAdmin(client sarama.Client) (sarama.ClusterAdmin, error) {
	request := Request{Client: client}
	plain, err := Result(request, func() (sarama.ClusterAdmin, error) { return sarama.NewClusterAdminFromClient(client) })
	if err != nil {
		return nil, err
	}
	return admin{plain, request}, nil
}

// TransactionAdmin returns an admin client that can describe producers and transactions. Closing it closes client.
func TransactionAdmin(client sarama.Client) (sarama.TransactionClusterAdmin, error) {
	plain, err := sarama.NewClusterAdminFromClient(client)
	if err != nil {
		return nil, err
	}
	transactions, ok := plain.(sarama.TransactionClusterAdmin)
	if !ok {
		return nil, errors.New("the admin client does not support transactions")
	}
	return transactions, nil
}

type admin struct {
	sarama.ClusterAdmin

	request Request
}

// CreateTopic implements sarama.ClusterAdmin. A request without a response may have created the topic,
// and the next one then fails with sarama.ErrTopicAlreadyExists.
func (a admin) CreateTopic(topic string, detail *sarama.TopicDetail, validateOnly bool) error {
	_, err := Result(a.request, func() (any, error) { return nil, a.ClusterAdmin.CreateTopic(topic, detail, validateOnly) })
	return err
}

// DescribeTopics implements sarama.ClusterAdmin.
func (a admin) DescribeTopics(names []string) ([]*sarama.TopicMetadata, error) {
	return Result(a.request, func() ([]*sarama.TopicMetadata, error) { return a.ClusterAdmin.DescribeTopics(names) })
}

// DescribeConfig implements sarama.ClusterAdmin.
func (a admin) DescribeConfig(resource sarama.ConfigResource) ([]sarama.ConfigEntry, error) {
	return Result(a.request, func() ([]sarama.ConfigEntry, error) {
		return a.ClusterAdmin.DescribeConfig(resource) //nolint:staticcheck // topics.Admin has this method
	})
}

// DescribeConsumerGroups implements sarama.ClusterAdmin.
func (a admin) DescribeConsumerGroups(groups []string) (all []*sarama.GroupDescription, err error) {
	for _, group := range groups {
		found, err := Result(Request{Client: a.request.Client, Group: group}, func() ([]*sarama.GroupDescription, error) {
			found, err := a.ClusterAdmin.DescribeConsumerGroups([]string{group})
			if len(found) == 1 && Retriable(found[0].Err) {
				return nil, found[0].Err
			}
			return found, err
		})
		if err != nil {
			return nil, err
		}
		all = append(all, found...)
	}
	return all, nil
}
