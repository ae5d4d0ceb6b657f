package reread

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/codecs/input"
	"deliverystat/counting/replacement"
	"deliverystat/kafka"
	"deliverystat/operations/exit"
	"deliverystat/operations/repair/corrections"
	"deliverystat/processors/records"
	"deliverystat/processors/republish"
)

// Options configure a run.
type Options struct {
	// Topic is a source or the input. "" means all of them.
	Topic  string
	Since  time.Time // the first record timestamp; zero for all that is possible
	DryRun bool
	// Overrides are the guards that do not stop the run.
	Overrides corrections.Overrides

	Input          *input.Decoder            // as the command's profile reads the input
	DefaultProfile bool                      // no profile was given
	Decoders       map[string]*input.Decoder // of all sources, by topic
	SourcesHash    uint64                    // as in processors.LatestDeliveryConfig
	Schemas        republish.Schemas         // may be nil

	Progress func(format string, args ...any) // called for each record
}

// run is one execution.
type run struct {
	Options
	publisher

	readers         map[string]*republish.Reader // of the sources that are read
	input           *input.Decoder
	profileHashes   replacement.Readings // identify the current profile of each topic that is read
	profileHeader   kafka.Header         // carries profileHashes
	attributeHashes replacement.Readings // identify the mappings of the attributes of the sources that are read
	began           time.Time
	trial           bool        // a dry run with another lifecycle or mapping than the table's
	collection      *collection // nil until the run has chosen the position of the table
	survey          *survey     // likewise
	judgment        judgment
	changes         changes
	lastIgnored     map[string]int64 // by topic: timestamp in milliseconds of the last record that the processors ignored
	scope           scope
	accounts        accounts
	bookkeeping     bookkeeping
	report          *Report
}

// Run reads the records again, publishes the resulting events, and clears the warnings about events that are no longer
// missing. If Run refuses to begin, the error has the code exit.Usage.
func Run(ctx context.Context, table *corrections.Table, o Options) (*Report, error) {
	if input := table.Topics.Events; o.Topic != "" && o.Topic != input && o.Decoders[o.Topic] == nil {
		return nil, exit.With(exit.Usage, fmt.Errorf("%s is neither in --sources nor the input, %s: pass the same --sources as to serve", o.Topic, input))
	}
	r := newRun(table, o, len(table.StreamTimes()))
	if err := r.chooseProfile(); err != nil {
		return nil, exit.With(exit.Usage, err)
	}
	r.addReaders()
	defer func() {
		r.batch.Close()
		if r.collection != nil {
			r.collection.close()
		}
		if r.survey != nil {
			r.survey.ignored.close()
		}
	}()
	switch err := r.execute(ctx); {
	case kafka.Forbidden(err):
		return nil, exit.With(exit.Usage, fmt.Errorf("%w; deliverystat topics acls --roles=corrections, with the same --sources, prints the ACLs", err))
	case err != nil && r.wrote:
		return nil, corrections.Unfinished(err)
	case err != nil:
		return nil, err
	}
	return r.report, nil
}

func (r *run) execute(ctx context.Context) error {
	if err := r.prepare(ctx); err != nil {
		return err
	}
	spans, err := r.plan(ctx, slices.Sorted(maps.Keys(r.readers))...)
	if err != nil {
		return err
	}
	if err := r.beginReplacing(ctx); err != nil {
		return err
	}
	input, err := r.plan(ctx, r.accounts.input)
	if err != nil {
		return err
	}
	earlier, err := r.deadLetterSpans(ctx)
	if err != nil {
		return err
	}
	if err := r.publishAll(ctx, append(spans, input...)); err != nil {
		return err
	}
	err = r.findRejected(ctx, earlier)
	r.report.Earliest = r.limits.earliest()
	if err != nil || len(r.report.Oversized) > 0 {
		return err
	}
	if err := r.recordDoubt(ctx); err != nil {
		return err
	}
	if err := r.settle(ctx); err != nil {
		return err
	}
	return r.noteRemainingWarning(ctx)
}

