// Package month generates the delivery-summaries of many simulated days, each with the time at which its
// delivery ended.
package month

import (
	"cmp"
	"iter"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"deliverystat/codecs"
	"deliverystat/counting"
	"deliverystat/counting/referencemodel"
	"deliverystat/model"
	"deliverystat/processors/simulator"
)

// Options configure the simulation. Equal options give equal summaries.
type Options struct {
	First  time.Time // the first day, in UTC
	Days   int
	PerDay int // deliveries that begin on an average day
	Seed   uint64
}

// Summary is a record of delivery-summaries.
type Summary struct {
	Time  time.Time
	Key   string
	Value []byte
}

// hours are the shares of a day's deliveries that begin in each hour, in UTC: lunch
// and dinner in Seoul.
var hours = [24]float64{2, 4, 8, 10, 6, 4, 4, 5, 9, 13, 12, 8, 5, 3, 2, 1, 0.5, 0.3, 0.2, 0.2, 0.3, 0.5, 0.8, 1.2}

const (
	// maxDuration bounds a simulated delivery.
	maxDuration = 3 * time.Hour
	// abandoned is the share of unfinished deliveries that are abandoned. The others are not part of the month.
	abandoned = 0.02
	// returned is the share of the delivered ones that come back within two days.
	returned     = 0.01
	abandonAfter = 7 * 24 * time.Hour
)

// Summaries yields the summaries in timestamp order.
func Summaries(o Options) iter.Seq2[Summary, error] {
	return func(yield func(Summary, error) bool) {
		total := 0.0
		for _, share := range hours {
			total += share
		}
		random := rand.New(rand.NewPCG(o.Seed, 1))
		var waiting []Summary // due after the current hour
		for hour := range 24 * o.Days {
			begins := o.First.Add(time.Duration(hour) * time.Hour)
			share := hours[hour%24] / total
			if day := begins.Weekday(); day == time.Friday || day == time.Saturday {
				share *= 1.3
			}
			deliveries := int(math.Round(float64(o.PerDay) * share))
			if deliveries > 0 {
				summaries, err := simulate(o.Seed+uint64(hour), begins, deliveries, random)
				if err != nil {
					yield(Summary{}, err)
					return
				}
				waiting = append(waiting, summaries...)
			}
			slices.SortStableFunc(waiting, func(a, b Summary) int { return cmp.Or(a.Time.Compare(b.Time), cmp.Compare(a.Key, b.Key)) })
			due := 0
			for ; due < len(waiting) && waiting[due].Time.Before(begins.Add(time.Hour)); due++ {
				if !yield(waiting[due], nil) {
					return
				}
			}
			waiting = slices.Delete(waiting, 0, due)
		}
	}
}

// simulate returns the summaries of deliveries that begin within a few hours.
func simulate(seed uint64, begins time.Time, deliveries int, random *rand.Rand) ([]Summary, error) {
	rules := referencemodel.DefaultRules()
	lifecycle := rules.Lifecycle
	m, err := simulator.New(simulator.Options{
		Events: 6 * deliveries, Deliveries: deliveries, Seed: seed, FirstNumber: 1 + begins.Hour()*10_000_000,
		Span: maxDuration, End: begins.Add(maxDuration), Rules: &rules,
	})
	if err != nil {
		return nil, err
	}
	rows := map[string]*model.Row{}
	var order []string
	for {
		r, ok := m.Next()
		if !ok {
			break
		}
		row := rows[r.Key]
		if row == nil {
			row = &model.Row{}
			rows[r.Key] = row
			order = append(order, r.Key)
		}
		add(row, &r.Event)
	}
	var summaries []Summary
	settings := counting.DefaultSettings()
	emit := func(id string, row *model.Row, closing model.Closing, at int64) {
		summaries = append(summaries, Summary{time.Unix(0, at).UTC(), id, codecs.AppendSummary(lifecycle, nil, id, row, closing, settings.SummaryArrival(row, closing))})
	}
	delivered, _ := lifecycle.Lookup("DELIVERED")
	returning, _ := lifecycle.Lookup("RETURNING")
	back, _ := lifecycle.Lookup("RETURNED")
	for _, id := range order {
		row := rows[id]
		last := row.Latest
		switch {
		case lifecycle.Terminal(last.Status):
			emit(id, row, model.Closing{Status: last.Status, ClosedAt: last.OccurredAt}, last.OccurredAt)
			if last.Status != delivered || random.Float64() > returned {
				continue
			}
			later := last.OccurredAt + random.Int64N(int64(48*time.Hour))
			add(row, &model.Event{Status: returning, OccurredAt: later})
			emit(id, row, model.Closing{}, later)
			later += int64(time.Hour)
			add(row, &model.Event{Status: back, OccurredAt: later})
			emit(id, row, model.Closing{Status: back, ClosedAt: later}, later)
		case random.Float64() < abandoned:
			end := last.OccurredAt + int64(abandonAfter)
			emit(id, row, model.Closing{Status: lifecycle.Abandoned(), ClosedAt: end}, end)
		}
	}
	return summaries, nil
}

// add merges an event that is newer than those before it.
func add(row *model.Row, e *model.Event) {
	row.Latest = model.OrderKey{Status: e.Status, OccurredAt: e.OccurredAt}
	row.RawStatus = e.RawStatus
	for a, value := range e.Dimensions {
		if value != "" {
			row.Dimensions[a].Value = value
		}
	}
	i, found := slices.BinarySearchFunc(row.Timeline, e.Status, func(t model.StatusTimes, s model.Status) int { return cmp.Compare(t.Status, s) })
	if !found {
		row.Timeline = slices.Insert(row.Timeline, i, model.StatusTimes{Status: e.Status, First: e.OccurredAt})
	}
	row.Timeline[i].Last = e.OccurredAt
}
