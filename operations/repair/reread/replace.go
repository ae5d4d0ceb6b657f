package reread

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/counting"
	"deliverystat/counting/replacement"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/exit"
	"deliverystat/operations/inspect/table"
)

// dryRunCatchUp is how long a dry run waits for the processors to catch up. The wait is short, because the processors
// need not be running. Unprocessed events then look like differences.
const dryRunCatchUp = 5 * time.Second

// beginReplacing chooses the position of the table. The offsets of the sources must
// be planned first. The table then reflects all planned records, and differs from them only where the profile has
// changed.
func (r *run) beginReplacing(ctx context.Context) error {
	if r.DryRun {
		limited, cancel := context.WithTimeout(ctx, dryRunCatchUp)
		_ = r.catchUp(limited) // see dryRunCatchUp
		cancel()
	} else if err := r.catchUp(ctx); err != nil {
		return err
	}
	r.collection = newCollection(r.table.Settings, r.trial)
	rows, err := r.findPositions(ctx)
	if _, unavailable := errors.AsType[*table.UnavailableError](err); unavailable {
		return exit.With(exit.Usage, err)
	} else if err != nil {
		return err
	}
	if slices.Contains(rows, nil) {
		return fmt.Errorf("%s was emptied meanwhile: run the command again", r.table.Topics.DeliveryTable)
	}
	return cmp.Or(r.checkUnchanged(rows), r.beginComparing(rows))
}

// beginComparing prepares the comparison. rows are the checkpoint rows at which the table is read.
func (r *run) beginComparing(rows []*model.CheckpointRow) error {
	var recentFrom time.Time
	if r.table.Settings.AbandonAfter > 0 {
		recentFrom = r.began.Add(-r.table.Settings.AbandonAfter)
	}
	r.survey, r.changes = newSurvey(r.Since, recentFrom), r.changesIn(rows)
	r.scope.allSources = len(r.readers) == len(r.Decoders)
	r.scope.whole = r.scope.allSources && r.Since.IsZero()
	r.accounts.whole = r.scope.whole
	return r.collection.setRows(rows)
}

// applyGuards decides whether the run may publish, and whether the run ends the warning profile_changed. All records
// must have been collected.
func (r *run) applyGuards() error {
	if err := r.survey.compare(r.collection, &r.scope, r.Progress); err != nil {
		return err
	}
	r.judgment = judgment{survey: r.survey, misfits: r.survey.misfits(r.Decoders, r.input), earliest: limitsOf(r.collection.rows).earliest()}
	r.report.Refusal = exit.With(exit.Usage, r.judgment.refusal(r.Overrides))
	switch {
	case r.report.Refusal != nil && r.DryRun: // a dry run continues, to show the harm
	case r.report.Refusal != nil:
		return r.report.Refusal
	case r.scope.whole, r.scope.allSources && r.judgment.sinceServes():
		r.scope.repaired = profileChanges(r.accounts.rows)
	}
	return nil
}

// checkUnchanged returns an error unless the processors still read and count as the run does.
func (r *run) checkUnchanged(rows []*model.CheckpointRow) error {
	if r.DryRun {
		return nil
	}
	for _, row := range rows {
		if row == nil || !slices.Equal(row.Settings, r.table.Settings.Values()) || r.readsDifferently(row) {
			return errors.New("the settings or a profile of the processors have changed meanwhile: finish the rollout, and run the command again with its settings")
		}
	}
	return nil
}

// replaceAll publishes a replacement for each delivery whose row differs from what the current profile gives, and waits
// until the replacements are processed.
func (r *run) replaceAll(ctx context.Context) error {
	if err := r.applyGuards(); err != nil {
		return err
	}
	if err := r.findIncomplete(ctx); err != nil {
		return err
	}
	if err := r.compareAll(ctx); err != nil {
		return err
	}
	r.report.Oversized = r.collection.oversized
	if err := r.drain(ctx); err != nil || r.DryRun {
		return err
	}
	var meanwhile []kafka.Span
	for p, row := range r.collection.rows {
		// Retention may have emptied the partition.
		start, err := (&kafka.Log{Client: r.table.Client, Topic: r.accounts.input, Partition: int32(p)}).Start()
		if err != nil {
			return err
		}
		meanwhile = append(meanwhile, kafka.Span{Topic: r.accounts.input, Partition: int32(p), From: max(start, row.Counted()), To: r.sent[p].End})
	}
	if err := r.restoreOvertaken(ctx, r.records(ctx, meanwhile)); err != nil {
		return err
	}
	return r.drain(ctx)
}

