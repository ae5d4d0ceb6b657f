package processors

import (
	"errors"
	"fmt"
	"log/slog"
	"math"
	"strings"
	"time"
	"unsafe"

	"deliverystat/codecs"
	"deliverystat/processors/exactlyonce"
	"deliverystat/processors/kafka"
)

// LatestDeliveryConfig configures the first stage of one process.
type LatestDeliveryConfig struct {
	// Runtime configures the Kafka side; Graph, Callbacks and NewState are set by
	// NewLatestDelivery.
	Runtime exactlyonce.Config
	Topics  Topics
	// Settings and Decoder are used under the rules that the table was begun with. The rules
	// of Settings apply to partitions without any rows.
	Settings *Settings
	Decoder  *codecs.Decoder
	Metrics  *Metrics // default: counted and not exported
	Sources  []string // topics that [NewNormalize] republishes to the input, if any
	// SourcesHash identifies Sources and their profiles, so that processors that differ in them are
	// noticed. 0 is not compared.
	SourcesHash uint64

	// AcceptNewMeaning allows tables that were written with other settings, and moves
	// them to the rules of Settings if those are newer. All other processors must have been
	// stopped.
	AcceptNewMeaning bool

	AuditEvery        time.Duration    // how often the rows of each partition are recounted; 0 is never
	FullTallyEvery    time.Duration    // default 6h: a quarter of the retention of the tallies
	DeletesPerEpoch   int              // at most so many deletes of evicted rows per partition; default 5,000
	SummariesPerEpoch int              // at most so many summaries of abandoned deliveries per partition; each may read a row; default 500
	CachedRows        int              // rows of live deliveries kept in memory by a process that owns every partition; default 400,000, which is about 100 MB
	Now               func() time.Time // for audits, repeated tallies and metrics; default time.Now

	outlines []codecs.Setting
	drifts   *drifts // shared by all partitions of the process
}

func (c *LatestDeliveryConfig) complete() error {
	var errs []error
	if c.Settings == nil {
		errs = append(errs, errors.New("latest-delivery: Settings are required"))
	}
	if c.Decoder == nil {
		errs = append(errs, errors.New("latest-delivery: Decoder is required"))
	}
	if len(errs) > 0 {
		return errors.Join(errs...)
	}
	if c.Runtime.Logger == nil {
		c.Runtime.Logger = slog.New(slog.DiscardHandler)
	}
	if c.Metrics == nil {
		c.Metrics = NewMetrics(nil, c.Settings.Lifecycle)
	}
	if c.FullTallyEvery == 0 {
		c.FullTallyEvery = 6 * time.Hour
	}
	if c.DeletesPerEpoch == 0 {
		c.DeletesPerEpoch = 5_000
	}
	if c.SummariesPerEpoch == 0 {
		c.SummariesPerEpoch = 500
	}
	if c.CachedRows == 0 {
		c.CachedRows = 400_000
	}
	if c.Now == nil {
		c.Now = time.Now //nolint:forbidigo // for repeated tallies and for metrics, not for decisions
	}
	c.outlines = outlines(c.Settings.Lifecycle, c.Decoder)
	if c.drifts == nil {
		c.drifts = newDrifts()
	}
	return nil
}

// NewLatestDelivery returns the first stage. It turns events into one row per delivery and
// one tally per epoch and partition. Its Run returns a *SettingsError if the table was
// written with other settings.
func NewLatestDelivery(cfg LatestDeliveryConfig) (*exactlyonce.Runtime, error) {
	if err := cfg.complete(); err != nil {
		return nil, err
	}
	cfg.Runtime.Graph = cfg.Topics.LatestDelivery()
	cfg.Runtime.Callbacks = map[string]exactlyonce.Callback{cfg.Topics.Events: exactlyonce.CallbackOf((*deliveryState).consume)}
	for _, source := range cfg.Sources {
		cfg.Runtime.InputWriters = append(cfg.Runtime.InputWriters, cfg.Topics.NormalizeGroup(source))
	}
	cfg.Runtime.PartitionsAdded = func(was, is int) error { return &PartitionsError{cfg.Topics.Events, was, is} }
	cfg.Runtime.NewState = func(int32) exactlyonce.State { return newDeliveryState(&cfg) }
	return exactlyonce.New(cfg.Runtime)
}

