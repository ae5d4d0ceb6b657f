package reread

import (
	"math"
	"slices"

	"deliverystat/codecs/stored"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
	"deliverystat/processors/records"
)

// scope is what a run has read again. An old reading is the event that the table has counted for a record. A new
// reading is what the current profile makes of the same record.
type scope struct {
	logs       map[topicPartition]*readLog
	input      string
	allSources bool             // no source is left out
	whole      bool             // all records of all sources are read
	repaired   []model.Incident // the profile changes from before the run, if the run repairs them
}

// changed reports whether the run ends the warning profile_changed.
func (s *scope) changed() bool { return len(s.repaired) > 0 }

// readLog is what a run knows about the records of one partition.
type readLog struct {
	marks
	invalid    map[place]bool // the invalid events in records that have several events
	replacedAt int64          // when the topic was last found recreated or truncated, in milliseconds

	// cutAt is the timestamp up to which Kafka may have deleted records, in Unix nanoseconds. It is model.None if the log
	// is whole, and noRecord before the first record.
	cutAt int64

	from, end int64 // the offsets that the run wants, whether or not the topic has them
	// firstRecent is the first known offset of a recent record, and afterOld is 1 + the last known offset of an older
	// one. A record is recent if it is at most --abandon-after older than the run. Older records have no effect on the live counts.
	firstRecent, afterOld int64
}

func (s *scope) log(at topicPartition) *readLog {
	if s.logs[at] == nil {
		s.logs[at] = &readLog{marks: marks{}, invalid: map[place]bool{}, firstRecent: math.MaxInt64, cutAt: noRecord}
	}
	return s.logs[at]
}

const noRecord = math.MaxInt64

// noteCut must be called for each record that the run reads, in their order.
func (l *readLog) noteCut(r *kafka.Record) {
	switch {
	case r.Offset == 0:
		l.cutAt = model.None
	case l.cutAt == noRecord:
		l.cutAt = r.Timestamp.UnixNano()
	}
}

// cutAt returns the timestamp up to which Kafka may have deleted records of the deliveries in a partition. The input
// stands in for each source but those whose old readings are outdated.
func (s *scope) cutAt(partition int32, outdated []string) int64 {
	latest := s.log(topicPartition{s.input, partition}).cutAt
	for at, l := range s.logs {
		if at.topic != s.input && l.cutAt != noRecord && slices.Contains(outdated, at.topic) {
			latest = max(latest, l.cutAt)
		}
	}
	return latest
}

// date records whether the record at an offset is recent.
func (l *readLog) date(offset int64, recent bool) {
	if recent {
		l.firstRecent = min(l.firstRecent, offset)
	} else {
		l.afterOld = max(l.afterOld, offset+1)
	}
}

// firstRelevant returns the first offset whose record may belong to a live delivery.
func (l *readLog) firstRelevant() int64 { return max(l.from, min(l.afterOld, l.firstRecent)) }

// add records that an event was read. An event that is invalid under the current profile keeps its old reading.
func (s *scope) add(o origin, valid bool) {
	if l := s.log(o.topicPartition); valid {
		l.set(o.offset, isReadAgain)
	} else if o.index != wholeRecord {
		l.invalid[o.place] = true
	}
}

// addCheckpoint notes if a record of the input says that the offsets of a source have begun again.
func (s *scope) addCheckpoint(r *kafka.Record) {
	if value := table.Header(r, records.HeaderSourceCheckpoint); value != nil && r.Value == nil {
		c, err := stored.ReadSourceCheckpoint(value)
		if err == nil && slices.ContainsFunc(c.Incidents, func(in model.Incident) bool { return in.Cause == model.CauseTopicReplaced }) {
			l := s.log(topicPartition{c.Source, c.Partition})
			l.replacedAt = max(l.replacedAt, r.Timestamp.UnixMilli())
		}
	}
}

// origin returns the origin of an old reading. The result is zero if the topic has been recreated or truncated since,
// because the offset may then belong to another record.
func (s *scope) origin(old *tracedEvent) origin {
	if l := s.logs[old.origin.topicPartition]; l != nil && old.entry.timestamp < l.replacedAt {
		return origin{}
	}
	return old.origin
}

// supersedes reports whether this run has a new reading for the record from which old was read.
func (s *scope) supersedes(old *tracedEvent) bool {
	o := s.origin(old)
	l := s.logs[o.topicPartition]
	return l != nil && l.has(o.offset, isReadAgain) && !l.invalid[o.place]
}

// leavesOut reports whether the record of an old reading is from before --since.
func (s *scope) leavesOut(old *tracedEvent) bool {
	o := s.origin(old)
	l := s.logs[o.topicPartition]
	if s.whole || l == nil {
		return false
	}
	return o.offset < l.from || l.has(o.offset, isLeftOut)
}

// ignores reports whether the new profile ignores the record of an old reading.
func (s *scope) ignores(old *tracedEvent) bool {
	o := s.origin(old)
	l := s.logs[o.topicPartition]
	return l != nil && l.has(o.offset, isIgnored) && !l.has(o.offset, hasEvent)
}
