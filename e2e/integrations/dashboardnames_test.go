//go:build e2e

package integrations_test

import (
	"cmp"
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Grafana formats text that looks like a number with the panel's unit and value mappings, unless the panel prevents it.
func TestTheDashboardKeepsNamesAsTheyAreSpelled(t *testing.T) {
	t.Parallel()
	requireSpelling(t, "seoul", "11", "06236", "", "-1", "1.50", "1e3", "강남 & 서초")
	requireSpelling(t, "1.50", "1e3", "06236", "강남 & 서초", "seoul", "11", "", "-1")
}

// requireSpelling takes the worst region first. The wall shows five.
func requireSpelling(t *testing.T, regions ...string) {
	t.Helper()
	statuses := []string{"010", "2000"}
	at := time.Now().Truncate(time.Second)
	var samples strings.Builder
	add := func(metric, labels string, value int) {
		const replica = `namespace="shop",job="deliverystat",instance="a"`
		fmt.Fprintf(&samples, "deliverystat_%s{%s%s} %d %d\n", metric, replica, labels, value, at.Unix()-10)
	}
	add("build_info", "", 1)
	add("staleness_seconds", "", 1)
	for rank, status := range statuses {
		label := fmt.Sprintf(",status=%q", status)
		add("status_info", fmt.Sprintf(`%s,rank="%03d",status_label=%q`, label, rank, status), 1)
		for _, metric := range []string{"deliveries", "stuck_deliveries", "closed_today_deliveries"} {
			add(metric, label, 1234)
		}
	}
	var want []string
	for rank, region := range regions {
		labels := fmt.Sprintf(",status=%q,region=%q", statuses[0], region)
		stuck := len(regions) - rank
		add("deliveries_by_region", labels, 20)
		add("stuck_deliveries_by_region", labels, stuck)
		want = append(want, fmt.Sprintf("%s · %d of 20", cmp.Or(region, "no region"), stuck))
	}
	const (
		all    = deliveriesView + "shop"
		chosen = all + "&region=06236"
		worst  = "Worst regions: stuck of live"
	)

	rendered := backfill(t, samples.String()).render(t, at, all, chosen)

	require.Equal(t, want[:5], namesOf(rendered[all][worst]))
	for rank, region := range regions[:5] {
		require.Equal(t, url.Values{"region": {region}}, boardFilter(t, rendered[all][worst][rank].Link))
	}
	for _, title := range []string{"Live by status", "Stuck by status", "Closed today", "Live by status, over time"} {
		require.Equal(t, []string{"010: 1,234", "2000: 1,234"}, valuesOf(rendered[all][title]), title)
	}
	require.Equal(t, []string{"06236 · 6 of 20"}, namesOf(rendered[chosen][worst]))
	for _, title := range []string{worst, "Counts are", "link: Board"} {
		require.Equal(t, url.Values{"region": {"06236"}}, boardFilter(t, rendered[chosen][title][0].Link), title)
	}
}
