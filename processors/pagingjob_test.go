package processors_test

import (
	"slices"
	"time"

	"github.com/cespare/xxhash/v2"

	"deliverystat/health/comparison"
	"deliverystat/processors/processorstest/companytest"
)

// The command reconcile needs Kafka and the wall clock, so this file does what it would, with the command's own limit
// and verdict. The tests of the command run its comparison through the same mishaps.

// pagingExport is the result of comparing the database as it was at rowsAt.
type pagingExport struct {
	queriedAt, rowsAt time.Time
	lost              []companytest.Event // the exported steps that the table lacks
	lacking           []companytest.Event // the table's steps that the export lacks
}

// runJob corrects what the previous run has found too, within the limit.
func (m *pagingRun) runJob() {
	rowsAt := m.p.now
	if stall, found := m.mishaps.Stalls.At(rowsAt); found {
		rowsAt = stall.From
	}
	if m.p.comparison != nil {
		m.repair(m.admitted(m.compare(rowsAt)))
	}
	m.record(m.compare(rowsAt))
}

func (m *pagingRun) admitted(x pagingExport) (admitted []companytest.Event) {
	run, previous := m.verdict(x), m.p.comparison
	changes := make([]comparison.Change, len(x.lost))
	for i, e := range x.lost {
		changes[i] = comparison.Change{
			To: e.Status, Closes: slices.Contains(m.Terminal, e.Status),
			StepAt: e.At, Confirmed: previous.Confirms(run, keyOfDifference(e), e.At),
		}
		if row, live := m.p.table.live[e.Delivery.ID]; live {
			changes[i].From = m.p.settings.Lifecycle.Name(row.Status)
			changes[i].EventAt = time.Unix(0, row.OccurredAt)
		}
	}
	limit := comparison.Limit{
		ComparedAt: run.ComparedAt, PreviousAt: previous.ComparedAt,
		Live: run.Live, ClosedPerDay: int64(min(m.perDay, m.begun-len(m.exported))),
	}
	if len(changes) >= 10 { // the pace of fewer is never judged
		limit.Pace = m.pace(x.rowsAt)
	}
	limit.Apply(changes)
	for i, c := range changes {
		if c.Confirmed && !c.Refused {
			admitted = append(admitted, x.lost[i])
		}
	}
	return admitted
}

// pace counts the latest steps of the deliveries of the last week, without those of the bursts.
func (m *pagingRun) pace(at time.Time) (p comparison.Pace) {
	for _, d := range m.Deliveries[max(0, m.begun-7*m.perDay):m.begun] {
		step, exists := d.Steps.At(at)
		if _, lost := m.mishaps.Bursts.At(step.At); exists && !lost {
			p.AddOpening(d.Steps[0].At)
			p.AddStep(step.Status, slices.Contains(m.Terminal, step.Status), step.At)
		}
	}
	return p
}

func (m *pagingRun) compare(rowsAt time.Time) pagingExport {
	p := m.p
	for ; m.begun < len(m.Deliveries) && !m.Deliveries[m.begun].Steps[0].At.After(p.now); m.begun++ {
		m.exported = append(m.exported, m.Deliveries[m.begun])
	}
	x := pagingExport{queriedAt: p.now, rowsAt: rowsAt}
	var open []*companytest.Delivery
	for _, d := range m.exported {
		step, _ := d.Steps.At(rowsAt)
		row, live := p.table.live[d.ID]
		if !live && slices.Contains(m.Terminal, step.Status) {
			continue
		}
		open = append(open, d)
		agrees := live && p.settings.Lifecycle.Name(row.Status) == step.Status
		if !live {
			row, _, _, _ = p.table.Get(d.ID)
		}
		switch age := p.now.Sub(step.At); {
		case agrees:
		case row.Since > rowsAt.UnixNano():
			x.lacking = append(x.lacking, companytest.Event{Step: step, Delivery: d})
		case age >= pagingInFlight && age < p.settings.AbandonAfter:
			x.lost = append(x.lost, companytest.Event{Step: step, Delivery: d})
		}
	}
	m.exported = open
	return x
}

func keyOfDifference(e companytest.Event) uint32 {
	return uint32(xxhash.Sum64String(e.Delivery.ID + e.Status))
}

func (m *pagingRun) verdict(x pagingExport) *comparison.Run {
	const cause, several = "missed_event", 3
	run := &comparison.Run{Now: m.p.now, Keys: map[string][]uint32{}, Result: comparison.Result{
		ComparedAt: x.queriedAt, NewestRow: x.rowsAt, Live: int64(len(m.p.table.live)), Coverage: comparison.CoversCounts,
	}}
	found := slices.Concat(x.lost, x.lacking)
	if len(x.lacking) >= several {
		run.Stall = &comparison.Stall{QueriedAt: x.queriedAt, NewestRow: x.rowsAt, Lacking: len(x.lacking)}
		run.ComparedAt, found = x.rowsAt, x.lost
	}
	run.Causes = map[string]int64{cause: int64(len(found))}
	for _, e := range found {
		run.Keys[cause] = append(run.Keys[cause], keyOfDifference(e))
		run.Contradicted = append(run.Contradicted, e.Delivery.ID)
		if row, live := m.p.table.live[e.Delivery.ID]; live {
			status := m.p.settings.Lifecycle.Name(row.Status)
			run.ContradictedLive = append(run.ContradictedLive, comparison.LiveDelivery{ID: e.Delivery.ID, Status: status})
		}
	}
	return run
}

func (m *pagingRun) record(x pagingExport) {
	m.p.comparison = comparison.Next(m.p.comparison, m.verdict(x))
	m.runs = append(m.runs, x)
}

// precedesComparison reports whether a record was written after a lost step, but before any export could show the loss.
func (m *pagingRun) precedesComparison(d *companytest.Delivery, r monthRecord) bool {
	var first time.Time // of the steps that were lost in a row
	for _, step := range d.Steps {
		_, inBurst := m.mishaps.Bursts.At(step.At.Add(time.Second))
		switch {
		case step.At.After(r.JudgedAt):
		case !inBurst && !slices.Contains(m.LostEvents, companytest.Event{Step: step, Delivery: d}):
			first = time.Time{}
		case first.IsZero():
			first = step.At
		}
	}
	return !first.IsZero() && !slices.ContainsFunc(m.runs, func(x pagingExport) bool {
		return x.rowsAt.Sub(first) >= pagingInFlight && !x.queriedAt.After(r.writtenAt)
	})
}

func (m *pagingRun) repair(found []companytest.Event) {
	for _, e := range found {
		d := e.Delivery
		m.p.correct(d.ID, map[string]any{
			"delivery_id": d.ID, "status": e.Status, "occurred_at": e.At, "promised_by": d.PromisedBy,
		})
	}
	if len(found) > 0 {
		m.p.process()
	}
}
