package referencemodel

import (
	"container/heap"
	"math"

	"deliverystat/model"
)

// Fast gives the same verdicts, stream time, eviction watermark and counts as [Model], for long logs.
// The cost of a record does not depend on the number of deliveries, and is constant for an event that
// arrives in order. A property test compares it with Model.
type Fast struct {
	Rules Rules

	StreamTime  int64 // as in Model
	Watermark   int64
	Reach       int64
	FirstRecord int64
	LastRecord  int64

	rows    map[string]*fastRow
	endings map[string]*fastRow // may have expired
	due     dueHeap
	waiting []string // due for eviction once the log spans the allowed lateness
	values  map[dimensionValues]*dimensionValues
	counts  map[string][]int32
	changed func(scope string, counts []int32) // may be nil
	closing func(scope string, c closing)      // may be nil
}

// fastRow is the state of one delivery ID.
type fastRow struct {
	sortedEvents
	forgotten int64        // as in retained
	accepted  int64        // likewise
	wakes     int64        // the check that is scheduled; model.None
	counted   model.Status // the status it is counted in
	closedAt  int64        // as it is counted; model.None if live
	scopes    []string     // the scopes it is counted in; nil: not counted
}

// NewFast returns the model before the first record.
func NewFast(rules Rules) *Fast {
	m := &Fast{
		Rules:      rules,
		StreamTime: model.None, Watermark: model.None, Reach: model.None, FirstRecord: model.None, LastRecord: model.None,
		rows: map[string]*fastRow{}, endings: map[string]*fastRow{},
		values: map[dimensionValues]*dimensionValues{}, counts: map[string][]int32{},
	}
	m.counts[""] = make([]int32, rules.Lifecycle.Len())
	return m
}

// Apply applies the next record.
func (m *Fast) Apply(e Entry) Verdict {
	if m.FirstRecord == model.None {
		m.FirstRecord = e.Timestamp
	}
	m.LastRecord = max(m.LastRecord, e.Timestamp)
	v := m.read(e)
	m.expire()
	return v
}

func (m *Fast) read(e Entry) Verdict {
	e = m.Rules.dated(e)
	if verdict, invalid := m.Rules.implausible(e); invalid {
		return verdict
	}
	m.StreamTime = max(m.StreamTime, e.Event.OccurredAt)
	m.expire()
	return m.merge(e.Event, e.AcceptLate)
}

func (m *Fast) merge(e *model.Event, acceptLate bool) Verdict {
	id := e.DeliveryID
	r := m.rows[id]
	if ending := m.endings[id]; r == nil && ending != nil && max(ending.lastOrderTime(&m.Rules), ending.accepted) > m.Reach {
		r = m.recall(ending)
	}
	at := m.Rules.orderTime(e)
	switch {
	case r == nil && !acceptLate && at <= m.Reach:
		return Verdict{DeadLetter, model.TooLate}
	case r == nil:
		r = &fastRow{wakes: model.None, forgotten: model.None}
	case at <= r.forgotten:
		return Verdict{Result: Stale}
	}
	event := fastEvent{keyOf(e), m.valuesOf(e), requestedAt(e)}
	added := r.add(&m.Rules, event)
	result := Applied
	if r.latest().key != event.key {
		result = Stale
	} else if !added {
		result = Duplicate
	}
	if added && acceptLate {
		r.accepted = m.Rules.acceptedFrom(e, m.StreamTime, r.accepted)
	}
	if added {
		m.rows[id] = r
		delete(m.endings, id)
		m.place(id, r)
	}
	return Verdict{Result: result}
}

// recall returns a row with what is remembered of an evicted one.
func (m *Fast) recall(ending *fastRow) *fastRow {
	n, until := m.Rules.forget(keysOfFast(ending.events), m.Reach)
	r := &fastRow{wakes: model.None, forgotten: max(until, ending.forgotten), accepted: ending.accepted}
	for i, e := range ending.events[n:] {
		if i == 0 && n > 0 && e.values != nil { // what a return has inherited outlasts the previous delivery
			values, delivery := *e.values, sortedOf(&m.Rules, ending.events[:m.Rules.endOfDelivery(keysOfFast(ending.events), n)])
			for _, d := range m.Rules.Dimensions {
				if delivery.carried[d] == noEvent {
					values[d] = delivery.value(&m.Rules, d)
				}
			}
			e.values = &values
		}
		r.add(&m.Rules, e)
	}
	return r
}

// valuesOf returns the values of the dimensions in e, or nil if there are no dimensions. Events with
// the same values share them.
func (m *Fast) valuesOf(e *model.Event) *dimensionValues {
	if len(m.Rules.Dimensions) == 0 {
		return nil
	}
	var values dimensionValues
	for _, d := range m.Rules.Dimensions {
		values[d] = e.Dimensions[d]
	}
	shared := m.values[values]
	if shared == nil {
		shared = new(values)
		m.values[values] = shared
	}
	return shared
}

// closes returns the time at which r is closed, or math.MaxInt64 if it never is.
func (m *Fast) closes(r *fastRow) int64 {
	switch terminal := m.Rules.Lifecycle.Terminal(r.latest().status); {
	case terminal:
		return r.since(&m.Rules)
	case m.Rules.AbandonAfter > 0:
		return r.lastOfDelivery + int64(m.Rules.AbandonAfter)
	}
	return math.MaxInt64
}

