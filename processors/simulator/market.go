package simulator

import (
	"math/rand/v2"

	"deliverystat/counting/referencemodel"
)

// Market produces the records of a simulated delivery market. It is an
// iterator: equal options give equal records, byte for byte.
type Market struct {
	options    Options
	deliveries []delivery
	steps      []step
	records    []plannedRecord
	next       int
	planned    Summary
	produced   Summary
	reference  *referencemodel.Fast
}

// Summary counts records by kind.
type Summary struct {
	Events        int
	Duplicates    int
	OutOfOrder    int
	Late          int
	Malformed     int
	UnknownStatus int // without duplicates of such events
}

// New plans a market. The error lists all invalid options.
func New(o Options) (*Market, error) {
	if err := o.normalize(); err != nil {
		return nil, err
	}
	m := &Market{options: o, reference: referencemodel.NewFast(*o.Rules)}
	r := rand.New(rand.NewPCG(o.Seed, 0x6d61726b6574))
	if err := m.travel(r); err != nil {
		return nil, err
	}
	m.planRecords(r)
	for _, a := range m.records {
		m.planned.count(a.kind, m.unknown(a))
	}
	return m, nil
}

func (m *Market) unknown(a plannedRecord) bool {
	return a.kind != IsMalformed && m.steps[a.step].unknown != 0
}

func (s *Summary) count(k Kind, unknown bool) {
	s.Events++
	switch k {
	case InOrder:
	case IsOutOfOrder:
		s.OutOfOrder++
	case IsLate:
		s.Late++
	case IsDuplicate:
		s.Duplicates++
	case IsMalformed:
		s.Malformed++
	}
	if unknown && k != IsDuplicate {
		s.UnknownStatus++
	}
}

// Planned returns the totals for all records. They are lower than requested if too few events
// qualify.
func (m *Market) Planned() Summary { return m.planned }

// Produced returns the totals for the records that Next has returned so far.
func (m *Market) Produced() Summary { return m.produced }

// Next returns the next record, and false at the end.
func (m *Market) Next() (Record, bool) {
	if m.next == len(m.records) {
		return Record{}, false
	}
	a := m.records[m.next]
	m.next++
	m.produced.count(a.kind, m.unknown(a))
	s := &m.steps[a.step]
	e := s.event(&m.deliveries[s.delivery], m.options.Seed, m.options.Rules.Lifecycle)
	record := Record{Key: e.DeliveryID, Kind: a.kind}
	now := m.options.End.UnixNano()
	if a.kind == IsMalformed {
		good := appendEvent(make([]byte, 0, 320), &e, m.options.Rules.Lifecycle, usual, false)
		f := defects[a.variant]
		record.Value = f.spoil(good)
		m.reference.Apply(referencemodel.Entry{Timestamp: now, Reason: f.reason})
		return record, true
	}
	record.Event = e
	record.Value = appendEvent(make([]byte, 0, 320), &e, m.options.Rules.Lifecycle, spelling(a.variant), services[s.service].unix)
	m.reference.Apply(referencemodel.Entry{Timestamp: now, Event: &e})
	return record, true
}

// travel draws the deliveries and their events, in the order in which they
// happen.
func (m *Market) travel(r *rand.Rand) error {
	o := &m.options
	date := o.End.UTC().Format("20060102")
	all, err := paths(o.Rules.Lifecycle)
	if err != nil {
		return err
	}
	m.deliveries = make([]delivery, o.Deliveries)
	trips := make([]trip, o.Deliveries)
	for i := range trips {
		m.deliveries[i] = newDelivery(r, max(o.FirstNumber, 1)+i, date)
		trips[i] = newTrip(r, o.Schedules.reassign(r, all[r.IntN(len(all))]))
	}
	fit(r, trips, o.fresh())
	assigned, _ := o.Rules.Lifecycle.Lookup("ASSIGNED")
	m.steps = make([]step, 0, o.fresh())
	for i := range trips {
		m.steps = trips[i].appendSteps(r, m.steps, int32(i), m.deliveries[i].region, assigned)
	}
	m.misname(r)
	c := newClocks(r, o)
	plans := rand.New(rand.NewPCG(o.Seed, 0x706c616e)) // so that the events are otherwise the same with and without schedules
	for from := 0; from < len(m.steps); {
		to := from + 1
		for to < len(m.steps) && m.steps[to].delivery == m.steps[from].delivery {
			to++
		}
		c.stamp(r, m.steps[from:to], o.Rules.Lifecycle)
		m.deliveries[m.steps[from].delivery].schedule = m.plan(plans, m.steps[from:to])
		from = to
	}
	return nil
}

// misname replaces the requested share of statuses with unknown names.
func (m *Market) misname(r *rand.Rand) {
	var open []int32
	for i := range m.steps {
		if !m.terminal(i) {
			open = append(open, int32(i))
		}
	}
	for _, i := range pick(r, open, m.options.number(m.options.UnknownStatus)) {
		m.steps[i].unknown = uint8(1 + r.IntN(len(unknownStatuses)))
	}
}

func (m *Market) terminal(i int) bool {
	return m.options.Rules.Lifecycle.Terminal(m.steps[i].status)
}
