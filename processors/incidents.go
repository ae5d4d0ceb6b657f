package processors

import (
	"slices"
	"strings"
	"time"

	"deliverystat/codecs"
	"deliverystat/internal/domain/ledger"
	"deliverystat/processors/exactlyonce"
	"deliverystat/processors/kafka"
)

const (
	// maxIncidents bounds what one partition of the input keeps. The oldest is dropped first.
	maxIncidents = 128
	// clockTolerance is how far the clock of a replica may be behind those of the producers.
	clockTolerance = time.Minute
	// maxOutstandingAge bounds the days of rejected events, which every commit of the counts writes.
	maxOutstandingAge = 90 * 24 * time.Hour
)

// incidents are the known reasons why the counts of a partition may be wrong. They are committed
// with its checkpoint row and its tallies, so a response never reflects a position without them. They
// have no influence on rows or counts, which is why the wall clock may take part.
type incidents []codecs.Incident

func (all incidents) find(cause codecs.Cause, source string, partition int32) *codecs.Incident {
	for i := range all {
		if in := &all[i]; in.Cause == cause && in.Source == source && in.Partition == partition {
			return in
		}
	}
	return nil
}

// add records occurrences.
func (all *incidents) add(occurred ...codecs.Incident) {
	for _, in := range occurred {
		if in.Cause == codecs.CauseTopicReplaced { // what was skipped is lost with the former log, and no reset repairs it
			all.dropReset(in.Source, in.Partition)
		}
		switch known := all.find(in.Cause, in.Source, in.Partition); {
		case known == nil:
			*all = append((*all)[max(0, len(*all)+1-maxIncidents):], in)
		case in.Cause == codecs.CauseFutureEvent: // only the record that set the stream time is named
			*known = in
		case in.Cause == codecs.CauseRowsMissing: // it has no offsets
			known.Count, known.At = known.Count+in.Count, in.At
		default:
			known.From, known.To = min(known.From, in.From), max(known.To, in.To)
			known.Count = min(known.Count+in.Count, known.To-known.From) // a replay reports the same ones again
			known.At = max(known.At, in.At)
		}
	}
}

func (all *incidents) dropReset(source string, partition int32) {
	*all = slices.DeleteFunc(*all, func(in codecs.Incident) bool {
		return in.Cause == codecs.CauseOffsetReset && in.Source == source && in.Partition == partition
	})
}

// reread takes note that the offsets [from, to) of the input were consumed, which repairs a reset
// that had skipped them.
func (all incidents) reread(partition int32, from, to int64) {
	if in := all.find(codecs.CauseOffsetReset, "", partition); in != nil && from <= in.From && in.From < to {
		in.From = min(to, in.To)
		in.Count = min(in.Count, in.To-in.From)
	}
}

// checkpoint applies a checkpoint of a source. One that resumes consumption always arrives in the
// partition of the input that holds the incidents of its source partition.
func (all *incidents) checkpoint(c *codecs.Checkpoint) {
	switch in := all.find(codecs.CauseOffsetReset, c.Source, c.Partition); {
	case in == nil:
	case c.Resumed:
		in.Rewound = c.Next <= in.From && len(c.Incidents) == 0
	case in.Rewound && c.Next >= in.To:
		all.dropReset(c.Source, c.Partition)
	}
	all.add(c.Incidents...)
}

// expire drops the incidents that were repaired, or whose events are all before a time.
func (all *incidents) expire(before int64) {
	*all = slices.DeleteFunc(*all, func(in codecs.Incident) bool {
		return in.Cause == codecs.CauseOffsetReset && in.Count == 0 || in.At < before
	})
}

// retention returns for how much stream time a missed event can affect a count: its delivery is
// abandoned at the latest, and then leaves the closed window. 0 means forever.
func (s *Settings) retention() time.Duration {
	if s.AbandonAfter == 0 {
		return 0
	}
	return time.Duration(addDuration(int64(s.AbandonAfter), s.Lateness))
}

// expireWarnings drops the incidents and rejected events that cannot affect a count any more.
func (d *deliveryState) expireWarnings(now time.Time) {
	before, streamTime := int64(codecs.None), min(d.stream.Clock, now.UnixNano())
	if retention := d.settings.retention(); retention > 0 {
		before = addDuration(streamTime, -retention)
	}
	d.incidents.expire(before)
	d.accounts.book.Expire(ledger.Millis(max(before, addDuration(streamTime, -maxOutstandingAge))))
}

// clone returns a copy for an epoch, nil if there is no incident.
func (all incidents) clone() []codecs.Incident { return append([]codecs.Incident(nil), all...) }

// missed returns what a partition misses that was consumed up to the offset read and now begins at
// the start offset of its input. It sets the number of lost offsets of that input.
func missed(a *exactlyonce.Assignment, source string, read int64, now time.Time) []codecs.Incident {
	in := a.Inputs[0]
	var found []codecs.Incident
	add := func(cause codecs.Cause, from, to int64) {
		if from < to {
			found = append(found, codecs.Incident{
				Cause: cause, Source: source, Partition: a.Partition, From: from, To: to, Count: to - from, At: now.UnixNano(),
			})
		}
	}
	add(codecs.CauseRetention, read, in.LogStart)
	in.Lost = max(in.Lost, in.LogStart-read)
	if from := max(read, in.LogStart); from < in.Start {
		add(codecs.CauseOffsetReset, a.FirstRecord(in.Topic, from), in.Start)
	}
	return found
}

