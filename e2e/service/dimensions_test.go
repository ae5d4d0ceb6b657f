//go:build e2e

package service_test

import (
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/counting/referencemodel"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
	"deliverystat/model"
)

// 300,000 events counted by two dimensions, then ten thousand values of one of
// them: every value is exact, and the groups of each response add up to its total.
func TestEveryGroupSeesTheTruth(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := d.Serve("one", "--dimensions=region,service")
	d.Simulate(load...).Wait(t)
	requireGroups(d, r)

	const values = 10_000
	records := make([]kafka.Record, 0, values)
	for i := range values {
		id := fmt.Sprintf("V-%d", i)
		records = append(records, kafka.Record{
			Topic: d.Events(), Partition: kafka.JavaPartition([]byte(id), harness.Partitions), Key: []byte(id),
			Value: fmt.Appendf(nil, `{"delivery_id":%q,"status":"ASSIGNED","occurred_at":%d,"region":"구역 %d"}`, id, harness.BaseTime.UnixMilli(), i),
		})
	}
	d.Produce(records...)
	requireGroups(d, r)
	one := d.CountsAtEnd(r)
	got, err := r.Counts(t.Context(), "region="+url.QueryEscape("구역 4711"))
	require.NoError(t, err)
	require.Equal(t, map[string]int64{"ASSIGNED": 1}, harness.NonZero(got.Counts))
	require.Equal(t, one.AsOf.Position, got.AsOf.Position)

	m, err := r.Metrics(t.Context())
	require.NoError(t, err)
	series := m.By("deliverystat_deliveries_by_region", "region")
	shown := map[string]bool{}
	for labels := range series {
		value, _, _ := strings.Cut(labels, `",status="`)
		shown[value] = true
	}
	require.Len(t, shown, 101, "the number of label values is capped")
	require.Equal(t, one.Live, harness.Sum(series), "and no delivery is missing")
	require.Greater(t, m.By("deliverystat_dimension_values", "dimension")["region"], int64(values), "which an alert can see")
	d.MustRun([]string{"verify"})
}

// requireGroups compares every group that r serves at the end of the input with the reference model.
func requireGroups(d *harness.Deployment, r *replica.Replica) {
	d.T.Helper()
	dimensions := []model.Dimension{model.Region, model.Service}
	w := d.ModelHistory(dimensions...)
	total := d.CountsAtEnd(r)
	live, _ := w.Counts("", w.End())
	require.Equal(d.T, harness.NonZero(harness.Int64Counts(live)), harness.NonZero(total.Counts))
	for _, dimension := range dimensions {
		response, err := r.Counts(d.T.Context(), "by="+dimension.String())
		require.NoError(d.T, err)
		require.Equal(d.T, total.AsOf.Position, response.AsOf.Position)
		got := map[string]map[string]int64{}
		summed := map[string]int64{}
		for _, group := range response.Groups {
			counts := map[string]int64{}
			for status, n := range asObject(d.T, group["counts"]) {
				counts["live "+status] = n
				summed["live "+status] += n
			}
			for status, n := range asObject(d.T, group["closed"]) {
				counts["closed "+status] = n
				summed["closed "+status] += n
			}
			value, ok := group[dimension.String()].(string)
			require.True(d.T, ok, "%v", group)
			got[value] = harness.NonZero(counts)
		}
		require.Equal(d.T, modelGroups(w, dimension, slices.Collect(maps.Keys(got))), got)
		require.Equal(d.T, both(total.Counts, total.Closed), harness.NonZero(summed), "the groups by %s add up", dimension)
	}
}

func asObject(t *testing.T, v any) map[string]int64 {
	t.Helper()
	object, ok := v.(map[string]any)
	require.True(t, ok, "%v", v)
	out := map[string]int64{}
	for name, n := range object {
		f, ok := n.(float64)
		require.True(t, ok, "%v", n)
		out[name] = int64(f)
	}
	return out
}

func both(live, closed map[string]int64) map[string]int64 {
	out := map[string]int64{}
	for status, n := range live {
		out["live "+status] = n
	}
	for status, n := range closed {
		out["closed "+status] = n
	}
	return harness.NonZero(out)
}

// modelGroups are the counts of the values of a dimension in the model.
func modelGroups(w *referencemodel.History, dimension model.Dimension, values []string) map[string]map[string]int64 {
	groups := map[string]map[string]int64{}
	for _, value := range values {
		live, closed := w.Counts(dimension.String()+"="+value, w.End())
		groups[value] = both(harness.Int64Counts(live), harness.Int64Counts(closed))
	}
	return groups
}
