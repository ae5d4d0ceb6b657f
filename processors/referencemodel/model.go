package referencemodel

import (
	"slices"

	"deliverystat/codecs"
)

// Model is the reference for one partition. It receives the records in log order, keeps all events
// of a delivery until its eviction, and computes every result from them. It is slow on purpose.
type Model struct {
	Rules    Rules
	Verdicts []Verdict // of every record, in log order

	Clock       int64 // stream time: the greatest time of a valid event; codecs.None at first
	Horizon     int64 // eviction watermark: the greatest order time of an evicted event; codecs.None
	FirstRecord int64 // timestamp of the first record; codecs.None
	LastRecord  int64 // greatest record timestamp; codecs.None

	deliveries map[string]*retained
}

// retained holds the events of one delivery, from its first event until its eviction.
type retained struct {
	watermark int64          // the eviction watermark when the first event arrived
	events    []codecs.Event // in order of arrival
}

// New returns the model before the first record.
func New(rules Rules) *Model {
	return &Model{
		Rules: rules,
		Clock: codecs.None, Horizon: codecs.None, FirstRecord: codecs.None, LastRecord: codecs.None,
		deliveries: map[string]*retained{},
	}
}

// Apply applies the next record.
func (m *Model) Apply(e Entry) Verdict {
	if m.FirstRecord == codecs.None {
		m.FirstRecord = e.Timestamp
	}
	m.LastRecord = max(m.LastRecord, e.Timestamp)
	v := m.read(e)
	m.evict()
	m.Verdicts = append(m.Verdicts, v)
	return v
}

func (m *Model) read(e Entry) Verdict {
	if e.Event == nil && e.Reason == "" {
		return Verdict{Result: Ignored}
	}
	if e.Event == nil {
		return Verdict{DeadLetter, e.Reason}
	}
	if reason, rejected := m.Rules.implausible(e); rejected {
		return Verdict{DeadLetter, reason}
	}
	m.Clock = max(m.Clock, e.Event.OccurredAt)
	m.evict()
	return m.merge(e.Event, e.AcceptLate)
}

func (m *Model) merge(e *codecs.Event, acceptLate bool) Verdict {
	l := m.deliveries[e.DeliveryID]
	if l == nil {
		l = &retained{watermark: m.Horizon}
	}
	if !acceptLate && l.watermark != codecs.None && m.Rules.orderTime(e) <= l.watermark {
		return Verdict{DeadLetter, codecs.TooLate}
	}
	result := Applied
	if len(l.events) > 0 {
		switch c := m.Rules.compare(e, m.newest(l, every)); {
		case c == 0:
			result = Duplicate
		case c < 0:
			result = Stale
		}
	}
	l.events = append(l.events, *e)
	m.deliveries[e.DeliveryID] = l
	return Verdict{Result: result}
}

// evict removes all deliveries that are due.
func (m *Model) evict() {
	if m.FirstRecord == codecs.None || m.LastRecord < m.FirstRecord+int64(m.Rules.Lateness) {
		return
	}
	for id, l := range m.deliveries {
		d := m.delivery(id, l)
		until := d.ClosedAt
		for _, e := range l.events {
			until = max(until, e.OccurredAt)
		}
		if d.Closed && until+int64(m.Rules.Lateness) < m.Clock {
			for _, e := range l.events {
				m.Horizon = max(m.Horizon, m.Rules.orderTime(&e))
			}
			delete(m.deliveries, id)
		}
	}
}

func every(*codecs.Event) bool { return true }

// newest finds the greatest event of l that satisfies ok, or nil.
func (m *Model) newest(l *retained, ok func(*codecs.Event) bool) *codecs.Event {
	var newest *codecs.Event
	for i := range l.events {
		if e := &l.events[i]; ok(e) && (newest == nil || m.Rules.compare(e, newest) > 0) {
			newest = e
		}
	}
	return newest
}

