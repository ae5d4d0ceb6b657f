package counting

import (
	"cmp"
	"math"
	"slices"

	"deliverystat/model"
)

// One rule decides which summaries a change causes: compare the closed deliveries of the ID before and after the
// change, and publish from the first difference on. The table does not store what it has published, so both lists are
// derived from the rows.
//
// A consumer can only replace the last summaries of an ID. A summary cancels those that closed at most the allowed
// lateness before its opening, or later. REOPENED does the same, and always cancels the previous record.
//
// Example, with an allowed lateness of one hour: FAILED at 10:00 is published. ASSIGNED at 13:00 is a second attempt,
// so no delivery is closed, and REOPENED is published. After a late CREATED at 12:00, the failed delivery is closed
// again, and its summary is published again.

const never = math.MaxInt64

// Summary is a record for the topic of summaries. Without a Closing, it says REOPENED.
type Summary struct {
	Row     *model.Row
	Closing model.Closing
}

// Change is what a record has done to the deliveries of one ID.
type Change struct {
	Row, Ending *model.Row    // before the record; either may be nil. Row.Summarized must have been published
	Next        *model.Row    // nil if no event remains
	Closing     model.Closing // of Next, as [RowState.Closing]
	Replacement *Replacement  // nil for any other record
	Event       *model.Event  // likewise
}

// Summarizer derives summaries, and reuses its memory. It is not safe for concurrent use.
type Summarizer struct {
	history
	before, after []closedDelivery
	summaries     []Summary
}

// Summarize returns the summaries that a change causes, in the order of their publication, and records in c.Next what has
// been published. The result is valid until the next call.
func (z *Summarizer) Summarize(s *Settings, c *Change, at StreamTime) []Summary {
	z.settings, z.summaries = s, z.summaries[:0]
	from := z.affectedFrom(c)
	before, after := z.closedBefore(c, from), z.closedAfter(c, from)
	before, after = z.withoutForgotten(before, c), z.withoutRepeated(after, c, at)
	before, after = s.withoutCopiedClosings(before), s.withoutCopiedClosings(after)
	hasCopiedClosing := c.Closing != (model.Closing{}) && !after[len(after)-1].current
	before, after, withheld := s.skipSummariesWithLostValues(before, after, c)
	for len(before) > 0 && len(after) > 0 && !c.forced() && s.summaryStands(&before[0], &after[0]) {
		before, after = before[1:], after[1:]
	}
	z.cancel(before, after, c)
	for i := range after {
		z.summaries = append(z.summaries, after[i].Summary)
	}
	if c.Next != nil {
		c.Next.Summarized, c.Next.Withheld = c.Closing, withheld || hasCopiedClosing
	}
	return z.summaries
}

// affectedFrom returns the opening of the oldest delivery that a change can affect, or model.None if it can affect all. To
// derive the earlier deliveries for each event would take most of the CPU time of a reused ID.
func (z *Summarizer) affectedFrom(c *Change) int64 {
	was := cmp.Or(c.Row, c.Ending)
	if c.Event == nil || was == nil || was.SkippedEnding || c.Next.History == "" {
		return model.None
	}
	from := min(was.OpenedAt(), c.Next.OpenedAt())
	for _, row := range [...]*model.Row{was, c.Next} {
		z.reset()
		z.addRow(row)
		// An event can refute an earlier correction, and can move a closing that was reported after the event.
		followsEvent := func(r report) bool { return r.at >= c.Event.OccurredAt && r.event.OccurredAt < from }
		if len(z.corrections) > 0 || slices.ContainsFunc(z.reports, followsEvent) {
			return model.None
		}
	}
	if c.Event.OccurredAt <= AddDuration(from, z.settings.TerminalSkew) {
		return model.None
	}
	return from
}

func (c *Change) forced() bool { return c.Replacement != nil && c.Replacement.Summarize }

func (z *Summarizer) closedBefore(c *Change, from int64) []closedDelivery {
	z.before = z.before[:0]
	switch {
	case c.Row != nil:
		z.before = z.appendEarlier(z.before, c.Row, c.Ending, from)
		if c.Row.Summarized != (model.Closing{}) {
			z.before = append(z.before, closedDelivery{Summary: Summary{c.Row, c.Row.Summarized}, current: true})
		}
	case c.Ending != nil: // it has had a summary, even if its status is no longer terminal
		z.before = z.appendEarlier(z.before, c.Ending, nil, from)
		z.before = append(z.before, closedDelivery{Summary: z.settings.summaryOf(c.Ending), current: true})
	}
	return z.before
}

func (z *Summarizer) closedAfter(c *Change, from int64) []closedDelivery {
	z.after = z.after[:0]
	if c.Next != nil {
		z.after = z.appendEarlier(z.after, c.Next, nil, from)
	}
	if c.Closing != (model.Closing{}) {
		z.after = append(z.after, closedDelivery{Summary: Summary{c.Next, c.Closing}, current: true})
	}
	return z.after
}

// withoutForgotten leaves out the deliveries that [history.limit] has dropped from the row. Their summaries stand.
func (z *Summarizer) withoutForgotten(before []closedDelivery, c *Change) []closedDelivery {
	if len(before) == 0 || c.Next == nil {
		return before
	}
	oldest := z.oldestEvent(c.Next)
	for len(before) > 0 && MaxEventTime(before[0].Row) < oldest && !c.Replacement.drops(before[0].Row, oldest) {
		before = before[1:]
	}
	return before
}

