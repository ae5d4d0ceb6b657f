package processors_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/health/warnings"
	"deliverystat/internal/testtier"
)

const (
	// A condition is lasting if it outlasts every outage of the month and its repair.
	monthLasting = 18 * time.Hour
	// monthPromptly covers the delay, two rounds, and the wait for a source around its opening and closing. It is less than
	// the age of the partner's events.
	monthPromptly = 75 * time.Minute
)

// In the first two nights, nothing tells a closing from a loss. So a delivery from before or during those nights is in
// doubt until the partner has opened again, and has sent the events of that hour.
var nightsLearned = monthTime(2, 12*time.Hour)

func TestAMonthOfNotificationsIsSafeToPageOn(t *testing.T) {
	testtier.Slow(t)
	if testing.Short() {
		t.Skip("it computes for minutes with the race detector, and shares no data between goroutines")
	}
	for seed := range testtier.Seeds(t, 1) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			m := newMonthChecks(runMonth(t, seed))
			t.Run("safe records are true", m.safeRecordsAreTrue)
			t.Run("lasting conditions are raised", m.lastingConditionsAreRaised)
			t.Run("slow sources delay no others", m.conditionsAreRaisedPromptly)
			t.Run("nearly all records of healthy days are safe", m.healthyDaysAreSafe)
			t.Run("healthy days have no warnings", m.healthyDaysHaveNoWarnings)
			t.Run("nothing is raised before reread", m.nothingIsRaisedBeforeReread)
			t.Run("closed history is not raised", m.closedHistoryIsNotRaised)
			t.Run("raised and cleared alternate", func(t *testing.T) { requireAlternation(t, m.written) })
		})
	}
}

// monthChecks compares the records of a month with the database.
type monthChecks struct {
	*monthRun
	deliveries map[string]*trueDelivery
	raised     []monthRecord
	raisedFor  map[string][]monthRecord
	pauses     []chancePause
}

func newMonthChecks(run *monthRun) *monthChecks {
	m := &monthChecks{monthRun: run, deliveries: map[string]*trueDelivery{}, raisedFor: map[string][]monthRecord{}}
	for _, d := range m.database {
		m.deliveries[d.id] = d
	}
	m.pauses = m.chancePauses()
	for _, r := range m.written {
		if r.State == "raised" {
			m.raised = append(m.raised, r)
			m.raisedFor[r.DeliveryID] = append(m.raisedFor[r.DeliveryID], r)
		}
	}
	return m
}

func (r monthRecord) String() string {
	return fmt.Sprintf("%s: %s %s %s, due at %s, judged at %s", r.writtenAt.UTC().Format(time.DateTime),
		r.DeliveryID, r.Kind, r.State, r.DueAt.Format(time.DateTime), r.JudgedAt.Format(time.DateTime))
}

// requireNone shows the first few failures, because one fault causes hundreds.
func requireNone(t *testing.T, failures []string) {
	t.Helper()
	require.Empty(t, failures[:min(len(failures), 10)], "%d in all", len(failures))
}

func (m *monthChecks) safeRecordsAreTrue(t *testing.T) {
	var safe, right int
	var wrong []string
	for _, r := range m.raised {
		isTrue := m.deliveries[r.DeliveryID].had(r.Kind, r.Delivery.Status, r.JudgedAt)
		if r.Safe {
			safe++
		}
		if isTrue {
			right++
		} else if r.Safe {
			wrong = append(wrong, r.String())
		}
	}
	t.Logf("%d deliveries: %d raised, %d safe, %d true", len(m.database), len(m.raised), safe, right)
	require.Positive(t, safe)
	requireNone(t, wrong)
	require.Less(t, right, len(m.raised), "the lost events must cause false records, or the mark is not tested")
}

