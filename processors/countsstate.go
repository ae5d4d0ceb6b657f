package processors

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/lovoo/goka"

	"deliverystat/codecs"
	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/counting/closings"
	"deliverystat/health/feed"
	"deliverystat/health/ledger"
	"deliverystat/kafka"
	"deliverystat/kafka/exactlyonce"
	"deliverystat/model"
)

// CountPerStatusConfig configures the second stage of one process.
type CountPerStatusConfig struct {
	// Runtime configures the Kafka side; Graph, Callbacks and NewState are set by
	// NewCountPerStatus.
	Runtime         exactlyonce.Config
	Topics          model.Topics
	InputPartitions int32 // partitions of the input of the first stage
	// Settings say when a warning about shifted event times expires; default DefaultSettings.
	Settings *counting.Settings
	// RejectedThreshold is the percentage of a topic's events in an hour or a day whose rejection
	// raises the warning events_refused; default 1.
	RejectedThreshold float64
	Now               func() time.Time // for warnings; default time.Now
}

func (c *CountPerStatusConfig) complete() error {
	if c.InputPartitions <= 0 {
		return errors.New("count-per-status: InputPartitions is required")
	}
	c.Runtime.Logger = cmp.Or(c.Runtime.Logger, slog.New(slog.DiscardHandler))
	if c.Settings == nil {
		c.Settings = counting.DefaultSettings()
	}
	c.RejectedThreshold = cmp.Or(c.RejectedThreshold, ledger.DefaultThreshold)
	if c.Now == nil {
		c.Now = time.Now //nolint:forbidigo // for warnings, not for counts
	}
	return nil
}

// NewCountPerStatus returns the second stage, which runs the callbacks of countperstatus.go in transactions.
func NewCountPerStatus(cfg CountPerStatusConfig) (*exactlyonce.Runtime, error) {
	if err := cfg.complete(); err != nil {
		return nil, err
	}
	cfg.Runtime.Graph = CountPerStatusGraph(&cfg.Topics)
	cfg.Runtime.Callbacks = map[string]exactlyonce.Callback{cfg.Topics.Tallies: exactlyonce.CallbackOf((*countsState).consume)}
	// There are few tallies, and their delay makes every response older.
	if rows := cfg.Runtime.CommitInterval; rows > 0 {
		cfg.Runtime.CommitInterval = max(rows/4, time.Millisecond)
	}
	cfg.Runtime.SmallCommitInterval = 0 // the events of a tally have waited in an earlier stage
	cfg.Runtime.InputWriters = []string{cfg.Topics.DeliveryGroup}
	cfg.Runtime.NewState = func(int32) exactlyonce.State { return newCountsState(&cfg) }
	return exactlyonce.New(cfg.Runtime)
}

// countsState is the one partition of the second stage during one assignment.
type countsState struct {
	*contributions
	cfg            *CountPerStatusConfig
	log            *slog.Logger
	topicID        string // of the tally topic
	next           int64  // next offset to consume
	partialTallies partialTallies
	monitor        *ledger.Monitor
	dirty          bool // there are changes to write
}

func newCountsState(cfg *CountPerStatusConfig) *countsState {
	return &countsState{
		contributions:  newContributions(cfg.InputPartitions),
		cfg:            cfg,
		partialTallies: partialTallies{},
		monitor:        ledger.NewMonitor(cfg.RejectedThreshold, cfg.Settings.Retention()),
		log:            cfg.Runtime.Logger.With("group", cfg.Topics.CountsGroup),
		dirty:          true, // readers need a checkpoint row, so the first epoch writes one
	}
}

// consume processes one tally record. A tally is applied when its last part has come.
func (c *countsState) consume(r *kafka.Record) error {
	c.ctx.record, c.next = r, r.Offset+1
	c.dirty = true
	t, err := stored.ReadTally(r.Value)
	if err == nil && (t.Partition < 0 || t.Partition >= c.cfg.InputPartitions) {
		err = fmt.Errorf("partition %d is out of range for an input with %d partitions", t.Partition, c.cfg.InputPartitions)
	}
	if err != nil {
		c.log.Error("skipped invalid tally; the counts of its partition are unknown until its next full tally", "offset", r.Offset, "key", string(r.Key), "err", err)
		c.markIncompleteByKey(string(r.Key))
		return nil
	}
	complete, lost := c.partialTallies.add(t, r.Offset)
	if lost {
		c.log.Error("parts of a tally are missing; the counts of its partition are unknown until its next full tally", "offset", r.Offset, "key", string(r.Key))
		c.markIncomplete(t.Partition)
	}
	if complete != nil && !c.outdated(complete) {
		c.monitor.Add(complete)
		if drift := c.apply(complete, c.cfg.Now()); len(drift) > 0 {
			c.log.Error("corrected counts that differed from the partition's tally", "source_partition", t.Partition,
				"position", t.Position, "correct_minus_wrong", drift)
		}
	}
	return nil
}

// Skip implements exactlyonce.State.
func (c *countsState) Skip(_ string, next int64) {
	c.next = next
	c.dirty = true
}

// markIncompleteByKey marks the partition in a record key as incomplete, or all partitions if the key has
// none.
func (c *countsState) markIncompleteByKey(key string) {
	p, err := strconv.ParseInt(key, 10, 32)
	if err != nil || p < 0 || p >= int64(c.cfg.InputPartitions) {
		c.markAllIncomplete()
		return
	}
	c.markIncomplete(int32(p))
}

