package processors_test

import (
	"slices"
	"sort"
	"testing"
	"time"

	"github.com/cespare/xxhash/v2"
	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/internal/health/comparison"
	"deliverystat/internal/health/warnings"
	"deliverystat/processors/processorstest/companytest"
)

const (
	pagingJobInterval = 15 * time.Minute
	pagingInFlight    = time.Minute
	// pagingReaction is how long a warning stands before the operator follows it, within office hours.
	pagingReaction = 2 * time.Hour
	// pagingTakeover is not a divisor of a day, so that the writer changes at all times of day.
	pagingTakeover = 7 * time.Hour
)

// pagingRun plays the month of a company on a deployment with the default flags.
type pagingRun struct {
	*pagingWorld
	p       *monthDeployment
	written []monthRecord

	warnedSince map[string]time.Time
	begun       int                     // how many of the deliveries the comparisons have reached
	exported    []*companytest.Delivery // those that may be live on either side
}

func runPaging(t *testing.T, w *pagingWorld, withJob bool) *pagingRun {
	t.Helper()
	m := &pagingRun{pagingWorld: w, p: newCompanyDeployment(t, w), warnedSince: map[string]time.Time{}}
	for now := w.start.Add(w.Opens); now.Before(w.end); now = now.Add(w.round) {
		m.p.now = now
		arrived := sort.Search(len(w.records), func(i int) bool { return w.records[i].timestamp.After(now) })
		m.p.source(ownSource).input.records = w.records[:arrived]
		m.p.process()
		if now.Sub(w.start)%pagingTakeover == 0 {
			m.p.restartWriter()
		}
		if withJob && now.Sub(w.start)%pagingJobInterval == 0 {
			m.runJob()
		}
		written, active := m.p.round(t.Context())
		for _, n := range written {
			m.written = append(m.written, monthRecord{n, now})
		}
		m.operate(active)
	}
	return m
}

func newCompanyDeployment(t *testing.T, w *pagingWorld) *monthDeployment {
	t.Helper()
	profile, err := codecs.ParseProfile([]byte(w.Profile()))
	require.NoError(t, err)
	limits := &codecs.Limits{Status: map[codecs.Status]time.Duration{}}
	for _, name := range w.Live {
		live, _ := profile.Lifecycle().Lookup(name)
		limits.Status[live] = w.stuckAfter
	}
	if len(w.DaysOff) > 0 {
		works := func(date time.Time) bool { return !slices.Contains(w.DaysOff, date.Weekday()) }
		limits.Calendars = []codecs.ValueCalendar{{Calendar: codecs.NewCalendar(w.Zone, works)}}
	}
	p := newNotifyingDeployment(t, profile.Lifecycle(), limits, time.Minute)
	p.now = w.start
	p.addSource(ownSource, profile)
	return p
}

// operate does what the warnings and the command status say. The operator knows whether the company was closed.
func (m *pagingRun) operate(active []codecs.Warning) {
	now := m.p.now
	isWeekday := now.Weekday() != time.Saturday && now.Weekday() != time.Sunday
	inOffice := isWeekday && 9 <= now.Hour() && now.Hour() < 18
	since := map[string]time.Time{}
	for _, w := range active {
		since[w.Type] = now
		if began, known := m.warnedSince[w.Type]; known {
			since[w.Type] = began
		}
		switch {
		case !inOffice, now.Sub(since[w.Type]) < pagingReaction, w.Type == warnings.SourceSilent:
		case w.Type == warnings.DiffersFromDatabase, m.dayOf(w.EventTime) == pagingLossDay:
			require.Contains(m.p.t, w.Detail, warnings.RepairCommand)
			m.repair(m.differences())
			m.record(m.differences())
		default:
			m.p.acknowledge(w.Type)
		}
	}
	m.warnedSince = since
}

// The command reconcile needs Kafka and the wall clock, so the following functions do what it would.

// runJob corrects what the previous run has found too, unless a large share differs.
func (m *pagingRun) runJob() {
	found := m.differences()
	if previous := m.p.comparison; previous != nil && !m.verdict(found).LargeShare() {
		m.repair(slices.DeleteFunc(found, func(e companytest.Event) bool {
			return !slices.Contains(previous.Sample, keyOfDifference(e))
		}))
	}
	m.record(m.differences())
}

// differences returns the true step of each delivery that has another status in the table.
func (m *pagingRun) differences() (found []companytest.Event) {
	p := m.p
	for ; m.begun < len(m.Deliveries) && !m.Deliveries[m.begun].Steps[0].At.After(p.now); m.begun++ {
		m.exported = append(m.exported, m.Deliveries[m.begun])
	}
	var open []*companytest.Delivery
	for _, d := range m.exported {
		step, _ := d.Steps.At(p.now)
		row, live := p.table.live[d.ID]
		if !live && slices.Contains(m.Terminal, step.Status) {
			continue
		}
		open = append(open, d)
		agrees := live && p.settings.Lifecycle.Name(row.Status) == step.Status
		age := p.now.Sub(step.At)
		if !agrees && age >= pagingInFlight && age < p.settings.AbandonAfter {
			found = append(found, companytest.Event{Step: step, Delivery: d})
		}
	}
	m.exported = open
	return found
}

func keyOfDifference(e companytest.Event) uint32 {
	return uint32(xxhash.Sum64String(e.Delivery.ID + e.Status))
}

func (m *pagingRun) verdict(found []companytest.Event) *comparison.Run {
	const cause = "missed_event"
	run := &comparison.Run{Now: m.p.now, Keys: map[string][]uint32{}, Result: comparison.Result{
		ComparedAt: m.p.now, Live: int64(len(m.p.table.live)), Coverage: comparison.CoversCounts,
		Causes: map[string]int64{cause: int64(len(found))},
	}}
	for _, e := range found {
		run.Keys[cause] = append(run.Keys[cause], keyOfDifference(e))
		run.Contradicted = append(run.Contradicted, e.Delivery.ID)
	}
	return run
}

func (m *pagingRun) record(found []companytest.Event) {
	m.p.comparison = comparison.Next(m.p.comparison, m.verdict(found))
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
