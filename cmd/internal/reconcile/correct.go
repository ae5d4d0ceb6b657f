package reconcile

import (
	"cmp"
	"iter"
	"time"

	"deliverystat/cmd/internal/corrections"
	"deliverystat/codecs"
	"deliverystat/internal/counting"
	"deliverystat/processors"
)

// The likely causes of a difference. The last four cannot be corrected.
const (
	causeNeverSeen     = "never_seen"
	causeAbandoned     = "abandoned"
	causeMissedEvent   = "missed_event"
	causeDeadLetter    = "dead_letter"
	causeClosedByHand  = "closed_by_hand"
	causeClosedMissing = "closed_as_missing"
	causeRemoved       = "removed"
	causeMarked        = "marked_removed"
	causeNotExported   = "not_exported"
	causeEventTime     = "event_time"
	causeAttributes    = "event_attributes"
	causeSchedule      = "event_schedule"
	causeSince         = "status_time"
	causeOldSemantics  = "old_semantics"
	causeNewerEvent    = "newer_event"
	causeFinalStatus   = "final_status"
	causeUnknownStatus = "unknown_status"
)

// cause returns the likely cause of a difference, as far as the table shows.
func (c *comparer) cause(d *delivery, v verdict, st processors.RowState) string {
	closing := v == otherClosing || v == sameCounts
	switch {
	case (d.marked != nil || closing) && counting.Legacy(c.settings.Rules):
		return causeOldSemantics
	case d.marked != nil:
		return causeMarked
	case v == closedOnlyHere:
		return causeNotExported
	case d.export == nil:
		return causeMissedEvent
	case v == otherAttributes:
		return causeAttributes
	case v == otherSchedule:
		return causeSchedule
	case v == otherSince:
		return causeSince
	case closing && d.realOther > d.export.OccurredAt+c.tolerance():
		return causeNewerEvent
	case closing:
		return causeEventTime
	case d.export.Status == codecs.Unknown:
		return causeUnknownStatus
	case st.Forgotten && !c.settings.Lifecycle.Terminal(d.export.Status) && c.abandoned(max(d.export.OccurredAt, scheduleOf(d.export)[startsAt]), c.eventTime):
		return causeAbandoned
	case st.Forgotten:
		return causeNeverSeen
	case d.status == d.export.Status && !st.Removed:
		return causeAbandoned
	case d.correctedAsOf == 0 && d.origin != byDelete && c.order(d) > 0: // a row that outlasts its delete has only moved
		return causeNewerEvent
	case c.replace(d, st, nil) == nil:
		return causeFinalStatus
	case st.Removed:
		return causeRemoved
	case d.origin == byHand:
		return causeClosedByHand
	case d.origin == byMissing:
		return causeClosedMissing
	case v == missing:
		return causeAbandoned
	}
	return causeMissedEvent
}

// abandoned reports whether a live delivery whose last event is at last is abandoned at a time.
func (c *comparer) abandoned(last, at int64) bool {
	return c.settings.AbandonAfter > 0 && last+int64(c.settings.AbandonAfter) < at
}

// correct returns the events that remove a difference, in the order in which they must be
// published. closeAs is the status for deliveries that the export lacks; nil leaves them alone.
func (c *comparer) correct(d *delivery, closeAs *codecs.Status, mark *codecs.Correction) []codecs.Event {
	v, st := c.compare(d)
	if !v.correctable() {
		return nil
	}
	switch c.cause(d, v, st) {
	case causeOldSemantics, causeNewerEvent, causeFinalStatus, causeUnknownStatus:
		return nil
	}
	if d.export == nil {
		if d.marked != nil || c.removeMissing {
			return []codecs.Event{corrections.Removal(c.settings, c.times[d.partition], d.id, new(d.key()), d.closedAt, removalMark(*mark)).Event}
		}
		if closeAs == nil || v == closedOnlyHere {
			return nil
		}
		// The end is dated to the last event, so that the real end wins if it still arrives.
		e := codecs.Event{DeliveryID: d.id, Status: *closeAs, OccurredAt: d.occurredAt, Correction: mark}
		corrections.Supersede(c.settings, &e, new(d.key())) // a terminal status can follow any live one
		return []codecs.Event{e}
	}
	events := c.replace(d, st, mark)
	switch e := events[len(events)-1]; {
	case !c.nearlyAbandoned(e.Status, e.OccurredAt):
		return append(c.replacePromise(d, mark), events...)
	case c.replacesClosing(d): // on its own, the repeat would start a new delivery
		return append(events, c.repeat(e))
	case !st.Forgotten && d.status == e.Status:
		return []codecs.Event{c.repeat(e)}
	default:
		return []codecs.Event{c.repeat(e), e} // in this order it is not abandoned in between
	}
}

// removalMark returns the mark of a removal. A removal by reconcile has the same kind as a removal by hand, so only
// the start of the reason tells the two apart.
func removalMark(mark codecs.Correction) codecs.Correction {
	if mark.Reason != defaultReason {
		mark.Reason = defaultReason + ": " + mark.Reason
	}
	return mark
}