func newRun(table *corrections.Table, o Options, partitions int) *run {
	r := &run{
		Options: o, began: time.Now(), readers: map[string]*republish.Reader{}, bookkeeping: bookkeeping{}, lastIgnored: map[string]int64{},
		publisher: newPublisher(table, o.DryRun, partitions),
		scope:     scope{logs: map[topicPartition]*readLog{}, input: table.Topics.Events},
		report:    &Report{DryRun: o.DryRun, Input: table.Topics.Events},
	}
	r.accounts, r.check = accounts{input: table.Topics.Events, scope: r.covers, logs: map[topicPartition]*logAccount{}}, r.checkUnchanged
	return r
}

// addReaders prepares the sources that the run reads. chooseProfile must be called first.
func (r *run) addReaders() {
	decoders := map[string]*input.Decoder{}
	for _, source := range slices.Sorted(maps.Keys(r.Decoders)) {
		if r.Topic == "" || r.Topic == source {
			decoders[source] = r.Decoders[source]
			r.readers[source] = r.newReader(source)
			r.report.topic(source)
		}
	}
	if len(r.readers) == 0 {
		r.report.topic(r.accounts.input)
	}
	r.profileHashes = replacement.ReadingsOf(r.input, decoders)
	r.attributeHashes = replacement.AttributeReadingsOf(decoders)
	r.profileHeader = kafka.Header{Key: []byte(replacement.Header), Value: []byte(r.profileHashes.String())}
}

func (r *run) newReader(source string) *republish.Reader {
	reader := republish.NewReader(&republish.ReaderConfig{
		Source: source, Settings: r.table.Settings, Decoder: r.Decoders[source], Schemas: r.Schemas,
	})
	reader.SelectFields()
	return reader
}

// covers reports whether the run repairs a source. The source "" is the input.
func (r *run) covers(source string) bool {
	if source == "" {
		return r.Topic == "" || r.Topic == r.accounts.input
	}
	return r.readers[source] != nil
}

// prepare waits until the processors have consumed the existing records, so that the checkpoint rows list all rejected
// and skipped records. prepare then reads those rows, and checks that the run is safe.
func (r *run) prepare(ctx context.Context) error {
	if !r.DryRun {
		if err := r.table.CheckWritable(); err != nil {
			return err
		}
	}
	sources, differ, err := r.compareSources(ctx)
	if err == nil && !differ && !r.DryRun {
		err = r.catchUp(ctx)
	}
	if err == nil {
		err = r.refresh(ctx)
	}
	if err != nil {
		return err
	}
	if slices.Contains(r.rows, nil) {
		return exit.With(exit.Usage, fmt.Errorf("a partition of %s is empty: start deliverystat serve, and wait until it is ready", r.table.Topics.DeliveryTable))
	}
	// The hash of the sources leaves out the profile of the input, so the profile hashes are compared too.
	profilesDiffer := slices.ContainsFunc(r.rows, r.readsDifferently)
	// A trial is a dry run with another profile than the table's. chooseProfile has already reported that difference.
	if !r.trial && (differ || profilesDiffer) {
		// The run would count the old events with one profile, and the processors would count new events with another.
		refusal := fmt.Errorf("the --sources or their profiles differ from those of the running processors (sources: %s): "+
			"restart all processors with the new profile first, and run reread with the same settings", cmp.Or(sources, "none"))
		if !r.DryRun { // a dry run may try out a profile
			return exit.With(exit.Usage, refusal)
		}
		r.report.NeedsRestart = true
		r.report.Notes = append(r.report.Notes, "without --dry-run, this would be refused: "+refusal.Error())
	}
	if r.table.Settings.Lacks != 0 {
		r.report.Notes = append(r.report.Notes, "the table lacks counting rules of this release, which it gains soon after all processors are upgraded: run the command again then")
	}
	if err := r.readActivity(ctx); err != nil {
		return err
	}
	r.accounts.rows, r.changes = r.rows, r.changesIn(r.rows)
	return exit.With(exit.Usage, r.limits.check(r.Since))
}