// delivery computes the state of a delivery. For an abandoned one, Since is the time of the
// abandonment, and the event time is that of its newest event.
func (m *Model) delivery(id string, l *retained) codecs.Delivery {
	newest := m.newest(l, every)
	d := codecs.Delivery{
		ID: id, Status: newest.Status, RawStatus: newest.RawStatus, OccurredAt: newest.OccurredAt,
		ClosedAt: codecs.None, Timeline: timeline(l.events),
	}
	d.Since = since(newest, l.events)
	for a := range codecs.NumAttributes {
		if e := m.newest(l, func(e *codecs.Event) bool { return e.Attributes[a] != "" }); e != nil {
			d.Attributes[a] = e.Attributes[a]
		}
	}
	if m.Rules.Lifecycle.Terminal(newest.Status) {
		d.Closed, d.ClosedAt = true, newest.OccurredAt
		return d
	}
	last := newest.OccurredAt
	for _, e := range l.events {
		last = max(last, e.OccurredAt)
	}
	if end := last + int64(m.Rules.AbandonAfter); m.Rules.AbandonAfter > 0 && end < m.Clock {
		d.Status = m.Rules.Lifecycle.Abandoned()
		d.Closed, d.ClosedAt, d.Since = true, end, end
	}
	return d
}

// since is the time from which the delivery has been in its status without interruption: that
// of the earliest event of this status which no event of another status follows in event time.
func since(newest *codecs.Event, events []codecs.Event) int64 {
	start := newest.OccurredAt
	for _, e := range events {
		interrupts := func(o codecs.Event) bool { return o.Status != e.Status && o.OccurredAt > e.OccurredAt }
		if e.Status == newest.Status && !slices.ContainsFunc(events, interrupts) {
			start = min(start, e.OccurredAt)
		}
	}
	return start
}

func timeline(events []codecs.Event) []codecs.StatusTimes {
	var times []codecs.StatusTimes
	for _, e := range events {
		i := slices.IndexFunc(times, func(t codecs.StatusTimes) bool { return t.Status == e.Status })
		if i < 0 {
			times = append(times, codecs.StatusTimes{Status: e.Status, First: e.OccurredAt, Last: e.OccurredAt})
			continue
		}
		times[i].First = min(times[i].First, e.OccurredAt)
		times[i].Last = max(times[i].Last, e.OccurredAt)
	}
	slices.SortFunc(times, func(a, b codecs.StatusTimes) int { return int(a.Status) - int(b.Status) })
	return times
}

// Rows returns all deliveries that are not evicted.
func (m *Model) Rows() map[string]codecs.Delivery {
	rows := map[string]codecs.Delivery{}
	for id, l := range m.deliveries {
		rows[id] = m.delivery(id, l)
	}
	return rows
}

// Counts counts the live and the closed deliveries of a scope by status name. The result has all
// statuses.
func (m *Model) Counts(scope string) (live, closed map[string]int) {
	live, closed = zeros(m.Rules.Lifecycle)
	for _, d := range m.Rows() {
		if !slices.Contains(m.Rules.scopes(d.Attributes), scope) {
			continue
		}
		if name := m.Rules.Lifecycle.Name(d.Status); d.Closed {
			closed[name]++
		} else {
			live[name]++
		}
	}
	return live, closed
}

// Scopes returns the scopes of all deliveries that are not evicted, sorted.
func (m *Model) Scopes() []string {
	scopes := []string{""}
	for _, d := range m.Rows() {
		scopes = append(scopes, m.Rules.scopes(d.Attributes)...)
	}
	slices.Sort(scopes)
	return slices.Compact(scopes)
}

// zeros returns a count of 0 for every live and every terminal status.
func zeros(l *codecs.Lifecycle) (live, closed map[string]int) {
	live, closed = map[string]int{}, map[string]int{}
	for s := range l.Len() {
		if info := l.Info(codecs.Status(s)); info.Terminal {
			closed[info.Name] = 0
		} else {
			live[info.Name] = 0
		}
	}
	return live, closed
}
