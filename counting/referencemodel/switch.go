package referencemodel

import (
	"cmp"

	"deliverystat/model"
)

// Switch changes the rules before the next record, as a table changes its settings. Events keep the names of
// their statuses, except that the newest of each row is looked up again under the name that was sent. Abandoned
// deliveries stay so until a newer event.
//
// The model then orders all events by the new rules, whereas a table keeps the latest event of each row until
// the events are read again. So they agree only if that is the same event.
func (m *Model) Switch(rules Rules) {
	former := m.Rules
	for _, l := range m.deliveries {
		l.keptUntil = model.None
		if d := m.state(l); d.Status == former.Lifecycle.Abandoned() {
			l.abandoned = abandonment{at: d.ClosedAt, after: lastEventTime(l.events)}
		}
		rules.rename(l.events, former.Lifecycle, former.latest(former.current(l.events)))
	}
	for _, l := range m.endings {
		rules.rename(l.events, former.Lifecycle, nil)
	}
	m.Rules = rules
	m.evict()
}

// rename gives events their statuses under r. Copies of newest, which may be nil, are looked up as they were sent.
func (r *Rules) rename(events []model.Event, former *model.Lifecycle, newest *model.Event) {
	var hash uint64
	if newest != nil {
		hash = newest.Hash
	}
	for i := range events {
		e := &events[i]
		sent := cmp.Or(e.RawStatus, former.Name(e.Status))
		if e.Status, _ = r.Lifecycle.Parse(former.Name(e.Status)); newest != nil && e.Hash == hash {
			e.Status = r.Lifecycle.Resolve(sent)
		}
		e.RawStatus = sent
		if _, exact := r.Lifecycle.Parse(sent); sent == r.Lifecycle.Name(e.Status) || !exact && e.Status != model.Unknown {
			e.RawStatus = ""
		}
	}
}

// abandonment is when a delivery was abandoned under earlier rules, and the time of its last event then.
type abandonment struct{ at, after int64 }

// state returns the current delivery of a row.
func (m *Model) state(l *retained) model.Delivery {
	d := m.Rules.delivery(l.events, m.StreamTime)
	if ended := d.Closed && d.Status != m.Rules.Lifecycle.Abandoned(); !ended && l.abandoned.after == lastEventTime(l.events) {
		d.Status, d.Closed, d.ClosedAt, d.Since = m.Rules.Lifecycle.Abandoned(), true, l.abandoned.at, l.abandoned.at
	}
	return d
}
