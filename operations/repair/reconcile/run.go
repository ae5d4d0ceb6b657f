package reconcile

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"deliverystat/codecs/input"
	"deliverystat/health/comparison"
	"deliverystat/internal/backoff"
	"deliverystat/internal/humanize"
	"deliverystat/internal/terminal"
	"deliverystat/model"
	"deliverystat/operations/repair/corrections"
)

// pollInterval is how often the table is advanced while events may be in flight.
const pollInterval = 200 * time.Millisecond

// bytesPerDifference allows for the growth of the report's list.
const bytesPerDifference = 300

// Options describe one run.
type Options struct {
	// AsOf is when the export was taken; the zero time means its newest row.
	AsOf time.Time
	// Saved is the modification time of a file, or when a pipe was opened.
	Saved time.Time
	// Finished is when the export was complete.
	Finished time.Time
	// InFlight is how long an event may take from its event time to Kafka.
	InFlight time.Duration
	// Partial means that the export has only some of the live deliveries.
	Partial bool

	// Records means that the verdict is stored. Previous is the stored verdict before this run, or nil.
	Records  bool
	Previous *comparison.Record
	// Interval is the promised time until the next recorded run, or 0.
	Interval time.Duration

	Apply, Repair bool
	CloseMissing  *model.Status // nil leaves deliveries alone that the export lacks
	RemoveMissing bool
	Overrides     corrections.Overrides
	By, Reason    string

	// Zone starts the days by which closed deliveries are counted, and Limits has the stuck thresholds. Both decide
	// whether a differing time changes a count. A nil Zone means UTC, and nil Limits mean no thresholds.
	Zone   *time.Location
	Limits *model.Limits

	// Deleted are the outcomes that the profiles give to deleted rows.
	Deleted []model.Status
	// Decoders read the input and its dead letters.
	Decoders []*input.Decoder
	Progress *terminal.Progress
}

// run is one reconciliation.
type run struct {
	Options
	table  *corrections.Table
	ledger *ledger
	asOf   int64
}

// refusedError is the refusal of an export by a guard, which leaves no report.
type refusedError struct {
	error
	asOf time.Time
}

func (e *refusedError) Unwrap() error { return e.error }

// Run compares an export with the table, and corrects the differences with o.Apply or o.Repair. Run takes
// ownership of the rows of export. After a failure that follows the comparison, Run returns both the report and the
// error.
func Run(ctx context.Context, table *corrections.Table, export *corrections.File, o Options) (*Report, error) {
	r := &run{Options: o, table: table, ledger: newLedger(table.Settings, export)}
	r.ledger.configure(&o)
	r.asOf = o.asOf(r.ledger.newest)
	o.Progress.Show("reading the table")
	if err := r.catchUp(ctx); err != nil {
		return nil, err
	}
	r.ledger.inputStart = table.InputStart()
	c, texts := r.comparer(), r.ledger.texts
	inTable := func(i int32) bool { return r.ledger.tableRow[i].present }
	err := o.Overrides.Check(texts.Spelling(inTable), texts.QuestionMarks(),
		c.checkEmpty(export.HasHeader), c.checkZone(), c.checkAge(!o.AsOf.IsZero()))
	if err != nil {
		return nil, &refusedError{err, time.Unix(0, r.asOf)}
	}
	stall := c.stall(&o)
	if stall != nil {
		r.AsOf, r.asOf = stall.NewestRow, c.newest
	}
	if err := r.awaitInFlight(ctx); err != nil {
		return nil, err
	}
	if err := r.findLaterChanges(ctx); err != nil {
		return nil, err
	}
	c = r.comparer()
	report := c.report(table.Position())
	if err := o.Overrides.Check(c.checkIDs(report)); err != nil {
		return nil, &refusedError{err, time.Unix(0, r.asOf)}
	}
	report.Notes = slices.Concat(export.Notes, table.Notes, report.Notes)
	if stall != nil {
		report.stall = stall
		report.Notes = append(report.Notes, stall.String())
	}
	if age := o.Saved.Sub(time.Unix(0, r.asOf)); r.AsOf.IsZero() && report.Moved > 0 && age > maxQueryDuration {
		report.Notes = append(report.Notes, fmt.Sprintf("the newest row is %v old, and later changes were not compared; if the export is more recent, pass --as-of", age.Round(time.Minute)))
	}
	if r.ledger.finished && report.TooRecent > 0 {
		report.Notes = append(report.Notes, "a file is saved after its query began, so fewer changes are left to the next run if you pass that beginning as --as-of, or use a pipe")
	}
	if export.Ignored > 0 {
		report.Notes = append(report.Notes, fmt.Sprintf("the profile excludes %d rows", export.Ignored))
	}
	if err := r.findDeadLetters(ctx, report); err != nil {
		report.Notes = append(report.Notes, "causes are incomplete: "+err.Error())
	}
	if !o.Apply && !o.Repair {
		c.showBatches(report, o.Previous)
	} else if err := r.apply(ctx, report); err != nil {
		return report, err
	}
	return report, r.reconcileAttributes(ctx, report)
}

