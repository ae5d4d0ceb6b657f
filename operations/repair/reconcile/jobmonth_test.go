package reconcile

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/health/comparison"
	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/operations/repair/corrections"
	"deliverystat/processors"
	"deliverystat/processors/processorstest/companytest"
)

var wholeMonth = flag.Bool("whole-month", false, "run the job for a month on three seeds, and not for a few days")

const (
	jobInterval = 15 * time.Minute
	// A loss of 20 minutes can span two runs, and a difference that the limit has refused needs one run more.
	runsToHeal = 4
	returned   = "RETURNED"
)

// Each day has a burst of lost events. The replica stalls now and then, and one order in a hundred is returned after
// its final status. No person takes part.
func TestTheJobHealsOrdinaryMishaps(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for perDay, days := range map[int]int{100: 8, 1500: 2} {
		seeds := uint64(1)
		if *wholeMonth {
			days, seeds = 30, 3
		}
		for seed := range seeds {
			t.Run(fmt.Sprint(perDay, " orders a day/seed ", seed), func(t *testing.T) {
				t.Parallel()
				j := newJobMonth(t, companytest.Meals(), companytest.Options{
					Days: days, PerDay: perDay, Seed: seed, Late: 0.02, Repeated: 0.02, Lost: 0.001, Touched: 0.1, Delayed: 0.05,
				})
				for now := j.Start().Add(j.Opens); now.Before(j.Options.End); now = now.Add(jobInterval) {
					j.deliver(now)
					j.run(now)
					j.check(now)
				}
				t.Logf("%d bursts, %d corrections; %d runs were stalled; %d runs warned, at most %d in a row",
					len(j.mishaps.Bursts), j.corrected, j.stalled, j.warned, j.longestWarning)
				require.Positive(t, j.corrected)
				require.Positive(t, j.stalled)
				require.Positive(t, j.leftOut)
				require.Less(t, j.longestWarning, runsToHeal)
			})
		}
	}
}

// Besides the ordinary mishaps, the companies have real batches and lasting differences. A person repairs once a day.
func TestTheJobHealsBesideTheHabitsOfABusiness(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for _, c := range []struct {
		company func() *companytest.Company
		habits  companytest.Habits
		days    int
	}{
		{companytest.Meals, companytest.Habits{Unpaid: 0.05, Refunds: 0.01, Deleted: 0.015}, 3},
		{companytest.Parcels, companytest.Habits{Lockers: 0.3, Trucks: 1, Unpaid: 0.15, Refunds: 0.01}, 4},
	} {
		t.Run(c.company().Name, func(t *testing.T) {
			t.Parallel()
			o := companytest.Options{Days: c.days, PerDay: 600, Habits: c.habits, Late: 0.02, Repeated: 0.02, Touched: 0.1, Delayed: 0.05}
			if *wholeMonth {
				o.Days = 30
			}
			newJobMonth(t, c.company(), o).runWithHabits()
		})
	}
}

// runWithHabits requires that each wrong delivery is corrected in time, unless the report leaves it to a person.
func (j *jobMonth) runWithHabits() {
	var besideBatch, batches int
	for now := j.Start().Add(j.Opens); now.Before(j.Options.End); now = now.Add(jobInterval) {
		j.deliver(now)
		if now.In(j.Zone).Format(time.Kitchen) == "10:00PM" {
			j.repairByHand(now)
		}
		corrected := j.corrected
		report := j.run(now)
		if _, isStalled := j.mishaps.Stalls.At(now); isStalled {
			continue
		}
		hasBatch := report.having(func(d *Difference) bool { return d.batchAt != 0 }) > 0
		if hasBatch {
			batches++
			besideBatch += j.corrected - corrected
		}
		wrong := j.wrong(now)
		for _, d := range report.Differences {
			showsNoStep := hasBatch && time.Duration(d.exportTime-d.tableTime) <= time.Minute
			if d.batchAt != 0 || d.left == leftForPerson || showsNoStep {
				delete(wrong, d.ID)
			}
		}
		j.requireHealing(now, wrong)
	}
	j.t.Logf("%d corrections, %d of them in the %d runs in which a batch waited", j.corrected, besideBatch, batches)
	require.Positive(j.t, besideBatch)
}

// jobMonth runs the job in event time, on the counting rules of one partition.
type jobMonth struct {
	*companytest.World
	t       *testing.T
	mishaps companytest.Mishaps
	records []companytest.Record
	arrived int
	table   *exampleTable
	verdict *comparison.Record
	recent  time.Duration // the age up to which a delivery is checked

	mistakes []*mistake
	mistaken map[string]*mistake // by ID, the rows of the last export that a mistake has changed
	copied   map[string]int      // the mistaken rows that the job would have copied, by case

	wrongFor                        map[string]int // by ID and true status, the number of runs
	corrected, stalled, leftOut     int
	warned, warning, longestWarning int // numbers of runs
}

