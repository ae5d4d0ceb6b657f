package table

import (
	"context"

	"github.com/IBM/sarama"

	"deliverystat/codecs/stored"
	"deliverystat/kafka"
	"deliverystat/model"
)

// RowsReader follows one partition of the table, and keeps no rows.
type RowsReader struct {
	log        kafka.Log
	next       int64
	checkpoint *model.CheckpointRow // the last one before next
}

// NewRowsReader returns a reader at the start of a partition.
func NewRowsReader(client sarama.Client, topic string, partition int32) *RowsReader {
	return &RowsReader{log: kafka.Log{Client: client, Topic: topic, Partition: partition}}
}

// Advance passes the rows and the tombstones up to the newest checkpoint row to visit, in log order, and returns
// that checkpoint row. It returns nil for an empty partition. If the visible records end within an epoch, Advance
// waits for the rest of the epoch, because visit has already seen a part of it.
func (r *RowsReader) Advance(ctx context.Context, visit func(*kafka.Record) error) (*model.CheckpointRow, error) {
	atCheckpoint := true
	var last *kafka.Record // in steady traffic, decoding each checkpoint row would cost more than the other rows
	apply := func(record *kafka.Record) error {
		atCheckpoint = isCheckpoint(record)
		if !atCheckpoint {
			return visit(record)
		}
		last = record
		return nil
	}
	var err error
	r.next, err = kafka.ReadLog(ctx, &r.log, r.next, apply, func() bool { return atCheckpoint })
	if err == nil && last != nil {
		r.checkpoint, err = stored.ReadCheckpointRow(last.Value)
	}
	if err != nil {
		return nil, readError(&r.log, err)
	}
	return r.checkpoint, nil
}
