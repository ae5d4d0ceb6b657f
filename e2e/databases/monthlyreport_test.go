//go:build e2e

package databases_test

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/e2e/external/database"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/scenario"
)

// carrierSchema is a company with 12 couriers, whose events have only what has changed: the first one has the promise, and
// only an assignment names the courier. In each call of work, one parcel begins, moves on or gets another courier.
const carrierSchema = `DROP TABLE deliveries;
CREATE TABLE deliveries (delivery_id text PRIMARY KEY, status text NOT NULL, rider text, promised_by timestamptz NOT NULL,
  updated_at timestamptz NOT NULL, closed_at timestamptz);
CREATE TABLE events (n serial, at timestamptz, payload jsonb);
CREATE PROCEDURE begin_parcel(id text, t timestamptz, due interval) LANGUAGE sql AS $$
  INSERT INTO deliveries VALUES (id, 'CREATED', NULL, t + due, t, NULL);
  INSERT INTO events (at, payload) VALUES (t, jsonb_build_object('no', id, 'state', 'CREATED', 'at', t, 'due', t + due));
$$;
CREATE PROCEDURE move(id text, state text, t timestamptz, courier int) LANGUAGE sql AS $$
  UPDATE deliveries SET status = state, updated_at = t, rider = coalesce('Rider ' || courier, rider),
    closed_at = CASE state WHEN 'DELIVERED' THEN t END WHERE delivery_id = id;
  INSERT INTO events (at, payload) VALUES (t, jsonb_strip_nulls(jsonb_build_object('no', id, 'state', state, 'at', t,
    'rider_id', 7000 + courier, 'rider', 'Rider ' || courier)));
$$;
CREATE PROCEDURE work(t timestamptz) LANGUAGE plpgsql AS $$
DECLARE
  d deliveries;
  n bigint := (SELECT count(*) FROM deliveries);
  anyone int := floor(random() * 12);
BEGIN
  SELECT * INTO d FROM deliveries WHERE closed_at IS NULL AND status <> 'AT_CUSTOMS' ORDER BY random() LIMIT 1;
  IF d.delivery_id IS NULL OR random() < 0.25 THEN
    CALL begin_parcel('P-' || n, t, interval '20 minutes');
  ELSIF d.status = 'CREATED' OR d.status = 'ASSIGNED' AND random() < 0.25 THEN CALL move(d.delivery_id, 'ASSIGNED', t, anyone);
  ELSIF d.status = 'ASSIGNED' THEN CALL move(d.delivery_id, 'PICKED_UP', t, NULL);
  ELSE CALL move(d.delivery_id, 'DELIVERED', t, NULL);
  END IF;
END $$;`

// atCustoms holds 24 parcels, for between 12 days and a little more than 6 days.
const atCustoms = `DO $$ DECLARE t timestamptz; BEGIN FOR i IN 0..23 LOOP
  t := timestamptz '%s' - interval '12 days' + i * interval '6 hours';
  CALL begin_parcel('C-' || i, t, interval '3 days');
  CALL move('C-' || i, 'AT_CUSTOMS', t + interval '1 minute', i %% 12);
END LOOP; END $$;`

const (
	carrierProfile = `name: parcels
event: {delivery_id: no, status: state, occurred_at: at, promised_by: due}
lifecycle: [{name: CREATED}, {name: AT_CUSTOMS}, {name: ASSIGNED}, {name: PICKED_UP}, {name: DELIVERED, terminal: true}, {name: CANCELLED, terminal: true}]
attributes: {courier: %s}
`
	carrierExport = `SELECT delivery_id, status, updated_at, closed_at, promised_by, rider AS attr_courier FROM deliveries
WHERE closed_at IS NULL OR updated_at > now() - 8 * interval '1 day';`
	carrierRates = `SELECT concat_ws(',', rider, count(*), count(promised_by), round(100 * avg((closed_at <= promised_by)::int), 1))
FROM deliveries WHERE status = 'DELIVERED' GROUP BY rider ORDER BY rider COLLATE "C";`
)

