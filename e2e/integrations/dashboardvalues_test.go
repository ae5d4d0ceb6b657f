//go:build e2e

package integrations_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

// zoneAtTwo returns a time zone whose midnight was one to two hours before BaseTime, and so divides OperationsDay.
func zoneAtTwo() (name string, midnight time.Time) {
	midnight = harness.BaseTime.Truncate(time.Hour).Add(-time.Hour)
	behindUTC := (midnight.Hour()+12)%24 - 12
	return fmt.Sprintf("Etc/GMT%+d", behindUTC), midnight
}

// promisedDeliveries has two overdue deliveries, three at risk, four on time and one late, all in seoul; closings
// in the last second of yesterday and the first of today; and a region whose only delivery is stuck. One of the punctual
// deliveries is live again, in a return.
func promisedDeliveries(d *harness.Deployment, midnight time.Time) (records []kafka.Record) {
	send := func(id, status, region string, at, promise time.Time) {
		record := d.Record(id, status, 0)
		record.Value = fmt.Appendf(nil, `{"delivery_id":%q,"status":%q,"occurred_at":%q,"promised_by":%q,"region":%q,"service":"bike"}`,
			id, status, at.Format(time.RFC3339), promise.Format(time.RFC3339), region)
		records = append(records, record)
	}
	add := func(n int, status, region string, at, promise time.Time) {
		for range n {
			send(fmt.Sprint("P-", len(records)), status, region, at, promise)
		}
	}
	add(2, "ASSIGNED", "seoul", harness.BaseTime, harness.BaseTime.Add(time.Minute))
	add(3, "CREATED", "seoul", harness.BaseTime, time.Now().Add(4*time.Minute))
	add(3, "DELIVERED", "seoul", midnight, harness.BaseTime)
	add(1, "DELIVERED", "seoul", midnight.Add(-time.Second), midnight.Add(-time.Minute))
	add(1, "CREATED", "je ju", harness.BaseTime.Add(-2*time.Hour), harness.BaseTime.Add(24*time.Hour))
	send("P-returning", "DELIVERED", "seoul", midnight, midnight)
	send("P-returning", "RETURNING", "seoul", harness.BaseTime, midnight)
	return records
}

// apiValues are the API's responses for one selection.
type apiValues struct {
	filter      url.Values
	now, window harness.Breakdown  // window is that of all deliveries
	today       *harness.Breakdown // nil for a region and a service together
	promised    struct {
		Promises struct {
			Overdue, Late, Arrived int64
			AtRisk                 int64 `json:"at_risk"`
			OnTime                 int64 `json:"on_time"`
		}
	}
}

func askAPI(t *testing.T, r *replica.Replica, filter string, midnight time.Time) *apiValues {
	t.Helper()
	api := &apiValues{now: harness.GetBreakdown(t, r, "/v1/counts?by=region&stuck=true&order=stuck_share&min_live=10&"+filter), window: harness.GetBreakdown(t, r, "/v1/counts")}
	var err error
	api.filter, err = url.ParseQuery(filter)
	require.NoError(t, err)
	if len(api.filter) < 2 {
		api.today = new(harness.GetBreakdown(t, r, "/v1/counts?closed_since="+midnight.Format(time.RFC3339)+"&"+filter))
	}
	response, err := r.Get(t.Context(), "/v1/counts?promises=true&"+filter)
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, response.Status, "%s", response.Body)
	require.NoError(t, json.Unmarshal(response.Body, &api.promised))
	return api
}

func namesOf(values []displayed) (names []string) {
	for _, v := range values {
		names = append(names, v.Name)
	}
	return names
}

// valuesOf returns the names with their text.
func valuesOf(values []displayed) (out []string) {
	for _, v := range values {
		out = append(out, v.Name+": "+v.Text)
	}
	return out
}

func percentOf(part, whole int64) string {
	return fmt.Sprintf("%.1f%%", 100*float64(part)/float64(whole))
}

func shareColor(stuck, live int64) string {
	switch {
	case 5*stuck >= live:
		return "red"
	case 10*stuck >= live:
		return "orange"
	}
	return "green"
}

// byStatus returns what a panel should show for counts, in the order of the labels.
func byStatus(counts map[string]int64, labels ...string) (out []string) {
	for _, label := range labels {
		out = append(out, fmt.Sprintf("%s: %d", label, counts[strings.ToUpper(strings.ReplaceAll(label, " ", "_"))]))
	}
	return out
}

func byLiveStatus(counts map[string]int64) []string {
	return byStatus(counts, "Unknown", "Created", "Assigned", "Pickup requested", "Picked up", "Delivering", "Returning")
}

