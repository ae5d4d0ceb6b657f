package notifier

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/IBM/sarama"

	"deliverystat/internal/domain/notify"
	"deliverystat/internal/kafkaio/syncproducer"
	"deliverystat/processors"
	"deliverystat/processors/access"
	"deliverystat/processors/kafka"
)

// topicLog writes the notifications and the open ones in transactions.
type topicLog struct {
	*syncproducer.Producer

	topics processors.Topics
}

// fence makes this process the only one that can commit.
func fence(ctx context.Context, client kafka.ClientConfig, topics processors.Topics) (*topicLog, error) {
	producer, err := syncproducer.Fence(ctx, client, topics.OpenNotifications, topics.Notifications+"/writer", func(topic string) sarama.Partitioner {
		if topic == topics.OpenNotifications {
			return sarama.NewManualPartitioner(topic) // only partition 0 is read
		}
		return client.Hasher.Partitioner()(topic)
	})
	if err != nil {
		return nil, err
	}
	return &topicLog{producer, topics}, nil
}

var errNotCompacted = errors.New("want compact")

// check returns an error if the topics are unusable, which would otherwise show only when the first notification is due, or at a failover.
func (l *topicLog) check() error {
	for _, name := range []string{l.topics.Notifications, l.topics.OpenNotifications, l.topics.Desk} {
		if _, err := kafka.DescribeTopic(l.Client, name); err != nil {
			return err
		}
	}
	on := func(name string) access.Resource { return access.Resource{Kind: sarama.AclResourceTopic, Name: name} }
	if err := access.Check(l.Client, []access.Permission{
		{Resource: on(l.topics.Notifications), Operation: sarama.AclOperationWrite},
		{Resource: on(l.topics.OpenNotifications), Operation: sarama.AclOperationRead},
		{Resource: on(l.topics.Desk), Operation: sarama.AclOperationRead},
	}); err != nil {
		return err
	}
	// Not every cluster reports the policy, and not to every user.
	policy, err := (&kafka.Cluster{Client: l.Client}).TopicConfig(l.topics.OpenNotifications, "cleanup.policy")
	if err == nil && strings.Contains(policy, "delete") {
		return fmt.Errorf("topic %s has cleanup.policy=%s, %w", l.topics.OpenNotifications, policy, errNotCompacted)
	}
	return nil
}

// restore reads the open notifications. It first commits a record of its own and reads up to that, because a broker
// that has just become the leader may report an earlier end.
func (l *topicLog) restore(ctx context.Context, instance string, state *notify.State) error {
	end, err := l.commit(&notify.Batch{Open: []notify.Record{{Key: "writer", Value: instance}}})
	if err != nil {
		return err
	}
	start, err := (&kafka.Log{Client: l.Client, Topic: l.topics.OpenNotifications}).Start()
	if err != nil {
		return err
	}
	for r, err := range kafka.Records(ctx, l.Client, l.topics.OpenNotifications, 0, start, end) {
		if err != nil {
			return err
		}
		if err := state.Restore(string(r.Key), r.Value); err != nil {
			return fmt.Errorf("reading offset %d of topic %s: %w; delete and recreate the topic, which raises the open notifications again as backdated", r.Offset, r.Topic, err)
		}
	}
	return nil
}

// commit writes a batch, and returns the offset of its last record in the topic of open notifications.
func (l *topicLog) commit(batch *notify.Batch) (offset int64, err error) {
	var messages []*sarama.ProducerMessage
	add := func(topic, key string, value any) {
		m := &sarama.ProducerMessage{Topic: topic, Key: sarama.StringEncoder(key)}
		if value != nil {
			data, failed := json.Marshal(value)
			m.Value, err = sarama.ByteEncoder(data), errors.Join(err, failed)
		}
		messages = append(messages, m)
	}
	for i := range batch.Notifications {
		add(l.topics.Notifications, batch.Notifications[i].DeliveryID, &batch.Notifications[i])
	}
	for _, r := range batch.Open {
		add(l.topics.OpenNotifications, r.Key, r.Value)
	}
	if err != nil {
		return 0, fmt.Errorf("encoding notifications: %w", err)
	}
	if err := l.BeginTxn(); err != nil {
		return 0, fmt.Errorf("beginning a transaction: %w", err)
	}
	if _, err := l.Send(messages); err != nil {
		_ = l.AbortTxn() // or else the next writer aborts it
		return 0, fmt.Errorf("writing to %s and %s: %w", l.topics.Notifications, l.topics.OpenNotifications, err)
	}
	if err := l.CommitTxn(); err != nil {
		return 0, fmt.Errorf("committing a transaction: %w", err)
	}
	return messages[len(messages)-1].Offset, nil
}
