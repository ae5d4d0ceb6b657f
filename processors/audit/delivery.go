package audit

import (
	"bytes"
	"context"
	"fmt"
	"math"

	"deliverystat/codecs"
	"deliverystat/internal/table"
	"deliverystat/processors"
	"deliverystat/processors/kafka"
)

// DeliveryReport explains one delivery by the events in its input partition, and says whether
// the table agrees.
type DeliveryReport struct {
	*Explanation
	Lifecycle *codecs.Lifecycle // of the table
	Topic     string
	Partition int32
	Start     int64 // first offset of the log
	End       int64 // the offset after the last record
	Position  int64 // of the table
	// NotCompared says why the row of the table was not compared; "" if it was.
	NotCompared string
	Difference  string // what differs from the row of the table; "" if nothing, or not compared
	// TableEnding is the ending that the table has; nil if it has a row, or nothing.
	TableEnding *Ending

	tableRow, tableEnding *codecs.Row // either may be nil
}

// Explain explains the delivery id by all events in the given input partition. If partition is
// negative, it uses the one where the table has a row of the delivery, or else the one that
// follows from the hash of id.
func (s *Source) Explain(ctx context.Context, id string, partition int32) (*DeliveryReport, error) {
	partitions, err := s.Client.Partitions(s.Topics.DeliveryTable)
	if err != nil {
		return nil, fmt.Errorf("listing the partitions of %s: %w", s.Topics.DeliveryTable, err)
	}
	n := int32(len(partitions)) // as many as the input has
	if partition >= n {
		return nil, unusable("--partition=%d: the input has partitions 0 to %d", partition, n-1)
	}
	tables, err := s.rowsOf(ctx, id, n)
	if err != nil {
		return nil, err
	}
	if partition < 0 {
		if partition, err = s.partitionOf(id, tables); err != nil {
			return nil, err
		}
	}
	checkpoint := tables[partition].Progress()
	if checkpoint == nil {
		return nil, unusable("partition %d of %s has no checkpoint row: it has not been processed yet", partition, s.Topics.DeliveryTable)
	}
	settings, err := s.settings(checkpoint)
	if err != nil {
		return nil, err
	}
	recorded, err := s.phasesOf(checkpoint, settings)
	if err != nil {
		return nil, err
	}
	x := &DeliveryReport{
		Explanation: NewExplanation(recorded[0].Settings, recorded[0].Decoder, id), Lifecycle: settings.Lifecycle,
		Topic: s.Topics.Events, Partition: partition, Position: checkpoint.Position,
	}
	if err := s.readDelivery(ctx, x, tables[partition], settings); err != nil {
		return nil, err
	}
	if err := s.explain(ctx, x, n, checkpoint, recorded); err != nil {
		return x, err
	}
	from, how := unknownBefore(recorded, checkpoint)
	switch {
	case x.Difference != "" && tables[partition].snapshot.InputRecreated():
		x.NotCompared, x.Difference = "the input was recreated, so the row may reflect events that are no longer in it: "+x.Difference, ""
	case x.Difference != "" && from > 0:
		x.NotCompared, x.Difference = fmt.Sprintf("offsets before %d were processed %s, so their results may differ: %s", from, how, x.Difference), ""
	case len(x.Steps) > 0 && x.Steps[0].Offset < from:
		x.Notes = append(x.Notes, fmt.Sprintf("offsets before %d were processed %s, so their results may have differed", from, how))
	}
	return x, s.findRejections(ctx, x, n)
}

// readDelivery adds the table's row to x, or else its ending.
func (s *Source) readDelivery(ctx context.Context, x *DeliveryReport, rows *DeliveryTable, settings *processors.Settings) error {
	checkpoint := rows.Progress()
	rules, err := table.Settings(checkpoint, settings.Lifecycle)
	if err != nil {
		return err
	}
	x.tableRow, x.tableEnding, err = rows.delivery(rules, x.ID, nil)
	if err != nil {
		return err
	}
	if x.tableRow == nil && x.tableEnding == nil { // only then is it worth reading all endings
		var stored []byte
		err = s.readEndings(ctx, x.Partition, checkpoint, func(id string, value []byte) {
			if id == x.ID {
				stored = bytes.Clone(value)
			}
		})
		if err != nil {
			return err
		}
		_, x.tableEnding, err = rows.delivery(rules, x.ID, stored)
	}
	x.TableEnding = endingOf(settings, x.tableEnding, processors.StreamTimeOf(checkpoint))
	return err
}

// partitionOf returns the partition that has a row of id, or else the one that follows from the
// hash of id.
func (s *Source) partitionOf(id string, tables []*DeliveryTable) (int32, error) {
	hasher := kafka.Murmur2
	for p, t := range tables {
		if t.Value(id) != nil {
			return int32(p), nil
		}
		if checkpoint := t.Progress(); checkpoint != nil {
			settings, err := s.settings(checkpoint)
			if err != nil {
				return 0, err
			}
			hasher = kafka.Hasher(settings.KeyPartitioner)
		}
	}
	return hasher.Partition([]byte(id), int32(len(tables))), nil
}

// explain replays the partition of x, and compares the row when it is at the position of the
// table.
func (s *Source) explain(ctx context.Context, x *DeliveryReport, partitions int32, checkpoint *codecs.Progress, remaining phases) (err error) {
	if x.Start, x.End, err = s.log(x.Topic, x.Partition).VisibleBounds(ctx, 0); err != nil {
		return err
	}
	topic, err := kafka.DescribeTopic(s.Client, x.Topic)
	if err != nil {
		return err
	}
	switch {
	case checkpoint.TopicID != topic.ID:
		x.NotCompared = "the input topic was recreated after the table was written"
	case x.Start > 0:
		x.NotCompared = fmt.Sprintf("retention deleted offsets 0 to %d of the input: their effect on this delivery and on stream time is unknown, so the row may differ", x.Start-1)
	}
	compared := x.NotCompared != ""
	compare := func() {
		remaining = remaining.Advance(math.MaxInt64, x.enter)
		if !compared {
			x.Difference, compared = x.compareWithEnding(x.tableRow, x.tableEnding, checkpoint), true
		}
	}
	for r, err := range kafka.Records(ctx, s.Client, x.Topic, x.Partition, x.Start, x.End) {
		if err != nil {
			return fmt.Errorf("reading %s/%d: %w", x.Topic, x.Partition, err)
		}
		if r.Offset >= x.Position {
			compare()
		}
		remaining = remaining.Advance(r.Offset, x.enter)
		x.Record(r.Offset, table.Record(r), x.settings.Misplaced(r.Key, r.Partition, partitions))
	}
	compare()
	return nil
}

// rowsOf returns the rows of one delivery, and the checkpoint rows, at the end of each partition
// of the table.
func (s *Source) rowsOf(ctx context.Context, id string, partitions int32) ([]*DeliveryTable, error) {
	tables := make([]*DeliveryTable, partitions)
	return tables, inParallel(ctx, len(tables), func(ctx context.Context, p int) error {
		tables[p] = NewDeliveryTable(math.MaxInt64)
		return table.Load(ctx, s.log(s.Topics.DeliveryTable, int32(p)), func(key string, value []byte) error {
			if key != id && key != codecs.ProgressKey {
				return nil
			}
			return tables[p].Apply(key, value)
		}, nil)
	})
}
