package acl

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/IBM/sarama"

	"deliverystat/kafka"
)

// MissingError lists the permissions that a principal lacks.
type MissingError struct{ Permissions []Permission }

// Error implements error.
func (e *MissingError) Error() string {
	names := make([]string, len(e.Permissions))
	for i, p := range e.Permissions {
		names[i] = p.String()
	}
	return "missing ACLs: " + strings.Join(names, ", ")
}

// Check queries the permissions of the client's principal, and returns a *MissingError if any is
// missing. What the cluster does not report (brokers before Kafka 2.3, transactional IDs, missing
// topics) counts as allowed.
func Check(client sarama.Client, permissions []Permission) error {
	granted, err := grants(client, permissions)
	if err != nil {
		return err
	}
	missing := slices.DeleteFunc(slices.Clone(permissions), func(p Permission) bool {
		allowed, known := granted[p.Resource]
		return !known || allowed.has(p.Operation)
	})
	if len(missing) > 0 {
		return &MissingError{missing}
	}
	return nil
}

// operations is a set of operations in Kafka's form: bit n is the operation
// with the code n (KIP-430).
type operations int32

// unreported is a broker's value for operations that were not requested or are unknown.
const unreported operations = math.MinInt32

func (o operations) has(operation sarama.AclOperation) bool {
	return o == unreported || o&(1<<operation) != 0
}

// grants returns the allowed operations on each resource that the cluster reports.
func grants(client sarama.Client, permissions []Permission) (map[Resource]operations, error) {
	granted := map[Resource]operations{}
	var topics []string
	for _, p := range permissions {
		r := p.Resource
		if _, known := granted[r]; known || r.Kind == sarama.AclResourceTransactionalID {
			continue
		}
		granted[r] = unreported
		if r.Kind == sarama.AclResourceTopic {
			topics = append(topics, r.Name)
			continue
		}
		request := kafka.Request{Client: client, Group: r.Name}
		allowed, err := kafka.Result(request, func() (operations, error) { return onGroup(client, r.Name) })
		if err != nil {
			return nil, err
		}
		granted[r] = allowed
	}
	request := kafka.Request{Client: client}
	return granted, request.Do(context.Background(), func() error { return addTopicGrants(granted, client, topics) })
}

func addTopicGrants(granted map[Resource]operations, client sarama.Client, topics []string) error {
	broker, err := client.Controller()
	if err != nil {
		return fmt.Errorf("describing authorized operations on topics: %w", err)
	}
	request := sarama.NewMetadataRequest(client.Config().Version, topics)
	request.IncludeTopicAuthorizedOperations = true
	response, err := broker.GetMetadata(request)
	if err != nil {
		return fmt.Errorf("describing authorized operations on topics: %w", err)
	}
	for _, t := range response.Topics {
		switch {
		case errors.Is(t.Err, sarama.ErrTopicAuthorizationFailed):
			granted[Resource{sarama.AclResourceTopic, t.Name}] = 0
		case errors.Is(t.Err, sarama.ErrNoError) && response.Version >= 8:
			granted[Resource{sarama.AclResourceTopic, t.Name}] = operations(t.TopicAuthorizedOperations)
		default: // the code that needs the topic reports it
		}
	}
	return nil
}

func onGroup(client sarama.Client, group string) (operations, error) {
	failed := func(err error) (operations, error) {
		return 0, fmt.Errorf("describing authorized operations on consumer group %s: %w", group, err)
	}
	coordinator, err := client.Coordinator(group)
	if errors.Is(err, sarama.ErrGroupAuthorizationFailed) {
		return 0, nil
	}
	if err != nil {
		return failed(err)
	}
	response, err := coordinator.DescribeGroups(&sarama.DescribeGroupsRequest{
		Version: 4, Groups: []string{group}, IncludeAuthorizedOperations: true,
	})
	if err != nil {
		return failed(err)
	}
	for _, g := range response.Groups {
		switch {
		case g.GroupId != group:
		case errors.Is(g.Err, sarama.ErrGroupAuthorizationFailed):
			return 0, nil
		case errors.Is(g.Err, sarama.ErrNoError), errors.Is(g.Err, sarama.ErrGroupIDNotFound):
			return operations(g.AuthorizedOperations), nil
		default:
			return failed(g.Err)
		}
	}
	return unreported, nil
}
