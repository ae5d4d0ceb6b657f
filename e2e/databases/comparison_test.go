//go:build e2e

package databases_test

import (
	"context"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/database"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
	"deliverystat/e2e/scenario"
)

// comparedShop changes one delivery in each call of step. One courier in twenty has a phone that is ten minutes behind, and one
// change in fifty is a delete. The deliveries named parked-… are left alone, so that the test can lose their changes.
const comparedShop = `DROP TABLE deliveries;
CREATE ROLE reader LOGIN SUPERUSER PASSWORD 'secret';
CREATE TABLE deliveries (delivery_id text PRIMARY KEY, status text NOT NULL DEFAULT 'CREATED', region text DEFAULT 'seoul',
  occurred_at timestamptz NOT NULL DEFAULT now(), updated_at timestamptz NOT NULL DEFAULT now(), closed_at timestamptz,
  promised_by timestamptz DEFAULT now() + interval '5 hours', behind interval NOT NULL DEFAULT '0');
CREATE PUBLICATION deliveries FOR TABLE deliveries;
CREATE SEQUENCE changes;
CREATE PROCEDURE announce(d deliveries, gone boolean) LANGUAGE sql AS $$
  INSERT INTO outbox (aggregateid, type, payload) VALUES (d.delivery_id, d.status, to_jsonb(d) || jsonb_build_object('gone', gone)) $$;
CREATE PROCEDURE add(id text, lag interval) LANGUAGE plpgsql AS $$
DECLARE d deliveries;
BEGIN
  INSERT INTO deliveries (delivery_id, behind, occurred_at) VALUES (id, lag, clock_timestamp() - lag) RETURNING * INTO d;
  CALL announce(d, false);
END $$;
CREATE PROCEDURE step() LANGUAGE plpgsql AS $$
DECLARE
  d deliveries;
  n bigint := nextval('changes');
BEGIN
  SELECT * INTO d FROM deliveries WHERE closed_at IS NULL AND delivery_id LIKE 'D-%' ORDER BY random() LIMIT 1 FOR UPDATE SKIP LOCKED;
  d.occurred_at := clock_timestamp() - d.behind;
  IF n % 3 = 0 OR d.delivery_id IS NULL THEN
    CALL add('D-' || n, CASE WHEN n % 60 = 0 THEN interval '10 minutes' ELSE interval '0' END);
  ELSIF n % 50 = 0 THEN
    DELETE FROM deliveries WHERE delivery_id = d.delivery_id;
    CALL announce(d, true);
  ELSE
    UPDATE deliveries SET status = CASE status WHEN 'CREATED' THEN 'ASSIGNED' WHEN 'ASSIGNED' THEN 'PICKED_UP' ELSE 'DELIVERED' END,
      occurred_at = d.occurred_at, updated_at = clock_timestamp(), closed_at = CASE status WHEN 'PICKED_UP' THEN d.occurred_at END
      WHERE delivery_id = d.delivery_id RETURNING * INTO d;
    CALL announce(d, false);
  END IF;
END $$;`

const parkDeliveries = `DO $$ DECLARE id text; BEGIN
  FOR id IN SELECT 'parked-' || kind || n FROM unnest('{closing,delete,region,promise}'::text[]) kind, generate_series(1, 4) n LOOP
    CALL add(id, '0');
  END LOOP;
END $$;`

// unannounced hides a change from both connectors. Logical decoding follows a publication within a transaction.
const unannounced = "BEGIN; ALTER PUBLICATION deliveries DROP TABLE deliveries; %s; ALTER PUBLICATION deliveries ADD TABLE deliveries; COMMIT;"

// comparedFeed is a deployment that counts the shop from one of its connectors.
type comparedFeed struct {
	outbox
	name    string
	replica *replica.Replica
	env     []string
}

