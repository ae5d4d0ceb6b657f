//go:build e2e

package databases_test

import (
	"fmt"
	"os"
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

// grocerSchema is a company with 1,600 orders of the last five days, each promised within three hours. The minutes of a
// route count from the end of the first trip, which takes between one and five hours. REMINDER is only a message.
const grocerSchema = `DROP TABLE deliveries;
SELECT setseed(0.25);
CREATE TABLE orders AS
SELECT 'G-' || n AS id, n %% 8 AS route, 'carrier-' || n %% 3 AS carrier, created, created + interval '3 hours' AS promised_by,
  date_trunc('second', created + (1 + random() * (2 + n %% 3)) * interval '1 hour') AS reached
FROM (SELECT n, date_trunc('second', timestamptz '%[1]s' - random() * interval '120 hours') AS created FROM generate_series(1, 1600) n) o;
CREATE TABLE routes (route int, status text, minutes int);
INSERT INTO routes VALUES
  (0, 'DELIVERED', 0),
  (1, 'IN_LOCKER', 0), (1, 'REMINDER', 240), (1, 'COLLECTED', 600),
  (2, 'IN_LOCKER', 0), (2, 'PICKUP_EXPIRED', 1800), (2, 'DELIVERING', 1900), (2, 'RETURNED', 2100),
  (3, 'DELIVERED', 0), (3, 'RETURNING', 480), (3, 'RETURNED', 1200),
  (4, 'RETURNING', 0), (4, 'DELIVERING', 120), (4, 'DELIVERED', 300),
  (5, 'FAILED', 0), (5, 'RETURNED_TO_DEPOT', 60), (5, 'DELIVERING', 1200), (5, 'DELIVERED', 1260),
  (6, 'DELIVERED', 0), (6, 'DELIVERING', 10), (6, 'DELIVERED', 360),
  (7, 'CANCELLED', 0);
CREATE TABLE history AS SELECT * FROM (
  SELECT id, 'CREATED' AS status, created AS at FROM orders
  UNION ALL SELECT id, 'DELIVERING', reached - interval '30 minutes' FROM orders
  UNION ALL SELECT id, status, reached + minutes * interval '1 minute' FROM orders JOIN routes USING (route)) h
WHERE at <= timestamptz '%[1]s';
CREATE TABLE events (n serial, at timestamptz, payload jsonb);

CREATE VIEW outcomes AS SELECT unnest(ARRAY['DELIVERED', 'COLLECTED', 'CANCELLED', 'RETURNED', 'FAILED']) AS status;
CREATE VIEW steps AS SELECT *, lead(at) OVER (PARTITION BY id ORDER BY at) AS until FROM history;
CREATE TABLE judged AS
WITH returned AS (SELECT id, min(at) AS at FROM history WHERE status IN ('RETURNING', 'PICKUP_EXPIRED', 'RETURNED') GROUP BY id),
way AS (SELECT h.* FROM history h LEFT JOIN returned r USING (id) WHERE status <> 'REMINDER' AND (r.at IS NULL OR h.at < r.at)),
left_last AS (SELECT id, max(at) AS at FROM way WHERE status NOT IN ('IN_LOCKER', 'DELIVERED', 'COLLECTED') GROUP BY id),
arrivals AS (SELECT id, min(w.at) AS arrived_at FROM way w JOIN left_last l USING (id) WHERE w.at > l.at GROUP BY id)
SELECT id, carrier, promised_by, status, s.at AS since, arrived_at, r.at IS NOT NULL AS in_return, status IN (TABLE outcomes) AS closed,
  id IN (SELECT id FROM history WHERE status = 'FAILED') AS failed
FROM orders JOIN steps s USING (id) LEFT JOIN arrivals USING (id) LEFT JOIN returned r USING (id) WHERE until IS NULL;`

const grocerProfile = `name: grocer
event: {delivery_id: no, status: state, occurred_at: at, promised_by: due, service: carrier}
lifecycle:
  - {name: CREATED}
  - {name: DELIVERING}
  - {name: RETURNED_TO_DEPOT}
  - {name: IN_LOCKER, successful: true}
  - {name: PICKUP_EXPIRED}
  - {name: RETURNING}
  - {name: DELIVERED, terminal: true}
  - {name: COLLECTED, terminal: true}
  - {name: CANCELLED, terminal: true}
  - {name: RETURNED, terminal: true}
  - {name: FAILED, terminal: true}
returns: [PICKUP_EXPIRED, RETURNING, RETURNED]
`

func TestTheOverdueListAndTheRatesOfACompanyWithLockersAndReturnsEqualItsSQL(t *testing.T) {
	t.Parallel()
	d := &dispatch{outbox: newOutbox(t, "postgres", database.PostgreSQL)}
	d.source, d.profile = d.Topic("orders"), d.WriteFile("grocer.yaml", grocerProfile)
	d.now = d.Created.Truncate(time.Second)
	require.NoError(t, d.Client.CreateTopics(t.Context(), kafka.Topic{Name: d.source, Partitions: harness.Partitions}))
	d.ageInput()
	d.served = d.Serve("one", "--sources="+d.source, "--profile="+d.profile, "--dimensions=service")
	harness.AwaitReady(t, d.served)
	d.sql(t, fmt.Sprintf(grocerSchema, d.now.Format(time.RFC3339)))
	for hours := 120; hours > 0; hours -= 12 { // no event is so far behind the others that its delivery is evicted
		d.sql(t, fmt.Sprintf(`TRUNCATE events; INSERT INTO events (at, payload)
SELECT at, jsonb_build_object('no', id, 'state', status, 'at', at, 'due', promised_by, 'carrier', carrier) FROM history JOIN orders USING (id)
WHERE floor(extract(epoch FROM timestamptz '%s' - at) / 43200) = %d ORDER BY random();`, d.now.Format(time.RFC3339), hours/12-1))
		d.publish(d.events())
	}
	rows := func(query string, args ...any) []string { return harness.Lines(d.sql(t, fmt.Sprintf(query, args...))) }
	midnight := d.now.Add(-14 * time.Hour).Truncate(time.Hour).UTC().Format(time.RFC3339) // in some zone

	t.Run("the overdue list", func(t *testing.T) {
		const past = `SELECT id FROM judged WHERE NOT closed AND promised_by < now() %s ORDER BY id COLLATE "C";`
		var want []string
		harness.Eventually(t, "the same overdue deliveries, by two clocks", func() (string, bool) {
			want = rows(past, "AND arrived_at IS NULL AND NOT in_return")
			got := d.listedIDs("overdue=true&order=id")
			return fmt.Sprintf("%v, want %v", got, want), slices.Equal(want, got)
		})
		t.Logf("%d overdue, of %d live deliveries past their promise", len(want), len(rows(past, "")))
		require.Greater(t, len(want), 20)
		require.Greater(t, len(rows(past, "")), 2*len(want))
	})

	t.Run("today's rate and its late deliveries", func(t *testing.T) {
		want := rows(`SELECT concat_ws(' ', carrier, count(*), count(*) FILTER (WHERE arrived_at <= promised_by), count(*) FILTER (WHERE arrived_at > promised_by))
FROM judged WHERE arrived_at >= '%s' GROUP BY carrier ORDER BY carrier;`, midnight)
		var got []string
		for _, g := range gjson.GetBytes(harness.AwaitResponse(t, d.served, "counts?promises=true&by=service&closed_since="+midnight), "groups").Array() {
			got = append(got, fmt.Sprint(g.Get("service"), g.Get("promises.arrived"), g.Get("promises.on_time"), g.Get("promises.late")))
		}
		t.Log("arrived, on time and late:", want)
		require.Len(t, want, 3)
		require.Equal(t, want, got)

		const late = `SELECT id FROM judged WHERE arrived_at >= '%s' AND arrived_at > promised_by %s ORDER BY arrived_at DESC, id COLLATE "C";`
		for filter, condition := range map[string]string{"": "", "&closed=false": "AND NOT closed", "&service=carrier-2&search=g1": "AND carrier = 'carrier-2' AND id LIKE 'G-1%'"} {
			require.NotEmpty(t, rows(late, midnight, condition))
			require.Equal(t, rows(late, midnight, condition), d.listedIDs("late=true&closed_since="+midnight+filter), filter)
		}
	})

	t.Run("the archive", func(t *testing.T) {
		queries, err := os.ReadFile("../../docs/reference/archive/queries.sql")
		require.NoError(t, err)
		instant := d.now.Add(-72 * time.Hour).Format(time.RFC3339)
		d.archiveAll()
		report := map[string][]string{}
		for part := range strings.SplitSeq(d.queryArchive(fmt.Sprintf(
			"CREATE OR REPLACE VIEW november AS FROM deliveries(current_date - 30, current_date);\n%s\n.print ### then\nFROM under_way('%s');", queries, instant)), "### ") {
			title, result, _ := strings.Cut(part, "\n")
			report[title] = harness.Lines(result)
		}
		for title, want := range map[string][]string{
			"on-time": rows(`SELECT concat_ws(',', carrier, count(*), round(100 * avg((arrived_at <= promised_by)::int), 1), '100.0')
FROM judged WHERE closed AND arrived_at IS NOT NULL GROUP BY carrier ORDER BY carrier;`),
			"first-attempts": rows(`SELECT concat_ws(',', carrier, count(*), round(100 * avg((NOT failed)::int), 1))
FROM judged WHERE closed AND (failed OR arrived_at IS NOT NULL) GROUP BY carrier ORDER BY carrier;`),
			"then": rows(`SELECT concat_ws(',', name, count(*)) FROM (SELECT *, replace(status, 'REMINDER', 'UNKNOWN') AS name FROM steps) s
WHERE at <= '%[1]s' AND until > '%[1]s' AND status NOT IN (TABLE outcomes) GROUP BY name ORDER BY name COLLATE "C";`, instant),
		} {
			t.Log(title, want)
			require.GreaterOrEqual(t, len(want), 3, title)
			require.Equal(t, want, report[title], title)
		}
	})

	t.Run("the collections in an export move no arrival", func(t *testing.T) {
		d.WriteFile("export.sql", `SELECT id AS delivery_id, status, since AS status_changed_at, CASE WHEN closed THEN since END AS closed_at,
promised_by, carrier AS service FROM judged;`)
		result := d.shell(t, `psql -X --csv "$DATABASE" -f export.sql | deliverystat reconcile - --in-flight=0s --output=json --as-of=`+d.now.Format(time.RFC3339),
			"DELIVERYSTAT_PROFILE="+d.profile, "DELIVERYSTAT_SOURCES="+d.source, "DELIVERYSTAT_DIMENSIONS=service")
		require.Zero(t, result.ExitCode, result.Stdout+result.Stderr)
		require.Contains(t, result.Stdout, "they arrived before their current status began")
	})
	require.Empty(t, d.DeadLetters())
	d.MustRun([]string{"verify", "--from=events"}, "--sources="+d.source, "--profile="+d.profile)
}

// listedIDs returns the deliveries of all pages of a list. The pages are small, so that they end in many places.
func (d *dispatch) listedIDs(query string) (ids []string) {
	for cursor := ""; ; {
		page := d.List(d.served, "limit=7&"+query+cursor)
		for _, delivery := range page.Deliveries {
			ids = append(ids, delivery.ID)
		}
		if page.NextCursor == nil {
			return ids
		}
		cursor = "&cursor=" + *page.NextCursor
	}
}
