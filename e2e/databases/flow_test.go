//go:build e2e

package databases_test

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/e2e/external/database"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

// flowInSQL is the definition of the flow in docs/reference/flow.md, on a table of all true changes of the status.
// Its arguments are the start, the end, the column of the groups and the filter.
const flowInSQL = `
WITH stays AS (
  SELECT *, at AS began, coalesce(lead(at) OVER w, 'infinity') AS ended, lead(repaired) OVER w AS ended_by_repair,
    status IN ('DELIVERED', 'FAILED') AS terminal
  FROM changes WINDOW w AS (PARTITION BY delivery ORDER BY at)
), judged AS (
  SELECT *, began >= '%[1]s' AND began < '%[2]s' AS entered,
    NOT terminal AND ended >= '%[1]s' AND ended < '%[2]s' AS has_left,
    NOT terminal AND began < '%[1]s' AND ended >= '%[1]s' AS at_start,
    NOT terminal AND began < '%[2]s' AND ended >= '%[2]s' AS at_end
  FROM stays WHERE %[4]s
), measured AS (
  SELECT *, CASE WHEN has_left AND NOT ended_by_repair AND ended >= coalesce(starts_at, ended)
    THEN extract(epoch FROM ended - greatest(began, starts_at))::int END AS seconds
  FROM judged WHERE entered OR at_start
)
SELECT concat_ws(' ', coalesce(%[3]s, 'all'), status, sum(at_start::int), sum(entered::int), sum(has_left::int), sum(at_end::int), count(seconds),
  coalesce(percentile_disc(0.5) WITHIN GROUP (ORDER BY seconds), 0), coalesce(percentile_disc(0.9) WITHIN GROUP (ORDER BY seconds), 0))
FROM measured GROUP BY GROUPING SETS ((%[3]s, status), (status));`

// change is a true change of the status. A repaired one has no event.
type change struct {
	delivery           int
	id, status         string
	warehouse, city    string
	at, startsAt, sent time.Time
	repaired           bool
}

// grocersChanges returns two days of a grocer whose warehouse South picks three times as slowly as the others.
func grocersChanges(now time.Time) (all []change) {
	const orders = 3000
	random := rand.New(rand.NewPCG(1, 2))
	minutes := func(usual int) time.Duration { return time.Duration(usual*30+random.IntN(usual*60)) * time.Second }
	for n := range orders {
		c := change{
			delivery: n, id: fmt.Sprint("D-", n%(orders*3/4)), // an ID returns after 36 hours
			warehouse: []string{"North", "South", "West"}[random.IntN(3)], city: fmt.Sprint("city-", random.IntN(7)),
			at: now.Add(-48 * time.Hour / orders * time.Duration(orders-n)).Truncate(time.Second),
		}
		if n%10 == 0 {
			c.startsAt = c.at.Add(minutes(20))
		}
		statuses := []string{"CREATED", "ASSIGNED", "PICKED_UP", "DELIVERING", "DELIVERED"}
		if n%8 == 0 {
			statuses = slices.Insert(statuses, 4, "FAILED", "DELIVERING")
		}
		for _, status := range statuses {
			c.status, c.sent = status, c.at
			c.repaired = status == "DELIVERED" && n%50 == 1 && n >= orders*3/4
			if random.IntN(10) == 0 {
				c.sent = c.at.Add(minutes(90))
			}
			if c.at.Before(now) {
				all = append(all, c)
			}
			if status == "ASSIGNED" && c.warehouse == "South" {
				c.at = c.at.Add(minutes(68))
			} else {
				c.at = c.at.Add(minutes(22))
			}
		}
	}
	return all
}

