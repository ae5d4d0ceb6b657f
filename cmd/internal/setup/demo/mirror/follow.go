package mirror

import (
	"context"
	"errors"
	"fmt"

	"github.com/IBM/sarama"
	"golang.org/x/sync/errgroup"

	"deliverystat/internal/kafkaio/sourceprogress"
	"deliverystat/views"
)

// concurrentReads hides the round trips to a distant cluster.
const concurrentReads = 8

// copyNew copies the records that the original has gained, and records a checkpoint.
func (m *Mirror) copyNew(ctx context.Context, original views.Log) error {
	ends, err := m.probe(ctx, original)
	if err != nil {
		return err
	}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(concurrentReads)
	for p, end := range ends.Stable {
		group.Go(func() error { return m.copyUpTo(ctx, int32(p), end) })
	}
	if err := group.Wait(); err != nil {
		return err
	}
	if err := m.checkTransactions(ends); err != nil {
		return err
	}
	m.addCheckpoint(ends.At)
	return nil
}

func (m *Mirror) copyUpTo(ctx context.Context, partition int32, end int64) error {
	if end < m.next[partition] { // a new leader can report an older end for a moment
		return fmt.Errorf("partition %d ends at offset %d, before records that were already read", partition, end)
	}
	c, err := m.read(ctx, partition, m.next[partition], end)
	if errors.Is(err, sarama.ErrOffsetOutOfRange) {
		return ErrChanged
	}
	if err != nil {
		return err
	}
	if err := m.write(partition, c.records); err != nil {
		return err
	}
	m.next[partition] = end
	return nil
}

// checkTransactions returns an error if a hanging transaction hides the later records of a partition.
func (m *Mirror) checkTransactions(ends *views.Probe) (err error) {
	for p, stable := range ends.Stable {
		if m.open.Observe(int32(p), stable, ends.High[p], ends.At) > sourceprogress.HangingAfter {
			err = fmt.Errorf("a producer's open transaction blocks partition %d at offset %d", p, stable)
		}
	}
	return err
}
