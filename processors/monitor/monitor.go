// Package monitor records why the counts of a partition of latest-delivery may be wrong: incidents, rejected events,
// and how far each source was consumed. It has no influence on rows or counts, which is why it is given the wall clock.
package monitor

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/counting/replacement"
	"deliverystat/health/feed"
	"deliverystat/health/ledger"
	"deliverystat/kafka"
	"deliverystat/kafka/exactlyonce"
	"deliverystat/model"
	"deliverystat/processors/records"
)

// clockTolerance is how far the wall clock of a replica may be behind those of the producers.
const clockTolerance = time.Minute

// Config is what a monitor observes.
type Config struct {
	Settings       *counting.Settings
	Stream         *counting.StreamTime // of the running partition
	Unknown        *Unknown             // of the running partition
	Table          Table                // likewise
	IgnoresDeletes map[string]bool      // by source, and "" for the input
	Decoder        *input.Decoder       // of the input
	Assignment     *exactlyonce.Assignment
	Sources        []string // as configured in this process
	SourcesHash    uint64
	Readings       replacement.Readings // of the table's input, and of the sources in this process
	Now            func() time.Time
	Processed      int64 // the first offset of the input that earlier assignments have not processed
}

// Monitor observes one partition during one assignment. Its state is committed with the checkpoint row and the
// tallies, so a response never has a position without its warnings.
type Monitor struct {
	cfg Config

	incidents   incidents
	deletes     deletes
	rejected    rejectedStatuses
	overruled   overruledStatuses
	accounts    accounts
	sources     SourceCheckpoints
	keyForms    model.KeyForms
	scheduled   string // as in model.CheckpointRow
	startOffset int64  // of this assignment
	futureFrom  int64  // no earlier stream time is in the future; saves reading the wall clock for each event
}

// Recover restores the monitor from a checkpoint row, which may be nil, and adds the incidents that the
// start of the assignment reveals. resumed means that the input is still the log that the row refers to.
func (m *Monitor) Recover(cfg Config, row *model.CheckpointRow, resumed bool, missingRows int64) {
	*m = Monitor{cfg: cfg}
	now, partition, in := m.cfg.Now(), m.cfg.Assignment.Partition, m.cfg.Assignment.Inputs[0]
	m.startOffset, m.futureFrom = in.Start, m.future(now)
	m.accounts.log = fmt.Sprint(in.TopicID, "/", partition)
	if row == nil {
		if in.Committed >= 0 && in.LogStart > 0 {
			m.incidents.add(model.Incident{Cause: model.CauseTableRebuilt, Partition: partition, To: in.LogStart, At: now.UnixNano()})
		}
		m.incidents.addLoss(m.cfg.Assignment)
		return
	}
	m.incidents, m.sources, m.accounts.book, m.scheduled = row.Incidents, row.Sources, row.Rejected, row.Scheduled
	m.deletes, m.rejected, m.keyForms = row.Deletes, row.RejectedStatuses, row.KeyForms
	m.overruled = slices.Clone(row.Overruled)
	m.incidents.addLoss(m.cfg.Assignment)
	if missingRows > 0 {
		m.incidents.add(model.Incident{Cause: model.CauseRowsMissing, Partition: partition, Count: missingRows, At: now.UnixNano()})
	}
	if resumed {
		m.incidents.add(Missed(m.cfg.Assignment, "", cfg.Processed, now)...)
	} else {
		m.incidents.add(Replaced("", partition, now))
	}

	// Releases that recorded no incidents have left these traces of them.
	if row.StreamTime > m.futureFrom && m.incidents.find(model.CauseFutureEvent, "", partition) == nil {
		m.incidents.add(model.Incident{Cause: model.CauseFutureEvent, Partition: partition, At: row.StreamTime})
	}
	m.adoptEstimates(row)
}

// Add records an incident that the partition has found itself.
func (m *Monitor) Add(in model.Incident) { m.incidents.add(in) }

// future returns the stream time beyond which no correct clock can be. A long --max-future admits the events of a
// wrong one, but they still expire other deliveries early.
func (m *Monitor) future(now time.Time) int64 {
	return counting.AddDuration(now.Add(clockTolerance).UnixNano(), min(m.cfg.Settings.MaxFuture, counting.FutureMargin))
}

// Observe inspects a record that was just processed; streamTime and processed, the first offset
// that was never processed, are from before it. It returns the ticket for the dead letter, if that needs one.
func (m *Monitor) Observe(r *kafka.Record, in *records.Decoded, v *counting.Verdict, change feed.Change, streamTime, processed int64) *ledger.Ticket {
	first := r.Offset >= processed || m.incidents.covers(model.CauseOffsetReset, r) // not processed before
	c := checkpointOf(r)
	if c != nil {
		m.readSourceCheckpoint(c, first)
	}
	if first && (c != nil || r.Value == nil || replacement.Is(r.Value)) {
		m.compareReadings(r)
		m.readDoubt(r)
		m.readReport(r)
	}
	ticket := m.account(r, in, v, change, first)
	if found, ok := in.Incident(r, "", m.cfg.Now); ok && first {
		m.incidents.add(found)
	}
	if cause := model.Cause(v.Reason); misplacement(v.Reason) && !records.IsReread(r) && (r.Offset >= processed || !m.incidents.covers(cause, r)) {
		at := in.Record.Timestamp
		if at == model.None {
			at = m.cfg.Now().UnixNano()
		}
		m.incidents.add(model.Incident{Cause: cause, Partition: r.Partition, From: r.Offset, To: r.Offset + 1, Count: 1, At: at})
	}
	if in.Decoded.Outcome == input.IsEvent && v.Reason == "" && v.Result != counting.Ignored {
		m.noteKeyForm(r, in)
	}
	if m.cfg.Stream.Time > max(streamTime, m.futureFrom) {
		if m.futureFrom = m.future(m.cfg.Now()); m.cfg.Stream.Time > m.futureFrom {
			m.incidents.add(model.Incident{
				Cause: model.CauseFutureEvent, Partition: r.Partition, From: r.Offset, To: r.Offset + 1, Count: 1,
				At: m.cfg.Stream.Time, Delivery: strings.Clone(in.Decoded.Event.DeliveryID),
			})
		}
	}
	return ticket
}