// deliveryState is one partition of the first stage during one assignment.
type deliveryState struct {
	*partition
	cfg        *LatestDeliveryConfig
	decoder    *codecs.Decoder // under the rules of the table
	log        *slog.Logger
	assignment *exactlyonce.Assignment
	topicID    string
	described  []codecs.Setting // for the checkpoint row
	next       int64            // next offset to consume
	position   int64            // the greatest next that the table of topicID ever had

	fullTallyDue       bool      // the next tally must contain all counts
	lastFullTally      time.Time // when the last full tally was made
	lastTally          time.Time
	resendAllAt        int64 // if the table was lost: the position at which all counts must be sent again; else 0
	writeAllTombstones bool  // the next epoch must contain all pending deletes
	budget             int   // bytes that an epoch may write; 0 is no limit
	audit              selfAudit
	headers            []*kafka.Header // of the current record
	record             codecs.Record
	decoded            codecs.Decoded
	zoneless           bool // see codecs.Record
	fetched            byte // makes Prefetch read what it looks at

	accounts   accounts
	incidents  incidents
	sources    Checkpoints
	began      int64 // the start offset of this assignment
	futureFrom int64 // no earlier stream time is in the future; saves reading the clock for each event
}

func newDeliveryState(cfg *LatestDeliveryConfig) *deliveryState {
	d := &deliveryState{
		cfg:          cfg,
		log:          cfg.Runtime.Logger.With("group", cfg.Topics.DeliveryGroup),
		fullTallyDue: true,
	}
	d.record.Topic, d.record.Zoneless = cfg.Topics.Events, &d.zoneless
	d.record.Headers = func() []codecs.Header { return decodedHeaders(d.headers) }
	return d
}

// consume processes one record of the input.
func (d *deliveryState) consume(r *kafka.Record) error {
	clock, position := d.stream.Clock, d.position
	d.next = r.Offset + 1
	d.position = max(d.position, d.next)
	d.running.consumed = true

	d.ctx.record, d.headers, d.zoneless = r, r.Headers, false
	d.record.Key = unsafe.String(unsafe.SliceData(r.Key), len(r.Key)) //nolint:gosec // valid as long as r, which does not change
	d.record.Value, d.record.Timestamp = r.Value, unixNano(r.Timestamp)
	d.decoder.Decode(&d.record, &d.decoded)
	verdict, err := d.process(&d.record, &d.decoded, d.settings.Misplaced(r.Key, r.Partition, d.assignment.Partitions))
	if err != nil {
		return err
	}
	d.running.stats.repairs.count(&d.decoded, verdict)
	first := d.unread(r, position)
	c := checkpointOf(r)
	if c != nil {
		d.readCheckpoint(c, first)
	}
	if first && (c != nil || r.Value == nil) {
		d.readReport(r)
	}
	ticket := d.account(r, verdict, first)
	d.noteIncidents(r, verdict.Reason, clock, position)
	if verdict.Reason != "" {
		d.running.deadLetters = append(d.running.deadLetters, deadLetterOf(r, verdict, ticket))
	}
	return nil
}

// Coalesced implements exactlyonce.Coalescer.
func (d *deliveryState) Coalesced() (n int) {
	n, d.coalesced = d.coalesced, 0
	return n
}

// SetBudget implements exactlyonce.Budgeted.
func (d *deliveryState) SetBudget(bytes int) { d.budget = bytes }

// Skip implements exactlyonce.State. The new position is written to the checkpoint row and to a
// tally.
func (d *deliveryState) Skip(_ string, next int64) {
	d.next = next
	d.position = max(d.position, next)
	d.running.consumed = true
}

// decodedHeaders converts the headers of a record for the decoder.
func decodedHeaders(all []*kafka.Header) []codecs.Header {
	headers := make([]codecs.Header, len(all))
	for i, h := range all {
		headers[i] = codecs.Header{Key: string(h.Key), Value: h.Value}
	}
	return headers
}

// committedRow reads a row of the table.
func (d *deliveryState) committedRow(key string) ([]byte, error) {
	value, err := d.assignment.Get(key)
	if err != nil {
		return nil, fmt.Errorf("reading a row of partition %d: %w", d.assignment.Partition, err)
	}
	if value == nil {
		return nil, fmt.Errorf("reading a row of partition %d: the row is in the index but not in the table", d.assignment.Partition)
	}
	return value, nil
}

