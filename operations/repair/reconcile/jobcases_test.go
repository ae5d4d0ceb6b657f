package reconcile

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/internal/testtier"
	"deliverystat/processors/processorstest/companytest"
)

var caseSeeds = flag.Uint64("case-seeds", 1, "run each mistake and each loss on so many seeds")

// business is a company on the day of a mishap.
type business struct {
	company func() *companytest.Company
	perDay  int
	habits  companytest.Habits
	lost    float64 // the steady share of lost events
	weekday time.Weekday
}

var (
	carrier  = business{company: companytest.Parcels, perDay: 1500, weekday: time.Thursday}
	takeaway = business{company: companytest.Meals, perDay: 800, weekday: time.Thursday}
	chain    = business{company: companytest.Meals, perDay: 2000, weekday: time.Thursday}
)

func (b business) with(habits companytest.Habits) business {
	b.habits = habits
	return b
}

func (b business) losing(share float64) business {
	b.lost = share
	return b
}

func (b business) on(weekday time.Weekday) business {
	b.weekday = weekday
	return b
}

// mishap is one day of a business, on which events are lost, or the export is wrong, or both.
type mishap struct {
	*jobMonth
	random   *rand.Rand
	midnight time.Time
	// faults change a row of the export, or leave the row out by clearing its status.
	faults []func(r *companytest.Row, now time.Time)
	added  companytest.Table // rows of deliveries that have never existed
}

type jobCase struct {
	name     string
	business business
	// The job runs between these times of day.
	from, until time.Duration
	happen      func(m *mishap)
	// mayCopy is how many wrong rows of one export the job cannot tell from a loss, according to the manual.
	mayCopy int
	// mayNeedAPerson means that chance can make the rest of the loss look like a batch, in one of five seeds.
	mayNeedAPerson bool
	// mayWait selects the lost steps that the manual leaves to a person. nil selects none.
	mayWait func(m *mishap, lost companytest.Step) bool
}

func newMishap(t *testing.T, b business, seed uint64) *mishap {
	t.Helper()
	company := b.company()
	midnight := time.Date(2025, time.November, 23+int(b.weekday), 0, 0, 0, 0, company.Zone)
	j := newJob(t, company, companytest.Options{
		End: midnight.AddDate(0, 0, 2), Days: 10, PerDay: b.perDay, Seed: seed, Habits: b.habits,
		Late: 0.02, Repeated: 0.02, Touched: 0.1, Delayed: 0.05,
	})
	m := &mishap{jobMonth: j, random: rand.New(rand.NewPCG(seed, 3)), midnight: midnight}
	j.records = slices.DeleteFunc(j.records, func(r companytest.Record) bool {
		return r.Timestamp.After(midnight) && m.random.Float64() < b.lost
	})
	return m
}

func (m *mishap) at(timeOfDay time.Duration) time.Time { return m.midnight.Add(timeOfDay) }

func (m *mishap) loseFrom(timeOfDay, length time.Duration) {
	m.lose(companytest.Period{From: m.at(timeOfDay), To: m.at(timeOfDay + length)})
}

// outcome counts what a job has made of a mishap.
type outcome struct {
	copied     int
	mostCopied int                         // by one run, of the rows that still have the time of the mistake
	warnings   int                         // occurrences, each of which needs its own acknowledgment
	left       map[string]companytest.Step // the lost steps that are still missing, by ID
}

func (m *mishap) runJob(from, until time.Duration) outcome {
	copied, most := map[string]bool{}, 0
	warnings := map[time.Time]bool{}
	m.repairByHand(m.at(from - 30*time.Minute))
	for now := m.at(from); !now.After(m.at(until)); now = now.Add(jobInterval) {
		m.deliver(now)
		rows, mistaken := m.faultyExport(now)
		var steps int
		m.reconcile(now, rows, true, func(d *Difference, _ bool) bool {
			if mistaken[d.ID] {
				copied[d.ID] = true
			}
			if mistaken[d.ID] && !m.isTouched(d) {
				steps++
			}
			return true
		})
		most = max(most, steps)
		if m.verdict.Warning != nil {
			warnings[m.verdict.Warning.Since] = true
		}
	}
	return outcome{len(copied), most, len(warnings), m.stillLost(m.at(until), copied)}
}

func (m *mishap) isTouched(d *Difference) bool {
	return slices.ContainsFunc(m.Deliveries, func(touched *companytest.Delivery) bool {
		return touched.ID == d.ID && touched.TouchedAt.Equal(time.Unix(0, d.exportTime))
	})
}

