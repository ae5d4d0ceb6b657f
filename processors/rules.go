package processors

import (
	"bytes"

	"deliverystat/codecs"
	"deliverystat/internal/counting"
)

// The released names of the counting rules. Package counting has their code and their full documentation.

// Result is the outcome of processing a record.
type Result uint8

// The results. Settings.Apply returns the first four.
const (
	Applied   = Result(counting.Applied)   // the event is now the latest of its delivery
	Duplicate = Result(counting.Duplicate) // it equals the latest event
	Stale     = Result(counting.Stale)     // older than the latest event: merged, but does not set the status
	Late      = Result(counting.Late)      // may belong to an evicted delivery: rejected
	Ignored   = Result(counting.Ignored)   // the record is no event, by design
	Refused   = Result(counting.Refused)   // the record is invalid: rejected
)

// String returns the result as the metrics name it.
func (r Result) String() string { return counting.Result(r).String() }

// Verdict is the result of a record with its reason, if the record was rejected or was late and applied nevertheless.
type Verdict struct {
	Result Result
	Reason codecs.Reason // of the dead letter; "" unless Late or Refused
	Detail string        // one sentence for people
}

func releasedVerdict(v counting.Verdict) Verdict {
	return Verdict{Result(v.Result), v.Reason, v.Detail}
}

// ValidateEvent decides whether a decoded record is a plausible event. timestamp is that of the record.
func (s *Settings) ValidateEvent(d *codecs.Decoded, timestamp int64, misplaced bool) Verdict {
	return releasedVerdict(s.rules().ValidateEvent(d, timestamp, misplaced))
}

// KeyOf returns the key by which e is ordered.
func KeyOf(e *codecs.Event) codecs.OrderKey { return counting.KeyOf(e) }

// Compare orders two events of one delivery. It returns a negative number if a is older, and 0 for the same event.
func (s *Settings) Compare(a, b *codecs.OrderKey) int { return s.rules().Compare(a, b) }

// OrderTime returns the event time, plus the terminal skew if the status is terminal.
func (s *Settings) OrderTime(occurredAt int64, status codecs.Status) int64 {
	return s.rules().OrderTime(occurredAt, status)
}

// GreatestOrderTime returns the latest order time of all events in row.
func (s *Settings) GreatestOrderTime(row *codecs.Row) int64 { return s.rules().GreatestOrderTime(row) }

// Transition is the outcome of applying an event to a row.
type Transition struct {
	Result Result
	Row    *codecs.Row // the new row; the same pointer if nothing changed
}

// Apply applies e to row, which is nil if the delivery is unknown. It returns a new row instead of changing row.
func (s *Settings) Apply(row *codecs.Row, e *codecs.Event, at StreamTime) Transition {
	t := s.rules().Apply(row, e, counting.StreamTime(at))
	return Transition{Result(t.Result), t.Row}
}

// Merge is Apply without the check for late events; see [HeaderAcceptLate].
func (s *Settings) Merge(row *codecs.Row, e *codecs.Event, at StreamTime) Transition {
	t := s.rules().Merge(row, e, counting.StreamTime(at))
	return Transition{Result(t.Result), t.Row}
}

// StreamTime is how far time has advanced in one partition. See [counting.StreamTime] for its fields.
type StreamTime counting.StreamTime

// NewStreamTime returns the stream time before the first record.
func NewStreamTime() StreamTime { return StreamTime(counting.NewStreamTime()) }

// StreamTimeOf returns the stream time that a checkpoint row has recorded.
func StreamTimeOf(p *codecs.Progress) StreamTime { return StreamTime(counting.StreamTimeOf(p)) }

// CanForget reports whether closed rows may be evicted yet.
func (s *Settings) CanForget(at StreamTime) bool { return s.rules().CanForget(counting.StreamTime(at)) }

// WindowWatermark returns the order time up to which a partition may lack closed deliveries, as its tallies report it.
func (s *Settings) WindowWatermark(checkpointRow *codecs.Progress) int64 {
	entries, _ := checkpointRow.NumberedSettings() // an older release has written none
	if len(entries) == 0 {
		return checkpointRow.Horizon
	}
	return s.rules().WindowWatermark(checkpointRow.Horizon, &entries[len(entries)-1])
}

// RowState is the state of a delivery at a given stream time. See [counting.RowState] for its fields.
type RowState counting.RowState

// RowState derives the state of a delivery from its row and the stream time of its partition; see [Settings.At].
func (s *Settings) RowState(row *codecs.Row, at StreamTime) RowState {
	return RowState(s.rules().RowState(row, counting.StreamTime(at)))
}

// AbandonedState returns the state of a delivery that was abandoned at closedAt.
func (s *Settings) AbandonedState(closedAt int64, at StreamTime) RowState {
	return RowState(s.rules().AbandonedState(closedAt, counting.StreamTime(at)))
}

// AbandonsAt returns the stream time after which a live delivery is abandoned, given its [ActiveAt].
func (s *Settings) AbandonsAt(active int64) int64 { return s.rules().AbandonsAt(active) }

// ClosedAt returns when a row with a terminal status closed.
func (s *Settings) ClosedAt(row *codecs.Row) int64 { return s.rules().ClosedAt(row) }

// Since returns when the current status began: its earliest event time
// after which no other status occurred. It is never after the latest event's event time.
func Since(row *codecs.Row) int64 { return row.StatusSince() }

// ActiveAt returns the time from which --abandon-after runs.
func ActiveAt(row *codecs.Row) int64 { return counting.ActiveAt(row) }

// LastEventAt returns the latest event time of a delivery, apart from a correction that only keeps it live.
func LastEventAt(row *codecs.Row) int64 { return counting.LastEventAt(row) }

// ReadRow decodes a row into buffer, and resolves the statuses that were added since it was written.
func (s *Settings) ReadRow(buffer *codecs.RowBuffer, value []byte) (*codecs.Row, error) {
	return s.rules().ReadRow(buffer, value)
}

// Delivery returns a row in the form that readers see, or false if the delivery was removed or evicted.
func (s *Settings) Delivery(id string, row *codecs.Row, checkpointRow *codecs.Progress) (codecs.Delivery, bool) {
	return s.rules().Delivery(id, row, checkpointRow)
}

// Ending decodes a value of the endings topic as a row, at the checkpoint row of its partition. It returns
// nil if the ending has expired, or belongs to an earlier table.
func (s *Settings) Ending(value []byte, checkpointRow *codecs.Progress) (*codecs.Row, error) {
	return s.rules().NewEndingCodec().Decode(bytes.Clone(value), checkpointRow.Endings.Generation, checkpointRow.Endings.Reach)
}

// Recall returns what a row and an ending of one ID say together. Either may be nil.
func (s *Settings) Recall(row, ending *codecs.Row) *codecs.Row { return s.rules().Recall(row, ending) }

// Absorbs reports whether a delivery stays ended although an event has changed its ending to merged.
func (s *Settings) Absorbs(ending, merged *codecs.Row) bool { return s.rules().Absorbs(ending, merged) }

// Restarts reports whether next is a later delivery of the ID than row, which may be nil.
func (s *Settings) Restarts(row, next *codecs.Row) bool { return s.rules().Restarts(row, next) }
