package reread

import (
	"slices"

	"deliverystat/codecs"
	"deliverystat/internal/domain/counting"
	"deliverystat/internal/domain/ledger"
)

// counted reports whether a row is live or in the window of closed deliveries at a stream time, and how it has closed.
func (c *collection) counted(row *codecs.Row, at counting.StreamTime) (codecs.Closing, bool) {
	st := c.settings.RowState(row, at)
	if st.Removed || st.Closed && st.ClosedAt < counting.AddDuration(at.Clock, -c.settings.Lateness) {
		return codecs.Closing{}, false
	}
	return st.Closing(), true
}

// inDoubt reports whether the counts may still have a delivery otherwise than the new profile would have from the start.
// now is when the run began.
func (c *collection) inDoubt(d *delivery, x *decision, now int64) bool {
	if x.after == nil {
		return false
	}
	at := counting.StreamTimeOf(c.rows[d.partition])
	closing, counted := c.counted(x.after, at)
	// Stream time never goes back, although the event that has moved it into the future may be retracted.
	if at.Clock > counting.AddDuration(now, counting.FutureMargin) {
		at.Clock = now
		if closingNow, countedNow := c.counted(x.after, at); closingNow != closing || countedNow != counted {
			return true
		}
	}
	if x.after.Corrections != "" && len(x.Retract) > 0 { // if its events have gone to another ID, that lacks the correction
		return counted || !slices.ContainsFunc(x.Add, func(e codecs.Event) bool { return e.Correction == nil || e.Correction.FromStream() })
	}
	// An event that the input has lost keeps its old reading, also beside a new one.
	replaced := func(t int64) bool {
		occurs := func(e tracedEvent) bool { return e.OccurredAt == t }
		if slices.ContainsFunc(d.old, func(e tracedEvent) bool { return occurs(e) && e.entry.timestamp >= ledger.Millis(now) }) {
			return true // it has arrived during the run
		}
		i := slices.IndexFunc(d.fresh, occurs)
		return i >= 0 && (x.before == nil || d.fresh[i].origin.topic == c.settings.EventsTopic || slices.ContainsFunc(d.old, occurs) ||
			!slices.ContainsFunc(x.before.Timeline, func(had codecs.StatusTimes) bool { return had.First == t || had.Last == t }))
	}
	return counted && slices.ContainsFunc(x.after.Timeline, func(t codecs.StatusTimes) bool { return !replaced(t.First) || !replaced(t.Last) })
}
