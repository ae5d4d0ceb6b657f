package deployment

import (
	"context"

	"deliverystat/kafka"
	"deliverystat/kafka/sourceprogress"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
)

// Backlog has the offsets that a source or the input held at one moment, to compare with the progress of the processors.
type Backlog struct {
	Reader sourceprogress.Reader
	Ranges []sourceprogress.Range // by partition
	// Open has the transactions that hide further offsets, and Hanging those of them that are open for too long.
	Open, Hanging []sourceprogress.Transaction

	identity kafka.TopicIdentity
}

// ReadBacklog reads the offsets of a source, or of the input if source is "". The errors are those of
// [sourceprogress.Reader.Ranges].
func (r *Reader) ReadBacklog(ctx context.Context, source string) (b *Backlog, err error) {
	b = &Backlog{Reader: sourceprogress.Reader{Client: r.Cluster.Client, Topic: r.Topics.Events, StaleAfter: r.StaleAfter}}
	if source != "" {
		b.Reader.Topic = source
		b.Reader.Group = r.Topics.NormalizeGroup(source)
	}
	b.identity, b.Ranges, err = b.Reader.Ranges(ctx)
	if err != nil {
		return nil, err
	}
	b.Open, err = b.Reader.OpenTransactions(ctx, len(b.Ranges))
	if err != nil {
		return nil, err
	}
	for _, t := range b.Open {
		old, err := b.Reader.Hangs(ctx, t)
		if err != nil {
			return nil, err
		}
		if old {
			b.Hanging = append(b.Hanging, t)
		}
	}
	return b, nil
}

// Next returns the next offset to be processed in each partition. For a source, these are the offsets of its consumer
// group. For the input, they come from counted, the partitions in a checkpoint row of the counts table.
func (b *Backlog) Next(counted []model.PartitionCounts) ([]int64, error) {
	if b.Reader.Group != "" {
		return b.Reader.Committed(b.identity)
	}
	return table.CountedOffsets(counted, b.identity.ID, len(b.Ranges)), nil
}
