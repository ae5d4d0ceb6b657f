//go:build e2e

package databases_test

import (
	"context"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/database"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/process"
	"deliverystat/e2e/replica"
	"deliverystat/e2e/scenario"
)

// application moves a random live delivery one step on, or creates one. While faults has a row, it drops one
// event in a hundred.
const application = `
ALTER TABLE deliveries ADD region text, ADD deleted_at timestamptz, ADD promised_by timestamptz, ADD starts_at timestamptz, ADD courier text;
CREATE TABLE faults (dropping boolean);
CREATE SEQUENCE numbers;
CREATE SEQUENCE changes;
CREATE PROCEDURE step() LANGUAGE plpgsql AS $$
DECLARE
  id text := 'L-' || (SELECT last_value - floor(random() * 400)::int FROM numbers);
  next text := (SELECT CASE status WHEN 'CREATED' THEN 'ASSIGNED' WHEN 'ASSIGNED' THEN 'PICKED_UP' WHEN 'PICKED_UP' THEN 'DELIVERED' END
                FROM deliveries WHERE delivery_id = id);
BEGIN
  IF next IS NULL THEN
    id := 'L-' || nextval('numbers');
    next := 'CREATED';
  END IF;
  INSERT INTO deliveries VALUES (id, next, now()) ON CONFLICT (delivery_id) DO UPDATE SET status = next, updated_at = now();
  IF nextval('changes') % 100 <> 0 OR NOT EXISTS (SELECT FROM faults) THEN
    INSERT INTO outbox (aggregateid, type, payload) VALUES (id, next, jsonb_build_object('delivery_id', id, 'status', next, 'occurred_at', now()));
  END IF;
END $$;`

// olderThanTopic is how many live deliveries, up to 10 days old, precede the connector.
const olderThanTopic = 30_000

// TestAnOutboxIsReconciled follows docs/start/first-day.md while the application keeps writing.
func TestAnOutboxIsReconciled(t *testing.T) {
	t.Parallel()
	o := newOutbox(t, "postgres", database.PostgreSQL)
	o.sql(t, fmt.Sprintf("INSERT INTO deliveries SELECT 'OLD-' || n, 'PICKED_UP', now() - (n %% 10 * 24 + 1) * interval '1 hour' FROM generate_series(1, %d) n;", olderThanTopic))
	o.setUp()
	r := o.Serve("one")
	o.sql(t, application+"INSERT INTO faults VALUES (true);")
	stop := o.load(t)
	o.awaitChanges(t, 1000)
	o.loseSlot(t)
	o.awaitChanges(t, 300)

	t.Run("reconcile names exactly the affected deliveries", o.named)
	t.Run("apply survives a kill, and the counts equal the table", func(t *testing.T) {
		o.killApply(t)
		o.firstDay(t, "apply", 0)
		stop()
		o.firstDay(t, "apply", 0) // for the events that were dropped meanwhile
		o.requireCounted(t, r)
		end := o.End()
		require.Contains(t, o.firstDay(t, "apply", 0).Stdout, "0 corrected, 0 remaining")
		require.Equal(t, end, o.End(), "a second run publishes nothing")
		o.MustRun([]string{"verify"}, "--from=events")
		result := o.check()
		require.Zero(t, result.ExitCode, result.Stdout+result.Stderr)
	})
	t.Run("without faults, ten runs under load report nothing", func(t *testing.T) {
		o.sql(t, "DELETE FROM faults;")
		defer o.load(t)()
		o.awaitChanges(t, 100)
		for run := range 10 {
			require.Regexp(t, ` [1-9]\d* moved after the export`, o.firstDay(t, "compare", 0).Stderr, "run %d had no load", run)
		}
	})
	t.Run("the output of psql is read as it is", func(t *testing.T) {
		o.requireCounted(t, r)
		equal := o.sql(t, "SELECT count(*) FROM deliveries;") + " equal, 0 moved after the export, 0 different"
		const columns = `SELECT *, '"Best" shop | 2nd floor, ' || chr(9) || 'rear' AS address FROM deliveries`
		for _, export := range []string{
			`psql -c 'TABLE deliveries'`, `psql -A -c 'TABLE deliveries'`, `psql -P border=2 -c 'TABLE deliveries'`, `PGTZ=Asia/Kolkata psql --csv -c "$COLUMNS_QUERY"`,
			`psql -c "COPY ($COLUMNS_QUERY) TO STDOUT WITH (HEADER)"`, `psql -At -c 'SELECT row_to_json(d) FROM (SELECT *, updated_at AS occurred_at FROM deliveries) d'`,
		} {
			result := o.shell(t, export+` "$DATABASE" | deliverystat reconcile -`, "COLUMNS_QUERY="+columns)
			require.Contains(t, result.Stdout, "\n"+equal, "%s\n%.1000s", export, result.Stderr)
		}
	})
}

