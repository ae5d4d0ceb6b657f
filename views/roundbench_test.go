package views_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/health/handover"
	"deliverystat/health/warnings"
	"deliverystat/model"
	"deliverystat/notify"
	"deliverystat/views"
)

// unreadTable fails a benchmark that reads a row.
type unreadTable struct {
	*views.Deliveries
	b *testing.B
}

func (t unreadTable) Get(id string) (_ model.Delivery, _ model.Reflected, found, ready bool) {
	t.b.Fatalf("the row of %s was read", id)
	return model.Delivery{}, model.Reflected{}, false, false
}

// BenchmarkHeldRound compares two rounds of the notifications over a million deliveries, all of which are due by the wall
// clock and wait for their sources. One round has a single clock, and the other has one for each of 30 sources.
func BenchmarkHeldRound(b *testing.B) {
	began := time.Unix(0, epoch)
	limits := &model.Limits{Status: map[model.Status]time.Duration{}, AtRisk: &model.Limits{Status: map[model.Status]time.Duration{}}}
	for status := range model.Status(7) {
		limits.Status[status], limits.AtRisk.Status[status] = 100*time.Minute, 10*time.Minute
	}
	single := notify.Facts{Now: began.Add(6 * time.Hour), ReadUntil: began.Add(6 * time.Hour), CompleteUntil: began, Limits: limits}
	several := single
	several.YoungUntil = single.Now
	var names []string
	var topics []model.TopicLedger
	for i := range 30 {
		name := fmt.Sprint("carrier-", i)
		names, topics = append(names, name), append(topics, model.TopicLedger{Source: name, Handovers: model.Handovers{Hours: 100}})
		several.Sources = append(several.Sources, warnings.SourceCompleteness{Source: name, Until: began.Add(time.Duration(i) * time.Minute)})
	}
	several.Dependencies = handover.NewDependencies(topics, func(*model.TopicLedger) bool { return false })
	single.Table, several.Table = unreadTable{millionDeliveries(true, nil), b}, unreadTable{millionDeliveries(true, names), b}

	states := [...]*notify.State{notify.NewState(builtin, time.Minute), notify.NewState(builtin, time.Minute)}
	var times [2][]float64
	for b.Loop() {
		for i, facts := range []*notify.Facts{&single, &several} {
			start := time.Now()
			require.NoError(b, states[i].Round(b.Context(), facts, func(*notify.Batch) error { return nil }))
			times[i] = append(times[i], time.Since(start).Seconds()*1000)
		}
	}
	var medians [2]float64
	for i, name := range []string{"one-clock-ms", "30-clocks-ms"} {
		slices.Sort(times[i])
		medians[i] = times[i][len(times[i])/2]
		b.ReportMetric(medians[i], name)
	}
	b.ReportMetric(medians[1]/medians[0], "ratio")
	b.ReportMetric(0, "ns/op")
}
