//go:build e2e

package databases_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/database"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/scenario"
)

// TestAChangeStreamCountsLikeItsTable follows docs/reference/change-streams.md with PostgreSQL and Debezium.
func TestAChangeStreamCountsLikeItsTable(t *testing.T) {
	t.Parallel()
	o := newOutbox(t, "postgres", database.PostgreSQL)
	o.sql(t, `DROP TABLE deliveries;
CREATE TABLE deliveries (delivery_id text, depot text DEFAULT 'east', dock int DEFAULT 1, status text NOT NULL DEFAULT 'CREATED',
  updated_at timestamptz NOT NULL DEFAULT now(), PRIMARY KEY (delivery_id, depot, dock)) PARTITION BY LIST (depot);
CREATE TABLE east PARTITION OF deliveries FOR VALUES IN ('east');
CREATE TABLE west PARTITION OF deliveries FOR VALUES IN ('west');
CREATE TABLE gate (open boolean);
CREATE PUBLICATION deliveries FOR TABLE deliveries WITH (publish_via_partition_root = true);
CREATE ROLE reader LOGIN SUPERUSER PASSWORD 'secret';
INSERT INTO deliveries (delivery_id, updated_at) SELECT 'D-' || n, now() - interval '3 hours' FROM generate_series(1, 8) n;`)
	source := o.publishDeliveries(t)
	profile := filepath.Join(o.Dir, "table.yaml")
	require.NoError(t, os.WriteFile(profile, []byte(scenario.ReferenceExample(t, "change-streams.md", "table")), 0o600))
	r := o.Serve("one", "--sources="+source, "--profile="+profile)
	o.requireCounted(t, r)

	// Each step ends with an insert that changes the counts, and all of its records are read before they are compared.
	step := func(name string, do func()) {
		t.Log(name)
		do()
		o.sql(t, "INSERT INTO deliveries (delivery_id, status) VALUES ('after "+name+"', 'RETURNING');")
		o.requireCounted(t, r)
		o.AwaitSources(map[string]int32{source: harness.Partitions})
		o.requireCounted(t, r)
	}
	run := func(script string) func() { return func() { o.sql(t, script) } }

	step("overlapping transactions", func() { o.overlap(t) })
	step("a changed ID", run("UPDATE deliveries SET delivery_id = 'D-20', status = 'ASSIGNED' WHERE delivery_id = 'D-2';"))
	step("a changed key of the same ID", run("UPDATE deliveries SET dock = 2, status = 'ASSIGNED' WHERE delivery_id = 'D-3';"))
	step("a move with an old updated_at", run("UPDATE deliveries SET depot = 'west', status = 'DELIVERING' WHERE delivery_id = 'D-4';"))
	step("a move that closes", run("UPDATE deliveries SET depot = 'west', status = 'DELIVERED', updated_at = now() WHERE delivery_id = 'D-5';"))
	step("a delete", run("DELETE FROM deliveries WHERE delivery_id = 'D-6';"))
	o.sql(t, "ALTER TABLE deliveries REPLICA IDENTITY FULL; ALTER TABLE east REPLICA IDENTITY FULL; ALTER TABLE west REPLICA IDENTITY FULL;")
	step("the same with previous rows", run(`UPDATE deliveries SET depot = 'east' WHERE delivery_id IN ('D-4', 'D-5');
UPDATE deliveries SET delivery_id = 'D-70', status = 'PICKED_UP' WHERE delivery_id = 'D-7';
DELETE FROM deliveries WHERE delivery_id = 'D-8';`))
	require.Zero(t, harness.Sum(o.DeadLetters()))
}

// publishDeliveries starts a connector with the default converters, and returns its topic.
func (o *outbox) publishDeliveries(t *testing.T) string {
	t.Helper()
	source := o.Topic("deliveries.public.deliveries")
	require.NoError(t, o.Client.CreateTopics(t.Context(), kafka.Topic{Name: source, Partitions: harness.Partitions}))
	o.startWorker(t)
	o.publishTables(t, "deliveries", map[string]string{
		"table.include.list": "public.deliveries", "publication.name": "deliveries", "publication.autocreate.mode": "disabled", "poll.interval.ms": "20",
	})
	o.awaitConnector(t, "deliveries")
	return source
}

// publishTables creates or changes a connector that has Debezium's defaults apart from settings. It
// writes the changes of a table to the topic NAME.public.TABLE. Its plug-in is the one that PostgreSQL includes.
func (o *outbox) publishTables(t *testing.T, name string, settings map[string]string) {
	t.Helper()
	config := map[string]string{
		"connector.class": "io.debezium.connector.postgresql.PostgresConnector", "plugin.name": "pgoutput",
		"database.hostname": "127.0.0.1", "database.port": strconv.Itoa(o.database.Port), "database.dbname": "shop",
		"database.user": "reader", "database.password": "secret", "topic.prefix": o.Topic(name), "slot.name": name,
	}
	maps.Copy(config, settings)
	body, err := json.Marshal(config)
	require.NoError(t, err)
	_, err = o.worker.Do(t.Context(), http.MethodPut, "/connectors/"+name+"/config", body)
	require.NoError(t, err)
}

// overlap updates a row in two transactions, of which the one that starts first commits last.
func (o *outbox) overlap(t *testing.T) {
	t.Helper()
	const update = "UPDATE deliveries SET status = '%s', updated_at = now() WHERE delivery_id = 'D-1'"
	ended := make(chan error, 1)
	go func() {
		_, err := o.database.Run(t.Context(), `BEGIN; DO $$ BEGIN WHILE NOT EXISTS (SELECT FROM gate) LOOP PERFORM pg_sleep(0.01); END LOOP; END $$;`+
			fmt.Sprintf(update, "PICKED_UP")+"; COMMIT;")
		ended <- err
	}()
	harness.Eventually(t, "the first transaction has started", func() (string, bool) {
		n := o.sql(t, "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep';")
		return n, n == "1"
	})
	second := o.sql(t, "WITH done AS ("+fmt.Sprintf(update, "ASSIGNED")+" RETURNING updated_at) SELECT updated_at FROM done;")
	o.sql(t, "INSERT INTO gate VALUES (true);")
	require.NoError(t, <-ended)
	require.Equal(t, "PICKED_UP|t", o.sql(t, "SELECT status, updated_at < '"+second+"' FROM deliveries WHERE delivery_id = 'D-1';"))
}
