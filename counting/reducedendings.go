package counting

import (
	"slices"

	"deliverystat/model"
	"deliverystat/model/attr"
)

// Up to release 0.12.0, a table lost values in three ways:
//
//   - An ending was reduced to what the counts depend on.
//   - A reused ID began without reading its ending, and its eviction overwrote that ending.
//   - Up to 0.11.0, a later delivery of an ID replaced the attributes of the earlier one.
//
// This file marks such deliveries as partial when they are read. A partial delivery keeps the summary that it has, because
// a new one could be poorer; see [Settings.skipSummariesWithLostValues].

// markReduced marks a row that was read from a reduced ending.
func markReduced(row *model.Row) { row.PartialUntil, row.Withheld = MaxEventTime(row), true }

// IsReduced reports whether the summary of a row or an ending may have values that a reduced ending has lost.
func IsReduced(row *model.Row) bool { return row.Withheld && row.Partial() }

// Recall returns all that the table knows of an ID as one row. row and ending may be nil. An ID has both only if an earlier
// release has written its row.
func (s *Settings) Recall(row, ending *model.Row) *model.Row {
	switch {
	case row == nil:
		return ending
	case ending == nil && !row.SkippedEnding:
		return row
	}
	known := new(*row)
	if ending != nil {
		h := &history{settings: s}
		h.addRow(row)
		h.addRow(ending)
		known = h.row()
		known.Summarized, known.Withheld = row.Summarized, row.Withheld
		known.Attributes, known.ReplacedAttributes = row.Attributes, row.ReplacedAttributes
		s.addAttributes(known, allAttributes(ending))
	}
	known.SkippedEnding = false
	z := &Summarizer{history: history{settings: s}}
	for _, earlier := range z.appendEarlier(nil, known, nil, model.None) {
		if lacksLaterAttribute(earlier.Row, known) {
			known.PartialUntil = max(known.PartialUntil, MaxEventTime(earlier.Row))
		}
	}
	return known
}

// lacksLaterAttribute reports whether a later delivery of row has an attribute that an earlier one lacks.
func lacksLaterAttribute(earlier, row *model.Row) bool {
	last := MaxEventTime(earlier)
	for v := range attr.Stored(row.Attributes) {
		if _, found := attr.Find(earlier.Attributes, v.Name); v.At > last && !found {
			return true
		}
	}
	return false
}

// mayJoinOverwritten reports whether a change may have given a delivery from a reduced ending a duplicate of an event whose
// own ending was overwritten. A summary with that opening would cancel the summary of the earlier delivery.
//
// Example, with an allowed lateness of one hour: the delivery has opened at 12:00. An event of 10:30 may be such a
// duplicate, and one of 11:30 may not.
func (s *Settings) mayJoinOverwritten(was, is *model.Row) bool {
	wasReduced := func(t model.StatusTimes) bool { return s.Lifecycle.Terminal(t.Status) && t.First <= was.PartialUntil }
	return AddDuration(is.OpenedAt(), s.Lateness) < was.OpenedAt() && slices.ContainsFunc(was.Timeline, wasReduced)
}
