package simulator

import (
	"cmp"
	"math/rand/v2"
	"slices"
)

// plannedRecord is a record in the order of production.
type plannedRecord struct {
	at      int64
	step    int32
	kind    Kind
	variant uint8 // the spelling of an event, the defect of a malformed record
}

// pick draws n of candidates, or all if there are fewer. It reorders them.
func pick(r *rand.Rand, candidates []int32, n int) []int32 {
	n = min(n, len(candidates))
	for i := range n {
		j := i + r.IntN(len(candidates)-i)
		candidates[i], candidates[j] = candidates[j], candidates[i]
	}
	return candidates[:n]
}

// planRecords decides when each event is produced, and adds duplicates and malformed records.
func (m *Market) planRecords(r *rand.Rand) {
	o := &m.options
	m.records = make([]plannedRecord, len(m.steps), o.Events)
	for i := range m.steps {
		m.records[i] = plannedRecord{at: m.steps[i].produced, step: int32(i)}
	}
	m.delay(r, o.number(o.Late))
	m.overtake(r, o.number(o.OutOfOrder))

	var known []int32
	for i := range m.steps {
		if m.steps[i].unknown == 0 {
			known = append(known, int32(i))
		}
	}
	for range o.number(o.Duplicates) {
		i := int32(r.IntN(len(m.steps)))
		if len(known) > 0 {
			i = known[r.IntN(len(known))]
		}
		a := plannedRecord{at: m.records[i].at, step: i, kind: IsDuplicate}
		if r.IntN(2) == 0 { // else at once, as a producer that retries
			a.at += int64(r.ExpFloat64() * float64(o.Span) / 60)
		}
		if r.IntN(4) == 0 {
			a.variant = uint8(another)
		}
		m.records = append(m.records, a)
	}
	for n := range o.number(o.Malformed) {
		m.records = append(m.records, plannedRecord{
			at:      o.End.Add(-o.Span).UnixNano() + r.Int64N(int64(o.Span)),
			step:    int32(r.IntN(len(m.steps))),
			kind:    IsMalformed,
			variant: uint8(n % len(defects)),
		})
	}
	slices.SortFunc(m.records, func(a, b plannedRecord) int {
		return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.kind, b.kind),
			cmp.Compare(a.step, b.step), cmp.Compare(a.variant, b.variant))
	})
}

// delay lets n events arrive after the completion of their delivery.
func (m *Market) delay(r *rand.Rand, n int) {
	completion := make([]int64, len(m.deliveries))
	for i := range m.steps {
		if m.terminal(i) {
			completion[m.steps[i].delivery] = m.steps[i].produced
		}
	}
	var candidates []int32
	for i := range m.steps {
		if !m.terminal(i) && completion[m.steps[i].delivery] != 0 {
			candidates = append(candidates, int32(i))
		}
	}
	for _, i := range pick(r, candidates, n) {
		m.records[i].kind = IsLate
		m.records[i].at = completion[m.steps[i].delivery] + int64(r.ExpFloat64()*float64(m.options.Span)/20)
	}
}

// overtake makes n events arrive just after the next in-order, non-terminal event of their
// delivery. The last such event is never moved.
func (m *Market) overtake(r *rand.Rand, n int) {
	var candidates []int32
	last := int32(-1) // the current delivery's last event that can stay in order
	for i := int32(len(m.steps)) - 1; i >= 0; i-- {
		if last >= 0 && m.steps[last].delivery != m.steps[i].delivery {
			last = -1
		}
		switch {
		case m.records[i].kind == IsLate || m.terminal(int(i)):
		case last < 0:
			last = i
		default:
			candidates = append(candidates, i)
		}
	}
	for _, i := range pick(r, candidates, n) {
		m.records[i].kind = IsOutOfOrder
	}
	var anchor int32
	for i := int32(len(m.steps)) - 1; i >= 0; i-- {
		switch m.records[i].kind {
		case InOrder:
			anchor = i // for a candidate before it: no completion lies between
		case IsOutOfOrder:
			m.records[i].at = m.records[anchor].at
		case IsLate, IsDuplicate, IsMalformed:
		}
	}
}