// place counts r in the status that it has at the current stream time, or evicts it.
func (m *Fast) place(id string, r *fastRow) {
	closes, status := m.closes(r), r.latest().status
	terminal := m.Rules.Lifecycle.Terminal(status)
	if !terminal && closes >= m.StreamTime {
		m.count(r, status, model.None)
		m.wake(id, r, closes)
		return
	} else if !terminal {
		status = m.Rules.Lifecycle.Abandoned()
	}
	switch evictAt := m.Rules.evictAfter(max(closes, r.lastOfDelivery, r.latest().requestedAt), status); {
	case evictAt >= m.StreamTime:
		m.wake(id, r, evictAt)
	case m.LastRecord < m.FirstRecord+int64(m.Rules.Lateness):
		m.waiting = append(m.waiting, id)
	default:
		m.uncount(r)
		delete(m.rows, id)
		m.Watermark = max(m.Watermark, r.lastOrderTime(&m.Rules))
		if terminal {
			m.endings[id], r.wakes = r, model.None
		}
		return
	}
	m.count(r, status, closes)
}

// wake ensures a new check of r when stream time exceeds at, or earlier.
func (m *Fast) wake(id string, r *fastRow, at int64) {
	if at != math.MaxInt64 && (r.wakes == model.None || at < r.wakes) {
		r.wakes = at
		heap.Push(&m.due, dueRow{at, id})
	}
}

// expire places all rows again that are due for a check.
func (m *Fast) expire() {
	for len(m.due) > 0 && m.due[0].at < m.StreamTime {
		due := heap.Pop(&m.due).(dueRow)
		if r := m.rows[due.id]; r != nil && r.wakes == due.at {
			r.wakes = model.None
			m.place(due.id, r)
		}
	}
	if len(m.waiting) > 0 && m.LastRecord >= m.FirstRecord+int64(m.Rules.Lateness) {
		waiting := m.waiting
		m.waiting = nil
		for _, id := range waiting {
			if r := m.rows[id]; r != nil {
				m.place(id, r)
			}
		}
	}
	m.Reach = m.Rules.reach(m.Reach, m.Watermark, m.StreamTime)
}

// count moves r to status and to the scopes of its dimensions.
func (m *Fast) count(r *fastRow, status model.Status, closedAt int64) {
	var dimensions dimensionValues
	for _, d := range m.Rules.Dimensions {
		dimensions[d] = r.value(&m.Rules, d)
	}
	if r.scopes != nil && r.counted == status && r.closedAt == closedAt && m.sameScopes(r, dimensions) {
		return
	}
	m.uncount(r)
	r.counted, r.closedAt, r.scopes = status, closedAt, m.Rules.scopes(dimensions)
	m.add(r, 1)
}

func (m *Fast) sameScopes(r *fastRow, dimensions dimensionValues) bool {
	for i, d := range m.Rules.Dimensions {
		if r.scopes[i+1][len(d.String())+1:] != dimensions[d] {
			return false
		}
	}
	return true
}

func (m *Fast) uncount(r *fastRow) {
	m.add(r, -1)
	r.scopes = nil
}

func (m *Fast) add(r *fastRow, n int32) {
	for _, scope := range r.scopes {
		counts := m.counts[scope]
		if counts == nil {
			counts = make([]int32, m.Rules.Lifecycle.Len())
			m.counts[scope] = counts
		}
		counts[r.counted] += n
		if m.closing != nil && r.closedAt != model.None {
			m.closing(scope, closing{at: r.closedAt, status: r.counted, n: n})
		}
		if m.changed != nil {
			m.changed(scope, counts)
		}
	}
}

// Counts returns the live and the closed deliveries of a scope by status name. The result has all
// statuses.
func (m *Fast) Counts(scope string) (live, closed map[string]int) {
	return named(m.Rules.Lifecycle, m.counts[scope])
}

// named returns counts by status name. The deliveries of a status are either all live or all
// closed, so one number per status is enough. The result has all statuses, even if counts is nil.
func named(l *model.Lifecycle, counts []int32) (live, closed map[string]int) {
	if counts == nil {
		counts = make([]int32, l.Len())
	}
	live, closed = map[string]int{}, map[string]int{}
	for s, n := range counts {
		if info := l.Info(model.Status(s)); info.Terminal {
			closed[info.Name] = int(n)
		} else {
			live[info.Name] = int(n)
		}
	}
	return live, closed
}

// dueRow is a row that must be checked when stream time exceeds at. The check does nothing if an
// earlier one has replaced it.
type dueRow struct {
	at int64
	id string
}

type dueHeap []dueRow

func (h dueHeap) Len() int           { return len(h) }
func (h dueHeap) Less(i, j int) bool { return h[i].at < h[j].at }
func (h dueHeap) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *dueHeap) Push(x any)        { *h = append(*h, x.(dueRow)) }
func (h *dueHeap) Pop() any {
	old := *h
	x := old[len(old)-1]
	*h = old[:len(old)-1]
	return x
}
