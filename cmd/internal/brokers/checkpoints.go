package brokers

import (
	"context"
	"fmt"
	"slices"

	"deliverystat/codecs"
	"deliverystat/processors/audit"
)

// CheckpointRows returns the checkpoint rows of those partitions of a delivery table that have one.
func CheckpointRows(ctx context.Context, cluster *Cluster, table string) ([]*codecs.Progress, error) {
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
