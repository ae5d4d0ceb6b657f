package referencemodel

import (
	"slices"

	"deliverystat/model"
)

// Model is the reference for one partition. It receives the records in log order, keeps all events
// of a delivery until it is evicted and its ending has expired, and computes every result from them.
// It is slow on purpose.
type Model struct {
	Rules    Rules
	Verdicts []Verdict // of every record, in log order

	StreamTime  int64 // the greatest time of a valid event; model.None at first
	Watermark   int64 // eviction watermark: the greatest order time of an evicted event; model.None
	Reach       int64 // order time up to which endings have expired
	FirstRecord int64 // timestamp of the first record; model.None
	LastRecord  int64 // greatest record timestamp; model.None

	deliveries map[string]*retained // those with a row
	endings    map[string]*retained // those that were evicted; they may have expired
}

// retained holds the events of one delivery ID.
type retained struct {
	events    []model.Event
	forgotten int64       // the order time up to which events have no effect
	accepted  int64       // the order time from which its ending lasts because of a marked event, or 0
	abandoned abandonment // zero unless it was abandoned when the rules changed
	keptUntil int64       // the stream time up to which it cannot be due; model.None after an event or new rules
}

// New returns the model before the first record.
func New(rules Rules) *Model {
	return &Model{
		Rules:      rules,
		StreamTime: model.None, Watermark: model.None, Reach: model.None, FirstRecord: model.None, LastRecord: model.None,
		deliveries: map[string]*retained{}, endings: map[string]*retained{},
	}
}

// Apply applies the next record.
func (m *Model) Apply(e Entry) Verdict {
	if m.FirstRecord == model.None {
		m.FirstRecord = e.Timestamp
	}
	m.LastRecord = max(m.LastRecord, e.Timestamp)
	v := m.read(e)
	m.evict()
	m.Verdicts = append(m.Verdicts, v)
	return v
}

func (m *Model) read(e Entry) Verdict {
	e = m.Rules.dated(e)
	if verdict, invalid := m.Rules.implausible(e); invalid {
		return verdict
	}
	m.StreamTime = max(m.StreamTime, e.Event.OccurredAt)
	m.evict()
	if !e.AcceptLate && m.late(e.Event) {
		return Verdict{DeadLetter, model.TooLate}
	}
	return Verdict{Result: m.merge(e.Event, e.AcceptLate)}
}

// late reports whether e may belong to a delivery of which nothing is known any more.
func (m *Model) late(e *model.Event) bool {
	l := m.deliveries[e.DeliveryID]
	return l == nil && m.ending(e.DeliveryID) == nil && m.Rules.orderTime(e) <= m.Reach
}

// ending returns what is remembered of an evicted delivery, or nil.
func (m *Model) ending(id string) *retained {
	if l := m.endings[id]; l != nil && max(m.Rules.lastOrderTime(l.events), l.accepted) > m.Reach {
		return l
	}
	return nil
}

func (m *Model) merge(e *model.Event, acceptLate bool) Result {
	id := e.DeliveryID
	l := &retained{forgotten: model.None}
	if row := m.deliveries[id]; row != nil {
		*l = *row
	} else if ending := m.ending(id); ending != nil {
		*l = *ending
		sorted := m.Rules.byOrderTime(ending.events)
		n, until := m.Rules.forget(keysOf(sorted), m.Reach)
		m.Rules.keepInherited(sorted, n)
		l.events, l.forgotten = sorted[n:], max(until, ending.forgotten)
	}
	if m.Rules.orderTime(e) <= l.forgotten {
		return Stale
	}
	result := Applied
	if slices.ContainsFunc(l.events, func(known model.Event) bool { return m.Rules.compare(&known, e) == 0 }) {
		result = Duplicate
	} else {
		l.events, l.keptUntil = append(slices.Clip(l.events), *e), model.None
		if acceptLate {
			l.accepted = m.Rules.acceptedFrom(e, m.StreamTime, l.accepted)
		}
		m.deliveries[id] = l
		delete(m.endings, id)
	}
	if !m.isNewest(e, l) {
		return Stale
	}
	return result
}

func (m *Model) isNewest(e *model.Event, l *retained) bool {
	return m.Rules.compare(e, m.Rules.latest(m.Rules.current(l.events))) == 0
}

// evict removes all rows that are due.
func (m *Model) evict() {
	canEvict := m.FirstRecord != model.None && m.LastRecord >= m.FirstRecord+int64(m.Rules.Lateness)
	for id, l := range m.deliveries {
		if !canEvict {
			break
		}
		if l.keptUntil >= m.StreamTime {
			continue
		}
		d := m.state(l)
		if !d.Closed {
			l.keptUntil = m.StreamTime + int64(m.Rules.Lateness) // even if it is abandoned at once
			continue
		}
		abandoned := d.Status == m.Rules.Lifecycle.Abandoned()
		last := max(d.ClosedAt, lastEventTime(l.events), requestedAt(m.Rules.latest(m.Rules.current(l.events))))
		if l.keptUntil = m.Rules.evictAfter(last, d.Status); l.keptUntil >= m.StreamTime {
			continue
		}
		m.Watermark = max(m.Watermark, m.Rules.lastOrderTime(l.events))
		delete(m.deliveries, id)
		if !abandoned {
			m.endings[id] = l
		}
	}
	m.Reach = m.Rules.reach(m.Reach, m.Watermark, m.StreamTime)
}

// Rows returns all deliveries that are not evicted.
func (m *Model) Rows() map[string]model.Delivery {
	rows := map[string]model.Delivery{}
	for id, l := range m.deliveries {
		rows[id] = m.state(l)
	}
	return rows
}

// Modelled returns d without the members that only [Unbounded.Stays], [Unbounded.Arrival] and [Unbounded.Judge] model.
func Modelled(d model.Delivery) model.Delivery {
	d.LastEventAt, d.Stays, d.Partial, d.Arrival, d.Punctuality = 0, nil, false, model.Arrival{}, model.NotJudged
	return d
}

// Endings returns the evicted deliveries whose endings have not expired, and whose IDs have no row.
func (m *Model) Endings() map[string]model.Delivery {
	endings := map[string]model.Delivery{}
	for id := range m.endings {
		if l := m.ending(id); l != nil {
			endings[id] = m.Rules.delivery(l.events, m.StreamTime)
		}
	}
	return endings
}

// Counts counts the live and the closed deliveries of a scope by status name. The result has all
// statuses.
func (m *Model) Counts(scope string) (live, closed map[string]int) {
	return m.Rules.count(m.Rows(), scope, model.None)
}

// Scopes returns the scopes of all deliveries that are not evicted, sorted.
func (m *Model) Scopes() []string { return m.Rules.scopesOf(m.Rows()) }