// withoutRepeated leaves out the earlier deliveries that the table may have forgotten. Their events are then likely to be
// duplicates, and a few of those must not replace the summary of all.
func (z *Summarizer) withoutRepeated(after []closedDelivery, c *Change, at StreamTime) []closedDelivery {
	for len(after) > 0 && !after[0].current && cmp.Or(c.Row, c.Ending) != nil {
		row := after[0].Row
		mayBeOverwritten := row.Partial() && !z.hasEvent(c.Row, &row.Latest) && !z.hasEvent(c.Ending, &row.Latest)
		mayBeExpired := row.OpenedAt() <= z.settings.Reach(at) && MaxEventTime(row) < min(z.oldestEvent(c.Row), z.oldestEvent(c.Ending))
		if !mayBeOverwritten && !mayBeExpired {
			break
		}
		after = after[1:]
	}
	return after
}

// withoutCopiedClosings leaves out each delivery to which a correction has given the closing of the one before. Its
// summary would cancel that of the real delivery, and have none of its values.
//
// Example: DELIVERED at 10:00 is published, and a stray scan at 13:00 starts a new delivery. reconcile closes that one as
// DELIVERED, with the closing time 10:00.
func (s *Settings) withoutCopiedClosings(all []closedDelivery) []closedDelivery {
	kept := all[:min(len(all), 1)]
	for i := 1; i < len(all); i++ {
		_, stated := s.Lifecycle.StatedClosing(all[i].Row, model.None)
		if !stated || !s.SameClosing(kept[len(kept)-1].Closing, all[i].Closing) {
			kept = append(kept, all[i])
		}
	}
	return kept
}

// skipSummariesWithLostValues returns the deliveries after the last one whose summary may have an order ID or attributes
// that the table has lost. That summary stands while it has the right outcome, and a closing within the allowed lateness.
// So do the earlier ones, because a new summary of those would cancel it. withheld reports whether it is the current delivery.
func (s *Settings) skipSummariesWithLostValues(before, after []closedDelivery, c *Change) (_, _ []closedDelivery, withheld bool) {
	for j := range slices.Backward(after) {
		for k := range slices.Backward(before) {
			was, is := &before[k], &after[j]
			if s.SameClosing(was.Closing, is.Closing) && s.mayHaveLostValues(was, is) && (!is.current || !c.forced()) {
				return before[k+1:], after[j+1:], is.current
			}
		}
	}
	return before, after, false
}

// SameClosing reports whether two closings have one outcome, and are at most the allowed lateness apart.
func (s *Settings) SameClosing(a, b model.Closing) bool {
	return a.Status == b.Status && max(a.ClosedAt, b.ClosedAt) <= AddDuration(min(a.ClosedAt, b.ClosedAt), s.Lateness)
}

// mayHaveLostValues reports whether the summary of was may have values that is lacks; see reducedendings.go. Once a partial
// delivery has had a summary of its own, nothing more is lost.
func (s *Settings) mayHaveLostValues(was, is *closedDelivery) bool {
	hasItsOwnSummary := was.current && is.current && !was.Row.Withheld
	return is.Row.Partial() && (!hasItsOwnSummary || s.mayJoinOverwritten(was.Row, is.Row))
}

// cancel adds REOPENED for the outdated summaries that none of the new ones cancels. If the current delivery has
// included an outdated one, its REOPENED says what has become of it.
func (z *Summarizer) cancel(outdated, fresh []closedDelivery, c *Change) {
	var canceling Summary
	if len(fresh) > 0 {
		canceling = fresh[0].Summary
	} else if c.Closing == (model.Closing{}) {
		canceling.Row = c.Next
	}
	for len(outdated) > 0 && !z.settings.cancels(canceling, outdated[0].Closing) {
		z.summaries, outdated = append(z.summaries, z.settings.retractionOf(outdated[0].Summary)), outdated[1:]
	}
	if len(fresh) == 0 && canceling.Row != nil && len(outdated) > 0 {
		z.summaries = append(z.summaries, canceling)
	}
}

// retractionOf returns a REOPENED with the opening of a summary. A closing time that a correction has stated can precede
// all events, and a later opening would not cancel that summary.
func (s *Settings) retractionOf(outdated Summary) Summary {
	row := new(*outdated.Row)
	row.Timeline = s.Lifecycle.SummaryTimeline(nil, row, outdated.Closing)
	slices.SortFunc(row.Timeline, func(a, b model.StatusTimes) int { return cmp.Compare(a.Status, b.Status) })
	return Summary{Row: row}
}

// cancels reports whether the opening of a summary, which may be zero, cancels an earlier summary with a closing.
func (s *Settings) cancels(later Summary, closing model.Closing) bool {
	return later.Row != nil && s.openingOf(later) <= AddDuration(closing.ClosedAt, s.Lateness)
}

// openingOf returns the opened_at of a summary. If a correction has stated the closing, the outcome began then, whatever
// the times of its events are.
func (s *Settings) openingOf(summary Summary) int64 {
	var buffer [16]model.StatusTimes
	return s.Lifecycle.SummaryTimeline(buffer[:0], summary.Row, summary.Closing)[0].First
}
