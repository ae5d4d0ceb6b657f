package table

import (
	"context"
	"errors"
	"fmt"

	"github.com/IBM/sarama"

	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/kafka"
	"deliverystat/model"
)

// Position is a checkpoint row and its place in the log. The rows of that moment stay readable for the
// min.compaction.lag.ms of the topic, which is at least an hour.
type Position struct {
	Checkpoint *model.CheckpointRow // nil if the partition has none

	log        kafka.Log
	start, end int64 // the offsets up to and including the checkpoint row
}

// Newest returns the position of the newest checkpoint row of a partition. It reads only the end of the log.
func Newest(ctx context.Context, client sarama.Client, topic string, partition int32) (*Position, error) {
	at := &Position{log: kafka.Log{Client: client, Topic: topic, Partition: partition}}
	start, end, err := at.log.VisibleBounds(ctx, 0)
	if err != nil {
		return nil, readError(&at.log, err)
	}
	last, err := kafka.FindLast(ctx, &at.log, start, end, isCheckpoint)
	if last != nil {
		at.start = start
		at.end = last.Offset + 1
		at.Checkpoint, err = stored.ReadCheckpointRow(last.Value)
	}
	return at, readError(&at.log, err)
}

// PlacedByID reports whether the processor vouches that each row is in the partition to which its plain ID hashes.
// Otherwise only reading all rows shows which deliveries the partition has.
func (at *Position) PlacedByID() bool {
	return at.Checkpoint != nil && counting.ValueOf(at.Checkpoint.Described, counting.PlacedByID) != ""
}

// Find returns the rows of those deliveries that have one. It reads back only as far as their last changes.
func (at *Position) Find(ctx context.Context, ids ...string) (map[string][]byte, error) {
	versions, err := kafka.FindVersions(ctx, &at.log, at.start, at.end, ids)
	rows := map[string][]byte{}
	for id, last := range versions {
		if last.Value != nil {
			rows[id] = last.Value
		}
	}
	return rows, readError(&at.log, err)
}

// ErrCompacted means that the rows of a position are no longer all in the log.
var ErrCompacted = errors.New("the table was compacted meanwhile: " +
	"run the command again, and raise the topic's min.compaction.lag.ms if this recurs")

// Read passes the rows and the tombstones up to the position to visit, in log order.
func (at *Position) Read(ctx context.Context, visit func(*kafka.Record) error) error {
	next := at.start
	for r, err := range kafka.Records(ctx, at.log.Client, at.log.Topic, at.log.Partition, at.start, at.end) {
		if err == nil && !isCheckpoint(r) {
			err = visit(r)
		}
		if err != nil {
			return readError(&at.log, err)
		}
		next = r.Offset + 1
	}
	if next < at.end { // a later epoch has replaced the checkpoint row, and so maybe other rows
		return readError(&at.log, ErrCompacted)
	}
	return nil
}

// Follow returns a reader of the changes after the position.
func (at *Position) Follow() *RowsReader {
	return &RowsReader{log: at.log, next: at.end, checkpoint: at.Checkpoint}
}

func isCheckpoint(r *kafka.Record) bool { return string(r.Key) == model.CheckpointRowKey }

// readError names the partition in err, unless err is nil.
func readError(log *kafka.Log, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("reading %s/%d: %w", log.Topic, log.Partition, err)
}

// LastValues returns the newest committed value of each key that has one. It reads back only as far as those.
func LastValues(ctx context.Context, log *kafka.Log, keys ...string) (map[string][]byte, error) {
	start, end, err := log.VisibleBounds(ctx, 0)
	if err != nil {
		return nil, err
	}
	return (&Position{log: *log, start: start, end: end}).Find(ctx, keys...)
}
