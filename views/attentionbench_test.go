package views_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/kafka/tablestore"
	"deliverystat/model"
	"deliverystat/views"
)

// BenchmarkAttention compares the first page of attention=true with that of overdue=true, over a million live
// deliveries. Each iteration asks for both, so that a change in the machine's speed affects both alike.
func BenchmarkAttention(b *testing.B) {
	weekdays := model.NewCalendar(time.UTC, func(date time.Time) bool { return date.Weekday()%6 != 0 })
	for _, promised := range []bool{true, false} {
		deliveries := millionDeliveries(promised, nil)
		for _, tt := range []struct {
			name      string
			now       time.Duration // since the first delivery; the last one is two hours later
			calendars []model.ValueCalendar
		}{
			{"usual", 2 * time.Hour, nil},
			{"outage", 210 * time.Minute, nil},
			{"outage,calendar", 210 * time.Minute, []model.ValueCalendar{{Calendar: weekdays}}},
		} {
			thresholds, margins := &model.Limits{Status: map[model.Status]time.Duration{}, Calendars: tt.calendars}, &model.Limits{Status: map[model.Status]time.Duration{}}
			for status := range model.Status(7) {
				thresholds.Status[status], margins.Status[status] = 100*time.Minute+time.Duration(status)*time.Minute, 10*time.Minute
			}
			now := epoch + int64(tt.now)
			b.Run(fmt.Sprintf("promises=%v/%s", promised, tt.name), func(b *testing.B) {
				compareLists(b, deliveries,
					&model.LiveQuery{Promise: model.NeedsAttention, Order: model.ByUrgency, Stuck: thresholds, Margins: margins, Now: now, Limit: 50},
					&model.LiveQuery{Promise: model.Overdue, Order: model.ByPromise, Now: now, Limit: 50})
			})
		}
	}
}

// millionDeliveries returns a view of eight partitions, whose deliveries have arrived evenly over two hours. Each is
// promised for 110 minutes later, or none is. The sources, if there are any, have equal shares in no order.
func millionDeliveries(promised bool, sources []string) *views.Deliveries {
	const rows, partitions, apart = 1_000_000, 8, 7200 * int64(time.Microsecond)
	table := newFakeTable(partitions)
	table.recovered.Store(true)
	deliveries := newDeliveries(table)
	for p := range partitions {
		var changes []tablestore.Change
		for i := p; i < rows; i += partitions {
			m := modelled{
				id: fmt.Sprintf("D-20261130-%06d", i), region: fmt.Sprintf("region-%02d", i%20), order: fmt.Sprintf("O-%06d", i),
				status: model.Status(i / partitions % 7), since: epoch + int64(i)*apart,
			}
			if len(sources) > 0 {
				m.source = model.MarkOf([]byte(sources[rand.IntN(len(sources))]))
			}
			if promised {
				m.promise = m.since + 110*minute
			}
			changes = append(changes, m.change())
		}
		table.write(int32(p), append(changes, checkpointRow(topicA, rows, epoch))...)
	}
	return deliveries
}

// compareLists reports the median time and the total of both lists, and the ratio of the times.
func compareLists(b *testing.B, deliveries *views.Deliveries, urgent, overdue *model.LiveQuery) {
	b.Helper()
	var times [2][]float64
	var totals [2]int64
	for b.Loop() {
		for i, q := range []*model.LiveQuery{urgent, overdue} {
			began := time.Now()
			page, ready := deliveries.List(b.Context(), q)
			times[i], totals[i] = append(times[i], time.Since(began).Seconds()*1000), page.Total
			require.True(b, ready)
		}
	}
	var medians [2]float64
	for i, name := range []string{"attention", "overdue"} {
		slices.Sort(times[i])
		medians[i] = times[i][len(times[i])/2]
		b.ReportMetric(medians[i], name+"-ms")
		b.ReportMetric(float64(totals[i]), name+"-total")
	}
	b.ReportMetric(medians[0]/medians[1], "ratio")
	b.ReportMetric(0, "ns/op")
}