func byOutcome(counts map[string]int64) []string {
	return byStatus(counts, "Delivered", "Cancelled", "Returned", "Failed", "Abandoned")
}

// boardFilter returns the dimensions that a link to the board selects.
func boardFilter(t *testing.T, link string) url.Values {
	t.Helper()
	query, found := strings.CutPrefix(link, "http://localhost:8080/?")
	require.True(t, found, link)
	filter, err := url.ParseQuery(query)
	require.NoError(t, err)
	filter.Del("any_region")
	filter.Del("any_service")
	return filter
}

// requireWall compares the first screen with the API.
func requireWall(t *testing.T, panels map[string][]displayed, api *apiValues, zone string, promises bool) {
	t.Helper()
	now := []string{fmt.Sprint("Live: ", api.now.Live), fmt.Sprint("Stuck: ", api.now.StuckTotal), "Stuck share: " + percentOf(api.now.StuckTotal, api.now.Live)}
	delivered, outcomes := "Select a region or a service, not both: unknown", []string{"Unsuccessful today: unknown"}
	if api.today != nil {
		var closed int64
		for _, n := range api.today.Closed {
			closed += n
		}
		delivered, outcomes[0] = fmt.Sprintf("Since midnight, %s: %d", zone, api.today.Closed["DELIVERED"]), "Unsuccessful today: none closed"
		if closed > 0 {
			outcomes[0] = "Unsuccessful today: " + percentOf(closed-api.today.Closed["DELIVERED"], closed)
		}
	}
	if p := api.promised.Promises; promises {
		now = append(now, fmt.Sprint("Overdue: ", p.Overdue), fmt.Sprint("At risk: ", p.AtRisk))
		if p.OnTime+p.Late > 0 {
			outcomes = append(outcomes, "On time, last 24 h: "+percentOf(p.OnTime, p.OnTime+p.Late))
		}
		if p.Arrived > 0 {
			outcomes = append(outcomes, "Coverage of on time: "+percentOf(p.OnTime+p.Late, p.Arrived))
		}
	}
	for title, want := range map[string][]string{
		"Now": now, "Delivered today": {delivered}, "Outcomes": outcomes, "Counts are": {"Counts are: current"}, "Warnings": {"none: 0"},
		"Live by status": byLiveStatus(api.now.Counts), "Stuck by status": byLiveStatus(api.now.Stuck),
	} {
		require.Equal(t, want, valuesOf(panels[title]), "%s: %v", title, api.filter)
	}
	require.Equal(t, []string{"text", shareColor(api.now.StuckTotal, api.now.Live), "green"},
		[]string{panels["Now"][1].Color, panels["Now"][2].Color, panels["Counts are"][0].Color})
	require.Equal(t, api.filter, boardFilter(t, panels["link: Board"][0].Link))

	regions := panels["Worst regions: stuck of live"]
	require.Len(t, regions, len(api.now.Groups))
	for rank, g := range api.now.Groups {
		name := fmt.Sprintf("%s · %d of %d", cmp.Or(g.Region, "no region"), g.StuckTotal, g.Live)
		i := slices.Index(namesOf(regions), name)
		require.NotEqual(t, -1, i, "%s in %v", name, namesOf(regions))
		require.InDelta(t, *regions[rank].Value, *regions[i].Value, 1e-9, "%s has the API's rank, or ties with it", name)
		require.Equal(t, shareColor(g.StuckTotal, max(g.Live, 10)), regions[i].Color, name)
		filter := boardFilter(t, regions[i].Link)
		require.Equal(t, [][]string{{g.Region}, api.filter["service"]}, [][]string{filter["region"], filter["service"]})
	}
}

// requireTrends compares the counts below the first screen with the API.
func requireTrends(t *testing.T, panels map[string][]displayed, api *apiValues, promises bool) {
	t.Helper()
	want := map[string][]string{
		"Live, and last week": {fmt.Sprint("now: ", api.now.Live)}, "Stuck, and last week": {fmt.Sprint("now: ", api.now.StuckTotal)},
		"Live by status, over time": byLiveStatus(api.now.Counts), "Closed today": {": unknown"},
		"Closed in the window (24 h by default), unfiltered": byOutcome(api.window.Closed),
	}
	if api.today != nil {
		want["Closed today"] = byOutcome(api.today.Closed)
	}
	if promises {
		want["Stuck, and last week"] = append(want["Stuck, and last week"], fmt.Sprint("overdue: ", api.promised.Promises.Overdue))
	}
	for title, values := range want {
		require.Equal(t, values, valuesOf(panels[title]), "%s: %v", title, api.filter)
	}
	require.Equal(t, grey, panels["Live by status, over time"][0].Color, "the status UNKNOWN")
}