func TestAfterTheDocumentedRepairsTheCountsAndTheReportEqualTheDatabase(t *testing.T) {
	t.Parallel()
	d := &dispatch{outbox: newOutbox(t, "postgres", database.PostgreSQL)}
	d.source, d.profile = d.Topic("parcels"), d.WriteFile("parcels.yaml", fmt.Sprintf(carrierProfile, "rider_id"))
	env := []string{"DELIVERYSTAT_PROFILE=" + d.profile, "DELIVERYSTAT_SOURCES=" + d.source, "DELIVERYSTAT_IN_FLIGHT=0s"}
	d.WriteFile("export.sql", carrierExport)
	require.NoError(t, d.Client.CreateTopics(t.Context(), kafka.Topic{Name: d.source, Partitions: harness.Partitions}))
	d.ageInput()
	d.served = d.Serve("one", "--sources="+d.source, "--profile="+d.profile)
	harness.AwaitReady(t, d.served)
	d.sql(t, carrierSchema+fmt.Sprintf(atCustoms, d.Created.Format(time.RFC3339)))
	d.publish(d.events())
	d.now = d.Created.Add(-72 * time.Hour)
	d.publish(d.work(60))
	d.now = d.Created.Add(-3 * time.Hour)
	d.publish(d.work(90))
	require.NotEqual(t, d.liveInDatabase("status"), d.liveIn("", "counts"), "the parcels at customs are abandoned")

	t.Log("the courier was read from the wrong field, and status leads to the repair")
	_, err := d.served.Stop()
	require.NoError(t, err)
	d.WriteFile("parcels.yaml", fmt.Sprintf(carrierProfile, "rider"))
	require.NoError(t, d.served.Start())
	harness.AwaitReady(t, d.served)
	d.publish(d.work(5))
	advised := func() string {
		notes := gjson.Get(d.shell(t, "deliverystat status --allow-unsafe --output=json", env...).Stdout, `notes.#(%"*named attributes*")`)
		return regexp.MustCompile(`deliverystat reread.*`).FindString(notes.Str)
	}
	require.NotEmpty(t, advised())
	require.Empty(t, d.CountsAtEnd(d.served).Warnings)
	reread := d.shell(t, advised(), env...)
	require.Zero(t, reread.ExitCode, reread.Stdout+reread.Stderr)
	require.Empty(t, advised())

	t.Log("15 minutes of events are lost, and the job of the guide runs every 15 minutes")
	job := scenario.ReferenceExample(t, "../how-to/compare-with-the-database.md", "job")
	d.work(15)
	for run := range 3 {
		d.publish(d.work(15))
		result := d.shell(t, fmt.Sprintf("date() { echo %s; }\n%s --output=json", d.now.Format(time.RFC3339), strings.TrimSpace(job)), env...)
		require.Zero(t, result.ExitCode, result.Stdout+result.Stderr)
		t.Logf("run %d: %s", run+1, gjson.Get(result.Stdout,
			`{"found":differences.#,"corrected":differences.#(corrected==true)#|#,kept_live,"attributes":attributes.{differences,repaired}}`))
	}

	d.CountsAtEnd(d.served)
	harness.AwaitValue(t, d.served, "/v1/counts", "as_of.comparison.[differences,attributes.differences]", "[0,0]")
	require.EqualValues(t, 24, d.liveInDatabase("status")["AT_CUSTOMS"])
	require.Equal(t, d.liveInDatabase("status"), d.liveIn("", "counts"))
	require.Equal(t, d.liveInDatabase("coalesce(rider, '')"), d.liveIn("?by=attr.courier", "groups"))
	rates := harness.Lines(d.sql(t, carrierRates))
	t.Log(rates)
	require.Len(t, rates, 12)
	require.Equal(t, rates, d.archivedRates())
	require.Empty(t, d.DeadLetters())
	d.MustRun([]string{"verify", "--from=events"}, "--sources="+d.source, "--profile="+d.profile)
}

