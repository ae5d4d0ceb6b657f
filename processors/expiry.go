package processors

import (
	"math"

	"deliverystat/codecs"
)

// StreamTime is how far time has advanced in one partition. It depends only on the records
// that were read from the partition, never on the wall clock, so replays and replicas agree.
type StreamTime struct {
	Clock       int64 // stream time: the latest event time of all valid events; codecs.None before the first
	Horizon     int64 // eviction watermark: the latest order time in evicted rows; codecs.None if there are none
	FirstRecord int64 // the timestamp of the first record; codecs.None before it
	LastRecord  int64 // the latest timestamp of all records; codecs.None before the first
}

// NewStreamTime returns the stream time before the first record.
func NewStreamTime() StreamTime {
	return StreamTime{codecs.None, codecs.None, codecs.None, codecs.None}
}

// StreamTimeOf returns the stream time that a checkpoint row has recorded.
func StreamTimeOf(p *codecs.Progress) StreamTime {
	return StreamTime{p.Clock, p.Horizon, p.FirstRecord, p.LastRecord}
}

// record advances the record times by a record with timestamp t.
func (at *StreamTime) record(t int64) {
	if at.FirstRecord == codecs.None {
		at.FirstRecord = t
	}
	at.LastRecord = max(at.LastRecord, t)
}

// CanForget reports whether closed rows may be evicted yet. The timestamps of the records
// must span more than the allowed lateness. Before that the input may still be an initial
// snapshot, whose events come in random order and only look late.
func (s *Settings) CanForget(at StreamTime) bool {
	return at.FirstRecord != codecs.None && at.LastRecord >= addDuration(at.FirstRecord, s.Lateness)
}

// RowState is the state of a delivery at a given stream time.
type RowState struct {
	Status    codecs.Status // may be ABANDONED, which no event says
	Closed    bool
	ClosedAt  int64 // codecs.None while live
	Due       int64 // the state changes when stream time passes this time; math.MaxInt64 if never
	Forgotten bool  // evicted: the delivery is unknown again, even if its tombstone is not written yet
}

// RowState derives the state of a delivery from its row and the stream time of its partition.
func (s *Settings) RowState(row *codecs.Row, at StreamTime) RowState {
	if s.Lifecycle.Terminal(row.Winner.Status) {
		return s.closedState(row.Winner.Status, row.Winner.OccurredAt, maxEventTime(row), at)
	}
	if s.AbandonAfter == 0 {
		return RowState{Status: row.Winner.Status, ClosedAt: codecs.None, Due: math.MaxInt64}
	}
	end := addDuration(maxEventTime(row), s.AbandonAfter)
	if end < at.Clock {
		return s.closedState(s.Lifecycle.Abandoned(), end, end, at)
	}
	return RowState{Status: row.Winner.Status, ClosedAt: codecs.None, Due: end}
}

// closedState returns the state of a row that was closed at closedAt and whose latest event
// time is last. In sequence mode last can be after closedAt. The row is kept until last is
// past the allowed lateness, because evicting it makes all events up to then late.
func (s *Settings) closedState(status codecs.Status, closedAt, last int64, at StreamTime) RowState {
	due := addDuration(last, s.Lateness)
	return RowState{
		Status:    status,
		Closed:    true,
		ClosedAt:  closedAt,
		Due:       due,
		Forgotten: due < at.Clock && s.CanForget(at),
	}
}
