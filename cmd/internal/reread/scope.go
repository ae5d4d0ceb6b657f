package reread

import (
	"slices"

	"deliverystat/codecs"
	"deliverystat/internal/table"
	"deliverystat/processors"
	"deliverystat/processors/kafka"
)

// scope is what a run has read again.
type scope struct {
	logs     map[topicPartition]*readLog
	whole    bool              // all records of all sources are read
	repaired []codecs.Incident // the changes of a profile that were recorded before the run, if it is whole
}

// changed reports whether the run ends the warning profile_changed.
func (s *scope) changed() bool { return len(s.repaired) > 0 }

// readLog is the records of one partition that have a new reading, which may be that they are no event.
type readLog struct {
	offsets    map[int64]uint64 // a bit for each, by offset / 64: compaction leaves gaps of any size
	invalid    map[place]bool   // events within those records
	replacedAt int64            // when the topic was last found recreated or truncated, in milliseconds
}

func (s *scope) log(at topicPartition) *readLog {
	if s.logs[at] == nil {
		s.logs[at] = &readLog{offsets: map[int64]uint64{}, invalid: map[place]bool{}}
	}
	return s.logs[at]
}

// add records that an event was read. One that is invalid now keeps its old reading.
func (s *scope) add(o origin, valid bool) {
	if l := s.log(o.topicPartition); valid {
		l.offsets[o.offset/64] |= 1 << (o.offset % 64)
	} else if o.index != wholeRecord {
		l.invalid[o.place] = true
	}
}

// addCheckpoint notes if a record of the input says that the offsets of a source have begun again.
func (s *scope) addCheckpoint(r *kafka.Record) {
	if value := table.Header(r, processors.HeaderSourceCheckpoint); value != nil && r.Value == nil {
		c, err := codecs.ReadCheckpoint(value)
		if err == nil && slices.ContainsFunc(c.Incidents, func(in codecs.Incident) bool { return in.Cause == codecs.CauseTopicReplaced }) {
			l := s.log(topicPartition{c.Source, c.Partition})
			l.replacedAt = max(l.replacedAt, r.Timestamp.UnixMilli())
		}
	}
}

// origin returns that of an old reading, or zero if its offset is one of a former topic.
func (s *scope) origin(old *tracedEvent) origin {
	if l := s.logs[old.origin.topicPartition]; l != nil && old.entry.timestamp < l.replacedAt {
		return origin{}
	}
	return old.origin
}

// supersedes reports whether the record of an old reading has a new one.
func (s *scope) supersedes(old *tracedEvent) bool {
	o := s.origin(old)
	l := s.logs[o.topicPartition]
	return l != nil && o.offset >= 0 && l.offsets[o.offset/64]>>(o.offset%64)&1 == 1 && !l.invalid[o.place]
}