// load runs 100 transactions a second until the returned function is called.
func (o *outbox) load(t *testing.T) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		_, _ = o.database.Pace(ctx, "CALL step();\n", 100, 1_000_000) // ends by cancellation; awaitChanges notices anything else
	}()
	return func() {
		cancel()
		<-done
	}
}

func (o *outbox) awaitChanges(t *testing.T, n int) {
	t.Helper()
	count := func() int {
		total, err := strconv.Atoi(o.sql(t, "SELECT last_value FROM changes;"))
		require.NoError(t, err)
		return total
	}
	want := count() + n
	harness.Eventually(t, fmt.Sprint(n, " more changes"), func() (string, bool) { return fmt.Sprint(count()), count() >= want })
}

// loseSlot drops the replication slot while the application writes, and resets the connector.
func (o *outbox) loseSlot(t *testing.T) {
	t.Helper()
	_, err := o.worker.Do(t.Context(), http.MethodPut, "/connectors/outbox/stop", nil)
	require.NoError(t, err)
	o.awaitStopped(t, "outbox")
	o.awaitChanges(t, 300)
	o.sql(t, "SELECT pg_drop_replication_slot('outbox');")
	o.follow(t, "reset", "")
	o.awaitConnector(t, "outbox")
	o.awaitEvents(t, "outbox")
}

// firstDay runs an example of docs/start/first-day.md.
func (o *outbox) firstDay(t *testing.T, name string, exitCode int) replica.Result {
	t.Helper()
	script := scenario.FirstDayExamples(t, "export-"+o.dialect, name)
	result := o.shell(t, script)
	require.Equal(t, exitCode, result.ExitCode, "%s\n%.3000s%s", script, result.Stdout, result.Stderr)
	return result
}

func (o *outbox) csv(t *testing.T, name string) [][]string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(o.Dir, name))
	require.NoError(t, err)
	rows, err := csv.NewReader(strings.NewReader(string(text))).ReadAll()
	require.NoError(t, err)
	return rows[1:]
}

// named compares the report with the export and the topic, read by another client.
func (o *outbox) named(t *testing.T) {
	o.firstDay(t, "compare", 1)
	type event struct {
		Status string
		At     time.Time `json:"occurred_at"`
	}
	o.awaitEvents(t, "outbox")
	log, err := o.Client.ReadAll(t.Context(), o.Events())
	require.NoError(t, err)
	published := map[string][]event{}
	for _, records := range log {
		for _, r := range records {
			var e event
			require.NoError(t, json.Unmarshal(r.Value, &e), "%s", r.Value)
			published[string(r.Key)] = append(published[string(r.Key)], e)
		}
	}
	reported := map[string]bool{}
	for _, row := range o.csv(t, "differences.csv") {
		reported[row[0]] = true
	}
	affected := 0
	for _, row := range o.csv(t, "export.csv") {
		id, status := row[0], row[1]
		at, err := time.Parse("2006-01-02 15:04:05Z07", row[2])
		require.NoError(t, err)
		arrived, movedOn := false, false
		for _, e := range published[id] {
			arrived = arrived || e.Status == status
			movedOn = movedOn || e.At.After(at)
		}
		switch {
		case arrived:
			require.False(t, reported[id], "%s is reported, but its event is in the topic", id)
		case !movedOn: // else a later event has repaired it, before or after the comparison
			require.True(t, reported[id], "%s is not reported, but the topic lacks %s", id, status)
			affected++
		}
		delete(reported, id)
	}
	require.Empty(t, reported, "deliveries that the export lacks were created after it")
	require.Greater(t, affected, olderThanTopic+10)
	t.Logf("%d affected deliveries", affected)
}

// killApply kills reconcile --apply after it has published some of its corrections.
func (o *outbox) killApply(t *testing.T) {
	t.Helper()
	records := func() (n int64) {
		ends, err := o.Client.Ends(t.Context(), o.Events(), kafka.Committed)
		require.NoError(t, err)
		for _, end := range ends {
			n += end
		}
		return n
	}
	apply, err := process.Start(filepath.Join(o.Dir, "apply.log"), nil,
		append([]string{string(harness.Binary)}, o.Args("reconcile", filepath.Join(o.Dir, "export.csv"), "--apply")...)...)
	require.NoError(t, err)
	defer func() { require.NoError(t, apply.Kill()) }()
	start, last := records(), records()
	often := harness.Wait{Interval: harness.ShortestInterval} // publishing is brief
	often.Until(t, "corrections are being published", func() (string, bool) {
		before := last
		last = records()
		return fmt.Sprint(last - start), last-before > 1000 // far more than the load
	})
	require.True(t, apply.Running())
	require.NoError(t, apply.Kill())
	t.Logf("killed after about %d records", records()-start)
}
