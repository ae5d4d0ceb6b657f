// Package sourceprogress reads how far a consumer group has consumed a source topic.
package sourceprogress

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/kafka"
	"deliverystat/kafka/offsetmetadata"
)

// Reader reads the progress of Group in Topic. It needs Describe on both. Errors of the group
// coordinator are returned unwrapped.
type Reader struct {
	Client       sarama.Client
	Topic, Group string
	// AnyCommit makes Committed accept offsets that no processor has committed.
	AnyCommit bool
	// NoRetry is for callers that poll. Otherwise a request is repeated while the coordinator moves.
	NoRetry bool
	// StaleAfter is that of the replicas. A deployment whose producers have long transactions must raise that setting.
	StaleAfter time.Duration
}

// Range is the offsets [Start, End) that a read_committed consumer can read in a partition.
// Transaction markers and aborted records at the end of the log are beyond End.
type Range struct{ Start, End int64 }

// Lag returns how many offsets of the range are left for a consumer whose next offset is next.
func (r Range) Lag(next int64) int64 { return max(0, r.End-max(next, r.Start)) }

// Lag returns the sum of the lags of all partitions.
func Lag(ranges []Range, next []int64) (lag int64) {
	for p, r := range ranges {
		lag += r.Lag(next[p])
	}
	return lag
}

// Ranges returns the topic's identity and the range of each partition. It needs Read on the
// topic. The error is a [*kafka.TopicError] if the topic does not exist.
func (r Reader) Ranges(ctx context.Context) (kafka.TopicIdentity, []Range, error) {
	topic, err := kafka.DescribeTopic(r.Client, r.Topic)
	ranges := make([]Range, topic.Partitions)
	for p := 0; p < len(ranges) && err == nil; p++ {
		ranges[p].Start, ranges[p].End, err = r.log(int32(p)).VisibleBounds(ctx, 0)
	}
	return topic, ranges, err
}

// Committed returns the group's next offset in each partition, or -1 unless a processor has
// committed one for a topic of this ID. An offset that an operator has reset, or that belongs to
// a deleted topic of the same name, does not prove that the records before it were republished.
// A processor commits its start offset as soon as it is assigned the partition.
func (r Reader) Committed(topic kafka.TopicIdentity) ([]int64, error) {
	partitions, next := partitionIDs(topic.Partitions), slices.Repeat([]int64{-1}, topic.Partitions)
	return next, r.request(func(coordinator *sarama.Broker) error {
		response, err := coordinator.FetchOffset(sarama.NewOffsetFetchRequest(r.Client.Config().Version, r.Group, map[string][]int32{r.Topic: partitions}))
		if err != nil {
			return err
		}
		if err := response.GroupError(); !errors.Is(err, sarama.ErrNoError) && !errors.Is(err, sarama.ErrGroupIDNotFound) {
			return err
		}
		for _, p := range partitions {
			switch block := response.GetBlock(r.Topic, p); {
			case block == nil:
			case !errors.Is(block.Err, sarama.ErrNoError):
				return block.Err
			case r.AnyCommit || offsetmetadata.CommittedByEpoch(block.Metadata, topic.ID):
				next[p] = block.Offset
			}
		}
		return nil
	})
}

// Unassigned returns those of n partitions that no member of the group owns. settled is false
// during a rebalance.
func (r Reader) Unassigned(n int) (partitions []int32, settled bool, err error) {
	partitions = partitionIDs(n)
	err = r.request(func(coordinator *sarama.Broker) error {
		response, err := coordinator.DescribeGroups(&sarama.DescribeGroupsRequest{Version: 4, Groups: []string{r.Group}})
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
					partitions = slices.DeleteFunc(partitions, func(p int32) bool { return slices.Contains(assignment.Topics[r.Topic], p) })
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

// coordinatorBudget is for how long a request is repeated on any client, as by Sarama's admin client.
const coordinatorBudget = 500 * time.Millisecond

// request calls send with the group coordinator, which is looked up again after an error.
func (r Reader) request(send func(*sarama.Broker) error) error {
	attempt := func() error {
		coordinator, err := r.Client.Coordinator(r.Group)
		if err != nil {
			return err
		}
		if err = send(coordinator); err != nil && r.NoRetry {
			_ = coordinator.Close()                  // reopened by the next lookup
			_ = r.Client.RefreshCoordinator(r.Group) // the next request reports a lasting error
		}
		return err
	}
	if r.NoRetry {
		return attempt()
	}
	return kafka.Request{Client: r.Client, Group: r.Group, Budget: coordinatorBudget}.Do(context.Background(), attempt)
}

func partitionIDs(n int) []int32 {
	ids := make([]int32, n)
	for p := range ids {
		ids[p] = int32(p)
	}
	return ids
}
