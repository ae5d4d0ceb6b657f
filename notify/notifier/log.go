package notifier

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/desk/store"
	"deliverystat/kafka"
	"deliverystat/kafka/syncproducer"
	"deliverystat/model"
	"deliverystat/notify"
	"deliverystat/operations/inspect/acl"
)

// topicLog writes the notifications and the open ones in transactions.
type topicLog struct {
	*syncproducer.Transactional

	topics model.Topics

	deskID       string // of the topic that rulesVersion was read from; "" before that
	rulesVersion int64
}

// fence makes this process the only one that can commit.
func fence(ctx context.Context, client kafka.ClientConfig, topics model.Topics) (*topicLog, error) {
	producer, err := syncproducer.Fence(ctx, client, topics.OpenNotifications, topics.Notifications+"/writer", func(topic string) sarama.Partitioner {
		if topic == topics.OpenNotifications {
			return sarama.NewManualPartitioner(topic) // only partition 0 is read
		}
		return client.Hasher.Partitioner()(topic)
	}, topics.Notifications)
	if err != nil {
		return nil, err
	}
	return &topicLog{Transactional: producer, topics: topics}, nil
}

// check returns an error if the topics are unusable, which would otherwise show only when the first notification is due, or at a failover.
func (l *topicLog) check() error {
	names := []string{l.topics.Notifications, l.topics.OpenNotifications, l.topics.Desk}
	for _, name := range names {
		if _, err := kafka.DescribeTopic(l.Client, name); err != nil {
			return err
		}
	}
	needed := slices.DeleteFunc(acl.Optional(acl.Deployment{Topics: l.topics, Processors: true, Notify: true}), func(p acl.Permission) bool {
		return !slices.Contains(names, p.Resource.Name) || p.Operation == sarama.AclOperationDescribeConfigs
	})
	if err := acl.Check(l.Client, needed); err != nil {
		return err
	}
	return syncproducer.CheckCompacted(l.Client, l.topics.OpenNotifications)
}

// caughtUp reports whether a replica reflects all that Kafka had at the fencing, as the previous writer may have. With less,
// this one would undo its records. The version of the thresholds is read again only from a recreated topic, where it starts anew.
func (l *topicLog) caughtUp(ctx context.Context, r *Replica, fenced time.Time) (bool, error) {
	if r.InputReadUntil.Before(fenced) {
		return false, nil
	}
	topic, err := kafka.DescribeTopic(l.Client, l.topics.Desk)
	if err != nil {
		return false, err
	}
	if topic.ID != l.deskID || strings.Trim(topic.ID, "0") == "" { // brokers before Kafka 2.8 have no topic IDs
		desk, err := (&store.Topic{Name: l.topics.Desk}).Read(ctx, l.Client)
		if err != nil {
			return false, fmt.Errorf("reading the thresholds in topic %s: %w", l.topics.Desk, err)
		}
		l.deskID, l.rulesVersion = topic.ID, desk.Version()
	}
	return r.RulesVersion >= l.rulesVersion, nil
}

// restore reads the open notifications. It first commits a record of its own and reads up to that, because a broker
// that has just become the leader may report an earlier end.
func (l *topicLog) restore(ctx context.Context, instance string, state *notify.State) error {
	end, err := l.commit(ctx, &notify.Batch{Open: []notify.Record{{Key: "writer", Value: instance}}})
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
func (l *topicLog) commit(ctx context.Context, batch *notify.Batch) (offset int64, err error) {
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
	if err := l.Write(ctx, messages); err != nil {
		_ = l.Abort(ctx) // or else the next writer aborts it
		return 0, fmt.Errorf("writing to %s and %s: %w", l.topics.Notifications, l.topics.OpenNotifications, err)
	}
	if err := l.Commit(ctx); err != nil {
		return 0, fmt.Errorf("committing a transaction: %w", err)
	}
	return messages[len(messages)-1].Offset, nil
}