func (r *run) catchUp(ctx context.Context) error {
	for source := range r.readers {
		if err := r.table.AwaitSource(ctx, source); err != nil && !errors.As(err, new(*kafka.TopicError)) {
			return err
		}
	}
	_, ranges, err := r.table.StableRanges(ctx, r.accounts.input)
	if err != nil {
		return err
	}
	return r.table.AwaitProcessed(ctx, ranges)
}

// records yields the records of the spans. It reads one span at a time, because each open span takes the memory of a fetch.
func (r *run) records(ctx context.Context, spans []kafka.Span) iter.Seq2[*kafka.Record, error] {
	return func(yield func(*kafka.Record, error) bool) {
		for _, s := range spans {
			for record, err := range kafka.Records(ctx, r.table.Client, s.Topic, s.Partition, s.From, s.To) {
				if err != nil {
					yield(nil, fmt.Errorf("reading %s/%d: %w", s.Topic, s.Partition, err))
					return
				}
				if !yield(record, nil) {
					return
				}
			}
		}
	}
}

// publishAll reads the dead letters and the spans, publishes the results, and waits until the results are processed.
func (r *run) publishAll(ctx context.Context, spans []kafka.Span) error {
	if err := r.readDeadLetters(ctx); err != nil {
		return err
	}
	if err := r.collectTable(ctx, spans); err != nil {
		return err
	}
	var read, total int64
	for _, span := range spans {
		total += max(0, span.To-span.From)
	}
	for record, err := range r.records(ctx, spans) {
		if err == nil {
			err = r.readRecord(ctx, record)
		}
		if err == nil {
			err = r.collection.err
		}
		if err != nil {
			return err
		}
		read++
		r.Progress("reading records: %d of at most %d", read, total)
	}
	if err := r.readRemainingDeadLetters(ctx); err != nil {
		return err
	}
	return r.replaceAll(ctx)
}

// reportKey returns a key that hashes to the partition. With any other key, a record that has only headers would look
// like the work of a producer with another partitioner.
func (r *run) reportKey(partition int32) []byte {
	for n := 0; ; n++ {
		if key := fmt.Appendf(nil, "%s/%d", records.HeaderReread, n); r.partitionOf(key) == partition {
			return key
		}
	}
}

// addHeader buffers a record without a value. The header h is a message to the processor of the partition.
func (r *run) addHeader(partition int32, h kafka.Header) {
	r.add(&sarama.ProducerMessage{Partition: partition, Key: sarama.ByteEncoder(r.reportKey(partition)), Headers: []kafka.Header{h}}, 0)
}

// settle tells the processors which rejected events and incidents the run has made up for, and waits until API
// responses reflect that.
func (r *run) settle(ctx context.Context) error {
	r.bookkeeping.addRejected(r.accounts.rows)
	s := r.accounts.settle()
	r.report.Settled, r.report.Left = s.settled, s.left
	r.report.Warnings = s.warnings
	s.reports[0].Activity = r.activities()
	for _, in := range r.scope.repaired {
		s.reports[in.Partition].Repairs = append(s.reports[in.Partition].Repairs, wholeRepair(&in))
	}
	for p := range s.reports {
		var headers []kafka.Header
		if row := r.rows[p]; row != nil {
			headers = append(r.bookkeeping.headers(int32(p), row.Sources), r.eventTimes(row.Sources)...)
		}
		if report := &s.reports[p]; len(report.Series)+len(report.Repairs)+len(report.Activity) > 0 {
			// The header names the run's profiles. If a profile has changed again just now, the processor sees the
			// mismatch, and keeps the warning profile_changed.
			if len(report.Repairs) > 0 {
				headers = append(headers, r.profileHeader)
			}
			headers = append(headers, reportHeader(report))
			r.report.settles = true
		}
		for _, h := range headers {
			r.addHeader(int32(p), h)
		}
		r.endAttributeNote(int32(p))
		r.endRulesNote(int32(p))
	}
	return r.drain(ctx)
}
