package table

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/IBM/sarama"
	"golang.org/x/sync/errgroup"

	"deliverystat/counting"
	"deliverystat/kafka"
	"deliverystat/model"
)

// CheckPartitions returns a *model.PartitionsError if partitions were added to the input
// after the tables were first written, even if the table was extended or recreated to match. Topics that
// do not exist are no error.
func CheckPartitions(ctx context.Context, client sarama.Client, topics *model.Topics) error {
	deliveries, err := identityOf(client, topics.DeliveryTable)
	if err != nil {
		return err
	}
	rows, err := CheckpointRows(ctx, client, topics.DeliveryTable, int32(deliveries.Partitions))
	if err != nil {
		return err
	}
	name, hasher, unrecorded := topics.Events, kafka.Murmur2, false
	counts := []int{deliveries.Partitions} // that the tables were built for; 0 is unknown
	for _, row := range rows {
		if row != nil {
			name = cmp.Or(counting.ValueOf(row.Settings, "events-topic"), name)
			hasher = cmp.Or(kafka.Hasher(counting.ValueOf(row.Settings, "key-partitioner")), hasher)
			counts = append(counts, int(row.Partitions))
			unrecorded = unrecorded || row.Partitions == 0
		}
	}
	input, err := identityOf(client, name)
	if errors.Is(err, sarama.ErrTopicAuthorizationFailed) { // the tables can be verified without access to the input
		input, err = kafka.TopicIdentity{Partitions: deliveries.Partitions}, nil
	}
	if err != nil {
		return err
	}
	if unrecorded || slices.Contains(rows, nil) || len(rows) == 0 {
		counted, err := CountedPartitions(ctx, client, topics)
		if err != nil {
			return err
		}
		// Counts of a former input say nothing about a new table.
		if unrecorded || slices.ContainsFunc(counted, func(p model.PartitionCounts) bool { return p.TopicID == input.ID }) {
			counts = append(counts, len(counted))
		}
	}
	if unrecorded {
		keys, err := oldestKeys(ctx, client, topics.DeliveryTable, deliveries.Partitions)
		if err != nil {
			return err
		}
		counts = append(counts, placedFor(keys, hasher))
	}
	slices.Sort(counts)
	for _, was := range counts {
		if was > 0 && was < input.Partitions {
			return &model.PartitionsError{Input: name, Was: was, Is: input.Partitions}
		}
	}
	return nil
}

// identityOf describes a topic. One that does not exist has no partitions.
func identityOf(client sarama.Client, topic string) (kafka.TopicIdentity, error) {
	identity, err := kafka.DescribeTopic(client, topic)
	if _, missing := errors.AsType[*kafka.TopicError](err); missing {
		return identity, nil
	}
	return identity, err
}

// CountedPartitions returns the partitions of the input that the counts table covers.
func CountedPartitions(ctx context.Context, client sarama.Client, topics *model.Topics) ([]model.PartitionCounts, error) {
	if table, err := identityOf(client, topics.CountsTable); err != nil || table.Partitions == 0 {
		return nil, err
	}
	checkpoint, err := CountsCheckpointRow(ctx, client, topics.CountsTable)
	if checkpoint == nil {
		return nil, err
	}
	return checkpoint.Partitions, nil
}

// oldestKeys samples the delivery IDs at the start of each partition of the table.
func oldestKeys(ctx context.Context, client sarama.Client, table string, partitions int) ([][]string, error) {
	keys := make([][]string, partitions)
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(8) // each holds a fetch in memory
	for p := range int32(partitions) {
		group.Go(func() (err error) {
			keys[p], err = oldestKeysOf(ctx, &kafka.Log{Client: client, Topic: table, Partition: p})
			return err
		})
	}
	return keys, group.Wait()
}

func oldestKeysOf(ctx context.Context, log *kafka.Log) (keys []string, _ error) {
	const sample = 500
	start, end, err := log.VisibleBounds(ctx, 0)
	if err != nil {
		return nil, err
	}
	for r, err := range kafka.Records(ctx, log.Client, log.Topic, log.Partition, start, end) {
		if err != nil {
			return nil, fmt.Errorf("reading %s/%d: %w", log.Topic, log.Partition, err)
		}
		if r.Value != nil && string(r.Key) != model.CheckpointRowKey {
			keys = append(keys, string(r.Key))
		}
		if len(keys) == sample {
			break
		}
	}
	return keys, nil
}

// placedFor returns the smaller partition count that explains where the given delivery IDs of each
// partition are, or 0. It is for a table whose checkpoint rows lack the count.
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
