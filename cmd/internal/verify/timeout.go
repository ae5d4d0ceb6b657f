package verify

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/cmd/internal/exit"
)

// longestPoll is how long one poll of a table may take on a broker that responds. Most take milliseconds.
const longestPoll = 2 * time.Second

// pollWatcher is a client that notes when the latest read of a partition began. The audit reports a table as behind
// if the timeout ends its polling, even if the last poll hung and so says nothing about the table.
type pollWatcher struct {
	sarama.Client
	began atomic.Pointer[time.Time] // nil before the first read
}

// GetOffset implements sarama.Client. Each read starts with a request for the log start offset. A failed request
// does not count, because it is repeated while the partition has no leader.
func (w *pollWatcher) GetOffset(topic string, partition int32, at int64) (int64, error) {
	sent := time.Now()
	offset, err := w.Client.GetOffset(topic, partition, at)
	if err == nil && at == sarama.OffsetOldest {
		w.began.Store(&sent)
	}
	return offset, err
}

// explain returns the error of an audit that has just ended, or a timeout in its place if ctx expired during
// a read that hung.
func (w *pollWatcher) explain(ctx context.Context, err error) error {
	began := w.began.Load()
	if began == nil || exit.Code(err) != exit.CheckFailed || !errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return err
	}
	if waited := time.Since(*began); waited > longestPoll {
		return fmt.Errorf("reading the tables: no read from Kafka has finished for %v: %w", waited.Round(time.Second), ctx.Err())
	}
	return err
}
