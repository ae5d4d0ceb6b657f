package reconcile

import (
	"iter"

	"deliverystat/codecs"
	"deliverystat/internal/commands/corrections"
	"deliverystat/processors"
)

// The likely causes of a difference. The last three cannot be corrected.
const (
	causeNeverSeen     = "never_seen"
	causeAbandoned     = "abandoned"
	causeMissedEvent   = "missed_event"
	causeDeadLetter    = "dead_letter"
	causeClosedByHand  = "closed_by_hand"
	causeClosedMissing = "closed_as_missing"
	causeNewerEvent    = "newer_event"
	causeFinalStatus   = "final_status"
	causeUnknownStatus = "unknown_status"
)

// cause returns the likely cause of a difference, as far as the table shows.
func (c *comparer) cause(d *delivery, v verdict, st processors.RowState) string {
	switch {
	case d.export == nil:
		return causeMissedEvent
	case d.export.Status == codecs.Unknown:
		return causeUnknownStatus
	case st.Forgotten && c.abandoned(d.export.OccurredAt, c.eventTime):
		return causeAbandoned
	case st.Forgotten:
		return causeNeverSeen
	case d.status == d.export.Status:
		return causeAbandoned
	case d.correctedAsOf == 0 && c.order(d) > 0:
		return causeNewerEvent
	}
	if e := d.export.Event(); !corrections.Supersede(c.settings, &e, new(d.key())) {
		return causeFinalStatus
	}
	switch {
	case d.closedByHand:
		return causeClosedByHand
	case d.correctedAsOf != 0 && c.settings.Lifecycle.Terminal(d.status):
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
	if !v.differs() {
		return nil
	}
	if d.export == nil {
		if closeAs == nil {
			return nil
		}
		// The end is dated to the last event, so that the real end wins if it still arrives.
		e := codecs.Event{DeliveryID: d.id, Status: *closeAs, OccurredAt: d.occurredAt, Correction: mark}
		corrections.Supersede(c.settings, &e, new(d.key())) // a terminal status can follow any live one
		return []codecs.Event{e}
	}
	switch c.cause(d, v, st) {
	case causeNewerEvent, causeFinalStatus, causeUnknownStatus:
		return nil
	}
	e := d.export.Event()
	e.Correction = mark
	e.Sequenced = e.Sequenced || c.settings.OrderBy == processors.BySequence
	if !st.Forgotten {
		corrections.Supersede(c.settings, &e, new(d.key()))
	}
	if !c.nearlyAbandoned(e.Status, e.OccurredAt) {
		return []codecs.Event{e}
	}
	if !st.Forgotten && d.status == e.Status {
		return []codecs.Event{c.repeat(e)}
	}
	return []codecs.Event{c.repeat(e), e} // in this order it is not abandoned in between
}

// keepLive returns the event that keeps a delivery on which both sides agree from being abandoned
// while the export still has it live. The corrections themselves may advance stream time that far.
func (c *comparer) keepLive(d *delivery, mark *codecs.Correction) []codecs.Event {
	if v, _ := c.compare(d); v != equal || !c.nearlyAbandoned(d.status, d.newest) {
		return nil
	}
	e := d.export.Event()
	e.Correction, e.Sequence, e.Sequenced = mark, d.sequence, d.sequenced
	return []codecs.Event{c.repeat(e)}
}

// nearlyAbandoned reports whether a delivery whose last event is at last is abandoned by now, or nearly.
func (c *comparer) nearlyAbandoned(status codecs.Status, last int64) bool {
	return !c.settings.Lifecycle.Terminal(status) && c.abandoned(last-margin(c.settings.AbandonAfter), max(c.eventTime, c.asOf))
}

// repeatTime is recent enough to keep a delivery live, and old enough to lose to the events that
// may still arrive.
func (c *comparer) repeatTime() int64 {
	return c.asOf - int64(min(c.settings.Lateness, c.settings.AbandonAfter/2))
}

// repeat returns e at the repeat time. That does not change when the delivery entered its status.
func (c *comparer) repeat(e codecs.Event) codecs.Event {
	e.OccurredAt = max(e.OccurredAt, c.repeatTime())
	return e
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
		for i := range r.Differences {
			for _, e := range c.correct(new(c.lookup(r.Differences[i].ID)), closeAs, mark) {
				if !yield(e, &r.Differences[i]) {
					return
				}
			}
		}
	}
}