// compareAll empties the collection, and publishes a replacement for each delivery that differs.
func (r *run) compareAll(ctx context.Context) error {
	c, compared := r.collection, 0
	limits := limitsOf(c.rows)
	return c.each(func(u unit, entries []entry) error {
		compared++
		r.Progress("comparing deliveries: %d, of which %d differ", compared, r.report.Corrected)
		d := c.delivery(u, entries)
		x, err := c.decide(d, &r.scope, r.table.Settings)
		switch {
		case err != nil:
			return err
		case x.before == nil && x.after != nil && c.mayBeForgotten(x.after, u.partition, limits):
			for _, e := range d.fresh {
				r.report.topic(e.entry.origin.topic).TooOld++
				r.accounts.fail(e.entry.origin)
			}
			return nil
		}
		if x.staleSummary {
			r.accounts.log(topicPartition{r.accounts.input, u.partition}).hasStaleSummary = true
			r.report.StaleSummaries++
		}
		var headers []kafka.Header
		if r.inDoubt(d, &x) {
			r.report.InDoubt, r.report.FirstInDoubt = r.report.InDoubt+1, min(d.id, cmp.Or(r.report.FirstInDoubt, d.id))
			// The replacement itself carries the warning that the delivery may still be wrong. The replacement may
			// erase the evidence for that warning, and the run may be killed before recordDoubt.
			headers = append(headers, doubtHeader(r.began))
		}
		if err := r.describe(d, &x); err != nil || !x.changed {
			return err
		}
		for _, e := range d.fresh {
			r.report.topic(e.entry.origin.topic).Published++
		}
		return r.send(ctx, d, x.Record, headers...)
	})
}

// send publishes a replacement. The record has no records.HeaderReread, so that a processor which rejects the
// replacement counts the rejection.
func (r *run) send(ctx context.Context, d *delivery, record *replacement.Record, headers ...kafka.Header) error {
	headers = append(headers, r.profileHeader)
	var occurredAt int64
	// The record timestamp must be late enough for the last event. An event more than MaxFuture ahead of now is not
	// beyond stream time, or the event would have been refused, and needs no later timestamp.
	if n := len(record.Add); n > 0 {
		occurredAt = min(record.Add[n-1].OccurredAt, time.Now().Add(r.table.Settings.MaxFuture).UnixNano())
	}
	for _, value := range r.collection.codec.Encode(record) {
		r.add(&sarama.ProducerMessage{
			Partition: d.partition, Key: sarama.ByteEncoder(slices.Clone(d.key)), Value: sarama.ByteEncoder(value), Headers: headers,
		}, occurredAt)
	}
	return r.flushIfFull(ctx)
}

// restoreOvertaken adds again the live events that reached the input after the table was read, but before their
// delivery's replacement. The replacement was made without those events, and may have retracted them. records are the
// input's records from the table's position to the last replacement. If the run is killed before this step, the next
// run finds the events missing.
func (r *run) restoreOvertaken(ctx context.Context, records iter.Seq2[*kafka.Record, error]) error {
	c := r.collection
	c.selected = nil // the replacements of a concurrent run are among the records too
	for record, err := range records {
		if err != nil {
			return err
		}
		r.Progress("reading the events that have arrived meanwhile")
		c.addOld(record, firstOrigin(record), true)
	}
	return c.each(func(u unit, entries []entry) error {
		d := c.delivery(u, overtaken(entries))
		if len(d.old) == 0 {
			return nil
		}
		return r.send(ctx, d, withEvents(&replacement.Record{Replacement: counting.Replacement{DeliveryID: d.id}}, d.old))
	})
}

// noteRemainingWarning adds a note to the report if API responses still show the warning profile_changed.
func (r *run) noteRemainingWarning(ctx context.Context) error {
	if r.DryRun {
		return nil
	}
	if err := r.refresh(ctx); err != nil {
		return err
	}
	if len(profileChanges(r.rows)) > 0 {
		r.report.Notes = append(r.report.Notes, "the warning profile_changed stays until you run "+r.judgment.remainingRuns())
	}
	return nil
}
