package processors_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/health/warnings"
	"deliverystat/internal/testtier"
	"deliverystat/model"
)

const (
	// carriersPromptly is the time within which a condition of an unaffected delivery must be safe.
	carriersPromptly = 5 * time.Minute
	// The time between two rounds around the fault, and before that.
	carriersRound, carriersHistoryRound = 30 * time.Second, time.Hour
	// carriersTakeover is the time between two writers.
	carriersTakeover = 70 * time.Minute
)

func TestTheFaultOfACarrierLeavesOtherNotificationsPromptAndTrue(t *testing.T) {
	testtier.Slow(t)
	if testing.Short() {
		t.Skip("it computes for minutes with the race detector, and shares no data between goroutines")
	}
	companies, faults := []carrierCompany{grocerCompany}, []carrierFault{shortOutage}
	if *allCompanies {
		companies = []carrierCompany{separateCompany, grocerCompany, serviceCompany, mirrorCompany, thirtyCompany}
		faults = []carrierFault{shortOutage, longOutage, hourlyBatches}
	}
	for _, company := range companies {
		for _, fault := range faults {
			t.Run(company.name+"/"+fault.name, func(t *testing.T) {
				run := newCarriersRun(t, newCarriersWorld(company, fault, 1))
				run.playHistory()
				run.playUntil(run.end)
				run.check(t)
				run.requireHeldAreRaisedOnce(t)
				require.Equal(t, fault.batches, run.alertAt.IsZero(), "only an outage is a pause")
			})
		}
	}
}

// Each source is read to its end before the next one, so the rows never pass from the shop to the carrier.
func TestAHistoryThatIsReadCarrierFirstTeachesTheHandover(t *testing.T) {
	testtier.Slow(t)
	run := newCarriersRun(t, newCarriersWorld(grocerCompany, shortOutage, 1))
	run.p.now = carriersFaultAt.Add(-carriersPromptly)
	for _, source := range []string{failingCarrier, shopSource} {
		run.produce(source)
		run.p.process()
	}

	run.playUntil(run.end)

	run.check(t)
}

func TestAnAcknowledgedOutageOfACarrierPagesNobodyFalsely(t *testing.T) {
	testtier.Slow(t)
	run := newCarriersRun(t, newCarriersWorld(grocerCompany, shortOutage, 1))
	run.playHistory()
	run.playUntil(carriersFaultAt.Add(time.Hour))
	require.WithinRange(t, run.alertAt.Add(alertFor), carriersFaultAt, carriersFaultAt.Add(40*time.Minute))

	run.p.acknowledge(warnings.SourceSilent)
	run.playUntil(run.carrierFault.end().Add(-carriersRound))

	require.Empty(t, run.p.outages)
	inDoubt := 0
	for _, r := range run.written {
		isConcerned := run.deliveries[r.DeliveryID].source == failingCarrier && r.Delivery.Status != "CREATED"
		if r.State == "raised" && r.DueAt.After(carriersFaultAt) && isConcerned {
			require.False(t, r.Safe, r)
			require.Equal(t, warnings.SourceSilent, r.Doubts[0].Type)
			inDoubt++
		}
	}
	require.Greater(t, inDoubt, 50, "the wait has ended")
	run.playUntil(run.end)
	run.check(t)
}

// carriersRun plays a world on a deployment with the default flags.
type carriersRun struct {
	*carriersWorld
	t          *testing.T
	p          *monthDeployment
	deliveries map[string]*trueDelivery
	written    []monthRecord
	alertAt    time.Time // of the first round with the pause source_behind
}

func newCarriersRun(t *testing.T, w *carriersWorld) *carriersRun {
	t.Helper()
	limits := &model.Limits{Status: map[model.Status]time.Duration{}, AtRisk: &model.Limits{Status: map[model.Status]time.Duration{}}}
	for _, name := range carriersStatuses[:len(carriersStatuses)-1] {
		limits.Status[status(name)], limits.AtRisk.Status[status(name)] = foodStuckAfter, monthAtRiskWithin
	}
	m := &carriersRun{carriersWorld: w, t: t, deliveries: map[string]*trueDelivery{}}
	m.p = newNotifyingDeployment(t, model.BuiltinLifecycle(), limits, time.Minute)
	m.p.now = monthStart
	for _, source := range slices.Sorted(maps.Keys(w.records)) {
		m.p.addSource(source, m.p.profileOf(source, "status"))
	}
	for _, d := range w.database {
		m.deliveries[d.id] = d
	}
	return m
}

