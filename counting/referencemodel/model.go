package referencemodel

import (
	"cmp"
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
	changed   int64         // the stream time at which the row last changed
	events    []model.Event // in order of arrival
	recalled  bool          // it had an ending, and got a row again
	abandoned abandonment   // zero unless it was abandoned when the rules changed
	keptUntil int64         // the stream time up to which it cannot be due; model.None after an event or new rules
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
	if verdict, invalid := m.Rules.implausible(e); invalid {
		return verdict
	}
	m.StreamTime = max(m.StreamTime, e.Event.OccurredAt)
	m.evict()
	if !e.AcceptLate && m.late(e.Event) {
		return Verdict{DeadLetter, model.TooLate}
	}
	return Verdict{Result: m.merge(e.Event)}
}

// late reports whether e may belong to a delivery of which nothing is known any more.
func (m *Model) late(e *model.Event) bool {
	l := m.deliveries[e.DeliveryID]
	return l == nil && m.ending(e.DeliveryID) == nil && m.Rules.orderTime(e) <= m.Reach
}

// ending returns what is remembered of an evicted delivery, or nil.
func (m *Model) ending(id string) *retained {
	if l := m.endings[id]; l != nil && m.Rules.lastOrderTime(l.events) > m.Reach {
		return l
	}
	return nil
}

func (m *Model) merge(e *model.Event) Result {
	id := e.DeliveryID
	l, ended := m.deliveries[id], false
	if l == nil {
		l = m.ending(id)
		ended = l != nil
	}
	if l == nil {
		m.deliveries[id] = &retained{changed: m.StreamTime, events: []model.Event{*e}, keptUntil: model.None}
		delete(m.endings, id)
		return Applied
	}
	was, newest := m.state(l), m.isNewest(e, l)
	l.events, l.keptUntil = append(l.events, *e), model.None
	is, result := m.state(l), Stale
	// After a switch of the rules, the status of an ending may no longer be terminal. Any event then gives it a row again.
	terminal := was.Closed && was.Status != m.Rules.Lifecycle.Abandoned()
	absorbed := ended && terminal && is.Status == was.Status && is.ClosedAt <= was.ClosedAt && was.ClosedAt <= is.ClosedAt+int64(m.Rules.Lateness)
	switch {
	case !m.isNewest(e, l):
	case newest, absorbed:
		result = Duplicate
	default:
		result = Applied
	}
	if absorbed {
		return result
	}
	if ended || result == Applied || is.Since != was.Since || is.Dimensions != was.Dimensions || !slices.Equal(is.Timeline, was.Timeline) {
		l.changed = m.StreamTime
	}
	m.deliveries[id], l.recalled = l, l.recalled || ended
	delete(m.endings, id)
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
		if l.keptUntil = m.Rules.evictAfter(max(d.ClosedAt, lastEventTime(l.events)), l.changed, d.Status); l.keptUntil >= m.StreamTime {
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

// Recalled reports whether an ID has got a row again after an ending. The model keeps all events, but an ending
// has only the dimensions and some event times. So the processors know less of the timeline and the other
// dimensions of such a row, and a repeated event can make them keep it longer.
func (m *Model) Recalled(id string) bool {
	l := cmp.Or(m.deliveries[id], m.endings[id])
	return l != nil && l.recalled
}

// Counted returns d without what an ending may have lost, so that a recalled row can be compared.
func (r *Rules) Counted(d model.Delivery) model.Delivery {
	counted := model.Delivery{ID: d.ID, Status: d.Status, OccurredAt: d.OccurredAt, Closed: d.Closed, ClosedAt: d.ClosedAt, ScheduleTimes: d.ScheduleTimes}
	for _, a := range r.Dimensions {
		counted.Dimensions[a] = d.Dimensions[a]
	}
	return counted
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
