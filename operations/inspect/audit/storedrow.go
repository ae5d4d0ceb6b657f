package audit

import (
	"context"
	"math"
	"slices"

	"deliverystat/counting"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
)

// storedRow is what one partition of the table has of a delivery at its newest checkpoint row.
type storedRow struct {
	partition  int32
	checkpoint *model.CheckpointRow // nil if there is none
	value      []byte               // nil if there is no row
}

// findRow looks for a delivery in a partition. If partition is negative, it takes the first one that has a row of id,
// or else the one that follows from the hash of id.
func (s *Source) findRow(ctx context.Context, id string, partition, partitions int32) (storedRow, error) {
	rows := make([]storedRow, partitions)
	err := inParallel(ctx, len(rows), func(ctx context.Context, i int) error {
		p := int32(i)
		if partition >= 0 && p != partition {
			return nil
		}
		at, err := table.Newest(ctx, s.Client, s.Topics.DeliveryTable, p)
		if err != nil {
			return err
		}
		rows[p] = storedRow{partition: p, checkpoint: at.Checkpoint}
		if at.PlacedByID() && hasherOf(at.Checkpoint).Partition([]byte(id), at.Checkpoint.Partitions) != p {
			return nil
		}
		found, err := at.Find(ctx, id)
		rows[p].value = found[id]
		return err
	})
	if err != nil {
		return storedRow{}, err
	}
	if partition >= 0 {
		return rows[partition], nil
	}
	if p := slices.IndexFunc(rows, func(r storedRow) bool { return r.value != nil }); p >= 0 {
		return rows[p], nil
	}
	hasher := kafka.Murmur2
	for _, r := range rows {
		if r.checkpoint != nil {
			hasher = hasherOf(r.checkpoint)
		}
	}
	return rows[hasher.Partition([]byte(id), partitions)], nil
}

func hasherOf(checkpoint *model.CheckpointRow) kafka.Hasher {
	return kafka.Hasher(counting.ValueOf(checkpoint.Settings, "key-partitioner"))
}

// readDelivery adds the table's row to x, or else its ending.
func (s *Source) readDelivery(ctx context.Context, x *DeliveryReport, row storedRow, rules *counting.Settings) error {
	var err error
	stored := table.Stored{ID: x.ID, Row: row.value}
	x.tableRow, x.tableEnding, err = table.Delivery(rules, row.checkpoint, stored)
	if err != nil || x.tableRow != nil || x.tableEnding != nil {
		return err
	}
	found, err := s.endings(row.partition).Find(ctx, row.checkpoint, x.ID)
	if err != nil {
		return endingsError(err)
	}
	stored.Ending = found.Values[0]
	_, x.tableEnding, err = table.Delivery(rules, row.checkpoint, stored)
	return err
}

// inputRecreated is [table.Snapshot.InputRecreated] for a partition that has a checkpoint row. It reads the whole log.
func (s *Source) inputRecreated(ctx context.Context, partition int32) (bool, error) {
	checkpoints := table.NewSnapshot(math.MaxInt64)
	err := table.Load(ctx, s.log(s.Topics.DeliveryTable, partition), func(key string, value []byte) error {
		if key != model.CheckpointRowKey {
			return nil
		}
		return checkpoints.Apply(key, value)
	}, nil)
	return checkpoints.Checkpoint != nil && checkpoints.InputRecreated(), err
}
