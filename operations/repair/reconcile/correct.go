package reconcile

import (
	"cmp"
	"iter"
	"time"

	"deliverystat/counting"
	"deliverystat/model"
	"deliverystat/operations/repair/corrections"
)

// correct returns the events that remove a difference, in the order in which the events must be published. closeAs is
// the status for live deliveries that the export lacks; with nil, such deliveries are not closed. mark labels the
// events as corrections.
func (c *comparer) correct(d *delivery, closeAs *model.Status, mark *model.Correction) []model.Event {
	v, st := c.compare(d)
	if !v.correctable() || isUncorrectable(c.cause(d, v, st)) {
		return nil
	}
	if d.export == nil {
		if d.marked != nil || c.removeMissing {
			return []model.Event{corrections.Removal(c.settings, c.times[d.partition], d.id, new(d.key()), d.closedAt, removalMark(*mark)).Event}
		}
		if closeAs == nil || v == closedOnlyHere {
			return nil
		}
		// The closing gets the time of the last event, so that the real closing wins if that event still arrives.
		e := model.Event{DeliveryID: d.id, Status: *closeAs, OccurredAt: d.occurredAt, Correction: mark}
		corrections.Supersede(c.settings, &e, new(d.key())) // a terminal status can follow any live one
		return []model.Event{e}
	}
	events := c.replace(d, st, mark)
	switch e := events[len(events)-1]; {
	case !c.nearlyAbandoned(e.Status, e.OccurredAt):
		return append(c.replacePromise(d, mark), events...)
	case c.replacesClosing(d): // on its own, the repeat would start a new delivery
		return append(events, c.repeat(e))
	case !st.Evicted && d.status == e.Status:
		return []model.Event{c.repeat(e)}
	default:
		// A sequence can order e after a later event. The repeat would yield to that event, as to one that the run has not seen.
		latest := e
		latest.OccurredAt = max(e.OccurredAt, d.realAt)
		return []model.Event{c.repeat(latest), e} // the repeat comes first, or the old event e would be abandoned at once
	}
}

// removalMark returns the mark of a removal. A removal by reconcile has the same kind as a removal by hand, so only
// the start of the reason tells the two apart.
func removalMark(mark model.Correction) model.Correction {
	if mark.Reason != DefaultReason {
		mark.Reason = DefaultReason + ": " + mark.Reason
	}
	return mark
}

// replace returns the events that give a delivery its exported status. The last event has that status. replace
// returns nil if the table's status is final and cannot be replaced.
func (c *comparer) replace(d *delivery, st counting.RowState, mark *model.Correction) []model.Event {
	e := c.exportedEvent(d)
	e.Correction = mark
	e.Sequenced = e.Sequenced || c.settings.OrderBy == counting.BySequence
	terminal, closedAt := c.settings.Lifecycle.Terminal(e.Status), c.closingTime(d)
	stampedAtClosing := d.export.ClosedAt != 0 || d.status == e.Status
	if terminal && stampedAtClosing {
		e.OccurredAt = closedAt
	}
	// The correction e must follow all deletes and removals, for two reasons. A delete that has no effect after a
	// closing takes effect again once an earlier correction has reopened the delivery. And with equal times, no status
	// outranks a removal. For this ordering, the deletes and removals are treated as if they had the status of e.
	removedBeforeExport := d.removedAt != 0 && d.removedAt <= c.asOf
	if removedBeforeExport && (st.Removed || !terminal) {
		corrections.Supersede(c.settings, &e, &model.OrderKey{OccurredAt: d.removedAt, Status: e.Status, Sequence: d.removedSequence})
		e.Unmarked = d.softDeleted // or a repeat of the status would be a keep-alive, which ends no soft delete
	}
	events := []model.Event{e}
	switch {
	case d.undo != nil && d.status != e.Status:
		events = c.undelete(d, e)
	case c.replacesClosing(d):
		events = c.replaceClosing(d, e)
	case !st.Evicted:
		follows := corrections.Supersede(c.settings, &events[0], new(d.key()))
		if !follows {
			return nil
		}
	}
	repeatsLiveStatus := !terminal && d.status == e.Status && !st.Evicted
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
		// An estimate yields to a real event with the same outcome, so it could not move that event's closing.
		datedByEvent := d.realStatus == e.Status && closedAt <= d.realAt
		stated.ClosedAt, stated.Estimated = time.Unix(0, closedAt), d.export.ClosedAt == 0 && !datedByEvent
		events[last].Correction = &stated
	}
	return events
}

