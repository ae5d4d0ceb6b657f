package proposal_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"deliverystat/codecs/input"
	"deliverystat/codecs/samples"
	"deliverystat/internal/humanize"
	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/operations/setup/proposal"
	"deliverystat/processors/processorstest/companytest"
)

// scenario is a company's topic at some hour of the week.
type scenario struct {
	company      *companytest.Company
	perDay, days int
	weekday      time.Weekday
	hour         int
}

func (s scenario) String() string {
	return fmt.Sprintf("%d %s a day, %d days until %s at %d", s.perDay, s.company.Name, s.days, s.weekday, s.hour)
}

func (s scenario) options() companytest.Options {
	return companytest.Options{
		End:  time.Date(2026, time.March, 15+int(s.weekday), s.hour, 0, 0, 0, s.company.Zone),
		Days: s.days, Older: 4, PerDay: s.perDay, Seed: 1, Late: 0.02, Repeated: 0.02, Lost: 0.001,
	}
}

func topicOf(w *companytest.World, keyed bool) *proposal.Source {
	return &proposal.Source{Name: w.Name, Now: w.Options.End, Read: func(add proposal.AddFunc) error {
		var record samples.Record
		for _, r := range w.History() {
			record = samples.Record{Value: r.Value, Time: r.Timestamp.UnixNano()}
			if keyed {
				record.Key = []byte(r.Key)
			}
			add(&record, record.Time)
		}
		return nil
	}}
}

func statusesOf(p *proposal.Proposal) (live, terminal []string) {
	l := p.Profile.Lifecycle()
	for status := model.Status(1); status < l.Abandoned(); status++ {
		if l.Terminal(status) {
			terminal = append(terminal, l.Name(status))
		} else {
			live = append(live, l.Name(status))
		}
	}
	return live, terminal
}

func thresholdsOf(t *testing.T, stuckAfter string) map[string]time.Duration {
	t.Helper()
	all := map[string]time.Duration{}
	for pair := range strings.SplitSeq(stuckAfter, ",") {
		status, text, _ := strings.Cut(pair, "=")
		after, err := humanize.ParseDuration(text)
		require.NoError(t, err)
		all[status] = after
	}
	return all
}

// requireFewStuck fails if a tenth of the live deliveries are stuck at a time. Thresholds pause on the days off.
func requireFewStuck(t *testing.T, w *companytest.World, stuckAfter string, at time.Time, daysOff []time.Weekday) {
	t.Helper()
	thresholds := thresholdsOf(t, stuckAfter)
	live := w.Database(at).Live()
	stuck := live.Where(func(r companytest.Row) bool {
		waited := at.Sub(r.Since)
		for hour := r.Since; hour.Before(at); hour = hour.Add(time.Hour) {
			if slices.Contains(daysOff, hour.Weekday()) {
				waited -= time.Hour
			}
		}
		return waited > thresholds[r.Status]
	})
	require.Less(t, 10*len(stuck), max(1, len(live)), "at %s with %s: %v", at, stuckAfter, stuck.Counts())
}

// requireSlowOnesStuck fails unless a delivery is stuck that waits three times as long as 98% of the others.
func requireSlowOnesStuck(t *testing.T, w *companytest.World, stuckAfter string) {
	t.Helper()
	waits := map[string][]time.Duration{}
	for _, d := range w.Deliveries {
		for i, next := range d.Steps[1:] {
			waits[d.Steps[i].Status] = append(waits[d.Steps[i].Status], next.At.Sub(d.Steps[i].At))
		}
	}
	for _, status := range w.Live {
		all := slices.Sorted(slices.Values(waits[status]))
		after := thresholdsOf(t, stuckAfter)[status]
		require.Positive(t, after, status)
		require.Less(t, after, 3*all[len(all)*98/100], status)
	}
}