func TestTheFlowEqualsSQLOnTheTrueHistory(t *testing.T) {
	t.Parallel()
	d, now := harness.Install(t), time.Now().UTC().Truncate(time.Second).Add(-time.Minute)
	db, err := database.PostgreSQL(t.Context(), d.Dir)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, db.Close()) })

	changes := grocersChanges(now)
	slices.SortStableFunc(changes, func(a, b change) int { return a.sent.Compare(b.sent) })
	var records []kafka.Record
	var rows []string
	export := "delivery_id,status,occurred_at,closed_at\n"
	for i, c := range changes {
		at, startsAt, scheduled := c.at.Format(time.RFC3339), "NULL", ""
		if !c.startsAt.IsZero() {
			startsAt, scheduled = c.startsAt.Format("'"+time.RFC3339+"'"), c.startsAt.Format(`,"starts_at":"`+time.RFC3339+`"`)
		}
		rows = append(rows, fmt.Sprintf("(%d, '%s', '%s', '%s', '%s', %s, %t)", c.delivery, c.status, c.warehouse, c.city, at, startsAt, c.repaired))
		if c.repaired {
			export += strings.Join([]string{c.id, c.status, at, at}, ",") + "\n"
			continue
		}
		r := d.Record(c.id, c.status, 0)
		r.Value = fmt.Appendf(nil, `{"delivery_id":%q,"status":%q,"occurred_at":%q,"store_id":%q,"region":%q%s}`, c.id, c.status, at, c.warehouse, c.city, scheduled)
		if records = append(records, r); i%20 == 0 {
			records = append(records, r)
		}
	}
	_, err = db.Run(t.Context(), "CREATE TABLE changes (delivery int, status text, store_id text, region text, at timestamptz, starts_at timestamptz, repaired boolean);"+
		"INSERT INTO changes VALUES "+strings.Join(rows, ",\n")+";")
	require.NoError(t, err)
	d.Produce(records...)
	r := d.Serve("one", "--dimensions=region,store_id")
	harness.AwaitReady(t, r)
	d.CountsAtEnd(r)
	repair := d.Run([]string{"reconcile", d.WriteFile("export.csv", export)}, "--apply", "--in-flight=0s")
	require.Equal(t, 1, repair.ExitCode, "the export lacks the live deliveries: %s%s", repair.Stdout, repair.Stderr)
	counts := d.CountsAtEnd(r)

	ago := func(d time.Duration) string { return now.Add(-d).Format(time.RFC3339) }
	for _, q := range []struct{ from, to, by, warehouse string }{
		{from: ago(23 * time.Hour), by: "store_id"},
		{from: ago(15 * time.Minute), by: "region"},
		{from: ago(9 * time.Hour), to: ago(2 * time.Hour), by: "region", warehouse: "South"},
	} {
		query, filter := url.Values{"from": {q.from}, "by": {q.by}, "min_position": {d.End()}, "wait": {"30s"}}, "true"
		if q.to != "" {
			query.Set("to", q.to)
			query.Set("store_id", q.warehouse)
			filter = "store_id = '" + q.warehouse + "'"
		}
		want, err := db.Run(t.Context(), fmt.Sprintf(flowInSQL, q.from, cmp.Or(q.to, "infinity"), q.by, filter))
		require.NoError(t, err)
		flow := gjson.ParseBytes(harness.AwaitResponse(t, r, "flow?"+query.Encode()))
		got := cellsOf("all", flow)
		for _, group := range flow.Get("groups").Array() {
			got = append(got, cellsOf(group.Get(q.by).String(), group)...)
		}
		require.Greater(t, len(got), 20)
		require.ElementsMatch(t, harness.Lines(want), got, query.Encode())
		require.Zero(t, flow.Get("partial_deliveries").Int())
		if q.to == "" {
			atEnd := map[string]int64{}
			for _, s := range flow.Get("statuses.#(at_end>=0)#").Array() {
				atEnd[s.Get("status").String()] = s.Get("at_end").Int()
			}
			require.Equal(t, maps.Collect(maps.All(counts.Counts)), atEnd)
		}
	}
	printed, err := harness.Binary.Run(t.Context(), nil, "flow", "--url=http://"+r.HTTP, "--since=8h", "--by=store_id")
	require.NoError(t, err)
	require.Regexp(t, `\nASSIGNED BY STORE_ID .*\nSouth .* 1h\S* +1h\S* +slow, usually 2\dm\S*\n`, printed.Stdout, printed.Stderr)
}

// cellsOf returns the statuses of a group that have deliveries, in the form of flowInSQL.
func cellsOf(value string, group gjson.Result) (cells []string) {
	for _, s := range group.Get("statuses").Array() {
		cell := value + " " + s.Get("status").String()
		for _, member := range []string{"at_start", "entered", "left", "at_end", "measured_stays", "median_seconds", "p90_seconds"} {
			cell += fmt.Sprint(" ", s.Get(member).Int())
		}
		if s.Get("at_start").Int()+s.Get("entered").Int() > 0 {
			cells = append(cells, cell)
		}
	}
	return cells
}
