package deployment

import (
	"context"
	"fmt"
	"slices"

	"deliverystat/counting/replacement"
	"deliverystat/model"
	"deliverystat/operations/inspect/brokers"
	"deliverystat/operations/inspect/table"
)

// CheckpointRows returns the checkpoint rows of those partitions of a delivery table that have one.
func CheckpointRows(ctx context.Context, cluster *brokers.Cluster, topic string) ([]*model.CheckpointRow, error) {
	if err := cluster.Require(topic); err != nil {
		return nil, err
	}
	partitions, err := cluster.Client.Partitions(topic)
	if err != nil {
		return nil, fmt.Errorf("listing the partitions of %s: %w", topic, err)
	}
	rows, err := table.CheckpointRows(ctx, cluster.Client, topic, int32(len(partitions)))
	return slices.DeleteFunc(rows, func(row *model.CheckpointRow) bool { return row == nil }), err
}

// outdatedAttributes returns [State.OutdatedAttributes], in alphabetical order.
func outdatedAttributes(rows []*model.CheckpointRow) (sources []string) {
	for _, row := range rows {
		sources = append(sources, replacement.AttributeReadingsIn(row).Outdated...)
	}
	slices.Sort(sources)
	return slices.Compact(sources)
}
