package audit

import (
	"slices"
	"sync"

	"deliverystat/counting"
	"deliverystat/model"
)

// reflects reports whether the row and the ending of a delivery show that e was applied. Either may be nil.
func reflects(s *counting.Settings, row, ending *model.Row, e *model.Event) bool {
	switch {
	case row != nil && rowHas(s, row, e):
		return true
	case row != nil && s.Lifecycle.WasFinal(row.Latest.Status) && hasEvent(row.Timeline, e.Status, e.OccurredAt):
		return true // e was overruled while the outcome was final, and only the next event applies the protection
	case row == nil && ending == nil:
		return false
	case row != nil && row.History == "" && (ending == nil || e.OccurredAt >= row.OpenedAt()):
		return false
	}
	// A row need not keep every event, so all that can be checked is that e would change no count.
	known := s.Recall(row, ending)
	if known.PartialUntil != 0 && mayBeOverwritten(s, known, row != nil, e) {
		return true
	}
	// A history keeps some events without their sequences, so merging such an event again could move it.
	if s.OrderBy == counting.BySequence && !isNewer(s, e, &known.Latest) && (historyHas(s, row, e) || historyHas(s, ending, e)) {
		return true
	}
	merged := s.Merge(known, e).Row
	switch {
	case row == nil:
		return merged.Latest.Status == known.Latest.Status && merged.StatusSince() <= known.StatusSince()
	case merged.Latest.Status != known.Latest.Status || merged.Latest.OccurredAt != known.Latest.OccurredAt:
		return false
	}
	return !slices.ContainsFunc(s.Dimensions, func(d model.Dimension) bool {
		was := known.Dimensions[d]
		if was.Key == nil {
			was.Key = &known.Latest
		}
		return merged.Dimensions[d].Value != was.Value && was.Key.OccurredAt != e.OccurredAt // what broke a tie is not kept
	})
}

// plainlyEnded is a shortcut of [reflects] for most events of an old log, which saves building and merging a row. It
// reports whether a stored ending is valid, has only live events and then one closing, and e is that closing or a live
// event before it.
func plainlyEnded(s *counting.Settings, valid *model.Endings, stored []byte, e *model.Event) bool {
	h := histories.Get().(*model.History)
	defer histories.Put(h)
	closing, plain := s.PlainClosing(stored, valid.Generation, h)
	if !plain || closing.OccurredAt <= valid.Reach || e.Correction != nil || e.ReportedAt != 0 {
		return false
	}
	isClosing := e.Status == closing.Status && e.OccurredAt == closing.OccurredAt
	return isClosing || s.LeadsTo(&closing, e.Status, e.OccurredAt)
}

//nolint:gochecknoglobals // a pool has to be shared to be of use
var histories = sync.Pool{New: func() any { return new(model.History) }}

// mayBeOverwritten reports whether e may belong to an earlier delivery of the ID, whose ending release 0.12.0 or an earlier
// one has overwritten. Only a new delivery did that, so e must be older than the first known event that can begin one.
//
// A delivery with a row is in the counts, so the check is stricter: e must be older than all known events.
// An ending in which no event can begin a delivery may date from a profile with other final statuses. That does not
// excuse a final status that a row lacks, because the delivery could wrongly count as live.
func mayBeOverwritten(s *counting.Settings, known *model.Row, hasRow bool, e *model.Event) bool {
	var h model.History
	l := s.Lifecycle
	if l.ReadHistory(known.History, &h) != nil {
		return false
	}
	start := slices.IndexFunc(h.Events, func(key model.OrderKey) bool {
		return key.Status == l.First() || !l.Terminal(key.Status) && !l.HasFinal()
	})
	first := h.Events[0]
	switch {
	case !hasRow && start >= 0:
		first = h.Events[start]
	case hasRow && start < 0 && l.Final(e.Status):
		return false
	}
	return s.OrderTime(e.OccurredAt, e.Status) < s.OrderTime(first.OccurredAt, first.Status)
}

// rowHas reports whether row is not older than e, and its timeline covers e.
func rowHas(s *counting.Settings, row *model.Row, e *model.Event) bool {
	if isNewer(s, e, &row.Latest) {
		return false
	}
	for _, d := range s.Dimensions {
		if has := row.Dimensions[d]; e.Dimensions[d] != "" && (has.Value == "" || has.Key != nil && isNewer(s, e, has.Key)) {
			return false
		}
	}
	if hasStatusAt(row.Timeline, e.Status, e.OccurredAt) {
		return true
	}
	// An older event can still set the status, as a protected outcome does. Then UNKNOWN cannot stand in for it.
	return hasStatusAt(row.Timeline, model.Unknown, e.OccurredAt) &&
		s.Merge(row, e).Row.Latest.Status == row.Latest.Status
}

func isNewer(s *counting.Settings, e *model.Event, than *model.OrderKey) bool {
	key := counting.KeyOf(e)
	key.Hash = than.Hash // which changes when a profile maps one more field
	return s.Compare(&key, than) > 0
}

// historyHas reports whether the history of row has an event with the status and the time of e. row may be nil.
func historyHas(s *counting.Settings, row *model.Row, e *model.Event) bool {
	var h model.History
	if row == nil || s.Lifecycle.ReadHistory(row.History, &h) != nil {
		return false
	}
	return slices.ContainsFunc(h.Events, func(known model.OrderKey) bool {
		return known.Status == e.Status && known.OccurredAt == e.OccurredAt
	})
}

// hasEvent reports whether a timeline covers an event. One that was applied before the profile had
// its status stays UNKNOWN there.
func hasEvent(timeline []model.StatusTimes, status model.Status, at int64) bool {
	return hasStatusAt(timeline, status, at) || hasStatusAt(timeline, model.Unknown, at)
}

func hasStatusAt(timeline []model.StatusTimes, status model.Status, at int64) bool {
	return slices.ContainsFunc(timeline, func(t model.StatusTimes) bool {
		return t.Status == status && t.First <= at && at <= t.Last
	})
}

// revived reports whether row is live from events that precede the terminal event e. That happens when old
// events are accepted without an ending. A correction may make a delivery live on purpose.
func revived(s *counting.Settings, row *model.Row, e *model.Event, at counting.StreamTime) bool {
	return row != nil && s.Lifecycle.Terminal(e.Status) && !s.RowState(row, at).Closed && row.Corrections == "" &&
		s.OrderTime(e.OccurredAt, e.Status) > s.GreatestOrderTime(row) && s.Lifecycle.Terminal(s.Merge(row, e).Row.Latest.Status)
}

// hasProtectedOutcome reports whether an ending may date from settings in which its outcome was final. The later
// events of such an ending had no effect then, and only the next event of the delivery applies the protection.
func hasProtectedOutcome(l *model.Lifecycle, ending *model.Row) bool {
	return slices.ContainsFunc(ending.Timeline, func(t model.StatusTimes) bool { return l.WasFinal(t.Status) })
}
