package views

import (
	"context"
	"iter"
	"time"

	"deliverystat/processors/tablestore"
)

// Table is the local copy of a table topic that a view is made of. [tablestore.Follower] is
// one.
type Table interface {
	// SendTo names who takes what the table shows, once and before Run.
	SendTo(sink tablestore.Sink)
	// Run follows the table until ctx ends.
	Run(ctx context.Context) error
	// Recovered reports whether every partition has reached the visible end. It
	// may be called from within the calls to a Sink.
	Recovered() bool
	// View calls read while the partition stands still at a progress row.
	View(partition int32, read func(get func(key string) ([]byte, error)) error) error
	// Rows returns all rows of the partition as of a moment between two batches for the
	// Sink, at which it calls begin: see [tablestore.Copy.Rows].
	Rows(partition int32, begin func()) (n int, rows iter.Seq2[string, []byte], failed func() error)
	// Partitions returns the number of partitions of the table, 0 if unknown.
	Partitions() int32
	// Remaining returns how many offsets of the changelog the partition has left
	// to read before it has recovered.
	Remaining(partition int32) int64
}

// remaining returns what each partition of t has left to read.
func remaining(t Table) []int64 {
	out := make([]int64, t.Partitions())
	for p := range out {
		out[p] = t.Remaining(int32(p))
	}
	return out
}

// recoveryPoll is how often a view that has not recovered looks whether its
// table has.
const recoveryPoll = 20 * time.Millisecond
