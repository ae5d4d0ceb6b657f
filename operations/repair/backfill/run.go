package backfill

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/exit"
	"deliverystat/operations/repair/corrections"
)

// Options describe one import.
type Options struct {
	DryRun     bool
	AcceptLate bool
	Overrides  corrections.Overrides
	Mark       *model.Correction
}

// Run publishes the valid rows of file, and waits until they are counted if the service has ever run. It takes
// ownership of the rows.
func Run(ctx context.Context, table *corrections.Table, file *corrections.File, o Options) (*Report, error) {
	p := newPlan(table.Settings, file)
	p.absent.budget = table.Memory
	p.report.dryRun, p.report.running = o.DryRun, !table.New
	table.Progress.Show("reading the table")
	if table.New {
		if err := checkBacklog(ctx, table); err != nil {
			return nil, err
		}
	} else if err := table.CatchUp(ctx, p.visit); err != nil {
		return nil, err
	}
	if err := table.ReadEndings(ctx, p.index.Resembles, p.visitEnding); err != nil {
		return nil, err
	}
	if err := o.Overrides.Check(p.texts.Spelling(p.inTable), p.texts.QuestionMarks(), p.checkZone()); err != nil {
		return nil, err
	}
	p.names = p.attributes.Names()
	p.report.notes = slices.Concat(file.Notes, table.Notes, p.attributes.Notes(p.names))
	if len(file.UnreadColumns) > 0 {
		p.report.notes = append(p.report.notes, fmt.Sprintf("the columns %q are not imported: "+
			"name a dimension region, service or store_id, and an attribute attr_NAME", file.UnreadColumns))
	}
	p.warnOfOtherIDs()
	p.decide(table.StreamTimes(), table.PartitionOf, o.AcceptLate, time.Now())
	if o.DryRun {
		return &p.report, table.CheckWritable()
	}
	at, err := table.Publish(ctx, p.records(o.Mark, o.AcceptLate || !table.New), func(sent int) {
		table.Progress.Show("publishing: %d of %d events", sent, p.report.Published)
	})
	if err == nil && !table.New {
		table.Progress.Show("waiting until the events are counted")
		err = table.AwaitCounted(ctx, at, func(string, int32, *model.Row) {})
	}
	if err != nil {
		return nil, corrections.Unfinished(err)
	}
	return &p.report, nil
}

// checkBacklog rejects an input that was never processed and is old enough for evictions: which
// events are late is then unknown.
func checkBacklog(ctx context.Context, table *corrections.Table) error {
	for p := range table.StreamTimes() {
		log := kafka.Log{Client: table.Client, Topic: table.Topics.Events, Partition: int32(p)}
		offset, millis, err := log.OffsetAt(ctx, 0, sarama.ReadCommitted)
		if err != nil {
			return err
		}
		if offset >= 0 && time.Since(time.UnixMilli(millis)) > table.Settings.Lateness {
			return exit.With(exit.Usage, fmt.Errorf("%s has records older than --allowed-lateness that were never processed: start deliverystat serve first", log.Topic))
		}
	}
	return nil
}