// requireRaised requires a safe or backdated record within a time for each true condition that lasts so long,
// and that chosen selects by its start. The time begins when the source of the delivery has reported on that start.
func (m *monthChecks) requireRaised(t *testing.T, within time.Duration, chosen func(from time.Time) bool) {
	t.Helper()
	var checked int
	var missed []string
	for _, d := range m.database {
		for _, c := range d.conditions() {
			deadline := m.reportedAt(d.source, c.from).Add(within)
			if d.source == addedSource && c.from.Before(m.addedRead) {
				deadline = m.addedRead.Add(within)
			}
			if deadline.Before(nightsLearned) {
				deadline = nightsLearned
			}
			for _, pause := range m.pauses {
				if deadline.After(pause.from) && deadline.Before(pause.waitEnds()) {
					deadline = pause.waitEnds()
				}
			}
			lasts := c.to.After(deadline) && monthDayOf(deadline) < monthDays
			if !lasts || !chosen(c.from) {
				continue
			}
			checked++
			inTime := func(r monthRecord) bool {
				rightMark := r.Safe || r.Backdated || m.isInDoubtByChance(r)
				return rightMark && c.matches(r.Kind, r.Delivery.Status) && !r.writtenAt.After(deadline)
			}
			if !slices.ContainsFunc(m.raisedFor[d.id], inTime) {
				missed = append(missed, fmt.Sprintf("%s %s since %s; raised: %v; waits: %v",
					d.id, c.kind, c.from.Format(time.DateTime), m.raisedFor[d.id], m.p.waits[monthDayOf(deadline)]))
			}
		}
	}
	t.Logf("%d conditions", checked)
	require.Positive(t, checked)
	requireNone(t, missed)
}

func (m *monthChecks) lastingConditionsAreRaised(t *testing.T) {
	m.requireRaised(t, monthLasting, func(time.Time) bool { return true })
}

func (m *monthChecks) conditionsAreRaisedPromptly(t *testing.T) {
	batchIsLate := func(w monthWarning) bool { return w.Type == warnings.SourceSilent && w.Source == batchSource }
	require.True(t, slices.ContainsFunc(m.warned, batchIsLate), "the late batch has a warning")
	m.requireRaised(t, monthPromptly, func(from time.Time) bool { return monthDayOf(from) == lateBatchDay })
	m.requireRaised(t, monthPromptly, func(from time.Time) bool {
		return from.After(monthTime(2, monthOpens)) && isHealthyDay(from) && isHealthyDay(from.Add(monthPromptly))
	})
}

func (m *monthChecks) healthyDaysAreSafe(t *testing.T) {
	var all int
	var unsafe []string
	for _, r := range m.raised {
		if !isHealthyDay(r.writtenAt) {
			continue
		}
		all++
		if !r.Safe && !m.isInDoubtByChance(r) && !m.precedesRhythm(r) {
			unsafe = append(unsafe, r.String())
		}
	}
	t.Logf("%d raised, %d safe", all, all-len(unsafe))
	require.Positive(t, all)
	require.LessOrEqual(t, len(unsafe), all/50, unsafe)
}

// precedesRhythm reports whether a record is backdated because its source is always late, and too young for that to be known.
func (m *monthChecks) precedesRhythm(r monthRecord) bool {
	source := m.deliveries[r.DeliveryID].source
	isYoung := r.writtenAt.Sub(m.records[source][0].timestamp) < 48*time.Hour
	return r.Backdated && isYoung && (source == slowSource || source == batchSource)
}

func (m *monthChecks) healthyDaysHaveNoWarnings(t *testing.T) {
	require.NotEmpty(t, m.warned)
	var needless []string
	for _, w := range m.warned {
		if isHealthyDay(w.at) && !m.warnsByChance(&w) {
			needless = append(needless, fmt.Sprintf("day %d %s: %s", monthDayOf(w.at), w.at.Format(time.TimeOnly), w.Type+" "+w.Source))
		}
	}
	requireNone(t, needless)
}

func (m *monthChecks) nothingIsRaisedBeforeReread(t *testing.T) {
	var early []string
	for _, r := range m.written {
		if r.State == "raised" && r.writtenAt.After(m.profileAt) && r.writtenAt.Before(m.rereadAt.Add(monthRound)) {
			early = append(early, r.String())
		}
	}
	requireNone(t, early)
	require.Zero(t, outstanding(m.p.counts), "reread has settled the rejected events")
}

func (m *monthChecks) closedHistoryIsNotRaised(t *testing.T) {
	var closed int
	var raised []string
	for _, d := range m.database {
		if d.source != addedSource || d.closedAt().After(m.addedAt) {
			continue
		}
		closed++
		for _, r := range m.raisedFor[d.id] {
			raised = append(raised, r.String())
		}
	}
	require.Positive(t, closed)
	requireNone(t, raised)
}

func requireAlternation(t *testing.T, written []monthRecord) {
	t.Helper()
	require.NotEmpty(t, written)
	open := map[string]string{}
	for _, r := range written {
		key := r.DeliveryID + "/" + r.Kind
		if r.State == "raised" {
			require.Empty(t, open[key], r)
			open[key] = r.ID
		} else {
			require.Equal(t, open[key], r.ID, r)
			delete(open, key)
		}
	}
}
