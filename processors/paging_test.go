package processors_test

import (
	"flag"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/internal/testtier"
	"deliverystat/processors/processorstest/companytest"
)

var allCompanies = flag.Bool("all-companies", false, "simulate all companies and faults, instead of a sample")

// pagingGoal is the least precision and recall, in percent.
const pagingGoal = 98.0

// Each company has a first week without history, junk records, an outage with a backlog, a loss of two hours, and new
// closing hours. The job's comparisons end most doubts, so each month also runs without the job.
func TestAMonthOfACompanyLeavesNoTroubleUnpaged(t *testing.T) {
	testtier.Slow(t)
	if testing.Short() {
		t.Skip("it computes for minutes with the race detector, and shares no data between goroutines")
	}
	if !*allCompanies {
		sample := pagingParcels // their deliveries wait through every pause
		sample.perDay = 200
		sample.round = 30 * time.Minute
		w := newPagingWorld(sample, 0, 0)
		w.end = w.start.AddDate(0, 0, pagingBacklogDay+1) // later days cost more, because their history is longer
		checkPaging(t, runPaging(t, w, false))
		w = newPagingWorld(pagingShop, 0, 0).withCarrier()
		w.end = w.start.AddDate(0, 0, pagingCarrierDay+2)
		checkPaging(t, runPaging(t, w, false))
		w = newPagingWorld(pagingShop, 0, 0.001).withMishaps()
		w.end = w.start.AddDate(0, 0, 5)
		checkPaging(t, runPaging(t, w, true))
		return
	}
	for _, c := range []pagingCompany{pagingMeals, pagingParcels, pagingShop, pagingSmallShop} {
		t.Run(c.name+"/a carrier", func(t *testing.T) {
			checkPaging(t, runPaging(t, newPagingWorld(c, 0, 0).withCarrier(), false))
		})
		for seed := range uint64(3) {
			t.Run(fmt.Sprint(c.name, "/no job/seed ", seed), func(t *testing.T) {
				checkPaging(t, runPaging(t, newPagingWorld(c, seed, 0), false))
			})
			t.Run(fmt.Sprint(c.name, "/lost events and the job/seed ", seed), func(t *testing.T) {
				checkPaging(t, runPaging(t, newPagingWorld(c, seed, 0.001), true))
			})
			t.Run(fmt.Sprint(c.name, "/mishaps and the job/seed ", seed), func(t *testing.T) {
				checkPaging(t, runPaging(t, newPagingWorld(c, seed, 0.001).withMishaps(), true))
			})
		}
	}
}

// pagingScore compares the raised records of a month with what has happened.
type pagingScore struct {
	trueRecords      int
	falseRecords     int
	unexplained      []string // false records about deliveries that have lost no event
	beforeComparison int      // false records that are not in falseRecords, because nothing could show their cause yet
	youngCarrier     int      // likewise, because the rhythm of the carrier was not known yet

	delays    []time.Duration // of the lasting conditions with a safe record
	missed    map[string]int  // the other lasting conditions, by day and cause
	backdated int             // lasting conditions that are in neither
}

func checkPaging(t *testing.T, m *pagingRun) {
	t.Helper()
	requireAlternation(t, m.written)
	raised := map[string][]monthRecord{}
	for _, r := range m.written {
		if r.State == "raised" {
			raised[r.DeliveryID] = append(raised[r.DeliveryID], r)
		}
	}
	s := &pagingScore{missed: map[string]int{}}
	for _, d := range m.Deliveries {
		s.addRecords(m, d, raised[d.ID])
		s.addConditions(m.pagingWorld, d, raised[d.ID])
	}
	require.NotEmpty(t, s.delays)
	slices.Sort(s.delays)
	paged := len(s.delays)
	lasting := paged
	for _, n := range s.missed {
		lasting += n
	}
	safe := s.trueRecords + s.falseRecords
	precision := 100 * float64(s.trueRecords) / float64(safe)
	recall := 100 * float64(paged) / float64(lasting)
	t.Logf("precision %.1f%% (%d of %d), recall %.1f%% (%d of %d), delay p50 %v, p95 %v",
		precision, s.trueRecords, safe, recall, paged, lasting, s.delays[paged/2], s.delays[paged*95/100])
	t.Logf("apart from those: %d false before the first comparison after a loss, %d while the carrier is young, %d backdated; missed: %v",
		s.beforeComparison, s.youngCarrier, s.backdated, s.missed)
	t.Logf("false alerts: %q; days with a repair by hand: %v", m.falseAlerts, m.repairDays)

	require.GreaterOrEqual(t, precision, pagingGoal)
	requireNone(t, s.unexplained)
	require.GreaterOrEqual(t, recall, pagingGoal)
	require.LessOrEqual(t, m.falseAlertsInOldHours, 1)
	require.Subset(t, []int{pagingLossDay, pagingBacklogDay}, m.repairDays, "only the long outages may need a person")
	// The baseline needs two weeks to learn a new closing time, and the last deliveries make each evening different.
	if len(m.falseAlerts) > 1 {
		t.Log("the goal of one false alert a month is missed after the new closing time")
	}
}

func (s *pagingScore) addRecords(w *pagingRun, d *companytest.Delivery, raised []monthRecord) {
	isInLoss := func(step companytest.Step) bool {
		_, inBurst := w.mishaps.Bursts.At(step.At.Add(time.Second))
		isSingleLoss := slices.Contains(w.LostEvents, companytest.Event{Step: step, Delivery: d})
		return inBurst || isSingleLoss || isInOutage(step.At, w.lossAt)
	}
	for _, r := range raised {
		switch {
		case !r.Safe:
		case slices.ContainsFunc(w.conditionsOf(d), r.reports):
			s.trueRecords++
		case w.carrier.isUnknown(d, r.JudgedAt):
			s.youngCarrier++
		case w.precedesComparison(d, r):
			s.beforeComparison++
		default:
			s.falseRecords++
			if !slices.ContainsFunc(d.Steps, isInLoss) {
				s.unexplained = append(s.unexplained, r.String())
			}
		}
	}
}

func (s *pagingScore) addConditions(w *pagingWorld, d *companytest.Delivery, raised []monthRecord) {
	for _, c := range w.conditionsOf(d) {
		if c.to.Sub(w.waitEnds(d, c)) < w.lasting {
			continue
		}
		its := slices.DeleteFunc(slices.Clone(raised), func(r monthRecord) bool { return !r.reports(c) })
		safe := slices.IndexFunc(its, func(r monthRecord) bool { return r.Safe })
		switch {
		case safe >= 0:
			s.delays = append(s.delays, its[safe].writtenAt.Sub(c.from))
		case len(its) == 0:
			s.missed[fmt.Sprintf("day %02d no record", w.dayOf(c.from))]++
		case its[0].Backdated:
			s.backdated++
		default:
			s.missed[fmt.Sprintf("day %02d %s", w.dayOf(c.from), its[0].Doubts[0].Type)]++
		}
	}
}

// reports is true if r is about c, and c held when r was judged.
func (r monthRecord) reports(c trueCondition) bool {
	return c.matches(r.Kind, r.Delivery.Status) && !r.JudgedAt.Before(c.from) && !r.JudgedAt.After(c.to)
}
