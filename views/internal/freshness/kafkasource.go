package freshness

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/IBM/sarama"

	"deliverystat/processors/exactlyonce"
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

func newKafkaSource(cfg *SourcesConfig, topic string) *kafkaSource {
	return &kafkaSource{
		KafkaLog: NewKafkaLog(cfg.Client, topic), input: NewKafkaLog(cfg.Client, cfg.Topics.Events), group: cfg.Topics.NormalizeGroup(topic),
	}
}

func (s *kafkaSource) Probe(ctx context.Context) (*Probe, error) {
	// Only metadata says that a topic is gone. A broker that has lost a partition in a
	// reassignment answers a request for offsets with the same error.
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
	partitions := partitionIDs(len(source.Stable))
	next = make([]int64, len(partitions))
	err = s.askCoordinator(func(coordinator *sarama.Broker) error {
		response, err := coordinator.FetchOffset(sarama.NewOffsetFetchRequest(s.client.Config().Version, s.group, map[string][]int32{s.topic: partitions}))
		if err != nil {
			return err
		}
		if err := response.GroupError(); !errors.Is(err, sarama.ErrNoError) && !errors.Is(err, sarama.ErrGroupIDNotFound) {
			return err
		}
		for _, p := range partitions {
			switch block := response.GetBlock(s.topic, p); {
			case block != nil && !errors.Is(block.Err, sarama.ErrNoError):
				return block.Err
			case block != nil && block.Offset >= 0 && exactlyonce.CommittedByEpoch(block.Metadata, source.TopicID):
				next[p] = block.Offset
			default:
				foreign = append(foreign, p)
			}
		}
		return nil
	})
	if err != nil || len(foreign) == 0 {
		return next, nil, err
	}
	starts, err := s.ends(s.leaders, sarama.OffsetOldest, sarama.ReadUncommitted)
	if err != nil {
		return nil, nil, err
	}
	for _, p := range foreign {
		next[p] = starts[p]
	}
	return next, foreign, nil
}

func (s *kafkaSource) Unassigned(n int) (partitions []int32, settled bool, err error) {
	partitions = partitionIDs(n)
	err = s.askCoordinator(func(coordinator *sarama.Broker) error {
		response, err := coordinator.DescribeGroups(&sarama.DescribeGroupsRequest{Version: 4, Groups: []string{s.group}})
		if err != nil {
			return err
		}
		for _, group := range response.Groups { // one
			if !errors.Is(group.Err, sarama.ErrNoError) {
				return group.Err
			}
			if settled = group.State == "Stable" || len(group.Members) == 0; !settled {
				return nil
			}
			reported := len(group.Members) == 0
			for _, member := range group.Members {
				assignment, err := member.GetMemberAssignment()
				if err != nil {
					return err
				}
				if assignment != nil {
					reported = reported || len(assignment.Topics) > 0
					partitions = slices.DeleteFunc(partitions, func(p int32) bool { return slices.Contains(assignment.Topics[s.topic], p) })
				}
			}
			if !reported { // some Kafka services report no assignments; the offsets still show a stall
				partitions = nil
			}
		}
		return nil
	})
	return partitions, settled, err
}

// askCoordinator sends one request about the group. After an error the coordinator is looked up
// again for the next probe.
func (s *kafkaSource) askCoordinator(request func(*sarama.Broker) error) error {
	coordinator, err := s.client.Coordinator(s.group)
	if err == nil {
		if err = request(coordinator); err == nil {
			return nil
		}
		_ = coordinator.Close()                  // opened again by the next lookup
		_ = s.client.RefreshCoordinator(s.group) // the next probe reports what matters
	}
	if errors.Is(err, sarama.ErrGroupAuthorizationFailed) {
		return fmt.Errorf("%w: %w", errSourceUnauthorized, err)
	}
	return fmt.Errorf("describing consumer group %s: %w", s.group, err)
}

func partitionIDs(n int) []int32 {
	ids := make([]int32, n)
	for p := range ids {
		ids[p] = int32(p)
	}
	return ids
}