// ObserveObstacle records why a record that [Monitor.Observe] has just inspected was not forwarded.
func (m *Monitor) ObserveObstacle(r *kafka.Record, v *counting.Verdict, obstacle string) {
	if in := m.incidents.find(model.Cause(v.Reason), "", r.Partition); in != nil && misplacement(v.Reason) {
		in.Problem = obstacle
	}
}

// misplacement reports whether a record that was rejected for this reason is a valid event that
// only has the wrong key or partition.
func misplacement(reason model.Reason) bool {
	return reason == model.WrongPartition || reason == model.KeyMismatch
}

// readSourceCheckpoint applies a source checkpoint. first is false if it was read before.
func (m *Monitor) readSourceCheckpoint(c *model.SourceCheckpoint, first bool) {
	// Records that the input itself has skipped or lost leave the same gap, and are reported already.
	gap := func(in model.Incident) bool {
		return in.Source == "" && (in.Cause == model.CauseOffsetReset || in.Cause == model.CauseRetention || in.Cause == model.CauseTopicReplaced)
	}
	if first {
		if in, missing := m.sources.missingLink(c, m.cfg.Now); missing && !slices.ContainsFunc(m.incidents, gap) {
			m.incidents.add(in)
		}
		m.accounts.book.Checkpoint(c)
	}
	m.sources.add(c)
	m.incidents.checkpoint(c)
}

// Expire drops the incidents that reading up to the offset next has repaired, and the incidents and
// rejected events that can no longer affect a count.
func (m *Monitor) Expire(next int64, now time.Time) {
	m.incidents.reread(m.cfg.Assignment.Partition, m.startOffset, next)
	clock := min(m.cfg.Stream.Time, now.UnixNano()) // a stream time in the future does not end a warning early
	m.incidents.expire(func(in *model.Incident) int64 {
		// The input also has the events of all sources.
		return m.expiredBefore(clock, m.isScheduled(in.Source) || in.Source == "" && m.scheduled != "")
	}, m.cfg.Settings.RememberEndings)
	expired := m.expiredBefore(clock, m.scheduled != "")
	m.rejected = slices.DeleteFunc(m.rejected, func(r model.RejectedStatus) bool { return r.At < expired })
	m.expireKeyForms(expired)
	m.overruled.expire(expired, m.cfg.Settings.Lifecycle)
	m.accounts.book.Expire(func(s *model.Series) int64 {
		// A settlement for another partition must outlive what it settles.
		return max(ledger.Millis(m.expiredBefore(clock, m.isScheduled(s.Source) || s.Count == 0)), ledger.Millis(clock)-feed.MaxIncidentAge)
	})
}

// expiredBefore returns the time before which a missed event can no longer affect a count, or model.None. If it may have
// scheduled its delivery, that stays live until it starts.
func (m *Monitor) expiredBefore(clock int64, scheduled bool) int64 {
	retention := m.cfg.Settings.Retention()
	if retention == 0 {
		return model.None
	} else if scheduled {
		clock = counting.AddDuration(clock, -model.MaxStartAhead)
	}
	return counting.AddDuration(clock, -retention)
}

// NeedsRepeating reports whether an idle partition must keep sending tallies. During a rolling upgrade,
// an older count-per-status drops the fields that it does not know. One partition is enough to name the
// sources.
func (m *Monitor) NeedsRepeating() bool {
	return len(m.incidents)+len(m.accounts.book)+len(m.rejected) > 0 || m.cfg.Unknown.Any() || m.cfg.Assignment.Partition == 0 && len(m.cfg.Sources) > 0
}

// AddToTally copies the monitor's state to a tally.
func (m *Monitor) AddToTally(t *model.Tally) {
	t.Incidents, t.Rejected, t.Activity = m.incidents.clone(), m.accounts.book.Balances(), m.accounts.meter.Take()
	t.Sources, t.Consumed = strings.Join(m.cfg.Sources, ","), m.sources.consumed(m.cfg.Sources)
	t.SourcesHash, t.OtherHash, t.KeyForms = m.cfg.SourcesHash, m.accounts.otherHash, m.keyForms
	t.RejectedStatuses = append([]model.RejectedStatus(nil), m.rejected...)
	t.Overruled = append([]model.OverruledStatus(nil), m.overruled...)
	t.Unknown = m.cfg.Unknown.Names(m.cfg.Now(), m.cfg.Assignment.Partitions)
}

// AddToCheckpointRow copies the monitor's state to a checkpoint row.
func (m *Monitor) AddToCheckpointRow(row *model.CheckpointRow) {
	row.Incidents, row.Rejected, row.Sources = m.incidents.clone(), m.accounts.book.Clone(), m.sources.clone()
	row.Scheduled, row.Deletes, row.KeyForms = m.scheduled, incidents(m.deletes).clone(), m.keyForms
	row.RejectedStatuses = append([]model.RejectedStatus(nil), m.rejected...)
	row.Overruled = append([]model.OverruledStatus(nil), m.overruled...)
}
