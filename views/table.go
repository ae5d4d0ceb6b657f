package views

import (
	"context"
	"iter"
	"time"

	"deliverystat/kafka/tablestore"
)

// Table is the state store of a table topic, which a view reads. [tablestore.Follower] implements it.
type Table interface {
	// SendTo sets the receiver of the table's batches. It is called once, before Run.
	SendTo(sink tablestore.Sink)
	// Run follows the table until ctx ends.
	Run(ctx context.Context) error
	// Recovered reports whether every partition has reached its last committed record. A Sink may call it.
	Recovered() bool
	// View calls read while the partition is held at a checkpoint row.
	View(partition int32, read func(get func(key string) ([]byte, error)) error) error
	// Rows returns a snapshot of the partition, taken between two batches for the Sink, and calls begin at
	// that moment: see [tablestore.Copy.Rows].
	Rows(partition int32, begin func()) (n int, rows iter.Seq2[string, []byte], failed func() error)
	// Partitions returns the number of partitions of the table, 0 if unknown.
	Partitions() int32
	// Remaining returns how many changelog offsets the partition must read to recover.
	Remaining(partition int32) int64
}

func remaining(t Table) []int64 {
	out := make([]int64, t.Partitions())
	for p := range out {
		out[p] = t.Remaining(int32(p))
	}
	return out
}

const recoveryPoll = 20 * time.Millisecond