// requireStates backfills pairs of replicas in states that are hard to bring about, and checks the indicator and the sources.
func requireStates(t *testing.T, at time.Time) {
	t.Helper()
	type state struct {
		staleness string
		warnings  int
		stuck     bool // it has stuck counts
	}
	cases := map[string]struct {
		replicas [2]state // with 100 and 200 live deliveries
		want     string
	}{
		"restart":   {[2]state{{"1", 0, true}, {"200", 1, true}}, "100 current green"},
		"warning":   {[2]state{{"9", 0, true}, {"2", 1, true}}, "200 unreliable red"},
		"minutes":   {[2]state{{"1", 0, true}, {"2", 0, true}}, "100 unreliable red"},
		"hours":     {[2]state{{"1", 1, true}, {"2", 0, true}}, "100 unreliable red"},
		"input":     {[2]state{{"1", 0, true}, {"2", 0, true}}, "100 unreliable red"},
		"newer":     {[2]state{{"1", 0, true}, {"2", 0, true}}, "100 unreliable red"},
		"stopped":   {[2]state{{"1", 0, true}, {"2", 0, true}}, "100 delayed orange"},
		"behind":    {[2]state{{"45", 0, true}, {"90", 0, true}}, "100 delayed orange"},
		"source":    {[2]state{{"+Inf", 0, true}, {"+Inf", 0, false}}, "100 delayed orange"},
		"indexing":  {[2]state{{"1", 0, false}, {"45", 0, true}}, "200 delayed orange"},
		"index":     {[2]state{{"1", 0, true}, {"2", 0, true}}, "100 delayed orange"},
		"unscraped": {[2]state{{"1", 0, true}, {"2", 0, true}}, "100 delayed orange"},
		"replaced":  {[2]state{{"1", 0, true}, {"2", 0, true}}, "200 current green"},
		"mixed":     {[2]state{{"1", 0, true}, {"2", 0, true}}, "100 unreliable red"},
		"unindexed": {[2]state{{"1", 0, false}, {"45", 0, false}}, "100 current green"},
	}
	indexBehind, scrapeMissed := map[string]int{"index": 40}, map[string]int64{"unscraped": 120} // seconds
	const tooHigh = ". Stuck and overdue may be too high"
	const lost = "Some events may be lost. Deliveries may be missing or out of date"
	warned := map[string]struct {
		kind, source string
		age          int64 // of the newest event of orders, in seconds
		want         []string
	}{
		"warning": {want: []string{lost}},
		"minutes": {"source_silent", "orders", 45 * 60, []string{"No events from orders for 45 min" + tooHigh}},
		"hours":   {"source_silent", "orders", 50 * 3600, []string{"No events from orders for 50 h" + tooHigh, lost}},
		"input":   {kind: "source_silent", want: []string{"No recent events" + tooHigh}},
		"stopped": {source: "orders", age: 26 * 60, want: []string{"No events from orders for 26 min" + tooHigh}},
		"mixed":   {want: []string{"Two replicas have one instance ID, so these counts may belong to another deployment. Tell your platform team"}},
		"newer":   {kind: "of_a_later_release", want: []string{"The service reports a problem. Tell your platform team"}},
	}
	var samples strings.Builder
	views := []string{healthView + "source"}
	for namespace, c := range cases {
		views = append(views, deliveriesView+namespace)
		for i, r := range c.replicas {
			scraped, instanceID := at.Unix()-10-scrapeMissed[namespace], fmt.Sprint("pod-", i)
			if namespace == "replaced" || namespace == "mixed" {
				instanceID = "pod-0"
			}
			if namespace == "replaced" && i == 0 { // its last sample got no stale marker
				scraped -= 180
			}
			add := func(metric, labels string, value any) {
				fmt.Fprintf(&samples, "deliverystat_%s{namespace=%q,job=\"deliverystat\",instance=\"r%d\"%s} %v %d\n", metric, namespace, i, labels, value, scraped)
			}
			add("replica_info", fmt.Sprintf(",instance_id=%q", instanceID), 1)
			add("staleness_seconds", "", r.staleness)
			add("warnings", `,type="events_lost"`, r.warnings)
			add("warnings", `,type="events_refused"`, 0)
			if w := warned[namespace]; w.kind != "" {
				add("warnings", fmt.Sprintf(",type=%q", w.kind), 1)
				if w.kind == "source_silent" {
					add("source_silent", fmt.Sprintf(",source=%q", w.source), 1)
				}
			}
			if namespace == "stopped" {
				add("source_interrupted", `,source="orders"`, 1)
			}
			add("source_silent", `,source="couriers"`, 0)
			add("source_interrupted", `,source="couriers"`, 0)
			add("deliveries", `,status="CREATED"`, 100*(i+1))
			if r.stuck {
				add("stuck_deliveries", `,status="CREATED"`, 1)
				add("stuck_staleness_seconds", "", 1+indexBehind[namespace])
			}
			add("source_lag_records", `,source="orders"`, 7)
			add("source_newest_event_timestamp_seconds", `,source="orders"`, at.Unix()-cmp.Or(warned[namespace].age, 600))
			add("rejected_events", `,source="orders",reason="malformed"`, 3)
			add("rejected_events", `,source="orders",reason="late"`, 0)
			add("count_drift", `,status="CREATED"`, -2)
			add("count_drift", `,status="ASSIGNED"`, 2)
		}
	}
	rendered := backfill(t, samples.String()).render(t, at, views...)
	for namespace, c := range cases {
		panels := rendered[deliveriesView+namespace]
		require.Equal(t, c.want, panels["Now"][0].Text+" "+panels["Counts are"][0].Text+" "+panels["Counts are"][0].Color, namespace)
		if w, ok := warned[namespace]; ok {
			require.Equal(t, w.want, namesOf(panels["Warnings"]), namespace)
			require.Equal(t, "orange", panels["Warnings"][0].Color, namespace)
		} else {
			require.Equal(t, []string{"none"}, namesOf(panels["Warnings"]), namespace)
		}
	}
	require.Equal(t, []string{"Live: 100", "Stuck: unknown"}, valuesOf(rendered[deliveriesView+"unindexed"]["Now"]))
	for title, want := range map[string]string{
		"Lag by source": "orders: 7", "Silence by source": "orders: 10 mins", "Rejected events by source": "orders, malformed: 3", "Count drift": "drift: 4",
	} {
		require.Equal(t, []string{want}, valuesOf(rendered[healthView+"source"][title]))
	}
}