// Cut implements exactlyonce.State.
func (c *countsState) Cut() exactlyonce.Epoch {
	silent := c.monitor.ConfirmSilences(c.cfg.Now())
	if !c.dirty && !silent {
		return nil
	}
	ep := countsEpoch{rows: c.changed, checkpointRow: model.CountsCheckpointRow{
		TopicID: c.topicID,
		// Parts of an unfinished tally are read again after a restart.
		Next:       c.partialTallies.first(c.next),
		Partitions: slices.Clone(c.partitions),
		Rows:       c.rows.total(),
	}}
	// The row exists once a partition has sent a full tally.
	if counts, exists := c.rows.get(totalRow, closings.Marker); (c.monitor.PastsDue() || c.changed[feed.PastKey()] != nil) && exists {
		delete(ep.rows, feed.PastKey())
		ep.pastRow = c.monitor.AppendPasts(stored.AppendCounts(nil, counts))
	}
	c.monitor.Checkpoint(&ep.checkpointRow, c.cfg.Now())
	c.changed, c.dirty = map[string][]model.StatusCount{}, false
	for key, counts := range ep.rows {
		if negative(counts) {
			c.log.Error("negative count", "row", key)
		}
	}
	return ep
}

// Committed implements exactlyonce.State.
func (c *countsState) Committed() {}

// countsEpoch writes an epoch of count-per-status.
type countsEpoch struct {
	rows          map[string][]model.StatusCount // nil is a tombstone
	pastRow       []byte                         // nil if it is not written
	checkpointRow model.CountsCheckpointRow
}

// Write implements exactlyonce.Epoch. The checkpoint row is the last row.
func (ep countsEpoch) Write(w *exactlyonce.Writer) error {
	for _, key := range slices.Sorted(maps.Keys(ep.rows)) {
		if counts := ep.rows[key]; counts != nil {
			w.Row(key, stored.AppendCounts(nil, counts))
		} else {
			w.Row(key, nil)
		}
	}
	if ep.pastRow != nil {
		w.Row(feed.PastKey(), ep.pastRow)
	}
	w.Row(model.CheckpointRowKey, stored.AppendCountsCheckpointRow(nil, &ep.checkpointRow))
	return nil
}

// Recover implements exactlyonce.State.
func (c *countsState) Recover(a *exactlyonce.Assignment) error {
	c.ctx.group, c.ctx.assignment, c.ctx.record = goka.Group(c.cfg.Topics.CountsGroup), a, &kafka.Record{}
	var checkpointRow *model.CountsCheckpointRow
	var pasts []model.TopicLedger
	_, rows, failed := a.Rows()
	known := false
	for key, value := range rows {
		if key == model.CheckpointRowKey {
			var err error
			if checkpointRow, err = stored.ReadCountsCheckpointRow(value); err != nil {
				return fmt.Errorf("decoding the checkpoint row: %w", err)
			}
			continue
		}
		known = true
		err := c.recoverRow(key, value)
		if key == feed.PastKey() && err == nil {
			pasts, err = stored.ReadPasts(value)
		}
		if err != nil {
			return err
		}
	}
	if err := failed(); err != nil {
		return fmt.Errorf("reading the table: %w", err)
	}
	if known && checkpointRow == nil {
		return exactlyonce.Permanent(errNoCheckpointRow)
	}
	if checkpointRow != nil {
		feed.Attach(checkpointRow, pasts)
		c.monitor.Restore(checkpointRow)
		for _, p := range checkpointRow.Partitions {
			if p.Partition < c.cfg.InputPartitions {
				c.partitions[p.Partition] = p
			}
		}
		if missing := checkpointRow.Rows - c.rows.total(); missing > 0 {
			c.log.Error("the table has lost rows; waiting for a full tally of every partition", "rows", missing)
			c.markAllIncomplete()
		}
	}
	if wrong := c.recount(); len(wrong) > 0 {
		c.log.Error("corrected totals that differed from the sum of the partition counts", "scopes", wrong)
	}
	c.start(checkpointRow, a.Inputs[0])
	return nil
}

func (c *countsState) recoverRow(key string, value []byte) error {
	p, scope, total, ok := codecs.ParseCountsKey(key)
	if !ok || !total && p >= c.cfg.InputPartitions {
		return exactlyonce.Permanent(fmt.Errorf("unexpected row %q in the count-per-status table for %d input partitions", key, c.cfg.InputPartitions))
	}
	counts, err := stored.ReadCounts(value)
	if err != nil {
		return fmt.Errorf("decoding row %q: %w", key, err)
	}
	if total {
		p = totalRow
	}
	c.rows.set(p, scope, normalCounts(counts), true)
	return nil
}

// start makes reading begin. If tallies may be missing, the counts of all partitions are incomplete until
// their next full tallies, which contain everything that was lost.
func (c *countsState) start(row *model.CountsCheckpointRow, in *exactlyonce.Input) {
	offset, reason := chooseTallyStart(row, *in)
	c.topicID, c.next, in.Start, in.Lost = in.TopicID, offset, offset, 0
	switch reason {
	case startTopicRecreated:
		c.log.Warn("tally topic was recreated; waiting for a full tally of every partition")
		c.markAllIncomplete()
	case startLogReplaced:
		c.log.Warn("tallies were deleted before they were read; waiting for a full tally of every partition",
			"table_offset", row.Next, "log_start", in.LogStart, "log_end", in.LogEnd)
		c.markAllIncomplete()
	case startResumed, startTableEmpty:
	}
}