// replace returns the events that give a delivery its exported status. The last event has that status. replace
// returns nil if the table's status is final and cannot be replaced.
func (c *comparer) replace(d *delivery, st processors.RowState, mark *codecs.Correction) []codecs.Event {
	e := d.export.Event()
	e.Correction = mark
	e.Sequenced = e.Sequenced || c.settings.OrderBy == processors.BySequence
	terminal, closedAt := c.settings.Lifecycle.Terminal(e.Status), c.closingTime(d)
	stampedAtClosing := d.export.ClosedAt != 0 || d.status == e.Status || counting.Legacy(c.settings.Rules)
	if terminal && stampedAtClosing {
		e.OccurredAt = closedAt
	}
	// A delete that yields counts again once a correction before it has revived the delivery. And no status outranks
	// a removal. So e must follow all deletes and removals, which are compared as if they had the status of e.
	removedBeforeExport := d.removedAt != 0 && d.removedAt <= c.asOf
	if removedBeforeExport && (st.Removed || !terminal) {
		corrections.Supersede(c.settings, &e, &codecs.OrderKey{OccurredAt: d.removedAt, Status: e.Status, Sequence: d.removedSequence})
	}
	events := []codecs.Event{e}
	switch {
	case d.undo != nil && d.status != e.Status:
		events = c.undelete(d, e)
	case c.replacesClosing(d):
		events = c.replaceClosing(d, e)
	case !st.Forgotten:
		follows := corrections.Supersede(c.settings, &events[0], new(d.key()))
		if !follows {
			return nil
		}
	}
	repeatsLiveStatus := !terminal && d.status == e.Status && !st.Forgotten
	if repeatsLiveStatus && len(events) == 1 && d.lastEvent != 0 {
		lastEvent := d.lastEvent
		if c.compareSince(d) == sinceDiffers {
			lastEvent = max(lastEvent, d.export.OccurredAt)
		}
		c.stateLastEvent(&events[0], lastEvent)
	}
	if !terminal && len(events) > 0 {
		c.stateSince(d, &events[len(events)-1])
	}
	last := len(events) - 1
	isMarkedClosing := last >= 0 && mark != nil && terminal
	if isMarkedClosing && c.mustStateClosing(d, &events[last], closedAt) {
		stated := *mark
		datedByEvent := d.realStatus == e.Status && closedAt == d.realAt
		stated.ClosedAt, stated.Estimated = time.Unix(0, closedAt), d.export.ClosedAt == 0 && !datedByEvent
		events[last].Correction = &stated
	}
	return events
}

// mustStateClosing reports whether the correction e must state the closing time closedAt. Without that statement, e
// closes the delivery at its own event time, unless the table has had an outcome before. An exported closing time
// is always stated, because only then does it count against a promise.
func (c *comparer) mustStateClosing(d *delivery, e *codecs.Event, closedAt int64) bool {
	if counting.Legacy(c.settings.Rules) {
		return false
	}
	if d.export.ClosedAt != 0 {
		return true
	}
	mayHaveHadOutcome := d.correctedAsOf != 0 || c.settings.Lifecycle.Terminal(d.status)
	return d.present && (e.OccurredAt != closedAt || mayHaveHadOutcome)
}

// replaceClosing is replace for a closed delivery in a table with endings. There an event more than the
// allowed lateness after the closing starts a new delivery, which inherits nothing.
func (c *comparer) replaceClosing(d *delivery, e codecs.Event) []codecs.Event {
	s := c.settings
	terminal, newFrom := s.Lifecycle.Terminal(e.Status), c.reuse.ReusableAfter(d.closedAt)+1
	if terminal && undated(d.export) && e.OccurredAt >= newFrom {
		e.OccurredAt = d.occurredAt // a rating must not close it a second time
	}
	// Only a new delivery can follow a final status. A live delivery may be started later than its row says.
	// A closed delivery may be started later only if that is outside the window of closed deliveries.
	restart := s.Lifecycle.Final(d.status) && !s.Lifecycle.Final(e.Status)
	start := max(e.OccurredAt, newFrom, s.OrderTime(d.newest, d.status)+1)
	startsInFuture := start > min(c.asOf, c.eventTime)
	closesInWindow := terminal && start+int64(s.Lateness) >= c.eventTime
	cannotStartLater := startsInFuture || closesInWindow
	switch {
	case restart && start > e.OccurredAt && cannotStartLater:
		return nil
	case restart:
		e.OccurredAt = start
	case s.OrderTime(e.OccurredAt, e.Status) <= s.OrderTime(d.occurredAt, d.status):
		e.OccurredAt = max(e.OccurredAt, d.occurredAt)
		e.OccurredAt += max(0, s.OrderTime(d.occurredAt, d.status)-s.OrderTime(e.OccurredAt, e.Status)+1)
	}
	startsNew := c.reuse.StartsDelivery(d.status, d.closedAt, e.Status, e.OccurredAt)
	if !restart && !startsNew {
		corrections.Supersede(s, &e, new(d.key())) // for its sequence
	}
	if !c.reusesID(d) {
		for a, value := range d.attributes {
			e.Attributes[a] = cmp.Or(e.Attributes[a], value)
		}
	}
	if !restart || startsNew {
		return []codecs.Event{e}
	}
	first := e
	first.Status, first.EventID = s.Lifecycle.First(), ""
	return []codecs.Event{first, e}
}

