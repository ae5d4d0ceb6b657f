package scenario

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/counting/referencemodel"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
	"deliverystat/model"
)

// OperationsDay returns the events of 400 deliveries, some duplicated and some out of order. A live
// delivery has been in its status for about an hour, or, mostly in daegu, for over three.
func OperationsDay(d *harness.Deployment) (records []kafka.Record) {
	random := rand.New(rand.NewPCG(35, 0))
	for i := range 400 {
		id, region := fmt.Sprintf("D-%03d", i), []string{"seoul", "daegu", "busan", ""}[i%4]
		path := []string{"CREATED", "ASSIGNED", "PICKED_UP", "DELIVERING", []string{"DELIVERED", "DELIVERED", "FAILED", "CANCELLED"}[random.IntN(4)]}[:1+random.IntN(5)]
		at := harness.BaseTime.Add(-time.Duration(random.IntN(600)) * time.Second)
		if random.IntN(100) < map[string]int{"daegu": 60, "seoul": 4, "busan": 14}[region] {
			at = at.Add(-135 * time.Minute)
		}
		var events []kafka.Record
		for _, status := range slices.Backward(path) {
			record := d.Record(id, status, 0)
			record.Value = fmt.Appendf(nil, `{"delivery_id":%q,"status":%q,"occurred_at":%q,"order_id":"O-%d","region":%q,"service":%q,"store_id":"S-%d"}`,
				id, status, at.Format(time.RFC3339), i, region, []string{"bike", "car", ""}[i%3], i%150)
			events = slices.Insert(events, 0, record)
			at = at.Add(-time.Duration(60+random.IntN(900)) * time.Second)
		}
		if i%10 == 0 && len(events) > 2 {
			events[1], events[2] = events[2], events[1]
			events = append(events, events[0])
		}
		records = append(records, events...)
	}
	return records
}

// ModelledDay is what the reference model makes of the input.
type ModelledDay struct {
	Lifecycle *model.Lifecycle
	Rows      []model.Delivery
	Durations map[string][]float64 // in seconds: time in each live status, and delivery durations by outcome
}

// ModelDay applies the input of a deployment to the reference model.
func ModelDay(d *harness.Deployment) *ModelledDay {
	d.T.Helper()
	log, err := d.Client.ReadAll(d.T.Context(), d.Events())
	require.NoError(d.T, err)
	rules := referencemodel.DefaultRules()
	day := &ModelledDay{Lifecycle: rules.Lifecycle, Durations: map[string][]float64{}}
	observe := func(status model.Status, length int64) {
		name := rules.Lifecycle.Name(status)
		day.Durations[name] = append(day.Durations[name], time.Duration(length).Seconds())
	}
	for _, records := range log {
		reference := referencemodel.New(rules)
		for _, r := range records {
			old, known := reference.Rows()[string(r.Key)]
			reference.Apply(harness.ModelEntry(rules.Lifecycle, r))
			if now := reference.Rows()[string(r.Key)]; known && now.Status != old.Status {
				if observe(old.Status, now.Since-old.Since); now.Closed {
					observe(now.Status, now.ClosedAt-now.Timeline[0].First)
				}
			}
		}
		for _, row := range reference.Rows() {
			day.Rows = append(day.Rows, row)
		}
	}
	return day
}

// NearestRank returns a quantile of values by the nearest-rank method.
func NearestRank(values []float64, quantile float64) float64 {
	return slices.Sorted(slices.Values(values))[int(math.Ceil(quantile*float64(len(values))))-1]
}

// RequireBreakdown compares stuck counts, with a threshold of two hours, and durations by region with the model.
func (day *ModelledDay) RequireBreakdown(t *testing.T, r *replica.Replica, end string) {
	t.Helper()
	asked := time.Now()
	got := harness.GetBreakdown(t, r, "/v1/counts?by=region&stuck=true&durations=true&wait=30s&min_position="+end)
	took := time.Since(asked).Seconds()
	require.Len(t, got.Groups, 4)
	for _, g := range got.Groups {
		live, stuck, ages := map[string]int64{}, map[string]int64{}, map[string][]float64{}
		for _, row := range day.Rows {
			if status, age := day.Lifecycle.Name(row.Status), asked.Sub(time.Unix(0, row.Since)); !row.Closed && row.Dimensions[model.Region] == g.Region {
				live[status]++
				ages[status] = append(ages[status], age.Seconds())
				if age > 2*time.Hour {
					stuck[status]++
				}
			}
		}
		require.Equal(t, live, harness.NonZero(g.Counts), g.Region)
		require.Equal(t, stuck, harness.NonZero(g.Stuck), g.Region)
		require.Len(t, g.Durations, len(ages))
		for status, all := range ages {
			require.InDelta(t, NearestRank(all, 0.5), g.Durations[status].Median, took+1, "%s %s", g.Region, status)
			require.InDelta(t, NearestRank(all, 0.9), g.Durations[status].P90, took+1, "%s %s", g.Region, status)
		}
	}
}
