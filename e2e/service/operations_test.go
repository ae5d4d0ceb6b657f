//go:build e2e

package service_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
	"deliverystat/e2e/scenario"
)

// Stuck counts, durations and closed lists on two replicas equal the reference model, also after a
// restart, and the history records them.
func TestOperationsQuestionsEqualTheModel(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // the history has one record a minute
	d := harness.Install(t)
	d.Produce(scenario.OperationsDay(d)...)
	flags := []string{"--dimensions=region,service", "--stuck-after=2h"}
	one, two := d.Serve("one", flags...), d.Serve("two", flags...)
	harness.AwaitReady(t, one, two)
	day, end := scenario.ModelDay(d), d.End()
	var failed []string
	for _, row := range day.Rows {
		if day.Lifecycle.Name(row.Status) == "FAILED" {
			failed = append(failed, row.ID)
		}
	}
	require.Greater(t, len(failed), 10)
	d.CountsAtEnd(two)
	require.NoError(t, two.Kill())
	require.NoError(t, two.Start())
	harness.AwaitReady(t, two)
	for _, r := range []*replica.Replica{one, two} {
		day.RequireBreakdown(t, r, end)
		var listed []string
		for cursor := ""; ; {
			page := d.List(r, "status=FAILED&limit=7"+cursor)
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

	want := harness.GetBreakdown(t, one, "/v1/counts?region=daegu&stuck=true")
	harness.Eventually(t, "the history has the stuck deliveries of a region", func() (string, bool) {
		points := harness.GetBreakdown(t, one, "/v1/counts/history?region=daegu&durations=true&step=1m").Points
		return fmt.Sprint(points), slices.ContainsFunc(points, func(p harness.Breakdown) bool {
			return fmt.Sprint(p.Stuck) == fmt.Sprint(want.Stuck) && p.Durations["CREATED"].P90 > 3*3600
		})
	})
}
