package kafka

import (
	"context"
	"time"

	"deliverystat/internal/backoff"
)

// PollInterval is the delay between two reads of a table that is not far enough yet.
const PollInterval = 50 * time.Millisecond

// longestPoll is how long one of those reads may take on a broker that responds. Most take milliseconds.
const longestPoll = 2 * time.Second

// WaitError wraps an error that occurs while [ReadLog] polls, shortly after it has read the log to its end.
type WaitError struct{ error }

func (e WaitError) Unwrap() error { return e.error }

// ReadLog passes the committed records of log to apply, from offset next to the end, and returns the
// offset to continue at. It then polls for more until done reports true, typically at a checkpoint
// row; a nil done reads once. 0 means the log start offset. If any other next offset was deleted,
// ReadLog fails, because the caller would miss rows.
func ReadLog(ctx context.Context, log *Log, next int64, apply func(*Record) error, done func() bool) (int64, error) {
	readAt := time.Now()
	next, err := readToEnd(ctx, log, next, apply)
	if err != nil {
		return next, err
	}
	for done != nil && !done() {
		if err := backoff.Pause(ctx, PollInterval); err != nil {
			return next, errorSince(readAt, err)
		}
		began := time.Now()
		next, err = readToEnd(ctx, log, next, apply)
		if err != nil {
			return next, errorSince(readAt, err)
		}
		readAt = began
	}
	return next, nil
}

// errorSince wraps an error of a poll in a [WaitError], unless the log may have grown since its end was read at readAt.
func errorSince(readAt time.Time, err error) error {
	if time.Since(readAt) > longestPoll {
		return err
	}
	return WaitError{err}
}

func readToEnd(ctx context.Context, log *Log, next int64, apply func(*Record) error) (int64, error) {
	start, end, err := log.VisibleBounds(ctx, next)
	if err != nil {
		return next, err
	}
	if next == 0 {
		next = start
	}
	for r, err := range Records(ctx, log.Client, log.Topic, log.Partition, next, end) {
		if err == nil {
			err = apply(r)
		}
		if err != nil {
			return next, err
		}
	}
	return end, nil
}
