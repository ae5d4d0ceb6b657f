package mirror

import (
	"context"
	"errors"
	"fmt"

	"github.com/IBM/sarama"
	"golang.org/x/sync/errgroup"

	"deliverystat/kafka/sourceprogress"
	"deliverystat/views"
)

// concurrentReads hides the round trips to a distant cluster.
const concurrentReads = 8

// copyNew copies the records that the original has gained, and records a checkpoint.
func (t *topicCopy) copyNew(ctx context.Context) error {
	ends, err := t.probe(ctx)
	if err != nil {
		return err
	}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(concurrentReads)
	for p, end := range ends.Stable {
		group.Go(func() error { return t.copyUpTo(ctx, int32(p), end) })
	}
	if err := group.Wait(); err != nil {
		return err
	}
	if err := t.checkTransactions(ends); err != nil {
		return err
	}
	t.addCheckpoint(ends.At)
	return nil
}

func (t *topicCopy) copyUpTo(ctx context.Context, partition int32, end int64) error {
	if end < t.next[partition] { // a new leader can report an older end for a moment
		return fmt.Errorf("partition %d ends at offset %d, before records that were already read", partition, end)
	}
	c, err := t.read(ctx, partition, t.next[partition], end)
	if errors.Is(err, sarama.ErrOffsetOutOfRange) {
		return ErrChanged
	}
	if err != nil {
		return err
	}
	if err := t.write(partition, c.records); err != nil {
		return err
	}
	t.next[partition] = end
	return nil
}

// checkTransactions returns an error if a hanging transaction hides the later records of a partition.
func (t *topicCopy) checkTransactions(ends *views.Probe) (err error) {
	for p, stable := range ends.Stable {
		if t.open.Observe(int32(p), stable, ends.High[p], ends.At) > sourceprogress.HangingAfter {
			err = fmt.Errorf("a producer's open transaction blocks partition %d at offset %d", p, stable)
		}
	}
	return err
}