func (j *jobMonth) repairByHand(now time.Time) {
	j.deliver(now)
	j.reconcile(now, j.recentRows(now, 8), false, func(*Difference, bool) bool { return true })
}

// faultyExport returns the rows of eight days, as the manual's query does, and the IDs of the wrong rows.
func (m *mishap) faultyExport(now time.Time) (rows companytest.Table, mistaken map[string]bool) {
	mistaken = map[string]bool{}
	for _, r := range m.recentRows(now, 8) {
		status := r.Status
		for _, fault := range m.faults {
			fault(&r, now)
		}
		mistaken[r.ID] = r.Status != status
		if r.Status != "" {
			rows = append(rows, r)
		}
	}
	for _, r := range m.added {
		if !r.UpdatedAt.After(now) {
			rows, mistaken[r.ID] = append(rows, r), true
		}
	}
	return rows, mistaken
}

// stillLost leaves out the events that are only late, the steps that the job has had no time for, and the deliveries
// whose rows are wrong.
func (m *mishap) stillLost(now time.Time, copied map[string]bool) map[string]companytest.Step {
	wrong := m.wrong(now)
	for _, r := range m.records[m.arrived:] {
		if r.Status == wrong[r.Delivery.ID] && r.At.Before(now) {
			delete(wrong, r.Delivery.ID)
		}
	}
	_, mistaken := m.faultyExport(now)
	left := map[string]companytest.Step{}
	for _, d := range m.Deliveries {
		step, _ := d.Steps.At(now.Add(inFlight))
		hadTime := now.Sub(step.At) >= runsToHeal*jobInterval
		if wrong[d.ID] != "" && hadTime && !copied[d.ID] && !mistaken[d.ID] {
			left[d.ID] = step
		}
	}
	return left
}

// The cases are in jobcasetable_test.go. With -v, the test prints the outcome of each seed.
func TestTheJobCopiesNoMistakeAndLeavesNoLoss(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for _, c := range slices.Concat(mistakeCases, lossCases) {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			var copied, left, warnings []int
			var unexpected []string
			var forAPerson uint64
			for seed := range *caseSeeds {
				m := newMishap(t, c.business, seed)
				c.happen(m)

				result := m.runJob(c.from, c.until)

				copied, left = append(copied, result.copied), append(left, len(result.left))
				warnings = append(warnings, result.warnings)
				if c.mayNeedAPerson && m.verdict.Suspect && m.verdict.Warning != nil && len(result.left) > 0 {
					forAPerson++
					result.left = nil
				}
				unexpected = append(unexpected, c.unexpectedIn(m, result)...)
			}
			t.Logf("%s: copied %v, left %v, warnings %v", c.name, copied, left, warnings)
			require.Empty(t, unexpected)
			require.LessOrEqual(t, forAPerson, *caseSeeds/5)
		})
	}
}

func (c *jobCase) unexpectedIn(m *mishap, result outcome) (all []string) {
	if result.mostCopied > c.mayCopy {
		all = append(all, fmt.Sprintf("seed %d: %d wrong rows were copied", m.Options.Seed, result.copied))
	}
	for _, d := range m.Deliveries {
		step, isLeft := result.left[d.ID]
		if !isLeft || m.isSecondAttempt(d, step) {
			continue
		}
		// While a batch waits, so does a row that shows no lost step, or whose time another update has moved.
		isUndated := step.At.Sub(stepBefore(d, step).At) <= time.Minute || d.TouchedAt.After(step.At) && d.TouchedAt.Before(m.at(c.until))
		mayWait := c.mayWait != nil && (c.mayWait(m, step) || isUndated)
		if !mayWait {
			all = append(all, fmt.Sprintf("seed %d: %s still lacks %v", m.Options.Seed, d.ID, step))
		}
	}
	return all
}

// isSecondAttempt reports whether a step leads backwards in the lifecycle, which no job corrects.
func (j *jobMonth) isSecondAttempt(d *companytest.Delivery, step companytest.Step) bool {
	rank := slices.Index(j.Live, step.Status)
	return rank >= 0 && rank < slices.Index(j.Live, stepBefore(d, step).Status)
}

func stepBefore(d *companytest.Delivery, step companytest.Step) companytest.Step {
	before, _ := d.Steps.At(step.At.Add(-time.Second))
	return before
}