// TestAnOutboxAndAChangeStreamAreComparedUnderTraffic runs the job of docs/how-to/compare-with-the-database.md.
func TestAnOutboxAndAChangeStreamAreComparedUnderTraffic(t *testing.T) {
	t.Parallel()
	o := newOutbox(t, "postgres", database.PostgreSQL)
	o.settings = map[string]string{"poll.interval.ms": "2000"}
	o.setUp()
	o.sql(t, comparedShop)
	source := o.Topic("deliveries.public.deliveries")
	require.NoError(t, o.Client.CreateTopics(t.Context(), kafka.Topic{Name: source, Partitions: harness.Partitions}))
	o.publishTables(t, "deliveries", map[string]string{
		"table.include.list": "public.deliveries", "publication.name": "deliveries", "poll.interval.ms": "2000",
		"message.prefix.exclude.list": ".*", // the heartbeats of the outbox have no topic here
	})
	o.awaitConnector(t, "deliveries")
	feeds := []*comparedFeed{
		newComparedFeed(o, o.Deployment, "outbox", "occurred_at: occurred_at, removed: {gone: [true]}", ""),
		newComparedFeed(o, harness.Install(t), "deliveries", "occurred_at: $commit, deleted: remove", source),
	}
	o.sql(t, parkDeliveries)
	stop := o.traffic(t)
	o.awaitChanges(t, 300)
	each := func(name string, f func(*testing.T, *comparedFeed)) {
		var running sync.WaitGroup
		for _, feed := range feeds {
			running.Go(func() { t.Run(name+"/"+feed.name, func(t *testing.T) { f(t, feed) }) })
		}
		running.Wait()
		require.False(t, t.Failed(), "the later steps depend on this one")
	}
	feeds[0].removeProbes(t)

	each("40 runs raise no warning", requireQuietRuns)
	for _, fault := range []struct{ name, cause, change string }{
		{"closing", "missed_event", "UPDATE deliveries SET status = 'DELIVERED', occurred_at = now(), closed_at = now(), updated_at = now()"},
		{"delete", "missed_event", "DELETE FROM deliveries"},
		{"region", "event_attributes", "UPDATE deliveries SET region = 'busan'"},
		{"promise", "event_schedule", "UPDATE deliveries SET promised_by = now() - interval '1 hour'"},
	} {
		o.sql(t, fmt.Sprintf(unannounced, fault.change+" WHERE delivery_id ~ '^parked-"+fault.name+"'"))
		each("a lost "+fault.name, func(t *testing.T, f *comparedFeed) { f.requireRepair(t, fault.name, fault.cause) })
	}
	stop()
	each("the counts are those of the database", func(t *testing.T, f *comparedFeed) { f.requireCounted(t, f.replica) })
}

func newComparedFeed(shop *outbox, d *harness.Deployment, connector, event, source string) *comparedFeed {
	f := &comparedFeed{outbox: *shop, name: connector}
	f.Deployment = d
	profile := d.WriteFile("shop.yaml", "name: shop\nevent: {delivery_id: delivery_id, status: status, region: region, promised_by: promised_by, "+event+"}\n")
	d.WriteFile("export.sql", "SELECT delivery_id, status, occurred_at, closed_at, promised_by, region FROM deliveries;")
	// Near midnight, a late phone moves a closing to another day, which is a true difference.
	noon := fmt.Sprintf("Etc/GMT%+d", time.Now().UTC().Hour()-12)
	f.env = []string{"DELIVERYSTAT_PROFILE=" + profile, "DELIVERYSTAT_SOURCES=" + source, "DELIVERYSTAT_TIME_ZONE=" + noon, "DELIVERYSTAT_IN_FLIGHT=5s"}
	f.replica = d.Serve("one", "--profile="+profile, "--sources="+source, "--dimensions=region")
	harness.AwaitReady(d.T, f.replica)
	return f
}

