package gokaclient

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/IBM/sarama"
	"github.com/lovoo/goka"

	"deliverystat/kafka"
	"deliverystat/model"
)

// ErrReservedGroup means that a processor's group ends in latest-delivery or count-per-status. It
// could take partitions from the service, and create or write one of its tables.
var ErrReservedGroup = errors.New("group name is reserved for deliverystat; choose another one")

func checkGroup(group string) error {
	own := model.NewTopics("", "")
	if strings.HasSuffix(group, own.DeliveryGroup) || strings.HasSuffix(group, own.CountsGroup) {
		return fmt.Errorf("using group %s: %w", group, ErrReservedGroup)
	}
	return nil
}

// topicManager wraps Goka's, but reports the end of a partition's committed records as its newest offset.
type topicManager struct {
	goka.TopicManager
	client sarama.Client
}

func (b *builders) topicManager(brokers []string) (goka.TopicManager, error) {
	client, err := sarama.NewClient(brokers, new(b.config))
	if err != nil {
		return nil, fmt.Errorf("connecting to Kafka: %w", err)
	}
	stock, err := goka.NewTopicManager(brokers, new(b.config), b.topics)
	if err != nil {
		return nil, errors.Join(err, client.Close())
	}
	return &topicManager{TopicManager: stock, client: client}, nil
}

// GetOffset implements goka.TopicManager. Recovery ends with the record before the newest offset,
// so that has to be a committed record: not a transaction marker, and not part of an aborted or
// open transaction. Without any, the newest offset is the oldest.
func (m *topicManager) GetOffset(topic string, partition int32, at int64) (int64, error) {
	ctx, log := context.Background(), kafka.Log{Client: m.client, Topic: topic, Partition: partition}
	// OffsetAt retries: a new table has no leader yet, and another goroutine may be opening the connection.
	offset, _, err := log.OffsetAt(ctx, at, sarama.ReadUncommitted)
	if err != nil || at != sarama.OffsetNewest {
		return offset, err
	}
	start, _, err := log.OffsetAt(ctx, sarama.OffsetOldest, sarama.ReadUncommitted)
	if err != nil {
		return 0, err
	}
	return log.VisibleEnd(ctx, start, max(start, offset))
}

// EnsureTableExists implements goka.TopicManager. Goka calls it only for a processor's own table.
func (m *topicManager) EnsureTableExists(topic string, partitions int) error {
	if err := checkGroup(strings.TrimSuffix(topic, "-table")); err != nil {
		return err
	}
	return m.TopicManager.EnsureTableExists(topic, partitions)
}

// Close implements goka.TopicManager.
func (m *topicManager) Close() error { return errors.Join(m.TopicManager.Close(), m.client.Close()) }
