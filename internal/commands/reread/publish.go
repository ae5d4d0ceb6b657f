package reread

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/codecs"
	"deliverystat/internal/commands/corrections"
	"deliverystat/internal/kafkaio/sourceprogress"
	"deliverystat/internal/kafkaio/syncproducer"
	"deliverystat/processors"
	"deliverystat/processors/audit"
	"deliverystat/processors/exactlyonce"
)

const (
	maxBatchRecords = 5000
	maxBatchBytes   = 4 << 20
	// window bounds the lag that a run adds to live events, which share the input: at most twice
	// this many records are published and not yet processed.
	window = 25_000
)

// publisher writes to the input, and follows the checkpoint rows of the table meanwhile.
type publisher struct {
	table  *corrections.Table
	dryRun bool
	rows   []*codecs.Progress // the newest that were read; nil where there is none
	limits limits
	check  func(rows []*codecs.Progress) error // whether it is still safe to publish

	producer    *syncproducer.Producer // nil before the first batch
	currentTime bool                   // the input rejects old timestamps
	batch       []*sarama.ProducerMessage
	bytes       int
	sent        []sourceprogress.Range // End is 1 + the last offset written to each partition
	unawaited   int                    // records since mark
	mark        []sourceprogress.Range // an earlier value of sent
}

// refresh reads the checkpoint rows again.
func (p *publisher) refresh(ctx context.Context) (err error) {
	if p.rows, err = audit.Progress(ctx, p.table.Client, p.table.Topics.DeliveryTable, int32(len(p.sent))); err == nil {
		p.limits = limitsOf(p.rows)
	}
	return err
}

func (p *publisher) partitionOf(key []byte) int32 {
	return p.table.Hasher().Partition(key, int32(len(p.sent)))
}

// add buffers a record, whose latest event time is 0 if it has none.
func (p *publisher) add(m *sarama.ProducerMessage, occurredAt int64) {
	if p.dryRun {
		return
	}
	at := processors.NewStreamTime()
	if row := p.rows[m.Partition]; row != nil {
		at = processors.StreamTimeOf(row)
	}
	m.Topic, m.Metadata = p.table.Topics.Events, occurredAt
	p.stamp(m, corrections.RecordTime(p.table.Settings, at, occurredAt, time.Now()))
	p.batch, p.bytes = append(p.batch, m), p.bytes+m.ByteSize(2)
}

// stamp sets the timestamp of m. It is later than at if the event would otherwise be rejected as future,
// although its original record was not.
func (p *publisher) stamp(m *sarama.ProducerMessage, at time.Time) {
	if p.currentTime {
		at = time.Now()
	}
	if first := time.Unix(0, m.Metadata.(int64)).Add(time.Millisecond - 1 - p.table.Settings.MaxFuture).Truncate(time.Millisecond); at.Before(first) {
		at = first
	}
	m.Timestamp = at
}

func (p *publisher) flushIfFull(ctx context.Context) error {
	if len(p.batch) < maxBatchRecords && p.bytes < maxBatchBytes {
		return nil
	}
	if err := p.flush(ctx); err != nil || p.unawaited < window {
		return err
	}
	if err := p.table.AwaitProcessed(ctx, p.mark); err != nil {
		return err
	}
	p.mark, p.unawaited = slices.Clone(p.sent), 0
	if err := p.refresh(ctx); err != nil {
		return err
	}
	return p.check(p.rows)
}

// drain sends the buffered records, and waits until the counts reflect all that were sent.
func (p *publisher) drain(ctx context.Context) error {
	if err := p.flush(ctx); err != nil || p.producer == nil {
		return err
	}
	return p.table.AwaitProcessed(ctx, p.sent)
}

// flush sends the buffered records, and waits for their acknowledgments.
func (p *publisher) flush(ctx context.Context) error {
	if len(p.batch) == 0 {
		return ctx.Err()
	}
	err := p.produce(ctx)
	if errors.Is(err, sarama.ErrInvalidTimestamp) && !p.currentTime { // as for corrections
		p.currentTime = true
		err = p.resend(ctx)
	}
	if err != nil {
		return fmt.Errorf("producing to %s: %w", p.table.Topics.Events, err)
	}
	for _, m := range p.batch {
		p.sent[m.Partition].End = max(p.sent[m.Partition].End, m.Offset+1)
	}
	p.unawaited += len(p.batch)
	p.batch, p.bytes = p.batch[:0], 0
	return nil
}

// resend sends the buffered records again with a new producer, and with the current time.
func (p *publisher) resend(ctx context.Context) error {
	p.close()
	for i, m := range p.batch { // Sarama has left its state in them
		p.batch[i] = &sarama.ProducerMessage{Topic: m.Topic, Partition: m.Partition, Key: m.Key, Value: m.Value, Headers: m.Headers, Metadata: m.Metadata}
		p.stamp(p.batch[i], time.Time{})
	}
	return p.produce(ctx)
}

func (p *publisher) produce(ctx context.Context) (err error) {
	if err := ctx.Err(); err != nil {
		return err
	}
	if p.producer == nil {
		if p.producer, err = syncproducer.Open(p.table.Config.Brokers, p.table.Config.Until(ctx).Sarama(), syncproducer.Options{
			Partitioner: sarama.NewManualPartitioner, Retries: 50, Idempotent: true,
			MaxRequestRecords: maxBatchRecords, MaxRecordBytes: exactlyonce.MaxRecordBytes + 4096,
		}); err != nil {
			return err
		}
	}
	_, err = p.producer.Send(p.batch)
	return err
}

func (p *publisher) close() {
	if p.producer != nil {
		p.producer.Close()
		p.producer = nil
	}
}
