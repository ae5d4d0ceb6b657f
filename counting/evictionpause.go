package counting

import (
	"slices"

	"deliverystat/model"
)

// A forwarded copy is written to the end of the input, behind any backlog. The events that are in place advance stream
// time meanwhile, so a delivery could be evicted before its copy arrives. An ending keeps the counts right, but the
// summary would lack that event. So a partition pauses its evictions until such copies are counted.

// Pause is the state of a pause of evictions. The zero value is no pause.
type Pause struct {
	MaxClosed     int64 // as in model.EvictionPause
	EvictedBefore int64 // likewise
}

// Paused reports whether evictions are paused.
func (at *StreamTime) Paused() bool { return at.Pause.MaxClosed > 0 }

func pauseOf(checkpointRow *model.CheckpointRow) Pause {
	if current := checkpointRow.CurrentPause(); current != nil {
		return Pause{MaxClosed: current.MaxClosed, EvictedBefore: current.EvictedBefore}
	}
	return Pause{}
}

// EvictsBefore returns the due time before which closed rows are evicted, or model.None if none is.
func (s *Settings) EvictsBefore(at StreamTime) int64 {
	switch {
	case !s.CanEvict(at):
		return model.None
	case at.Paused():
		return at.Pause.EvictedBefore
	}
	return at.Time
}

// MissedItsRow reports whether forwarding has kept an event out of a summary. The event is that of a copy, and its
// delivery has only an ending. writtenAt is the timestamp of the original.
//
// An original that was written after the due time would have missed the row in the right partition too. In a backlog
// that a producer writes only now, the timestamps do not tell, so every event counts during a pause.
func (s *Settings) MissedItsRow(ending *model.Row, e *model.Event, writtenAt int64, at StreamTime) bool {
	if writtenAt > s.RowState(ending, at).Due && !at.Paused() {
		return false
	}
	isRepeated := func(t model.StatusTimes) bool {
		return t.Status == e.Status && (t.First == e.OccurredAt || t.Last == e.OccurredAt)
	}
	return !slices.ContainsFunc(ending.Timeline, isRepeated) && !s.Restarts(ending, s.Merge(ending, e, at).Row)
}