// undelete is replace for a final status that stems from a delete: it makes the deletes yield, and then adds e.
func (c *comparer) undelete(d *delivery, e codecs.Event) (events []codecs.Event) {
	undo := *d.undo
	for _, k := range undo {
		events = append(events, codecs.Event{DeliveryID: d.id, Status: k.Status, OccurredAt: k.OccurredAt, Sequence: k.Sequence, Sequenced: true, Correction: e.Correction})
	}
	corrections.Supersede(c.settings, &e, &undo[len(undo)-1])
	return append(events, e)
}

// keepLive returns the event that keeps a delivery on which both sides agree from being abandoned
// while the export still has it live. The corrections themselves may advance stream time that far.
func (c *comparer) keepLive(d *delivery, mark *codecs.Correction) []codecs.Event {
	if v, _ := c.compare(d); v != equal || !c.nearlyAbandoned(d.status, max(d.newest, d.schedule[startsAt])) {
		return nil
	}
	e := d.export.Event()
	e.Correction, e.Sequence, e.Sequenced = mark, d.sequence, d.sequenced
	e.PromisedBy, e.StartsAt, e.OccurredAt = 0, 0, max(e.OccurredAt, d.realAt) // those of the table may be more precise
	c.stateLastEvent(&e, d.lastEvent)
	c.stateSince(d, &e)
	return []codecs.Event{c.repeat(e)}
}

// keptFor is how long after the export a repeat keeps a delivery live: until the next night's run, even if that is six
// hours late. A short --abandon-after limits it, because a repeat must be older than the events in flight.
func (c *comparer) keptFor() time.Duration {
	return min(30*time.Hour, c.settings.AbandonAfter-time.Duration(margin(c.settings.AbandonAfter)))
}

// nearlyAbandoned reports whether a delivery whose last event is at last needs a repeat to stay live for keptFor.
func (c *comparer) nearlyAbandoned(status codecs.Status, last int64) bool {
	return !c.settings.Lifecycle.Terminal(status) && last < c.repeatTime() && c.abandoned(last, max(c.eventTime, c.asOf)+int64(c.keptFor()))
}

// repeatTime is recent enough to keep a delivery live, and old enough to lose to the events that
// may still arrive.
func (c *comparer) repeatTime() int64 {
	return c.asOf - int64(min(c.settings.Lateness, c.settings.AbandonAfter/2, c.settings.AbandonAfter-c.keptFor()))
}

// repeat returns e at the repeat time. That does not change when the delivery entered its status, or since when it is
// silent.
func (c *comparer) repeat(e codecs.Event) codecs.Event {
	if e.OccurredAt < c.repeatTime() {
		c.stateLastEvent(&e, e.OccurredAt)
	}
	e.OccurredAt = max(e.OccurredAt, c.repeatTime())
	return e
}

// stateLastEvent makes the silence of a delivery count from at instead of from its correction e, unless e already
// states a time.
func (c *comparer) stateLastEvent(e *codecs.Event, at int64) {
	if e.Correction != nil && e.Correction.LastEventAt.IsZero() && !counting.Legacy(c.settings.Rules) {
		e.Correction = new(*e.Correction)
		e.Correction.LastEventAt = time.Unix(0, min(at, e.OccurredAt))
	}
}

// stateSince makes e, a correction to the exported live status, state when that status began, if the events would give
// another time.
func (c *comparer) stateSince(d *delivery, e *codecs.Event) {
	since := c.sinceToState(d, e.OccurredAt)
	if since != 0 && e.Correction != nil {
		e.Correction = new(*e.Correction)
		e.Correction.Since = time.Unix(0, since)
		e.OccurredAt = max(e.OccurredAt, since)
	}
}

// corrections yields all events to publish, each with its difference, or nil if it only keeps a delivery live.
func (c *comparer) corrections(r *Report, closeAs *codecs.Status, mark *codecs.Correction) iter.Seq2[codecs.Event, *Difference] {
	return func(yield func(codecs.Event, *Difference) bool) {
		for d := range c.all() {
			for _, e := range c.keepLive(&d, mark) {
				if !yield(e, nil) {
					return
				}
			}
		}
		for difference := range r.correctable() {
			for _, e := range c.correct(new(c.lookup(difference.ID)), closeAs, mark) {
				if !yield(e, difference) {
					return
				}
			}
		}
	}
}