// mustStateClosing reports whether the correction e must state the closing time closedAt explicitly. Without that
// statement, the closing time is the event time of e, or may be that of an earlier closing in the table. An exported
// closed_at is always stated, because only a stated time makes the delivery count as on time or late.
func (c *comparer) mustStateClosing(d *delivery, e *model.Event, closedAt int64) bool {
	if d.export.ClosedAt != 0 {
		return true
	}
	mayHaveHadOutcome := d.correctedAsOf != 0 || c.settings.Lifecycle.Terminal(d.status)
	return d.present && (e.OccurredAt != closedAt || mayHaveHadOutcome)
}

// replaceClosing returns the events that give the status of e to a delivery that is closed in the table. The result is
// nil if no event can do that. An event more than the allowed lateness after the closing can start a new delivery,
// which inherits nothing from the closed delivery unless it is a return.
//
// So the correction repeats the table's dimensions wherever the exported row has no value. The exception is a new
// delivery whose row has the lifecycle's first status: the ID was reused, and only the row's dimensions apply.
//
// Example: the allowed lateness is one hour, and the table has a final DELIVERED at 10:00. An export as of 12:00 has
// PICKED_UP at 10:30. If stream time is 12:00 too, the result is the first status and PICKED_UP, both just after 11:00.
func (c *comparer) replaceClosing(d *delivery, e model.Event) []model.Event {
	s := c.settings
	terminal, newFrom := s.Lifecycle.Terminal(e.Status), c.reuse.ReusableAfter(d.closedAt)+1
	if terminal && undated(d.export) && e.OccurredAt >= newFrom {
		e.OccurredAt = d.occurredAt // a later update, such as a rating, must not count as a second closed delivery
	}
	// Only a new delivery can follow a final status, so the correction may need a later time than the exported row has.
	// That later time must not be in the future. For a terminal status, the later time must also be too old for the
	// counts of recently closed deliveries, which would otherwise include a closing at an invented time.
	restart := s.Lifecycle.Final(d.status) && !s.Lifecycle.Final(e.Status)
	start := c.restartTime(d, e.OccurredAt)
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
		corrections.Supersede(s, &e, new(d.key())) // gives e a sequence number that follows the table's
	}
	if !c.reusesID(d) {
		for a, value := range d.dimensions {
			e.Dimensions[a] = cmp.Or(e.Dimensions[a], value)
		}
	}
	if !restart || startsNew {
		return []model.Event{e}
	}
	first := e
	first.Status, first.EventID = s.Lifecycle.First(), ""
	return []model.Event{first, e}
}

// undelete returns the events that give the status of e to a delivery whose final status stems from a delete in a
// change stream. No event can replace a final status. So the first events cancel the deletes, as an insert of the same
// database row would, and e follows.
func (c *comparer) undelete(d *delivery, e model.Event) (events []model.Event) {
	undo := *d.undo
	for _, k := range undo {
		events = append(events, model.Event{DeliveryID: d.id, Status: k.Status, OccurredAt: k.OccurredAt, Sequence: k.Sequence, Sequenced: true, Correction: e.Correction})
	}
	corrections.Supersede(c.settings, &e, &undo[len(undo)-1])
	return append(events, e)
}

