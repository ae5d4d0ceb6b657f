package audit

import (
	"cmp"
	"context"
	"fmt"
	"math"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
	"deliverystat/processors/records"
)

// DeliveryReport explains one delivery by the events in its input partition, and says whether
// the table agrees.
type DeliveryReport struct {
	*Explanation
	Lifecycle *model.Lifecycle // of the table
	Topic     string
	Partition int32
	Start     int64 // first offset of the log
	End       int64 // the offset after the last record
	Position  int64 // of the table
	// NotCompared says why the row of the table was not compared; "" if it was.
	NotCompared string
	Difference  string // what differs from the row of the table; "" if nothing, or not compared

	// What the table has of the delivery. At most one is not nil.
	TableDelivery *model.Delivery
	TableRemoval  *model.Correction
	TableEnding   *Ending

	tableRow, tableEnding *model.Row // either may be nil
	forwarded             originals  // those of the delivery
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
	stored, err := s.findRow(ctx, id, partition, n)
	if err != nil {
		return nil, err
	}
	partition = stored.partition
	checkpoint := stored.checkpoint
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
	if err := s.readDelivery(ctx, x, stored, settings); err != nil {
		return nil, err
	}
	x.describeTable(settings, counting.StreamTimeOf(checkpoint))
	if err := s.explain(ctx, x, &replayInput{n, checkpoint, recorded}); err != nil {
		return x, err
	}
	var loss inputLoss
	if x.Difference != "" {
		if loss, err = s.findLoss(checkpoint, partition, func() (bool, error) { return s.inputRecreated(ctx, partition) }); err != nil {
			return x, err
		}
	}
	from, how := unknownBefore(recorded, checkpoint)
	switch {
	case loss.how != "":
		x.NotCompared, x.Difference = fmt.Sprintf("the input %s, so the row may reflect events that are no longer in it: %s", loss.how, x.Difference), ""
	case x.Difference != "" && from > 0:
		x.NotCompared, x.Difference = fmt.Sprintf("offsets before %d were processed %s, so their results may differ: %s", from, how, x.Difference), ""
	case len(x.Steps) > 0 && x.Steps[0].Offset < from:
		x.Notes = append(x.Notes, fmt.Sprintf("offsets before %d were processed %s, so their results may have differed", from, how))
	}
	return x, s.findRejections(ctx, x, n)
}

// describeTable sets what the table has of the delivery at its stream time.
func (x *DeliveryReport) describeTable(s *counting.Settings, at counting.StreamTime) {
	if d, ok := deliver(s, x.ID, x.tableRow, at); ok {
		x.TableDelivery = &d
		return
	}
	if row := cmp.Or(x.tableRow, x.tableEnding); row != nil && s.RowState(row, at).Removed {
		x.TableRemoval = row.Correction()
		return
	}
	x.TableEnding = endingOf(s, x.tableEnding, at)
}

// replayInput is what the replay of a partition needs besides its records.
type replayInput struct {
	partitions int32
	checkpoint *model.CheckpointRow
	phases     table.Phases
}

// explain adds the steps of the delivery to x, and the result of the comparison with the table.
func (s *Source) explain(ctx context.Context, x *DeliveryReport, in *replayInput) (err error) {
	if x.Start, x.End, err = s.log(x.Topic, x.Partition).VisibleBounds(ctx, 0); err != nil {
		return err
	}
	topic, err := kafka.DescribeTopic(s.Client, x.Topic)
	if err != nil {
		return err
	}
	switch {
	case in.checkpoint.TopicID != topic.ID:
		x.NotCompared = "the input topic was recreated after the table was written"
	case x.Start > 0:
		x.NotCompared = fmt.Sprintf("retention deleted offsets 0 to %d of the input: their effect on this delivery and on stream time is unknown, so the row may differ", x.Start-1)
	}
	// Skimming cannot explain an eviction, so it is not tried for a delivery that has an ending.
	if x.tableEnding == nil && len(in.phases.Since(x.Start)) == 1 {
		skim := &skimmer{x: x.Explanation, rules: in.phases.Current().Settings}
		err := s.replay(ctx, x, in, func(offset int64, r *input.Record, d *input.Decoded, misplaced bool) bool {
			skim.record(offset, r, d, misplaced)
			return !skim.failed
		})
		if err != nil || skim.exact() {
			return err
		}
		x.Explanation = NewExplanation(in.phases[0].Settings, in.phases[0].Decoder, x.ID)
	}
	return s.replay(ctx, x, in, func(offset int64, r *input.Record, d *input.Decoded, misplaced bool) bool {
		x.recordDecoded(offset, r, d, misplaced)
		return true
	})
}

// replay passes the records of the partition of x to apply, until that returns false. It compares the row when it is
// at the position of the table.
func (s *Source) replay(
	ctx context.Context, x *DeliveryReport, in *replayInput,
	apply func(offset int64, r *input.Record, d *input.Decoded, misplaced bool) bool,
) error {
	x.replay.FollowBacklog(in.checkpoint)
	remaining := in.phases
	compared := x.NotCompared != ""
	compare := func() {
		remaining = remaining.Advance(math.MaxInt64, x.enter)
		if !compared {
			x.Difference = x.compareWithEnding(x.tableRow, x.tableEnding, in.checkpoint)
			compared = true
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
		record, d := table.Record(r), new(input.Decoded)
		x.decoder.Decode(record, d)
		if !apply(r.Offset, record, d, records.Misplaced(x.settings, r, d, in.partitions)) {
			return nil
		}
		x.locate(r)
		x.noteCopy(r)
	}
	compare()
	return nil
}
