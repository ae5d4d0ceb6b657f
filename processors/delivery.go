package processors

import (
	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/health/feed"
	"deliverystat/health/handover"
	"deliverystat/model"
	"deliverystat/processors/records"
)

// eventMessage is the message of [latestDelivery.onEvent].
type eventMessage struct {
	event   *model.Event     // valid
	record  *input.Record    // for its headers
	sender  model.SourceMark // 0 unless a source has sent the event
	verdict counting.Verdict // set by the callback, for metrics and the dead letter
	change  feed.Change      // set by the callback, for the warning field_missing and the handovers

	overruled string // set by the callback, for status; see newlyOverruled
}

// admit reports false if an event is late and lacks [records.HeaderAcceptLate]. It sets the verdict of a late event.
func (l *latestDelivery) admit(row *model.Row, in *eventMessage) bool {
	switch verdict, late := l.settings.LateVerdict(row, in.event, l.stream); {
	case !late:
	case records.AcceptsLate(in.record):
		in.verdict.Detail = "the event is late, but has the accept-late header"
	default:
		in.verdict = verdict
		return false
	}
	return true
}

// merge returns known after an event, or known itself if the event adds nothing. It sets the result of the event. known may
// be nil. evicted means that the ID has no row.
func (l *latestDelivery) merge(known *model.Row, evicted bool, in *eventMessage) *model.Row {
	in.change.Gained = feed.Gained(known, in.event)
	merged := l.settings.MergeInto(known, in.event, l.settings.CompareToLatest(known, in.event), &l.nextRow)
	in.change.SetStep(known, merged.Row, l.settings.Lifecycle)
	in.verdict.Result = merged.Result
	row := l.settings.WithAttributesOf(in.event, known, merged.Row)
	sent := handover.Event{Event: in.event, Sender: in.sender, Before: known, After: row, IsLatest: merged.Result == counting.Applied}
	in.change.Handovers = handover.Observe(l.settings.Lifecycle, &sent)
	if evicted && known != nil && l.endingCodec.SameEnding(known, row) {
		return known
	}
	if row != known {
		row.RememberedFrom, row.Source = l.rememberedFrom(known, in), handover.Mark(&sent)
		in.overruled = newlyOverruled(l.settings, known, row, in.event)
	}
	return row
}

// rememberedFrom returns [model.Row.RememberedFrom] after an event. So the old events that an import or a replay of dead
// letters sends for one delivery meet in its ending. known may be nil.
func (l *latestDelivery) rememberedFrom(known *model.Row, in *eventMessage) int64 {
	if from := l.settings.AboutToExpire(l.stream.Time); in.event.OccurredAt < from && records.AcceptsLate(in.record) {
		return from
	}
	if known == nil {
		return 0
	}
	return known.RememberedFrom
}

// delivery is the value of a key in latest-delivery. Only the row is stored; a recovery derives the
// rest from it and the stream time.
type delivery struct {
	counting.RowState
	scopes    scopeSet // in which it is counted; 0 if it was removed
	orderTime int64    // the latest of all its events
	recalled  bool     // its ending has just become a row again, with the same outcome

	// In production, onExpiry gets neither the row nor ClosedAt, so that an eviction reads no disk.
	row *model.Row
}

// deliveryOf returns the value for a row that replaces old, which may be nil. The value is valid until
// the next callback.
func (l *latestDelivery) deliveryOf(row *model.Row, old *delivery) *delivery {
	var scopes scopeSet
	if old != nil {
		scopes = old.scopes
	}
	l.next.RowState = l.settings.RowState(row, l.stream)
	l.next.orderTime, l.next.row = l.settings.GreatestOrderTime(row), row
	l.next.scopes = l.tally.setOf(&l.next, scopes)
	return &l.next
}

// storedRow returns the row of d, or nil if d is nil.
func (d *delivery) storedRow() *model.Row {
	if d == nil {
		return nil
	}
	return d.row
}

// summaryDue reports whether the last summary is outdated, because stream time or new settings have
// changed the state. The summary is emitted before the row changes again or is deleted. So the summaries
// of a delivery depend only on the log, not on where epochs end.
func (d *delivery) summaryDue() bool { return d.row.Summarized != d.Closing() }
