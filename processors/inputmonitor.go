package processors

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"deliverystat/codecs"
	"deliverystat/internal/domain/counting"
	"deliverystat/internal/domain/ledger"
	"deliverystat/processors/exactlyonce"
	"deliverystat/processors/kafka"
)

const (
	// clockTolerance is how far the wall clock of a replica may be behind those of the producers.
	clockTolerance = time.Minute
	// maxOutstandingAge bounds the days of rejected events, which every commit of the counts writes.
	maxOutstandingAge = 90 * 24 * time.Hour
)

// inputMonitor records why the counts of one partition of latest-delivery may be wrong: incidents,
// rejected events, and how far each source was consumed. It is committed with the checkpoint row and the
// tallies, so a response never has a position without its warnings. It has no influence on rows or
// counts, which is why it may read the wall clock.
type inputMonitor struct {
	cfg        *LatestDeliveryConfig
	settings   *counting.Settings
	stream     *counting.StreamTime
	assignment *exactlyonce.Assignment

	incidents   incidents
	accounts    accounts
	sources     Checkpoints
	startOffset int64 // of this assignment
	futureFrom  int64 // no earlier stream time is in the future; saves reading the wall clock for each event
}

// recover restores the monitor from a checkpoint row, which may be nil, and adds the incidents that the
// start of the assignment reveals.
func (m *inputMonitor) recover(row *codecs.Progress, start inputStart, missingRows int64) {
	now, partition, in := m.cfg.Now(), m.assignment.Partition, m.assignment.Inputs[0]
	m.startOffset, m.futureFrom = start.offset, m.future(now)
	m.accounts.log = fmt.Sprint(in.TopicID, "/", partition)
	if row == nil {
		if in.Committed >= 0 && in.LogStart > 0 {
			m.incidents.add(codecs.Incident{Cause: codecs.CauseTableRebuilt, Partition: partition, To: in.LogStart, At: now.UnixNano()})
		}
		return
	}
	m.incidents, m.sources, m.accounts.book = row.Incidents, row.Sources, row.Rejected
	if missingRows > 0 {
		m.incidents.add(codecs.Incident{Cause: codecs.CauseRowsMissing, Partition: partition, Count: missingRows, At: now.UnixNano()})
	}
	if start.reason == startResumed {
		m.incidents.add(missed(m.assignment, "", row.Position, now)...)
	} else {
		m.incidents.add(replaced("", partition, now))
	}

	// Releases that recorded no incidents have left these traces of them.
	if row.Clock > m.futureFrom && m.incidents.find(codecs.CauseFutureEvent, "", partition) == nil {
		m.incidents.add(codecs.Incident{Cause: codecs.CauseFutureEvent, Partition: partition, At: row.Clock})
	}
	m.adoptEstimates(row)
}

// future returns the stream time beyond which no correct clock can be.
func (m *inputMonitor) future(now time.Time) int64 {
	return counting.AddDuration(now.Add(clockTolerance).UnixNano(), m.settings.MaxFuture)
}

// observe inspects a record that was just processed; streamTime and position are from before it.
// It returns the ticket for the dead letter, if that needs one.
func (m *inputMonitor) observe(r *kafka.Record, in *decodedRecord, v *counting.Verdict, streamTime, position int64) *ledger.Ticket {
	first := r.Offset >= position || m.incidents.covers(codecs.CauseOffsetReset, r) // not processed before
	c := checkpointOf(r)
	if c != nil {
		m.readSourceCheckpoint(c, first)
	}
	if first && (c != nil || r.Value == nil) {
		m.readReport(r)
	}
	ticket := m.account(r, in, v, first)
	if cause := codecs.Cause(v.Reason); misplacement(v.Reason) && !isReread(r) && (r.Offset >= position || !m.incidents.covers(cause, r)) {
		at := in.record.Timestamp
		if at == codecs.None {
			at = m.cfg.Now().UnixNano()
		}
		m.incidents.add(codecs.Incident{Cause: cause, Partition: r.Partition, From: r.Offset, To: r.Offset + 1, Count: 1, At: at})
	}
	if m.stream.Clock > max(streamTime, m.futureFrom) {
		if m.futureFrom = m.future(m.cfg.Now()); m.stream.Clock > m.futureFrom {
			m.incidents.add(codecs.Incident{
				Cause: codecs.CauseFutureEvent, Partition: r.Partition, From: r.Offset, To: r.Offset + 1, Count: 1,
				At: m.stream.Clock, Delivery: strings.Clone(in.decoded.Event.DeliveryID),
			})
		}
	}
	return ticket
}

// misplacement reports whether a record that was rejected for this reason is a valid event that
// only has the wrong key or partition.
func misplacement(reason codecs.Reason) bool {
	return reason == codecs.WrongPartition || reason == codecs.KeyMismatch
}

// readSourceCheckpoint applies a source checkpoint. first is false if it was read before.
func (m *inputMonitor) readSourceCheckpoint(c *codecs.Checkpoint, first bool) {
	// Records that the input itself has skipped or lost leave the same gap, and are reported already.
	gap := func(in codecs.Incident) bool {
		return in.Source == "" && (in.Cause == codecs.CauseOffsetReset || in.Cause == codecs.CauseRetention || in.Cause == codecs.CauseTopicReplaced)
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

// expire drops the incidents that reading up to the offset next has repaired, and the incidents and
// rejected events that can no longer affect a count.
func (m *inputMonitor) expire(next int64, now time.Time) {
	m.incidents.reread(m.assignment.Partition, m.startOffset, next)
	before := m.expiredBefore(now)
	m.incidents.expire(before, m.settings.RememberEndings)
	m.accounts.book.Expire(ledger.Millis(max(before, counting.AddDuration(min(m.stream.Clock, now.UnixNano()), -maxOutstandingAge))))
}

// expiredBefore returns the time before which a missed event can no longer affect a count, or codecs.None.
// A stream time in the future does not end a warning early.
func (m *inputMonitor) expiredBefore(now time.Time) int64 {
	if retention := m.settings.Retention(); retention > 0 {
		return counting.AddDuration(min(m.stream.Clock, now.UnixNano()), -retention)
	}
	return codecs.None
}

// needsRepeating reports whether an idle partition must keep sending tallies. During a rolling upgrade,
// an older count-per-status drops the fields that it does not know. One partition is enough to name the
// sources.
func (m *inputMonitor) needsRepeating() bool {
	return len(m.incidents) > 0 || len(m.accounts.book) > 0 || m.assignment.Partition == 0 && len(m.cfg.Sources) > 0
}

// addToTally copies the monitor's state to a tally.
func (m *inputMonitor) addToTally(t *codecs.Tally) {
	t.Incidents, t.Rejected, t.Activity = m.incidents.clone(), m.accounts.book.Balances(), m.accounts.meter.Take()
	t.Sources, t.Consumed = strings.Join(m.cfg.Sources, ","), m.sources.consumed(m.cfg.Sources)
	t.SourcesHash, t.OtherHash = m.cfg.SourcesHash, m.accounts.otherHash
}

// addToCheckpointRow copies the monitor's state to a checkpoint row.
func (m *inputMonitor) addToCheckpointRow(row *codecs.Progress) {
	row.Incidents, row.Rejected, row.Sources = m.incidents.clone(), m.accounts.book.Clone(), m.sources.clone()
}
