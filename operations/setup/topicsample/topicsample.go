// Package topicsample reads the newest records of topics for a proposal. It joins no consumer group and writes
// nothing, so it needs only the permission to read the topics.
package topicsample

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/codecs/input"
	"deliverystat/codecs/samples"
	"deliverystat/kafka"
	"deliverystat/operations/inspect/table"
	"deliverystat/operations/setup/proposal"
	"deliverystat/operations/setup/trial"
	"deliverystat/processors/republish"
)

const (
	// patience bounds the wait for the next records, and for a schema. The whole topic may take longer.
	patience = time.Minute
	// progressStep is the number of records between two reports of the progress.
	progressStep = 256
)

// Topics says which records to read.
type Topics struct {
	Client   sarama.Client
	Names    []string
	Schemas  republish.Schemas // nil without a schema registry
	Registry string            // the addresses of the schema registry, for messages
	Last     int               // about how many records to read in total; the default is [proposal.MaxRecords]

	// Progress may be nil. It gets numbers of offsets, and starts again if the topic is read a second time.
	Progress func(read, total int64)
}

// Source returns the records as the input of a proposal. ctx must last until the proposal is complete.
func (t *Topics) Source(ctx context.Context) *proposal.Source {
	source := &proposal.Source{Name: Describe(t.Names), Topics: t.Names, Repeatable: true, Now: time.Now()}
	source.Read = func(add proposal.AddFunc) error {
		if err := t.read(ctx, add); err != nil || len(t.Names) == 1 {
			return err
		}
		source.Extents = nil
		for _, name := range t.Names {
			extent, err := t.extent(ctx, name)
			if err != nil {
				return fmt.Errorf("reading the beginning of %s: %w", name, err)
			}
			source.Extents = append(source.Extents, extent)
		}
		return nil
	}
	return source
}

// extent reads the first record of each partition, which the newest records need not include.
func (t *Topics) extent(ctx context.Context, topic string) (trial.TopicExtent, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	spans, err := t.wholeSpans(ctx, topic)
	if err != nil {
		return trial.TopicExtent{}, err
	}
	extent := trial.TopicExtent{Name: topic, Records: offsets(spans)}
	for _, span := range spans {
		extent.Expired = extent.Expired || span.From > 0
		for r, err := range kafka.Records(ctx, t.Client, topic, span.Partition, span.From, span.To) {
			if err != nil {
				return extent, err
			}
			if extent.Since.IsZero() || r.Timestamp.Before(extent.Since) {
				extent.Since = r.Timestamp
			}
			break
		}
	}
	return extent, nil
}

// spans returns the offsets to read. Each partition contributes the same fraction of its records, so that partitions
// of unequal size cover about the same period.
func (t *Topics) spans(ctx context.Context) ([]kafka.Span, error) {
	var spans []kafka.Span
	for _, name := range t.Names {
		whole, err := t.wholeSpans(ctx, name)
		if err != nil {
			return nil, fmt.Errorf("reading %s: %w", name, err)
		}
		spans = append(spans, whole...)
	}
	fraction := min(1, float64(cmp.Or(t.Last, proposal.MaxRecords))/float64(max(1, offsets(spans))))
	for i, span := range spans {
		share := int64(math.Round(fraction * float64(span.To-span.From)))
		spans[i].From = max(span.From, span.To-max(1, share))
	}
	return spans, nil
}

func (t *Topics) wholeSpans(ctx context.Context, topic string) ([]kafka.Span, error) {
	partitions, err := t.Client.Partitions(topic)
	if err != nil {
		return nil, err
	}
	var spans []kafka.Span
	for _, p := range partitions {
		log := kafka.Log{Client: t.Client, Topic: topic, Partition: p}
		oldest, newest, err := log.Bounds()
		if err != nil {
			return nil, err
		}
		end, err := log.VisibleEnd(ctx, oldest, newest)
		if err != nil {
			return nil, err
		}
		spans = append(spans, kafka.Span{Topic: topic, Partition: p, From: oldest, To: end})
	}
	return spans, nil
}

func offsets(spans []kafka.Span) (n int64) {
	for _, span := range spans {
		n += span.To - span.From
	}
	return n
}

// read reads one partition after the other, so that the memory does not grow with their number.
func (t *Topics) read(ctx context.Context, add proposal.AddFunc) error {
	spans, err := t.spans(ctx)
	if err != nil {
		return err
	}
	for i, span := range spans {
		progress := func(offset int64) {
			if t.Progress != nil {
				t.Progress(offsets(spans[:i])+offset-span.From, offsets(spans))
			}
		}
		if err := t.readSpan(ctx, span, add, progress); err != nil {
			return fmt.Errorf("reading %s: %w", span.Topic, err)
		}
		progress(span.To)
	}
	return nil
}

func (t *Topics) readSpan(ctx context.Context, span kafka.Span, add proposal.AddFunc, progress func(int64)) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stalled := time.AfterFunc(patience, func() {
		cancel(fmt.Errorf("partition %d made no progress for %s", span.Partition, patience))
	})
	defer stalled.Stop()
	var record samples.Record
	var opened input.Record
	var reached, read int64
	for r, err := range kafka.Records(ctx, t.Client, span.Topic, span.Partition, span.From, span.To) {
		if err != nil {
			return cmp.Or(context.Cause(ctx), err)
		}
		if read%progressStep == 0 {
			stalled.Reset(patience)
			progress(r.Offset)
		}
		read++
		record = samples.Record{
			Place: samples.PlaceInTopic(r.Partition, r.Offset), Topic: r.Topic, Time: r.Timestamp.UnixNano(),
			Key: r.Key, Value: r.Value,
		}
		if len(r.Headers) > 0 {
			record.Headers = table.Record(r).Headers()
		}
		if t.Schemas != nil {
			if err := t.AwaitSchemas(ctx, r); err != nil {
				return err
			}
			if reason, detail := republish.OpenRecord(t.Schemas, r, &opened); reason == "" {
				record.Key, record.Value = []byte(opened.Key), opened.Value
			} else {
				record.Fault = detail // the value is not JSON, so the proposal skips it
			}
		}
		reached = max(reached, record.Time)
		add(&record, reached)
	}
	return nil
}

// AwaitSchemas waits until the schema registry, if there is one, has returned the schemas of a record.
func (t *Topics) AwaitSchemas(ctx context.Context, r *kafka.Record) error {
	if t.Schemas == nil {
		return nil
	}
	for wait := t.Schemas.Missing(r); wait != nil; wait = t.Schemas.Missing(r) {
		wait(ctx)
		if ctx.Err() != nil {
			return fmt.Errorf("the schema registry at %s did not return the schemas of %s", t.Registry, r.Topic)
		}
	}
	return nil
}

// Describe returns "topic a", or "topics a, b".
func Describe(names []string) string {
	if len(names) == 1 {
		return "topic " + names[0]
	}
	return "topics " + strings.Join(names, ", ")
}