// catchUp brings the ledger up to date.
func (r *run) catchUp(ctx context.Context) error {
	if err := r.table.CatchUp(ctx, r.ledger.visit); err != nil {
		return err
	}
	return r.readEndings(ctx)
}

func (r *run) readEndings(ctx context.Context) error {
	if err := r.table.SkipOldEndings(ctx, r.ledger.texts, r.ledger.needsEnding); err != nil {
		return err
	}
	return r.table.ReadEndings(ctx, r.ledger.index.Resembles, r.ledger.visitEnding)
}

func (r *run) comparer() *comparer {
	return newComparer(r.ledger, r.table.StreamTimes(), r.asOf, r.InFlight)
}

// awaitInFlight follows the table, because the events for the export's latest changes may still be on their way. The
// wait ends when no difference is left, or when InFlight has passed. The InFlight period starts again whenever the
// table advances from an event time before the export, because a connector is then working off a backlog.
func (r *run) awaitInFlight(ctx context.Context) error {
	c, since := r.comparer(), r.Finished
	var open []string
	for d := range r.ledger.all() {
		if v, _ := c.compare(&d); v.differs() {
			open = append(open, d.id)
		}
	}
	if err := r.table.Memory.Reserve(len(open) * bytesPerDifference); err != nil {
		return fmt.Errorf("with %d differences, %w", len(open), err)
	}
	if c.eventTime < r.asOf {
		since = time.Now()
	}
	for len(open) > 0 {
		r.Progress.Show("waiting for events in flight: %s so far", humanize.Count(len(open), "difference"))
		last := time.Since(since) >= r.InFlight
		if !last {
			if err := backoff.Pause(ctx, pollInterval); err != nil {
				return err
			}
		}
		if err := r.catchUp(ctx); err != nil {
			return err
		}
		before := c.eventTime
		c = r.comparer()
		if before < c.eventTime && before < r.asOf {
			since = time.Now()
		} else if last {
			return nil
		}
		open = slices.DeleteFunc(open, func(id string) bool {
			v, _ := c.compare(new(r.ledger.lookup(id)))
			return !v.differs()
		})
	}
	return nil
}

// fileClockLag is how far the modification time of a file can be behind the clock.
const fileClockLag = 10 * time.Millisecond

// findLaterChanges looks for differences that stem from a database commit after the export. The event time does not
// reveal such a commit if a phone was offline or a transaction was slow, so the arrival in Kafka decides.
//
// Example: a phone records PICKED_UP at 02:40, and sends the event at 03:05. An export from 03:00 rightly lacks that
// status.
func (r *run) findLaterChanges(ctx context.Context) (err error) {
	c := r.comparer()
	var ids []string
	for d := range c.all() {
		v, _ := c.compare(&d)
		if v.correctable() && d.present {
			ids = append(ids, d.id)
		}
	}
	taken := cmp.Or(r.AsOf, r.Saved) // the newest row may be much older than the export
	r.Progress.Show("looking for changes after the export")
	r.ledger.afterExport, err = r.table.ChangedSince(ctx, taken.Add(fileClockLag), ids, r.Decoders)
	if err != nil || !c.laterEventsMayBeNews() {
		return err
	}
	newest := time.Unix(0, c.newest).Add(fileClockLag)
	r.ledger.afterNewest, err = r.table.ChangedSince(ctx, newest, ids, r.Decoders)
	return err
}