// replaced returns the incident of a log that is not the one that was consumed. Kafka keeps no
// trace of whether the former one had unread records.
func replaced(source string, partition int32, now time.Time) codecs.Incident {
	return codecs.Incident{Cause: codecs.CauseTopicReplaced, Source: source, Partition: partition, At: now.UnixNano()}
}

// recoverIncidents restores the incidents, and adds those that the start offset reveals.
func (d *deliveryState) recoverIncidents(checkpointRow *codecs.Progress, in *exactlyonce.Input) {
	now, partition := d.cfg.Now(), d.assignment.Partition
	d.began, d.futureFrom = in.Start, d.future(now)
	if checkpointRow == nil {
		if in.Committed >= 0 && in.LogStart > 0 {
			d.incidents.add(codecs.Incident{Cause: codecs.CauseTableRebuilt, Partition: partition, To: in.LogStart, At: now.UnixNano()})
		}
		return
	}
	d.incidents, d.sources, d.accounts.book = checkpointRow.Incidents, checkpointRow.Sources, checkpointRow.Rejected
	if missing := checkpointRow.Rows - d.rowCount(); missing > 0 {
		d.log.Error("the table has lost rows", "rows", missing)
		d.incidents.add(codecs.Incident{Cause: codecs.CauseRowsMissing, Partition: partition, Count: missing, At: now.UnixNano()})
	}
	if checkpointRow.TopicID != in.TopicID || in.Replaced || checkpointRow.Next > in.LogEnd {
		d.incidents.add(replaced("", partition, now))
	} else {
		d.incidents.add(missed(d.assignment, "", checkpointRow.Position, now)...)
	}

	// Releases that recorded no incidents have left these traces of them.
	if checkpointRow.Clock > d.futureFrom && d.incidents.find(codecs.CauseFutureEvent, "", partition) == nil {
		d.incidents.add(codecs.Incident{Cause: codecs.CauseFutureEvent, Partition: partition, At: checkpointRow.Clock})
	}
	d.adoptRecent(checkpointRow)
}

// future returns the stream time beyond which no correct clock can be.
func (d *deliveryState) future(now time.Time) int64 {
	return addDuration(now.Add(clockTolerance).UnixNano(), d.settings.MaxFuture)
}

// misplacement reports whether a record that was rejected for this reason is a valid event that
// only has the wrong key or partition.
func misplacement(reason codecs.Reason) bool {
	return reason == codecs.WrongPartition || reason == codecs.KeyMismatch
}

// unread reports whether an offset of the input is processed for the first time. position is from
// before it.
func (d *deliveryState) unread(r *kafka.Record, position int64) bool {
	if r.Offset >= position {
		return true
	}
	in := d.incidents.find(codecs.CauseOffsetReset, "", r.Partition)
	return in != nil && in.From <= r.Offset && r.Offset < in.To
}

// readCheckpoint applies the checkpoint of a source. first is false if it was read before.
func (d *deliveryState) readCheckpoint(c *codecs.Checkpoint, first bool) {
	// Records that the input itself has skipped or lost leave the same gap, and are reported already.
	gap := func(in codecs.Incident) bool {
		return in.Source == "" && (in.Cause == codecs.CauseOffsetReset || in.Cause == codecs.CauseRetention || in.Cause == codecs.CauseTopicReplaced)
	}
	if in, missing := d.sources.missingLink(c, d.cfg.Now); missing && first && !slices.ContainsFunc(d.incidents, gap) {
		d.incidents.add(in)
	}
	if first {
		d.accounts.book.Checkpoint(c)
	}
	d.sources.add(c)
	d.incidents.checkpoint(c)
}

// noteIncidents looks at a record that was just processed. clock and position are from before it.
func (d *deliveryState) noteIncidents(r *kafka.Record, reason codecs.Reason, clock, position int64) {
	if misplacement(reason) {
		cause := codecs.Cause(reason)
		known := d.incidents.find(cause, "", r.Partition)
		if counted := known != nil && r.Offset < position && known.From <= r.Offset && r.Offset < known.To; !counted {
			at := d.record.Timestamp
			if at == codecs.None {
				at = d.cfg.Now().UnixNano()
			}
			d.incidents.add(codecs.Incident{Cause: cause, Partition: r.Partition, From: r.Offset, To: r.Offset + 1, Count: 1, At: at})
		}
	}
	if d.stream.Clock > max(clock, d.futureFrom) {
		if d.futureFrom = d.future(d.cfg.Now()); d.stream.Clock > d.futureFrom {
			d.incidents.add(codecs.Incident{
				Cause: codecs.CauseFutureEvent, Partition: r.Partition, From: r.Offset, To: r.Offset + 1, Count: 1,
				At: d.stream.Clock, Delivery: strings.Clone(d.decoded.Event.DeliveryID),
			})
		}
	}
}
