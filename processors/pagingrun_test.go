package processors_test

import (
	"slices"
	"sort"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/health/warnings"
	"deliverystat/model"
	"deliverystat/processors/processorstest/companytest"
)

const (
	pagingJobInterval = 15 * time.Minute
	pagingInFlight    = time.Minute
	// pagingReaction is how long a warning stands before the operator follows it, within office hours.
	pagingReaction = 2 * time.Hour
	// pagingTakeover is not a divisor of a day, so that the writer changes at all times of day.
	pagingTakeover = 7 * time.Hour

	// DeliverystatNotificationsBehind fires after an outage of alertAfter, of which it is pending for alertFor.
	alertAfter, alertFor = 35 * time.Minute, 10 * time.Minute
)

// pagingRun plays the month of a company on a deployment with the default flags.
type pagingRun struct {
	*pagingWorld
	p       *monthDeployment
	written []monthRecord

	warnedSince map[string]time.Time
	begun       int                     // how many of the deliveries the comparisons have reached
	exported    []*companytest.Delivery // those that may be live on either side
	runs        []pagingExport
	repairDays  []int // on which the operator has repaired the counts

	notBehindAt           time.Time
	fires                 bool
	falseAlerts           []string
	falseAlertsInOldHours int
}

func runPaging(t *testing.T, w *pagingWorld, withJob bool) *pagingRun {
	t.Helper()
	m := &pagingRun{pagingWorld: w, p: newCompanyDeployment(t, w), warnedSince: map[string]time.Time{}}
	for now := w.start.Add(w.Opens); now.Before(w.end); now = now.Add(w.round) {
		m.p.now = now
		m.p.source(ownSource).input.records = arrivedBy(w.records, now)
		if len(w.carrier.records) > 0 {
			m.p.source(carrierSource).input.records = arrivedBy(w.carrier.records, now)
		}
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
		m.watchAlerts(active)
		m.operate(active)
	}
	return m
}

// arrivedBy returns those of some ordered records that their topic has at a time.
func arrivedBy(records []fakeRecord, at time.Time) []fakeRecord {
	return records[:sort.Search(len(records), func(i int) bool { return records[i].timestamp.After(at) })]
}

func newCompanyDeployment(t *testing.T, w *pagingWorld) *monthDeployment {
	t.Helper()
	profile, err := input.ParseProfile([]byte(w.Profile()))
	require.NoError(t, err)
	limits := &model.Limits{Status: map[model.Status]time.Duration{}}
	for _, name := range w.Live {
		live, _ := profile.Lifecycle().Lookup(name)
		limits.Status[live] = w.stuckAfter
	}
	if len(w.DaysOff) > 0 {
		works := func(date time.Time) bool { return !slices.Contains(w.DaysOff, date.Weekday()) }
		limits.Calendars = []model.ValueCalendar{{Calendar: model.NewCalendar(w.Zone, works)}}
	}
	p := newNotifyingDeployment(t, profile.Lifecycle(), limits, time.Minute)
	p.now = w.start
	p.addSource(ownSource, profile)
	if len(w.carrier.records) > 0 {
		p.addSource(carrierSource, profile)
	}
	return p
}

// operate does what the warnings and the command status say. The operator knows whether the company was closed.
func (m *pagingRun) operate(active []model.Warning) {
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
			m.repairDays = append(m.repairDays, m.dayOf(since[w.Type]))
			m.repair(m.compare(now).lost)
			m.record(m.compare(now))
		default:
			m.p.acknowledge(w.Type)
		}
	}
	m.warnedSince = since
}

// watchAlerts notes when an alert about the source begins to fire without an outage.
func (m *pagingRun) watchAlerts(active []model.Warning) {
	now := m.p.now
	if len(m.p.outages) == 0 {
		m.notBehindAt = now
	}
	fires := now.Sub(m.notBehindAt) > max(alertFor, m.round) || slices.ContainsFunc(active, func(w model.Warning) bool {
		return w.Type == warnings.SourceSilent || w.Type == warnings.SourceGap
	})
	if fires && !m.fires && !m.explainsAlert(now) {
		alert := now.Format("Mon 2 15:04")
		for _, w := range active {
			alert += " " + w.Type
		}
		m.falseAlerts = append(m.falseAlerts, alert)
		if m.dayOf(now) < pagingNewHoursDay {
			m.falseAlertsInOldHours++
		}
	}
	m.fires = fires
}
