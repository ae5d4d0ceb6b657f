package counting

import (
	"cmp"
	"math"
	"strconv"
	"time"

	"deliverystat/model"
)

// StreamTime is how far time has advanced in one partition. It depends only on the records
// that were read from the partition, never on the wall clock, so replays and replicas agree.
type StreamTime struct {
	Time        int64 // stream time: the latest event time of all valid events; model.None before the first
	Watermark   int64 // eviction watermark: the latest order time in evicted rows; model.None if there are none
	FirstRecord int64 // the timestamp of the first record; model.None before it
	LastRecord  int64 // the latest timestamp of all records; model.None before the first

	// Reach is the order time up to which endings have expired or were never recorded.
	// A running partition keeps only a lower bound here.
	Reach      int64
	InputStart int64 // as in model.Endings

	Backlog model.Backlog // the only part that the records do not determine
}

// NoRecordYet is the InputStart of a table whose input has lost its oldest records, until [StreamTime.Record] lowers
// it.
const NoRecordYet = math.MaxInt64

// BegunAt names the entry of model.CheckpointRow.Described with the wall clock time at which such a table began.
const BegunAt = "begun-at"

// SeenFrom returns the time from which a table has seen all of its input: its InputStart, or the time at which it began
// if a partition was idle then. That depends on the wall clock, so it is for commands, and never for the reach.
func SeenFrom(checkpointRow *model.CheckpointRow) int64 {
	if begun, err := strconv.ParseInt(ValueOf(checkpointRow.Described, BegunAt), 10, 64); err == nil {
		return min(begun, checkpointRow.Endings.InputStart)
	}
	return checkpointRow.Endings.InputStart
}

// NewStreamTime returns the stream time before the first record.
func NewStreamTime() StreamTime {
	return StreamTime{model.None, model.None, model.None, model.None, model.None, model.None, model.Backlog{}}
}

// StreamTimeOf returns the stream time that a checkpoint row has recorded.
func StreamTimeOf(p *model.CheckpointRow) StreamTime {
	if p.Endings.Generation == 0 { // no ending was recorded
		return StreamTime{p.StreamTime, p.Watermark, p.FirstRecord, p.LastRecord, p.Watermark, model.None, p.Backlog}
	}
	return StreamTime{p.StreamTime, p.Watermark, p.FirstRecord, p.LastRecord, p.Endings.Reach, p.Endings.InputStart, p.Backlog}
}

// Record advances the record times by a record with timestamp t.
func (at *StreamTime) Record(t int64) {
	if at.FirstRecord == model.None {
		at.FirstRecord, at.InputStart = t, min(at.InputStart, t)
	}
	at.LastRecord = max(at.LastRecord, t)
}

// CanEvict reports whether closed rows may be evicted yet. The timestamps of the records
// must span more than the allowed lateness. Before that the input may still be an initial
// snapshot, whose events come in random order and only look late.
func (s *Settings) CanEvict(at StreamTime) bool {
	return at.FirstRecord != model.None && at.LastRecord >= AddDuration(at.FirstRecord, s.Lateness)
}

// EvictsBefore returns the due time before which closed rows are evicted, or model.None if none is.
func (s *Settings) EvictsBefore(at StreamTime) int64 {
	if !s.CanEvict(at) {
		return model.None
	}
	return at.Time
}

// Evict advances the eviction watermark past a row, given its [Settings.GreatestOrderTime].
func (at *StreamTime) Evict(orderTime int64) { at.Watermark = max(at.Watermark, orderTime) }

// RowState is the state of a delivery at a given stream time.
type RowState struct {
	Status   model.Status // may be ABANDONED, which no event says
	Closed   bool
	ClosedAt int64 // model.None while live
	Due      int64 // the state changes when stream time passes this time; math.MaxInt64 if never
	Evicted  bool  // the delivery has no row any more, even if its tombstone is not written yet
	// Removed means that the delivery is in no count. It is Closed too, but has no outcome and no ClosedAt.
	Removed bool
}

// RowState derives the state of a delivery from its row and the stream time of its partition.
func (s *Settings) RowState(row *model.Row, at StreamTime) RowState {
	switch {
	case removed(row):
		st := s.closedState(row.Latest.Status, model.None, at.ForgetsAfter(AddDuration(MaxEventTime(row), s.keepsAbandoned())), at)
		st.Removed = true
		return st
	case s.Lifecycle.Terminal(row.Latest.Status):
		due := AddDuration(s.keptFrom(row), max(s.KeepClosed, s.keepsByDefault(row.Latest.Status)))
		return s.closedState(row.Latest.Status, s.ClosedAt(row), due, at)
	}
	return s.liveOrAbandonedState(row, at)
}