// apply publishes the corrections, waits until the corrections are counted, and marks the resolved differences.
func (r *run) apply(ctx context.Context, report *Report) error {
	c := r.comparer()
	if err := c.admit(report, &r.Options); err != nil {
		return err
	}
	mark := &model.Correction{Kind: model.CorrectionReconcile, By: r.By, Reason: r.Reason, AsOf: time.Unix(0, r.asOf)}
	attributes := newAttributeCarrier(c)
	var published []*Difference
	records := func(yield func(*corrections.Record) bool) {
		for e, difference := range c.corrections(report, r.CloseMissing, mark) {
			attributes.addTo(&e)
			record := &corrections.Record{Event: e, AcceptLate: !c.reaches(e.OccurredAt)}
			// This correction closes or removes a delivery that the export lacks, which says nothing about the progress
			// of the real events. So the record gets a timestamp that does not start the eviction of other deliveries.
			if d := r.ledger.lookup(e.DeliveryID); d.export == nil {
				record.Timestamp = corrections.RecordTime(c.settings, c.times[d.partition], e.OccurredAt, time.Now())
			}
			if difference == nil {
				report.KeptLive++
			} else {
				published = append(published, difference)
			}
			if !yield(record) {
				return
			}
		}
	}
	at, err := r.table.Publish(ctx, records, func(sent int) { r.Progress.Show("publishing corrections: %d", sent) })
	if err == nil {
		r.Progress.Show("waiting until the corrections are counted")
		err = r.table.AwaitCounted(ctx, at, r.ledger.visit)
	}
	if err == nil {
		err = r.readEndings(ctx)
	}
	if err != nil {
		return corrections.Unfinished(err)
	}
	c = r.comparer()
	for _, difference := range published {
		v, _ := c.compare(new(r.ledger.lookup(difference.ID)))
		difference.Corrected = !v.differs()
	}
	report.Applied, report.endsMissing = true, r.CloseMissing != nil || r.RemoveMissing
	return nil
}

// ParseAsOf reads the flag --as-of; "" gives the zero time. "now" gives saved, because an export cannot be newer than
// the time at which the file was saved.
func ParseAsOf(text string, now, saved time.Time) (time.Time, error) {
	text = strings.TrimSpace(text)
	if text == "" {
		return time.Time{}, nil
	}
	if strings.EqualFold(text, "now") {
		return saved, nil
	}
	if at, err := humanize.Ago(text, now); err == nil {
		return at, nil
	}
	// psql prints the second layout.
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04:05Z07", "2006-01-02T15:04Z07:00"} {
		switch at, err := time.Parse(layout, strings.Replace(text, " ", "T", 1)); {
		case err != nil:
		case at.After(now.Add(time.Minute)):
			return at, fmt.Errorf("%s is in the future", text)
		case at.Before(time.Unix(0, input.MinEventTime)):
			return at, fmt.Errorf("%s is before 2015", text)
		default:
			return at, nil
		}
	}
	return time.Time{}, fmt.Errorf("want now, a time with a zone such as 2026-12-25T03:00:00Z, or a duration such as 5m, got %.64q", text)
}

// asOf returns when the export was taken. Too early a time only hides recent differences, but too late a time makes new
// deliveries look absent. So a time taken from the newest row is limited to Saved, in case the row's clock was fast.
func (o *Options) asOf(newest int64) int64 {
	switch {
	case !o.AsOf.IsZero():
		return o.AsOf.UnixNano()
	case newest == model.None:
		return o.Saved.UnixNano()
	}
	return min(newest, o.Saved.UnixNano())
}