// Cut implements exactlyonce.State.
func (d *deliveryState) Cut() exactlyonce.Epoch {
	now := d.cfg.Now()
	found, err := d.audit.found()
	if err != nil {
		return failedEpoch{err}
	}
	if d.resendAllAt > 0 && d.position >= d.resendAllAt {
		// The second stage has ignored the tallies up to here, because it had counts of a
		// later position. Those may include events that the input does not have any more.
		d.fullTallyDue, d.resendAllAt = true, 0
	}
	full := d.fullTallyDue || now.Sub(d.lastFullTally) >= d.cfg.FullTallyEvery
	// During a rolling upgrade, an older second stage drops what it does not know of a tally. One
	// partition is enough to name the sources.
	repeat := len(d.incidents) > 0 || len(d.accounts.book) > 0 || d.assignment.Partition == 0 && len(d.cfg.Sources) > 0
	repeat = repeat && now.Sub(d.lastTally) >= repeatTallyEvery
	newCounts := d.accounts.expireOtherHash(now) || full || repeat || d.running.consumed || found != nil
	check := !full && d.audit.begins(now)
	if !newCounts && !check && d.deferred.next() == nil {
		return nil
	}
	tombstones, summaries := d.cfg.DeletesPerEpoch, d.cfg.SummariesPerEpoch
	if d.budget > 0 {
		const tombstoneBytes, summaryBytes = 64, 2 << 10 // about twice their size, which leaves room for events
		tombstones, summaries = min(tombstones, 1+d.budget/tombstoneBytes), min(summaries, 1+d.budget/summaryBytes)
	}
	if d.writeAllTombstones {
		tombstones, summaries, d.writeAllTombstones = math.MaxInt, math.MaxInt, false
	}
	d.ctx.record = &kafka.Record{} // the runtime reuses the memory of the last one
	ep, err := d.endEpoch(tombstones, summaries)
	if err != nil {
		return failedEpoch{err}
	}
	if newCounts {
		d.incidents.reread(d.assignment.Partition, d.began, d.next)
		d.expireWarnings(now)
	}
	ep.checkpointRow = d.checkpointRow()
	if newCounts {
		ep.tally, d.lastTally = d.newTally(full), now
		if found != nil {
			ep.tally.Audited, ep.tally.Drift = found.At, found.Rows
		}
	}
	if check { // comes after the changes of this epoch, so it must not change any count
		ep.check = d.newTally(true)
		ep.check.Check = true
		d.audit.counted = ep.check.Scopes
	}
	if full || check {
		d.fullTallyDue, d.lastFullTally = false, now
	}
	return deliveryEpoch{ep, d.settings, &d.cfg.Topics}
}

// repeatTallyEvery is how often an idle partition repeats its incidents, balances and sources.
const repeatTallyEvery = time.Minute

// newTally returns a tally of the current state: of all counts if full, else of those that
// have changed.
func (d *deliveryState) newTally(full bool) *codecs.Tally {
	return &codecs.Tally{
		Partition:    d.assignment.Partition,
		TopicID:      d.topicID,
		Full:         full,
		Position:     d.position,
		Clock:        d.stream.Clock,
		Horizon:      d.stream.Horizon,
		SettingsHash: d.settings.Hash(),
		Scopes:       d.tally.flush(full),
		Incidents:    d.incidents.clone(),
		Sources:      strings.Join(d.cfg.Sources, ","),
		SourcesHash:  d.cfg.SourcesHash,
		OtherHash:    d.accounts.otherHash,
		Rejected:     d.accounts.book.Balances(),
		Consumed:     d.sources.consumed(d.cfg.Sources),
		Activity:     d.accounts.meter.Take(),
		Audited:      codecs.None,
	}
}

// progress returns the checkpoint row of the current state.
func (d *deliveryState) checkpointRow() *codecs.Progress {
	return &codecs.Progress{
		TopicID:     d.topicID,
		Next:        d.next,
		Position:    d.position,
		Clock:       d.stream.Clock,
		Horizon:     d.stream.Horizon,
		FirstRecord: d.stream.FirstRecord,
		LastRecord:  d.stream.LastRecord,
		Described:   d.described,
		Partitions:  d.assignment.Partitions,
		Settings:    d.settings.Values(),
		Rejected:    d.accounts.book.Clone(),
		Rows:        d.rowCount(),
		Incidents:   d.incidents.clone(),
		Sources:     d.sources.clone(),
	}
}

// Committed implements exactlyonce.State.
func (d *deliveryState) Committed() {
	if d.committing == nil {
		return
	}
	d.cfg.Metrics.add(&d.committing.stats, d.cfg.Now())
	d.cfg.Metrics.balances.Store(d.assignment.Partition, d.committing.checkpointRow.Rejected)
	d.committed()
	d.audit.committed(d.assignment)
}

// unixNano converts the timestamp of a record to Unix nanoseconds. It returns codecs.None if
// there is no timestamp, and does not overflow, whatever a producer wrote.
func unixNano(t time.Time) int64 {
	const maxMillis = math.MaxInt64 / int64(time.Millisecond)
	switch ms := t.UnixMilli(); {
	case t.IsZero() || ms < 0:
		return codecs.None
	case ms > maxMillis:
		return math.MaxInt64
	default:
		return t.UnixNano()
	}
}