// ageInput gives each partition a record of three days ago. The deployment then evicts closed rows, like one that has run for days.
func (d *dispatch) ageInput() {
	first := map[int32]kafka.Record{}
	for n := 0; len(first) < harness.Partitions; n++ {
		r := d.RecordAgo(fmt.Sprint("before-", n), "CANCELLED", 13*24*time.Hour, "")
		r.Timestamp = d.Created.Add(-72 * time.Hour)
		first[r.Partition] = r
	}
	d.Produce(slices.Collect(maps.Values(first))...)
}

// liveInDatabase counts the live parcels by an SQL expression.
func (d *dispatch) liveInDatabase(expression string) map[string]int64 {
	query := "SELECT jsonb_object_agg(key, n) FROM (SELECT " + expression + " AS key, count(*) AS n FROM deliveries WHERE closed_at IS NULL GROUP BY 1) g;"
	return nonZero(gjson.Parse(d.sql(d.T, query)))
}

// liveIn returns the live counts in a member of a response, which has either statuses or groups of couriers.
func (d *dispatch) liveIn(query, member string) map[string]int64 {
	counts := gjson.GetBytes(harness.AwaitResponse(d.T, d.served, "counts"+query), member)
	if !counts.IsArray() {
		return nonZero(counts)
	}
	live := map[string]int64{}
	for _, group := range counts.Array() {
		live[group.Get(`attr\.courier`).Str] = group.Get("live").Int()
	}
	return live
}

func nonZero(object gjson.Result) map[string]int64 {
	counts := map[string]int64{}
	for key, n := range object.Map() {
		counts[key] = n.Int()
	}
	return harness.NonZero(counts)
}

// archivedRates runs the manual's query on an archive of all summaries.
func (d *dispatch) archivedRates() []string {
	d.archiveAll()
	query := scenario.ReferenceExample(d.T, "../how-to/monthly-reports.md", "couriers")
	return harness.Lines(d.queryArchive(strings.Replace(query, "last_month", "deliveries(current_date - 30, current_date)", 1)))
}

// archiveAll archives all summaries. Only completed days are archived, so the archive is made of a copy whose records are
// two days old.
func (d *dispatch) archiveAll() {
	t := d.T
	t.Helper()
	d.AwaitDecided(d.Topic("delivery-summaries"))
	partitions, err := d.Client.ReadAll(t.Context(), d.Topic("delivery-summaries"))
	require.NoError(t, err)
	later, told := harness.Install(t), d.Created.Add(-48*time.Hour)
	summaries := slices.Concat(partitions...)
	for i := range summaries {
		summaries[i].Topic, summaries[i].Timestamp = later.Topic("delivery-summaries"), told
	}
	later.Produce(summaries...)
	later.MustRun([]string{"archive"}, "--to="+filepath.Join(d.Dir, "archive"), "--since="+told.Format(time.DateOnly))
}

// queryArchive runs a script with the manual's definitions, and returns its output as CSV without quotes.
func (d *dispatch) queryArchive(query string) string {
	t := d.T
	t.Helper()
	program, err := exec.CommandContext(t.Context(), "../external/duckdb/install").Output()
	require.NoError(t, err, "installing DuckDB")
	definitions, err := os.ReadFile("../../docs/reference/archive/definitions.sql")
	require.NoError(t, err)
	duckdb := exec.CommandContext(t.Context(), strings.TrimSpace(string(program)), "-csv", "-noheader", "-bail", "-init", "/dev/null")
	duckdb.Dir, duckdb.Stdin = d.Dir, strings.NewReader(string(definitions)+query)
	out, err := duckdb.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return strings.ReplaceAll(string(out), `"`, "")
}
