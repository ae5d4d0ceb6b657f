//go:build e2e

package service_test

import (
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
)

// At one position the lists have as many deliveries as the counts say, page by
// page from replicas in turn, one of which restarts in between.
func TestListsAgreeWithCounts(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	one, two := d.Serve("one", "--dimensions=region,service"), d.Serve("two", "--dimensions=region,service")
	harness.AwaitReady(t, one, two)
	d.Simulate("--events=30000", "--deliveries=6000", "--rate=0", "--seed=23", "--out-of-order=0.1").Wait(t)
	counts := d.CountsAtEnd(one)
	end := url.Values{"min_position": {counts.AsOf.Position}, "wait": {"30s"}}.Encode()
	require.NotZero(t, counts.Live)

	for status, want := range counts.Counts {
		listed := map[string]bool{}
		cursor := ""
		for n := 0; ; n++ {
			from := []*replica.Replica{one, two}[n%2]
			page := d.List(from, "status="+status+"&older_than=0s&limit=150&"+end+cursor)
			require.Equal(t, counts.AsOf.Position, page.AsOf.Position)
			if cursor == "" {
				require.Equal(t, want, page.Total, status)
			}
			for _, delivery := range page.Deliveries {
				require.Equal(t, status, delivery.Status)
				require.False(t, listed[delivery.ID], "%s twice", delivery.ID)
				listed[delivery.ID] = true
			}
			if page.NextCursor == nil {
				break
			}
			cursor = "&cursor=" + *page.NextCursor
		}
		require.Len(t, listed, int(want), status)
	}

	// What several dimensions have at once comes from the lists, the rest from the counts.
	liveBy := func(dimension string) map[string]int64 {
		counts, err := one.Counts(t.Context(), "by="+dimension+"&"+end)
		require.NoError(t, err)
		live := map[string]int64{}
		for _, group := range counts.Groups {
			live[group[dimension].(string)] = int64(group["live"].(float64))
		}
		require.Greater(t, len(live), 1)
		return live
	}
	services := liveBy("service")
	for region, want := range liveBy("region") {
		live := int64(0)
		for service := range services {
			both, err := two.Counts(t.Context(), url.Values{"region": {region}, "service": {service}}.Encode()+"&"+end)
			require.NoError(t, err)
			require.Equal(t, counts.AsOf.Position, both.AsOf.Position)
			live += both.Live
		}
		require.Equal(t, want, live, region)
	}

	first := d.List(two, "limit=10")
	id := first.Deliveries[9].ID
	found := d.List(one, "search="+url.QueryEscape(strings.ToLower(id[1:])))
	require.Equal(t, id, found.Deliveries[0].ID)
	require.EqualValues(t, 1, found.Total)
	require.NoError(t, two.Kill())
	require.NoError(t, two.Start())
	harness.AwaitReady(t, two)
	second := d.List(two, "limit=10&"+end+"&cursor="+*first.NextCursor)
	require.Greater(t, second.Deliveries[0].ID, first.Deliveries[9].ID)
}