// The samples are backfilled, because a real comparison is overdue only after three intervals.
func TestTheDashboardShowsTheComparison(t *testing.T) {
	t.Parallel()
	const compared = "Compared with the database "
	cases := map[string]struct {
		age                           time.Duration // 0 if no comparison was recorded
		differences, overdue, warning int
		want                          []string
	}{
		"never":  {want: []string{"none " + grey}},
		"clean":  {12 * time.Minute, 0, 0, 0, []string{"none " + grey, compared + "12 min ago: no differences " + grey}},
		"missed": {50 * time.Hour, 1, 1, 0, []string{"none " + grey, compared + "50 h ago: 1 differs · later comparisons are missing orange"}},
		"warned": {time.Minute, 10, 0, 1, []string{"Some deliveries differ from the database. The counts may be wrong orange", compared + "1 min ago: 10 differ " + grey}},
	}
	at := time.Now().Truncate(time.Second)
	var samples strings.Builder
	views := []string{healthView + "warned"}
	for namespace, c := range cases {
		views = append(views, deliveriesView+namespace)
		for replica := range 2 {
			add := func(metric, labels string, value any) {
				fmt.Fprintf(&samples, "deliverystat_%s{namespace=%q,job=\"deliverystat\",instance=\"r%d\"%s} %v %d\n", metric, namespace, replica, labels, value, at.Unix()-10)
			}
			add("staleness_seconds", "", 1+replica)
			add("deliveries", `,status="CREATED"`, 100)
			add("warnings", `,type="differs_from_database"`, c.warning)
			if c.age > 0 {
				add("comparison_timestamp_seconds", "", at.Add(-c.age).Unix())
				add("comparison_differences", "", c.differences)
				add("comparison_repaired", "", 4)
				add("comparison_overdue", "", c.overdue)
			}
		}
	}

	rendered := backfill(t, samples.String()).render(t, at, views...)

	for namespace, c := range cases {
		var shown []string
		for _, v := range rendered[deliveriesView+namespace]["Warnings"] {
			shown = append(shown, v.Name+" "+v.Color)
		}
		require.Equal(t, c.want, shown, namespace)
	}
	require.Equal(t, []string{"different: 10", "repaired: 4"}, valuesOf(rendered[healthView+"warned"][comparisonPanel]))
}