// removeProbes removes the delivery with which the outbox was tested before the shop had its table.
func (f *comparedFeed) removeProbes(t *testing.T) {
	t.Helper()
	result := f.shell(t, `psql -X --csv "$DATABASE" -f export.sql | deliverystat reconcile - --as-of=now --apply --remove-missing`, f.env...)
	require.Contains(t, []int{0, 1}, result.ExitCode, result.Stdout+result.Stderr)
}

// traffic commits 20 changes a second. Beside them, one transaction after another stays open for 15 seconds.
func (o *outbox) traffic(t *testing.T) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	// Both end by cancellation; awaitChanges notices anything else.
	running.Go(func() { _, _ = o.database.Pace(ctx, "CALL step();\n", 20, 1_000_000) })
	running.Go(func() {
		_, _ = o.database.Run(ctx, strings.Repeat("BEGIN; CALL step(); CALL step(); CALL step(); SELECT pg_sleep(15); COMMIT;\n", 500))
	})
	return func() {
		cancel()
		running.Wait()
	}
}

func (f *comparedFeed) runJob(t *testing.T, exitCode int) replica.Result {
	t.Helper()
	result := f.shell(t, scenario.ReferenceExample(t, "../how-to/compare-with-the-database.md", "job"), f.env...)
	require.Equal(t, exitCode, result.ExitCode, result.Stdout+result.Stderr)
	return result
}

func requireQuietRuns(t *testing.T, f *comparedFeed) {
	t.Helper()
	var clean int
	for run := range 40 {
		if run%10 == 5 {
			f.lag(t)
		}
		result := f.runJob(t, 0)
		require.Contains(t, result.Stdout, ": 0 corrected, ")
		if strings.Contains(result.Stdout, "note: recorded 0 differences") {
			clean++
		} else {
			t.Log(result.Stdout)
		}
	}
	t.Logf("%d of 40 runs recorded no difference", clean)
	harness.AwaitWarningTypes(t, f.replica)
}

// lag lets the connector fall 100 changes behind, and returns while it catches up.
func (f *comparedFeed) lag(t *testing.T) {
	t.Helper()
	_, err := f.worker.Do(t.Context(), http.MethodPut, "/connectors/"+f.name+"/pause", nil)
	require.NoError(t, err)
	f.awaitChanges(t, 100)
	_, err = f.worker.Do(t.Context(), http.MethodPut, "/connectors/"+f.name+"/resume", nil)
	require.NoError(t, err)
}

// requireRepair expects the job to correct a lost change. Only lost deletes raise the warning, and need a person.
func (f *comparedFeed) requireRepair(t *testing.T, name, cause string) {
	t.Helper()
	f.awaitChanges(t, 40) // an export is dated in whole seconds
	f.runJob(t, 0)
	if name != "delete" {
		corrected := regexp.MustCompile("parked-" + name + `\d .* ` + cause + ".*, corrected")
		require.Len(t, corrected.FindAllString(f.runJob(t, 0).Stdout, -1), 4)
		harness.AwaitWarningTypes(t, f.replica)
		return
	}
	f.runJob(t, 1)
	harness.AwaitWarningTypes(t, f.replica, "differs_from_database")
	counts, err := f.replica.Counts(t.Context(), "")
	require.NoError(t, err)
	detail := counts.Warnings[0].Detail
	require.Regexp(t, `\b[4-9] `+cause, detail)

	repair := regexp.MustCompile(`(deliverystat reconcile FILE \S+ --repair)`).FindStringSubmatch(detail)
	require.NotNil(t, repair, detail)
	result := f.shell(t, `psql -X --csv "$DATABASE" -f export.sql > FILE`+"\n"+repair[1], f.env...)
	require.Regexp(t, `left 4 .*, add --remove-missing\n`, result.Stdout)
	result = f.shell(t, repair[1]+" --remove-missing", f.env...)
	require.Zero(t, result.ExitCode, result.Stdout+result.Stderr)
	f.runJob(t, 0)
	harness.AwaitWarningTypes(t, f.replica)
}
