//go:build e2e

package databases_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/database"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/scenario"
)

// pastSchema has 1,200 parcels of the last 70 days. Each takes one of seven routes, whose steps are some hours apart.
// The table deliveries states the truth about each route.
const pastSchema = `DROP TABLE deliveries;
CREATE TABLE routes AS SELECT * FROM (VALUES
  (0, '{CREATED,DELIVERING,DELIVERED}'::text[], 3, false),
  (1, '{CREATED,DELIVERING,IN_LOCKER,DELIVERED}', 3, false),
  (2, '{CREATED,DELIVERING,IN_LOCKER,RETURNING,RETURNED}', 3, false),
  (3, '{CREATED,DELIVERING,ATTEMPT_FAILED,DELIVERING,DELIVERED}', 5, true),
  (4, '{CREATED,DELIVERING,ATTEMPT_FAILED,RETURNING,DELIVERED}', NULL, true),
  (5, '{CREATED,CANCELLED}', NULL, false),
  (6, '{CREATED,DELIVERING,DELIVERED,RETURNING,RETURNED}', 3, false)) AS r(route, steps, arrival, failed);
CREATE TABLE deliveries AS
SELECT 'P-' || n AS delivery_id, 'seoul' AS region, 'vans' AS service, 'Rider ' || n % 4 AS courier, steps, failed, began, step,
  CASE WHEN n % 11 > 0 THEN began + interval '12 hours' END AS first_promise,
  CASE WHEN n % 11 > 0 THEN began + CASE n % 3 WHEN 0 THEN interval '20 hours' ELSE interval '12 hours' END END AS latest_promise,
  began + (arrival - 1) * step AS arrived_at, began + (cardinality(steps) - 1) * step AS closed_at
FROM generate_series(1, 1200) AS n JOIN routes ON route = n % 7,
  LATERAL (SELECT date_trunc('minute', now()) - interval '3 days' - n * interval '80 minutes' AS began, (2 + n % 5 * 2) * interval '1 hour' AS step) AS t;
CREATE TABLE status_history AS
SELECT delivery_id, status, began + (i - 1) * step AS changed_at, CASE i WHEN 1 THEN first_promise ELSE latest_promise END AS promised_by
FROM deliveries, unnest(steps) WITH ORDINALITY AS s(status, i);`

const (
	pastProfile = `name: lockers
lifecycle: [{name: CREATED}, {name: DELIVERING}, {name: ATTEMPT_FAILED}, {name: IN_LOCKER}, {name: RETURNING},
  {name: DELIVERED, terminal: true}, {name: RETURNED, terminal: true}, {name: CANCELLED, terminal: true}]
successful: [IN_LOCKER, DELIVERED]
attributes: {courier: rider}
`
	// pastFigures has the columns of the report's CSV, for the month that takes the place of MONTH.
	pastFigures = `SELECT concat_ws(',', courier, count(*), count(arrived_at),
  count(*) FILTER (WHERE arrived_at <= first_promise), count(*) FILTER (WHERE arrived_at > first_promise),
  count(*) FILTER (WHERE arrived_at <= latest_promise),
  count(*) FILTER (WHERE arrived_at IS NOT NULL OR failed), count(arrived_at) FILTER (WHERE NOT failed),
  count(*) FILTER (WHERE steps[cardinality(steps)] = 'DELIVERED'), count(*) FILTER (WHERE 'RETURNED' = ANY (steps)),
  count(*) FILTER (WHERE 'CANCELLED' = ANY (steps)), 0)
FROM deliveries WHERE to_char(closed_at AT TIME ZONE 'UTC', 'YYYY-MM') = 'MONTH' GROUP BY courier;`
)

func TestAfterThePastIsLoadedTheReportEqualsTheDatabase(t *testing.T) {
	t.Parallel()
	o := newOutbox(t, "postgres", database.PostgreSQL)
	source, profile := o.Topic("parcels"), o.WriteFile("lockers.yaml", pastProfile)
	env := []string{"DELIVERYSTAT_PROFILE=" + profile, "DELIVERYSTAT_SOURCES=" + source, "PGTZ=UTC"}
	require.NoError(t, o.Client.CreateTopics(t.Context(), kafka.Topic{Name: source, Partitions: 1}))
	served := o.Serve("one", "--sources="+source, "--profile="+profile)
	harness.AwaitReady(t, served)
	o.sql(t, pastSchema)

	loaded := o.shell(t, "set -e\n"+scenario.ReferenceExample(t, "../how-to/managers-questions.md", "load"), env...)
	require.Zero(t, loaded.ExitCode, loaded.Stdout+loaded.Stderr)
	o.CountsAtEnd(served)

	lastMonth := strings.TrimSpace(o.sql(t, "SELECT to_char(now() AT TIME ZONE 'UTC' - interval '1 month', 'YYYY-MM');"))
	report := o.shell(t, "deliverystat report --by=attr.courier --output=csv --month="+lastMonth, env...)
	require.Zero(t, report.ExitCode, report.Stderr)
	want := harness.Lines(o.sql(t, strings.Replace(pastFigures, "MONTH", lastMonth, 1)))
	t.Log(report.Stderr, want)
	require.Len(t, want, 4)
	require.ElementsMatch(t, want, harness.Lines(report.Stdout)[1:])
}