// newJobMonth has the company's ordinary mishaps.
func newJobMonth(t *testing.T, company *companytest.Company, o companytest.Options) *jobMonth {
	t.Helper()
	o.End = time.Date(2025, time.December, 1, 0, 0, 0, 0, company.Zone)
	j := newJob(t, company, o)
	j.mishaps = j.Mishaps()
	j.lose(j.mishaps.Bursts...)
	return j
}

func (j *jobMonth) lose(periods ...companytest.Period) {
	j.records = slices.DeleteFunc(j.records, func(r companytest.Record) bool {
		_, lost := companytest.Periods(periods).At(r.Timestamp)
		return lost
	})
}

func newJob(t *testing.T, company *companytest.Company, o companytest.Options) *jobMonth {
	t.Helper()
	company.Terminal = append(company.Terminal, returned)
	o.PerDay = o.PerDay * 2 / 3
	j := &jobMonth{World: company.Simulate(o), t: t, wrongFor: map[string]int{}, copied: map[string]int{}}
	j.records = j.History()
	j.addRushHours()
	j.addReturns()
	slices.SortStableFunc(j.records, func(a, b companytest.Record) int { return a.Timestamp.Compare(b.Timestamp) })

	profile, err := input.ParseProfile([]byte(company.Profile() + "final: [" + company.Terminal[0] + "]"))
	require.NoError(t, err)
	s := counting.DefaultSettings()
	s.Lifecycle = profile.Lifecycle()
	j.recent = 20 * time.Hour
	if len(company.DaysOff) > 0 { // parcels rest over the weekend
		s.AbandonAfter = 21 * 24 * time.Hour
		j.recent = s.AbandonAfter
	}
	decoder, err := input.NewDecoder(input.FormatAuto, s.Lifecycle)
	require.NoError(t, err)
	j.table = &exampleTable{t: t, settings: s, decoder: decoder, partitions: [2]*processors.Replay{processors.NewReplay(s)}}
	return j
}

// addRushHours adds the last third of the orders between 18:00 and 20:00.
func (j *jobMonth) addRushHours() {
	company, o := *j.Company, j.Options
	company.Opens, company.Closes = 18*time.Hour, 20*time.Hour
	o.PerDay, o.Seed = o.PerDay/2, ^o.Seed
	rush := company.Simulate(o)
	for _, d := range rush.Deliveries {
		d.ID = "R" + d.ID
	}
	j.Deliveries = append(j.Deliveries, rush.Deliveries...)
	j.records = append(j.records, rush.History()...)
}

func (j *jobMonth) addReturns() {
	for i, d := range j.Deliveries {
		if last := d.Steps[len(d.Steps)-1]; i%100 == 0 && last.Status == j.Terminal[0] {
			step := companytest.Step{Status: returned, At: last.At.Add(time.Duration(1+i%31) * time.Hour)}
			d.Steps = append(d.Steps, step)
			j.records = append(j.records, companytest.Record{Event: companytest.Event{Step: step, Delivery: d}, Timestamp: step.At})
		}
	}
}

func (j *jobMonth) event(id, name string, at time.Time) *model.Event {
	status, _ := j.table.settings.Lifecycle.Parse(name)
	return &model.Event{DeliveryID: id, Status: status, OccurredAt: at.UnixNano()}
}

func (j *jobMonth) deliver(now time.Time) {
	for ; j.arrived < len(j.records) && j.records[j.arrived].Timestamp.Before(now.Add(inFlight)); j.arrived++ {
		r := j.records[j.arrived]
		j.table.publish(0, j.event(r.Delivery.ID, r.Status, r.At))
	}
}

func (j *jobMonth) eventsReceivedAfter(at int64) corrections.LaterEvents {
	all := corrections.LaterEvents{}
	for i := j.arrived - 1; i >= 0 && j.records[i].Timestamp.UnixNano() > at; i-- {
		all.Add(j.records[i].Delivery.ID, j.records[i].At.UnixNano())
	}
	return all
}

// export returns the replica's rows that are live or from the last three days.
func (j *jobMonth) export(now time.Time) companytest.Table {
	if stall, found := j.mishaps.Stalls.At(now); found {
		now = stall.From
	}
	j.mistaken = map[string]*mistake{}
	open := slices.IndexFunc(j.mistakes, func(m *mistake) bool { return m.isOpen(now) })
	rows := j.recentRows(now, 3)
	for i := range rows {
		if open >= 0 && rows[i].ClosedAt.IsZero() && j.mistakes[open].applyTo(&rows[i], now) {
			j.mistaken[rows[i].ID] = j.mistakes[open]
		}
	}
	return rows
}

func (j *jobMonth) recentRows(now time.Time, days int) companytest.Table {
	return j.Database(now).Where(func(r companytest.Row) bool {
		return r.ClosedAt.IsZero() || now.Sub(r.UpdatedAt) <= time.Duration(days)*24*time.Hour
	})
}