// liveOrAbandonedState is the state of a row whose status is not terminal.
func (s *Settings) liveOrAbandonedState(row *model.Row, at StreamTime) RowState {
	if row.Summarized.Status == s.Lifecycle.Abandoned() { // whatever --abandon-after is by now
		return s.AbandonedState(row.Summarized.ClosedAt, at)
	}
	end := s.AbandonsAt(ActiveAt(row))
	if end < at.Time {
		return s.AbandonedState(end, at)
	}
	return RowState{Status: row.Latest.Status, ClosedAt: model.None, Due: end}
}

// AbandonsAt returns the stream time after which a live delivery is abandoned, given its [ActiveAt]; math.MaxInt64 if
// never.
func (s *Settings) AbandonsAt(active int64) int64 {
	if s.AbandonAfter == 0 {
		return math.MaxInt64
	}
	return AddDuration(active, s.AbandonAfter)
}

// removed reports whether the latest event of row is a removal.
func removed(row *model.Row) bool {
	if row.Corrections == "" {
		return false
	}
	c := row.Correction()
	return c != nil && c.Kind == model.CorrectionRemove
}

// ClosedAt returns when a row with a terminal status closed, also if its delivery was removed. That is when the status
// began, so repeating it does not close the delivery again. A correction within that stay can state another time.
func (s *Settings) ClosedAt(row *model.Row) int64 {
	since := row.StatusSince()
	if row.Corrections != "" {
		if at, stated := s.Lifecycle.StatedClosing(row, since); stated {
			return at
		}
	}
	return since
}

// AbandonedState returns the state of a delivery that was abandoned at closedAt.
func (s *Settings) AbandonedState(closedAt int64, at StreamTime) RowState {
	return s.closedState(s.Lifecycle.Abandoned(), closedAt, at.ForgetsAfter(AddDuration(closedAt, s.keepsAbandoned())), at)
}

// ForgetsAfter returns the due time of a row that leaves no ending, given its usual one.
func (at *StreamTime) ForgetsAfter(due int64) int64 {
	if at.Backlog.Covers(due) {
		return at.Backlog.Until
	}
	return due
}

// keepsAbandoned returns how long the row of an abandoned or removed delivery is kept. Such a delivery can still be looked
// up and revived, so it keeps its row for as long as an ending would last.
func (s *Settings) keepsAbandoned() time.Duration {
	return max(s.Lateness, s.RememberEndings)
}

// KeepsClosed returns for how long every closed delivery keeps its row.
func (s *Settings) KeepsClosed() time.Duration { return max(s.Lateness, s.KeepClosed) }

// keptFrom returns the time from which a row with a terminal status is kept. That is its latest event time, which can be after
// the closing. A closing by hand has the stream time as its event time, which is days before the request after a weekend.
func (s *Settings) keptFrom(row *model.Row) int64 {
	last := MaxEventTime(row)
	if row.Corrections == "" || !s.Has(KeptHandClosings) {
		return last
	}
	if c := row.Correction(); c != nil && c.Kind == model.CorrectionClose {
		return max(last, c.AsOf.UnixNano())
	}
	return last
}

// KeptForReaders reports whether only --keep-closed has saved a row, which may be nil, from its eviction.
func (s *Settings) KeptForReaders(row *model.Row, at StreamTime) bool {
	if row == nil || !s.Lifecycle.Terminal(row.Latest.Status) || removed(row) {
		return false
	}
	return AddDuration(s.keptFrom(row), s.keepsByDefault(row.Latest.Status)) < s.EvictsBefore(at)
}

// keepsByDefault returns how long the row of a delivery with this outcome is kept without --keep-closed. After a failed
// attempt, the row waits for the next one as long as a live row would, so that the desk can look the delivery up.
func (s *Settings) keepsByDefault(outcome model.Status) time.Duration {
	if !s.Lifecycle.FailedAttempt(outcome) {
		return s.Lateness
	}
	return max(s.Lateness, min(cmp.Or(s.AbandonAfter, s.RememberEndings), s.RememberEndings))
}

// closedState returns the state of a closed row that is evicted when stream time passes due.
func (s *Settings) closedState(status model.Status, closedAt, due int64, at StreamTime) RowState {
	return RowState{
		Status:   status,
		Closed:   true,
		ClosedAt: closedAt,
		Due:      due,
		Evicted:  due < s.EvictsBefore(at),
	}
}

// Closing returns what the last summary of a delivery in this state must say.
func (st RowState) Closing() model.Closing {
	if !st.Closed || st.Removed {
		return model.Closing{}
	}
	return model.Closing{Status: st.Status, ClosedAt: st.ClosedAt}
}

// Retention returns for how much stream time a missed event can affect a count or the flow: its delivery is
// abandoned at the latest, and then leaves the period of --keep-closed. 0 means forever.
func (s *Settings) Retention() time.Duration {
	if s.AbandonAfter == 0 {
		return 0
	}
	return time.Duration(AddDuration(int64(s.AbandonAfter), s.KeepsClosed()))
}
