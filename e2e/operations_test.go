//go:build e2e

package e2e_test

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
	"deliverystat/processors/referencemodel"
)

// operationsDay returns the events of 400 deliveries, some duplicated and some out of order. A live
// delivery has been in its status for about an hour, or, mostly in daegu, for over three.
func operationsDay(d *deployment) (records []kafka.Record) {
	random := rand.New(rand.NewPCG(35, 0))
	for i := range 400 {
		id, region := fmt.Sprintf("D-%03d", i), []string{"seoul", "daegu", "busan", ""}[i%4]
		path := []string{"CREATED", "ASSIGNED", "PICKED_UP", "DELIVERING", []string{"DELIVERED", "DELIVERED", "FAILED", "CANCELLED"}[random.IntN(4)]}[:1+random.IntN(5)]
		at := start.Add(-time.Duration(random.IntN(600)) * time.Second)
		if random.IntN(100) < map[string]int{"daegu": 60, "seoul": 4, "busan": 14}[region] {
			at = at.Add(-135 * time.Minute)
		}
		var events []kafka.Record
		for _, status := range slices.Backward(path) {
			record := d.record(id, status, 0)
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

// modelledDay is what the reference model makes of the input.
type modelledDay struct {
	lifecycle *codecs.Lifecycle
	rows      []codecs.Delivery
	durations map[string][]float64 // in seconds: time in each live status, and delivery durations by outcome
}

func (d *deployment) modelDay() *modelledDay {
	d.t.Helper()
	log, err := d.client.ReadAll(d.t.Context(), d.events())
	require.NoError(d.t, err)
	rules := referencemodel.DefaultRules()
	day := &modelledDay{lifecycle: rules.Lifecycle, durations: map[string][]float64{}}
	observe := func(status codecs.Status, length int64) {
		name := rules.Lifecycle.Name(status)
		day.durations[name] = append(day.durations[name], time.Duration(length).Seconds())
	}
	for _, records := range log {
		model := referencemodel.New(rules)
		for _, r := range records {
			old, known := model.Rows()[string(r.Key)]
			model.Apply(read(rules.Lifecycle, r))
			if now := model.Rows()[string(r.Key)]; known && now.Status != old.Status {
				if observe(old.Status, now.Since-old.Since); now.Closed {
					observe(now.Status, now.ClosedAt-now.Timeline[0].First)
				}
			}
		}
		for _, row := range model.Rows() {
			day.rows = append(day.rows, row)
		}
	}
	return day
}

func nearestRank(values []float64, quantile float64) float64 {
	return slices.Sorted(slices.Values(values))[int(math.Ceil(quantile*float64(len(values))))-1]
}

// breakdown is a response of /v1/counts with stuck and durations, or one of its groups.
type breakdown struct {
	Region                string
	Live                  int64
	Counts, Stuck, Closed map[string]int64
	StuckTotal            int64 `json:"stuck_total"`
	Durations             map[string]struct {
		Median float64 `json:"median_seconds"`
		P90    float64 `json:"p90_seconds"`
	}
	Groups []breakdown
	Points []breakdown
}

func getBreakdown(t *testing.T, r *replica.Replica, path string) (b breakdown) {
	t.Helper()
	response, err := r.Get(t.Context(), path)
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, response.Status, "%s", response.Body)
	require.NoError(t, json.Unmarshal(response.Body, &b))
	return b
}

// requireBreakdown compares stuck counts, with a threshold of two hours, and durations by region with the model.
func (day *modelledDay) requireBreakdown(t *testing.T, r *replica.Replica, end string) {
	t.Helper()
	asked := time.Now()
	got := getBreakdown(t, r, "/v1/counts?by=region&stuck=true&durations=true&wait=30s&min_position="+end)
	took := time.Since(asked).Seconds()
	require.Len(t, got.Groups, 4)
	for _, g := range got.Groups {
		live, stuck, ages := map[string]int64{}, map[string]int64{}, map[string][]float64{}
		for _, row := range day.rows {
			if status, age := day.lifecycle.Name(row.Status), asked.Sub(time.Unix(0, row.Since)); !row.Closed && row.Attributes[codecs.Region] == g.Region {
				live[status]++
				ages[status] = append(ages[status], age.Seconds())
				if age > 2*time.Hour {
					stuck[status]++
				}
			}
		}
		require.Equal(t, live, nonZero(g.Counts), g.Region)
		require.Equal(t, stuck, nonZero(g.Stuck), g.Region)
		require.Len(t, g.Durations, len(ages))
		for status, all := range ages {
			require.InDelta(t, nearestRank(all, 0.5), g.Durations[status].Median, took+1, "%s %s", g.Region, status)
			require.InDelta(t, nearestRank(all, 0.9), g.Durations[status].P90, took+1, "%s %s", g.Region, status)
		}
	}
}

// Stuck counts, durations and closed lists on two replicas equal the reference model, also after a
// restart, and the history records them.
func TestOperationsQuestionsEqualTheModel(t *testing.T) {
	t.Parallel()
	d := install(t)
	d.produce(operationsDay(d)...)
	flags := []string{"--dimensions=region,service", "--stuck-after=2h"}
	one, two := d.serve("one", flags...), d.serve("two", flags...)
	waitReady(t, one, two)
	day, end := d.modelDay(), d.end()
	var failed []string
	for _, row := range day.rows {
		if day.lifecycle.Name(row.Status) == "FAILED" {
			failed = append(failed, row.ID)
		}
	}
	require.Greater(t, len(failed), 10)
	d.countsAtEnd(two)
	require.NoError(t, two.Kill())
	require.NoError(t, two.Start())
	waitReady(t, two)
	for _, r := range []*replica.Replica{one, two} {
		day.requireBreakdown(t, r, end)
		var listed []string
		for cursor := ""; ; {
			page := d.list(r, "status=FAILED&limit=7"+cursor)
			for _, delivery := range page.Deliveries {
				listed = append(listed, delivery.ID)
			}
			if page.NextCursor == nil {
				break
			}
			cursor = "&cursor=" + *page.NextCursor
		}
		require.ElementsMatch(t, failed, listed)
	}
	var number int
	_, err := fmt.Sscanf(failed[0], "D-%d", &number)
	require.NoError(t, err)
	response, err := two.Get(t.Context(), fmt.Sprintf("/v1/deliveries?order_id=O-%d", number))
	require.NoError(t, err)
	require.Contains(t, string(response.Body), `"closed_deliveries":[{"delivery_id":"`+failed[0]+`","status":"FAILED"`)

	want := getBreakdown(t, one, "/v1/counts?region=daegu&stuck=true")
	eventually(t, "the history has the stuck deliveries of a region", func() (string, bool) {
		points := getBreakdown(t, one, "/v1/counts/history?region=daegu&durations=true&step=1m").Points
		return fmt.Sprint(points), slices.ContainsFunc(points, func(p breakdown) bool {
			return fmt.Sprint(p.Stuck) == fmt.Sprint(want.Stuck) && p.Durations["CREATED"].P90 > 3*3600
		})
	})
}