func (s scenario) check(t *testing.T) {
	w := s.company.Simulate(s.options())

	p, err := proposal.Propose(topicOf(w, s.days > 3), nil)

	require.NoError(t, err)
	require.False(t, p.InDoubt, p.YAML)
	require.False(t, p.Native)
	var right struct{ Event map[string]yaml.Node }
	err = yaml.Unmarshal([]byte(w.Profile()), &right)
	require.NoError(t, err)
	for _, key := range []string{"delivery_id", "status", "occurred_at", "region", "store_id", "promised_by"} {
		require.Contains(t, p.Assumed, key+": "+right.Event[key].Value, p.YAML)
	}
	live, terminal := statusesOf(p)
	require.Equal(t, w.Live, live, p.YAML)
	require.ElementsMatch(t, w.Terminal, terminal)
	require.Equal(t, []string{"region", "store_id"}, p.Dimensions)
	require.Contains(t, p.YAML, "#   stuck-after: "+p.StuckAfter+"\n")
	requireFewStuck(t, w, p.StuckAfter, w.Options.End, nil)

	// The user follows the notes, and keeps the thresholds for another week.
	var daysOff []time.Weekday
	if strings.Contains(p.YAML, "set the working days") {
		daysOff = w.DaysOff
	}
	week := s.company.Simulate(companytest.Options{End: w.Options.End, Days: 6, Future: 7, PerDay: 200, Seed: 2})
	for later := time.Duration(0); later < 7*24*time.Hour; later += 5 * time.Hour {
		requireFewStuck(t, week, p.StuckAfter, w.Options.End.Add(later), daysOff)
	}
	requireSlowOnesStuck(t, week, p.StuckAfter)
}

func TestTheFirstProposalFitsASmallCompany(t *testing.T) {
	for _, s := range []scenario{
		{companytest.Meals(), 60, 3, time.Tuesday, 4},
		{companytest.Parcels(), 30, 14, time.Sunday, 12},
	} {
		t.Run(s.String(), s.check)
	}
}

func TestTheFirstProposalFitsALargeCompany(t *testing.T) {
	testtier.Slow(t)
	for _, s := range []scenario{
		{companytest.Meals(), 3000, 7, time.Friday, 19},
		{companytest.Parcels(), 7000, 3, time.Monday, 8},
		{companytest.Parcels(), 1000, 3, time.Sunday, 20},
		{companytest.Parcels(), 1000, 3, time.Thursday, 15},
		{companytest.Parcels(), 1000, 12, time.Saturday, 9},
	} {
		t.Run(s.String(), s.check)
	}
}

func TestHoursOfScansMakeNoLiveStatusTerminal(t *testing.T) {
	w := companytest.Parcels().Simulate(scenario{companytest.Parcels(), 400, 1, time.Saturday, 14}.options())

	p, err := proposal.Propose(topicOf(w, true), nil)

	require.NoError(t, err)
	live, _ := statusesOf(p)
	require.Equal(t, w.Live, live)
	require.True(t, p.TooShort)
	require.Contains(t, p.YAML, "? Does CARD_LEFT end a delivery?")
}

func TestStuckDeliveriesDoNotRaiseTheThresholds(t *testing.T) {
	o := scenario{companytest.Meals(), 400, 2, time.Friday, 19}.options()
	o.Forgotten, o.Delayed, o.Lost = 0.1, 0.1, 0.02
	w := companytest.Meals().Simulate(o)
	profile, err := input.ParseProfile([]byte(w.Profile()))
	require.NoError(t, err)
	topic := topicOf(w, true)
	topic.Now = o.End.AddDate(0, 0, 1) // the producer has stopped

	settings, _, err := proposal.Measure(topic, profile)

	require.NoError(t, err)
	require.Empty(t, settings.Notes)
	o.Delayed = 0
	requireSlowOnesStuck(t, companytest.Meals().Simulate(o), settings.StuckAfter)
}

func BenchmarkPropose(b *testing.B) {
	w := companytest.Parcels().Simulate(scenario{companytest.Parcels(), 16_500, 7, time.Thursday, 12}.options())
	for _, keyed := range []bool{true, false} {
		b.Run(fmt.Sprint("keyed=", keyed), func(b *testing.B) {
			for b.Loop() {
				_, err := proposal.Propose(topicOf(w, keyed), nil)
				require.NoError(b, err)
			}
			b.ReportMetric(float64(len(w.History())), "records")
		})
	}
}