// read returns the table and an export.
func (j *jobMonth) read(rows companytest.Table) *ledger {
	var file corrections.File
	for i, r := range rows {
		row := corrections.NewRow(new(strings.Builder), j.event(r.ID, r.Status, r.UpdatedAt), int64(i+2))
		row.Updated = true
		if !r.ClosedAt.IsZero() {
			row.ClosedAt = r.ClosedAt.UnixNano()
		}
		file.Rows = append(file.Rows, row)
	}
	l, replay := newLedger(j.table.settings, &file), j.table.partitions[0]
	for id, row := range replay.Rows() {
		l.visit(id, 0, row)
	}
	for _, row := range l.exported {
		l.visitEnding(row.ID(), 0, replay.Ending(row.ID()))
	}
	return l
}

// run requires that the job corrects only wrong deliveries, and the mistakes that the manual names.
func (j *jobMonth) run(now time.Time) *Report {
	wrong := j.wrong(now)
	return j.reconcile(now, j.export(now), true, func(d *Difference, isLargeShare bool) bool {
		if m := j.mistaken[d.ID]; m != nil {
			j.judgeCopy(m, isLargeShare, now)
			delete(m.updatedAt, d.ID) // the simulation goes on as if a person had undone the mistake on both sides
			return false
		}
		require.Contains(j.t, wrong, d.ID, "at %v, a right delivery is corrected: %+v", now, d)
		j.corrected++
		return true
	})
}

// reconcile takes the steps of [Run] with --repair, without Kafka. publishes decides whether a correction reaches the table.
func (j *jobMonth) reconcile(now time.Time, rows companytest.Table, records bool, publishes func(d *Difference, isLargeShare bool) bool) *Report {
	o := &Options{AsOf: now, Repair: true, Records: records, Previous: j.verdict}
	l, times := j.read(rows), corrections.StreamTimes{j.table.partitions[0].StreamTime()}
	l.configure(o)
	stall := newComparer(l, times, now.UnixNano(), inFlight).stall(o)
	if stall != nil {
		o.AsOf = stall.NewestRow
	}
	c := newComparer(l, times, o.AsOf.UnixNano(), inFlight)
	l.afterExport, l.afterNewest = j.eventsReceivedAfter(c.asOf), j.eventsReceivedAfter(l.newest)
	report := c.report(model.Position{})
	report.stall = stall
	require.Nil(j.t, c.checkIDs(report), now)
	require.NoError(j.t, c.admit(report, o))

	isLargeShare := report.verdict().LargeShare() // release 0.7.0 corrected nothing then
	mark := &model.Correction{Kind: model.CorrectionReconcile, By: "job", Reason: DefaultReason, AsOf: o.AsOf}
	for e, d := range c.corrections(report, nil, mark) {
		if publishes(d, isLargeShare) {
			j.table.publish(0, &e)
		}
		d.Corrected = true
	}
	if records {
		run := report.verdict()
		run.Now, run.Interval = now, jobInterval
		j.verdict = comparison.Next(j.verdict, run)
	}
	return report
}

// wrong returns the true status of each recent delivery that has another status in the table, if a job may set that status.
func (j *jobMonth) wrong(now time.Time) map[string]string {
	all := map[string]string{}
	for _, d := range j.Deliveries {
		if age := now.Sub(d.Steps[0].At); age < 0 || age > j.recent {
			continue
		}
		step, _ := d.Steps.At(now)
		var counted string
		if row := j.table.partitions[0].Row(d.ID); row != nil {
			counted = j.table.settings.Lifecycle.Name(row.Latest.Status)
		} else if ending := j.table.partitions[0].Ending(d.ID); ending != nil {
			counted = j.table.settings.Lifecycle.Name(ending.Latest.Status)
		}
		isOverruled := step.Status == returned && counted == j.Terminal[0]
		isKnown := step.Status == companytest.Refunded || !d.DeletedAt.IsZero() && !d.DeletedAt.After(now)
		if counted != step.Status && !isOverruled && !isKnown {
			all[d.ID] = step.Status
		}
	}
	return all
}

func (j *jobMonth) check(now time.Time) {
	wrong := j.wrong(now)
	if j.verdict.Warning != nil {
		require.NotEmpty(j.t, wrong, "at %v, right counts have a warning: %v", now, j.verdict.Causes)
		j.warned++
	}
	if _, isStalled := j.mishaps.Stalls.At(now); isStalled {
		if j.verdict.Stall != nil {
			j.stalled++
		}
		return
	}
	require.Nil(j.t, j.verdict.Stall, now)
	j.requireHealing(now, wrong)
	j.leftOut += int(j.verdict.LeftOut)
	j.warning++
	if j.verdict.Warning == nil {
		j.warning = 0
	}
	j.longestWarning = max(j.longestWarning, j.warning)
}

func (j *jobMonth) requireHealing(now time.Time, wrong map[string]string) {
	for id, status := range wrong {
		j.wrongFor[id+status]++
		require.Less(j.t, j.wrongFor[id+status], runsToHeal, "at %v, %s is still not %s", now, id, status)
	}
}