// keepLive returns a repeat for a live delivery on which both sides agree, if the table would soon abandon the
// delivery. A repeat is a correction that confirms the status at a recent time. The other corrections of this run may
// already advance stream time far enough to abandon the delivery.
func (c *comparer) keepLive(d *delivery, mark *model.Correction) []model.Event {
	if !d.present || !c.nearlyAbandoned(d.status, max(d.newest, d.schedule[startsAt])) {
		return nil
	}
	if v, _ := c.compare(d); v != equal {
		return nil
	}
	e := c.exportedEvent(d)
	e.Correction, e.Sequence, e.Sequenced = keepAliveMark(mark), d.sequence, d.sequenced
	e.PromisedBy, e.StartsAt, e.OccurredAt = 0, 0, max(e.OccurredAt, d.realAt) // the table's times may be more precise
	c.stateLastEvent(&e, d.lastEvent)
	c.stateSince(d, &e)
	return []model.Event{c.repeat(e)}
}

// keepAliveMark returns the mark, which may be nil, for a delivery that does not differ. A reason that the user gave stays.
func keepAliveMark(mark *model.Correction) *model.Correction {
	if mark == nil || mark.Reason != DefaultReason {
		return mark
	}
	kept := *mark
	kept.Reason = "keep-alive: still live in the database"
	return &kept
}

// keptFor is how long after the export a repeat must keep a delivery live: until the next night's run, even if that run is
// six hours late. A short --abandon-after limits the period, because a repeat must be older than the events that are
// still on their way to Kafka.
//
// With an --abandon-after under 31 hours, the period is --abandon-after minus one hour. Under 10 hours, the period is
// nine tenths of --abandon-after. Example: 48h gives 30h, 24h gives 23h, and 5h gives 4h30m.
func (c *comparer) keptFor() time.Duration {
	return min(30*time.Hour, c.settings.AbandonAfter-time.Duration(margin(c.settings.AbandonAfter)))
}

// nearlyAbandoned reports whether a delivery whose last event is at last needs a repeat to stay live for keptFor.
func (c *comparer) nearlyAbandoned(status model.Status, last int64) bool {
	return !c.settings.Lifecycle.Terminal(status) && last < c.repeatTime() && c.abandoned(last, max(c.eventTime, c.asOf)+int64(c.keptFor()))
}

// repeatTime returns the event time of a repeat. That time is recent enough to keep a delivery live, and old enough
// that real events which may still arrive are newer.
func (c *comparer) repeatTime() int64 {
	return c.asOf - int64(min(c.settings.Lateness, c.settings.AbandonAfter/2, c.settings.AbandonAfter-c.keptFor()))
}

// repeat returns e with the repeat time, unless e is already later. The repeat records the original time of e, so that
// a silent delivery does not look active. A repeat does not change when the status began either.
func (c *comparer) repeat(e model.Event) model.Event {
	if e.OccurredAt < c.repeatTime() {
		c.stateLastEvent(&e, e.OccurredAt)
	}
	e.OccurredAt = max(e.OccurredAt, c.repeatTime())
	return e
}

// stateLastEvent records in the correction e that the delivery's last real event was at the time at. The time without
// events is then measured from at, and not from the correction. A time that e already states is kept.
func (c *comparer) stateLastEvent(e *model.Event, at int64) {
	if e.Correction != nil && e.Correction.LastEventAt.IsZero() {
		e.Correction = new(*e.Correction)
		e.Correction.LastEventAt = time.Unix(0, min(at, e.OccurredAt))
	}
}

// stateSince records in the correction e when the exported live status began. That is needed only if the table would
// derive another time from the events.
func (c *comparer) stateSince(d *delivery, e *model.Event) {
	since := c.sinceToState(d, e.OccurredAt)
	if since != 0 && e.Correction != nil {
		e.Correction = new(*e.Correction)
		e.Correction.Since = time.Unix(0, since)
		e.OccurredAt = max(e.OccurredAt, since)
	}
}

// corrections yields all events to publish, each with the difference that the event corrects. The difference is nil for
// an event that only keeps a delivery live. A run that a guard has refused yields nothing.
func (c *comparer) corrections(r *Report, closeAs *model.Status, mark *model.Correction) iter.Seq2[model.Event, *Difference] {
	return func(yield func(model.Event, *Difference) bool) {
		if r.refused {
			return
		}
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

// DefaultReason is the reason of corrections without --reason. It is a stored format: reconcile recognizes its own
// removals by this text, so never reword it.
const DefaultReason = "differed from the database export"
