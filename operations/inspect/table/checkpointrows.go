package table

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/IBM/sarama"
	"golang.org/x/sync/errgroup"

	"deliverystat/codecs/stored"
	"deliverystat/health/ledger"
	"deliverystat/internal/backoff"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/processors/monitor"
)

// CheckpointRows returns the newest checkpoint row of each partition of the table latest-delivery, nil
// where there is none.
func CheckpointRows(ctx context.Context, client sarama.Client, table string, partitions int32) ([]*model.CheckpointRow, error) {
	all := make([]*model.CheckpointRow, partitions)
	group, ctx := errgroup.WithContext(ctx)
	for p := range partitions {
		group.Go(func() (err error) {
			all[p], err = newestCheckpoint(ctx, client, table, p, stored.ReadCheckpointRow)
			if err != nil {
				return fmt.Errorf("reading the checkpoint of %s/%d: %w", table, p, err)
			}
			return nil
		})
	}
	return all, group.Wait()
}

// CountsCheckpointRow returns the newest checkpoint row of the table count-per-status, nil if there is none.
func CountsCheckpointRow(ctx context.Context, client sarama.Client, table string) (*model.CountsCheckpointRow, error) {
	checkpoint, err := newestCheckpoint(ctx, client, table, 0, stored.ReadCountsCheckpointRow)
	if err != nil {
		return nil, fmt.Errorf("reading the checkpoint of %s: %w", table, err)
	}
	return checkpoint, nil
}

// commitTime is how long the other records of a committed epoch may take to become visible.
const commitTime = 5 * time.Second

// newestCheckpoint reads the last record of a partition, which is a checkpoint row. Only while an
// epoch is being committed it can be another row, and then the checkpoint row follows. In a table
// of another program there is none, which the recovery reports. Unlike [Newest], it therefore never searches
// backward, which would read the whole of such a table.
func newestCheckpoint[P any](ctx context.Context, client sarama.Client, topic string, partition int32, read func([]byte) (*P, error)) (*P, error) {
	log := kafka.Log{Client: client, Topic: topic, Partition: partition}
	for began := time.Now(); ; {
		oldest, end, err := log.VisibleBounds(ctx, 0)
		if err != nil || end == oldest {
			return nil, err
		}
		for r, err := range kafka.Records(ctx, client, topic, partition, end-1, end) {
			if err != nil {
				return nil, err
			}
			if string(r.Key) == model.CheckpointRowKey {
				return read(r.Value)
			}
		}
		if err := backoff.Pause(ctx, kafka.PollInterval); err != nil || time.Since(began) > commitTime {
			return nil, err
		}
	}
}

// SourceCheckpoints returns the source checkpoints of all input partitions: those in their checkpoint
// rows, and those in the records that latest-delivery has yet to read.
func SourceCheckpoints(ctx context.Context, client sarama.Client, topics *model.Topics) (monitor.SourceCheckpoints, error) {
	input, err := kafka.DescribeTopic(client, topics.Events)
	if err != nil {
		return nil, err
	}
	rows, err := CheckpointRows(ctx, client, topics.DeliveryTable, int32(input.Partitions))
	if err != nil {
		return nil, err
	}
	var all monitor.SourceCheckpoints
	for i, row := range rows {
		partition := int32(i)
		log := kafka.Log{Client: client, Topic: topics.Events, Partition: partition}
		from, end, err := log.Bounds()
		if err != nil {
			return nil, err
		}
		var seen monitor.SourceCheckpoints
		if row != nil {
			if seen = row.Sources; row.TopicID == input.ID {
				from = max(from, row.Counted())
			}
		}
		for r, err := range kafka.Records(ctx, client, topics.Events, partition, from, end) {
			if err != nil {
				return nil, err
			}
			seen.Read(r)
		}
		all = append(all, seen...)
	}
	return all, nil
}

// CountedOffsets returns the next offset that the counts lack in each of n partitions of the input. The offset is 0 where the
// counts have read no topic of this ID.
func CountedOffsets(counts []model.PartitionCounts, topicID string, n int) []int64 {
	next := make([]int64, n)
	for _, c := range counts {
		if c.TopicID == topicID && int(c.Partition) < n {
			next[c.Partition] = c.Position - c.Excess
		}
	}
	return next
}

// SourceNames returns the configured sources and the sources that the processors report, in order.
func SourceNames(configured []string, counted []model.PartitionCounts) []string {
	names := slices.Concat(configured, ledger.Sources(counted))
	slices.Sort(names)
	return slices.Compact(names)
}