func (m *carriersRun) produce(source string) {
	m.p.source(source).input.records = arrivedBy(m.records[source], m.p.now)
}

func (m *carriersRun) advance(by time.Duration) {
	m.p.now = m.p.now.Add(by)
	for source := range m.records {
		m.produce(source)
	}
	m.p.process()
}

// playHistory counts the events until shortly before the fault, without a writer.
func (m *carriersRun) playHistory() {
	for m.p.now.Add(2 * carriersHistoryRound).Before(carriersFaultAt) {
		m.advance(carriersHistoryRound)
	}
}

func (m *carriersRun) playUntil(end time.Time) {
	for m.p.now.Before(end) {
		m.advance(carriersRound)
		if m.p.now.Sub(monthStart)%carriersTakeover == 0 {
			m.p.restartWriter()
		}
		written, _ := m.p.round(m.t.Context())
		for _, n := range written {
			m.written = append(m.written, monthRecord{n, m.p.now})
		}
		if m.alertAt.IsZero() && len(m.p.outages) > 0 {
			m.alertAt = m.p.now
		}
	}
}

// raisedFor returns the raised records by delivery.
func (m *carriersRun) raisedFor() map[string][]monthRecord {
	raised := map[string][]monthRecord{}
	for _, r := range m.written {
		if r.State == "raised" {
			raised[r.DeliveryID] = append(raised[r.DeliveryID], r)
		}
	}
	return raised
}

func (m *carriersRun) check(t *testing.T) {
	t.Helper()
	requireAlternation(t, m.written)
	var safe, conditions int
	var wrong, slow []string
	raised := m.raisedFor()
	for _, d := range m.database {
		for _, r := range raised[d.id] {
			if !r.Safe {
				continue
			}
			if safe++; !d.had(r.Kind, r.Delivery.Status, r.JudgedAt) {
				wrong = append(wrong, r.String())
			}
		}
		for _, c := range d.conditions() {
			deadline := c.from.Add(carriersPromptly)
			isUnaffected := d.source != failingCarrier && d.statusAt(c.from) != handoverStatus && d.statusAt(deadline) != handoverStatus
			if !isUnaffected || c.from.Before(carriersFaultAt) || c.from.After(m.carrierFault.end()) || !c.to.After(deadline) {
				continue
			}
			conditions++
			inTime := func(r monthRecord) bool { return r.Safe && r.reports(c) && !r.writtenAt.After(deadline) }
			if !slices.ContainsFunc(raised[d.id], inTime) {
				slow = append(slow, fmt.Sprint(d.id, " of ", d.source, ": ", c.kind, " since ", c.from, "; raised: ", raised[d.id]))
			}
		}
	}
	require.Positive(t, conditions)
	t.Logf("%d of %d conditions of unaffected deliveries are safe within %v; %d of %d safe records are false",
		conditions-len(slow), conditions, carriersPromptly, len(wrong), safe)
	require.LessOrEqual(t, 100*len(wrong), 2*safe, "%q", wrong[:min(len(wrong), 10)])
	require.LessOrEqual(t, 100*len(slow), conditions, "%q", slow[:min(len(slow), 10)])
}

// requireHeldAreRaisedOnce checks the conditions that have begun during the fault, and outlast its end and the next batch.
func (m *carriersRun) requireHeldAreRaisedOnce(t *testing.T) {
	t.Helper()
	raised, held := m.raisedFor(), 0
	for _, d := range m.database {
		for _, c := range d.conditions() {
			released := m.receivedAt(failingCarrier, c.from.Add(carriersPromptly)).Add(20 * time.Minute)
			isHeld := d.source == failingCarrier || d.statusAt(c.from) == handoverStatus
			if !isHeld || c.from.Before(carriersFaultAt) || c.from.After(m.carrierFault.end()) || c.to.Before(released) {
				continue
			}
			held++
			its := slices.DeleteFunc(slices.Clone(raised[d.id]), func(r monthRecord) bool { return !r.reports(c) })
			require.Len(t, its, 1, "%s %+v: %v", d.id, c, raised[d.id])
			require.True(t, its[0].Safe, "%v: %+v", its[0], its[0].Doubts)
		}
	}
	t.Logf("%d conditions of the carrier's and of packed deliveries are raised once, as safe", held)
	require.Positive(t, held)
}
