package views

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/IBM/sarama"

	"deliverystat/kafka"
	"deliverystat/kafka/sourceprogress"
)

// kafkaSource is the sourceLog of a topic on Kafka. It needs Describe on the topic and on the group.
// Without Read on the topic, transaction markers at its end count as lag until the group skips
// them, which takes up to ten seconds.
type kafkaSource struct {
	*KafkaLog
	input      *KafkaLog // shares the client
	group      string
	unreadable bool
}

func newKafkaSource(cfg *Config, topic string) *kafkaSource {
	return &kafkaSource{
		KafkaLog: NewKafkaLog(cfg.Client, topic), input: NewKafkaLog(cfg.Client, cfg.Topics.Events), group: cfg.Topics.NormalizeGroup(topic),
	}
}

func (s *kafkaSource) Probe(ctx context.Context) (*Probe, error) {
	// Only metadata proves that a topic is deleted. A broker that has lost a partition in a reassignment
	// responds to ListOffsets with the same error.
	described := s.id != ""
	p, err := s.KafkaLog.Probe(ctx)
	switch {
	case errors.Is(err, sarama.ErrUnknownTopicOrPartition) && !described:
		return nil, fmt.Errorf("%w: %w", errSourceNotFound, err)
	case errors.Is(err, sarama.ErrTopicAuthorizationFailed):
		return nil, fmt.Errorf("%w: %w", errSourceUnauthorized, err)
	}
	return p, err
}

func (s *kafkaSource) VisibleEnd(ctx context.Context, partition int32, from, end int64) (int64, error) {
	if s.unreadable {
		return end, nil
	}
	visible, err := s.KafkaLog.VisibleEnd(ctx, partition, from, end)
	s.unreadable = errors.Is(err, sarama.ErrTopicAuthorizationFailed)
	return visible, err
}

func (s *kafkaSource) ProbeInput(ctx context.Context) (*Probe, error) {
	s.input.client = s.client
	return s.input.Probe(ctx)
}

func (s *kafkaSource) Committed(_ context.Context, source *Probe) (next []int64, foreign []int32, err error) {
	next, err = s.reader().Committed(kafka.TopicIdentity{ID: source.TopicID, Partitions: len(source.Stable)})
	if err != nil {
		return nil, nil, s.groupError(err)
	}
	if !slices.ContainsFunc(next, func(offset int64) bool { return offset < 0 }) {
		return next, nil, nil
	}
	starts, err := s.ends(s.leaders, sarama.OffsetOldest, sarama.ReadUncommitted)
	if err != nil {
		return nil, nil, err
	}
	for p := range next {
		if next[p] < 0 {
			next[p], foreign = starts[p], append(foreign, int32(p))
		}
	}
	return next, foreign, nil
}

func (s *kafkaSource) Unassigned(n int) (partitions []int32, settled bool, err error) {
	if partitions, settled, err = s.reader().Unassigned(n); err != nil {
		return nil, false, s.groupError(err)
	}
	return partitions, settled, nil
}

// reader does not retry, because the next probe follows soon.
func (s *kafkaSource) reader() sourceprogress.Reader {
	return sourceprogress.Reader{Client: s.client, Topic: s.topic, Group: s.group, NoRetry: true}
}

func (s *kafkaSource) groupError(err error) error {
	if errors.Is(err, sarama.ErrGroupAuthorizationFailed) {
		return fmt.Errorf("%w: %w", errSourceUnauthorized, err)
	}
	return fmt.Errorf("describing consumer group %s: %w", s.group, err)
}
