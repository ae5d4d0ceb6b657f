package deployment

import (
	"context"
	"fmt"
	"slices"

	"deliverystat/codecs"
	"deliverystat/counting/replacement"
	"deliverystat/operations/inspect/audit"
	"deliverystat/operations/inspect/brokers"
)

// CheckpointRows returns the checkpoint rows of those partitions of a delivery table that have one.
func CheckpointRows(ctx context.Context, cluster *brokers.Cluster, table string) ([]*codecs.Progress, error) {
	if err := cluster.Require(table); err != nil {
		return nil, err
	}
	partitions, err := cluster.Client.Partitions(table)
	if err != nil {
		return nil, fmt.Errorf("listing the partitions of %s: %w", table, err)
	}
	rows, err := audit.Progress(ctx, cluster.Client, table, int32(len(partitions)))
	return slices.DeleteFunc(rows, func(row *codecs.Progress) bool { return row == nil }), err
}

// CountedOffsets returns the next offset that the counts lack in each of n partitions of the input. The offset is 0 where the
// counts have read no topic of this ID.
func CountedOffsets(counts []codecs.PartitionCounts, topicID string, n int) []int64 {
	next := make([]int64, n)
	for _, c := range counts {
		if c.TopicID == topicID && int(c.Partition) < n {
			next[c.Partition] = c.Position - c.Excess
		}
	}
	return next
}

// outdatedAttributes returns [State.OutdatedAttributes], in alphabetical order.
func outdatedAttributes(rows []*codecs.Progress) (sources []string) {
	for _, row := range rows {
		sources = append(sources, replacement.AttributeReadingsIn(row).Outdated...)
	}
	slices.Sort(sources)
	return slices.Compact(sources)
}
