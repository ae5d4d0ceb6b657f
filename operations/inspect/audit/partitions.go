package audit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/IBM/sarama"

	"deliverystat/counting"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
	"deliverystat/processors"
)

// CheckPartitions returns a *processors.PartitionsError if partitions were added to the input
// after the tables were first written, even if the table was extended or recreated to match. Topics that
// do not exist are no error.
func (s *Source) CheckPartitions(ctx context.Context) error {
	deliveries, err := s.identity(s.Topics.DeliveryTable)
	if err != nil {
		return err
	}
	rows, err := table.CheckpointRows(ctx, s.Client, s.Topics.DeliveryTable, int32(deliveries.Partitions))
	if err != nil {
		return err
	}
	name, hasher, unrecorded := s.Topics.Events, kafka.Murmur2, false
	counts := []int{deliveries.Partitions} // that the tables were built for; 0 is unknown
	for _, row := range rows {
		if row != nil {
			name = cmp.Or(counting.ValueOf(row.Settings, "events-topic"), name)
			hasher = cmp.Or(kafka.Hasher(counting.ValueOf(row.Settings, "key-partitioner")), hasher)
			counts = append(counts, int(row.Partitions))
			unrecorded = unrecorded || row.Partitions == 0
		}
	}
	input, err := s.identity(name)
	if errors.Is(err, sarama.ErrTopicAuthorizationFailed) { // the tables can be verified without access to the input
		input, err = kafka.TopicIdentity{Partitions: deliveries.Partitions}, nil
	}
	if err != nil {
		return err
	}
	if unrecorded || slices.Contains(rows, nil) || len(rows) == 0 {
		counted, err := s.CountedPartitions(ctx)
		if err != nil {
			return err
		}
		// Counts of a former input say nothing about a new table.
		if unrecorded || slices.ContainsFunc(counted, func(p model.PartitionCounts) bool { return p.TopicID == input.ID }) {
			counts = append(counts, len(counted))
		}
	}
	if unrecorded {
		keys, err := s.oldestKeys(ctx, deliveries.Partitions)
		if err != nil {
			return err
		}
		counts = append(counts, placedFor(keys, hasher))
	}
	slices.Sort(counts)
	for _, was := range counts {
		if was > 0 && was < input.Partitions {
			return &processors.PartitionsError{Input: name, Was: was, Is: input.Partitions}
		}
	}
	return nil
}

// identity describes a topic. One that does not exist has no partitions.
func (s *Source) identity(topic string) (kafka.TopicIdentity, error) {
	identity, err := kafka.DescribeTopic(s.Client, topic)
	if _, missing := errors.AsType[*kafka.TopicError](err); missing {
		return identity, nil
	}
	return identity, err
}

// CountedPartitions returns the partitions of the input that the counts table covers.
func (s *Source) CountedPartitions(ctx context.Context) ([]model.PartitionCounts, error) {
	if table, err := s.identity(s.Topics.CountsTable); err != nil || table.Partitions == 0 {
		return nil, err
	}
	checkpoint, err := table.CountsCheckpointRow(ctx, s.Client, s.Topics.CountsTable)
	if checkpoint == nil {
		return nil, err
	}
	return checkpoint.Partitions, nil
}

// oldestKeys samples the delivery IDs at the start of each partition of the table.
func (s *Source) oldestKeys(ctx context.Context, partitions int) ([][]string, error) {
	const sample = 500
	table, keys := s.Topics.DeliveryTable, make([][]string, partitions)
	return keys, inParallel(ctx, partitions, func(ctx context.Context, p int) error {
		start, end, err := s.log(table, int32(p)).VisibleBounds(ctx, 0)
		if err != nil {
			return err
		}
		for r, err := range kafka.Records(ctx, s.Client, table, int32(p), start, end) {
			if err != nil {
				return fmt.Errorf("reading %s/%d: %w", table, p, err)
			}
			if r.Value != nil && string(r.Key) != model.CheckpointRowKey {
				keys[p] = append(keys[p], string(r.Key))
			}
			if len(keys[p]) == sample {
				break
			}
		}
		return nil
	})
}

// placedFor returns the smaller partition count that explains where the given delivery IDs of each
// partition are, or 0. It is for tables of releases that did not record the count.
//
// A misplaced row alone proves nothing, because producers may hash a wrapped key. Such a row fits
// another count with a probability of about 1/n, so most misplaced rows must fit the same count,
// and so many that chance is ruled out. Not all need to: partitions may have been added twice.
func placedFor(keys [][]string, hasher kafka.Hasher) int {
	n := int32(len(keys))
	misplaced, fit := 0, make([]int, n)
	for p, ids := range keys {
		for _, id := range slices.Compact(slices.Sorted(slices.Values(ids))) {
			key := []byte(id)
			if hasher.Partition(key, n) == int32(p) {
				continue
			}
			misplaced++
			for was := int32(p) + 1; was < n; was++ {
				if hasher.Partition(key, was) == int32(p) {
					fit[was]++
				}
			}
		}
	}
	best := slices.Max(fit)
	if 10*best < 9*misplaced || math.Pow(float64(n), float64(2*best-misplaced-1)) < 1e9 {
		return 0
	}
	return slices.Index(fit, best)
}
