package reread

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/counting"
	"deliverystat/kafka/sourceprogress"
	"deliverystat/kafka/syncproducer"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
	"deliverystat/operations/repair/corrections"
)

// window bounds the lag that a run adds to live events, which share the input: at most twice
// this many records are published and not yet processed.
const window = 25_000

// publisher writes to the input, and follows the checkpoint rows of the table meanwhile.
type publisher struct {
	table  *corrections.Table
	dryRun bool
	rows   []*model.CheckpointRow // the newest that were read; nil where there is none
	limits limits
	check  func(rows []*model.CheckpointRow) error // returns an error if publishing is no longer safe

	batch  syncproducer.Batch
	sent   []sourceprogress.Range // End is 1 + the last offset written to each partition
	mark   []sourceprogress.Range // an earlier value of sent
	marked int                    // the records sent before mark
	wrote  bool                   // a record may have reached Kafka
}

func newPublisher(table *corrections.Table, dryRun bool, partitions int) publisher {
	sent := make([]sourceprogress.Range, partitions)
	return publisher{table: table, dryRun: dryRun, sent: sent, mark: slices.Clone(sent), batch: syncproducer.Batch{
		Client: table.Config, Partitioner: sarama.NewManualPartitioner,
		Restamp: func(m *sarama.ProducerMessage) time.Time { return notFuture(table.Settings, m, time.Now()) },
		Written: func(p int32, offset int64) { sent[p].End = max(sent[p].End, offset+1) },
	}}
}

// refresh reads the checkpoint rows again.
func (p *publisher) refresh(ctx context.Context) (err error) {
	if p.rows, err = table.CheckpointRows(ctx, p.table.Client, p.table.Topics.DeliveryTable, int32(len(p.sent))); err == nil {
		p.limits = limitsOf(p.rows)
	}
	return err
}

func (p *publisher) partitionOf(key []byte) int32 {
	return p.table.Hasher().Partition(key, int32(len(p.sent)))
}

// add buffers a record. occurredAt is the latest event time in the record, or 0 for a record without events.
func (p *publisher) add(m *sarama.ProducerMessage, occurredAt int64) {
	if p.dryRun {
		return
	}
	at := counting.NewStreamTime()
	if row := p.rows[m.Partition]; row != nil {
		at = counting.StreamTimeOf(row)
	}
	m.Topic, m.Metadata = p.table.Topics.Events, occurredAt
	m.Timestamp = notFuture(p.table.Settings, m, corrections.RecordTime(p.table.Settings, at, occurredAt, time.Now()))
	p.batch.Add(m)
}

// notFuture returns the record timestamp for m, which is normally at. The processor rejects an event that is more than
// MaxFuture ahead of the record timestamp. The original record has passed that check, so the timestamp is raised as far
// as the copy needs to pass too.
func notFuture(s *counting.Settings, m *sarama.ProducerMessage, at time.Time) time.Time {
	if first := time.Unix(0, m.Metadata.(int64)).Add(time.Millisecond - 1 - s.MaxFuture).Truncate(time.Millisecond); at.Before(first) {
		return first
	}
	return at
}

func (p *publisher) flushIfFull(ctx context.Context) error {
	if !p.batch.Full() {
		return nil
	}
	if err := p.flush(ctx); err != nil || p.batch.Sent-p.marked < window {
		return err
	}
	if err := p.table.AwaitProcessed(ctx, p.mark); err != nil {
		return err
	}
	p.mark, p.marked = slices.Clone(p.sent), p.batch.Sent
	if err := p.refresh(ctx); err != nil {
		return err
	}
	return p.check(p.rows)
}

// drain sends the buffered records, and waits until the counts reflect all sent records.
func (p *publisher) drain(ctx context.Context) error {
	if err := p.flush(ctx); err != nil || p.batch.Sent == 0 {
		return err
	}
	return p.table.AwaitProcessed(ctx, p.sent)
}

// flush sends the buffered records, and waits for their acknowledgments.
func (p *publisher) flush(ctx context.Context) error {
	p.wrote = p.wrote || len(p.batch.Pending) > 0
	if err := p.batch.Flush(ctx); err != nil {
		return fmt.Errorf("producing to %s: %w", p.table.Topics.Events, err)
	}
	return nil
}
