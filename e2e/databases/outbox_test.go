//go:build e2e

package databases_test

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/database"
	"deliverystat/e2e/external/debezium"
	"deliverystat/e2e/guide"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

// outbox is a database whose deliveries reach a deployment through the files of
// deploy/outbox.
type outbox struct {
	*harness.Deployment

	dialect  string // of the files in deploy/outbox
	database *database.Server
	worker   *debezium.Worker
	password string
	settings map[string]string // of the first connector, beyond those of its file
	flush    time.Duration     // of the worker's offsets, if not its default
}

// TestAnOutboxIsCountedExactly goes the way of docs/reference/outbox.md with each database.
func TestAnOutboxIsCountedExactly(t *testing.T) {
	t.Parallel()
	for dialect, start := range map[string]func(context.Context, string) (*database.Server, error){
		"postgres": database.PostgreSQL, "mysql": database.MySQL,
	} {
		t.Run(dialect, func(t *testing.T) {
			t.Parallel()
			o := newOutbox(t, dialect, start)
			o.setUp()
			r := o.Serve("one")

			t.Run("what is committed counts", func(t *testing.T) { o.committed(t, r) })
			t.Run("a killed worker repeats, and nothing changes", func(t *testing.T) { o.killed(t, r) })
			t.Run("a killed database loses no commit", func(t *testing.T) { o.crashed(t, r) })
			t.Run("an event that is too large is named, and so is the setting that drops it", o.oversized)
			t.Run("a lost position is reported, and an export repairs it", func(t *testing.T) { o.lost(t, r) })
			t.Run("a key that moves between connectors is named, and merging them helps", o.merged)
		})
	}
}

// newOutbox starts a database with an empty table of deliveries.
func newOutbox(t *testing.T, dialect string, start func(context.Context, string) (*database.Server, error)) *outbox {
	t.Helper()
	harness.AllowLongWaits(t) // Kafka Connect is slow to start and to recover
	o := &outbox{Deployment: harness.Install(t), dialect: dialect, password: `se"cret`}
	var err error
	o.database, err = start(t.Context(), o.Dir)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, o.database.Close()) })
	zone := map[string]string{"postgres": " with time zone"}[dialect]
	hidden := map[string]string{"mysql": " INVISIBLE"}[dialect] // from an INSERT without a list of columns
	o.sql(t, "CREATE TABLE deliveries (delivery_id varchar(99) PRIMARY KEY, status varchar(99) NOT NULL, updated_at timestamp(6)"+zone+" NOT NULL, "+
		"closed_at timestamp(6)"+zone+" GENERATED ALWAYS AS (CASE status WHEN 'DELIVERED' THEN updated_at END) STORED"+hidden+");")
	return o
}

// setUp runs the SQL as shipped, and starts the connector as shipped but for the name
// of the topic.
func (o *outbox) setUp() {
	t := o.T
	t.Helper()
	flags := []string{"--set=password=" + o.password}
	if o.dialect == "mysql" {
		flags = []string{"--init-command=SET @password = '" + o.password + "'"}
	}
	script, err := os.ReadFile("../../deploy/outbox/" + o.dialect + ".sql")
	require.NoError(t, err)
	_, err = o.database.Run(t.Context(), string(script), flags...)
	require.NoError(t, err)

	o.startWorker(t, "OUTBOX_HOST=127.0.0.1", "OUTBOX_PORT="+strconv.Itoa(o.database.Port), "OUTBOX_DATABASE=shop",
		"OUTBOX_PASSWORD="+o.password, "KAFKA_BROKERS="+o.Cluster.Addresses())
	o.connector(t, "outbox", "connector-"+o.dialect+".json", o.settings)
	o.settle(t)
}

// startWorker starts Kafka Connect with those environment variables, until the end of the test.
func (o *outbox) startWorker(t *testing.T, env ...string) {
	t.Helper()
	var err error
	o.worker, err = debezium.New(t.Context(), o.Dir, o.Cluster.Addresses(), o.Prefix, env...)
	require.NoError(t, err)
	t.Cleanup(func() {
		require.NoError(t, o.worker.Kill())
		if t.Failed() {
			harness.KeepLog(t, "connect", o.worker.LogFile())
		}
	})
	o.worker.FlushInterval = cmp.Or(o.flush, o.worker.FlushInterval)
	require.NoError(t, o.worker.Start(t.Context()))
}

// settle waits until the connector has sent an event and has kept its position: before
// that, one for MySQL begins at the end of the log whenever it starts.
func (o *outbox) settle(t *testing.T) {
	t.Helper()
	o.awaitEvents(t, "outbox")
	for _, do := range []string{"stop", "resume"} {
		_, err := o.worker.Do(t.Context(), http.MethodPut, "/connectors/outbox/"+do, nil)
		require.NoError(t, err)
		if do == "stop" {
			o.awaitStopped(t, "outbox")
		}
	}
	o.awaitConnector(t, "outbox")
}

// awaitEvents writes events of one delivery into a table until one arrives.
func (o *outbox) awaitEvents(t *testing.T, table string) {
	t.Helper()
	id := fmt.Sprintf("TEST-%s-%d", table, time.Now().UnixNano())
	harness.Eventually(t, "events of "+table+" arrive", func() (string, bool) {
		o.sql(t, o.move(id, "CREATED", table))
		log, err := o.Client.ReadAll(t.Context(), o.Events())
		for _, records := range log {
			if slices.ContainsFunc(records, func(r kafka.Record) bool { return string(r.Key) == id }) {
				return "", true
			}
		}
		return fmt.Sprint(err), false
	})
}

func (o *outbox) sql(t *testing.T, script string) string {
	t.Helper()
	out, err := o.database.Run(t.Context(), script)
	require.NoError(t, err)
	return out
}

// connector starts a connector of deploy/outbox with some other settings, and waits
// until it runs.
func (o *outbox) connector(t *testing.T, name, file string, settings map[string]string) {
	t.Helper()
	o.configure(t, name, file, settings)
	o.awaitConnector(t, name)
}

func (o *outbox) configure(t *testing.T, name, file string, settings map[string]string) {
	t.Helper()
	text, err := os.ReadFile("../../deploy/outbox/" + file)
	require.NoError(t, err)
	var config map[string]string
	require.NoError(t, json.Unmarshal(text, &config))
	if router := "transforms.outbox.route.topic.replacement"; config[router] == "delivery-events" {
		config[router] = o.Events()
	}
	maps.Copy(config, settings)
	body, err := json.Marshal(config)
	require.NoError(t, err)
	_, err = o.worker.Do(t.Context(), http.MethodPut, "/connectors/"+name+"/config", body)
	require.NoError(t, err)
}

func (o *outbox) awaitConnector(t *testing.T, name string) {
	t.Helper()
	harness.Eventually(t, "connector "+name+" reads the log", func() (string, bool) {
		state, running := o.worker.Running(t.Context(), name)
		if running && o.dialect == "postgres" {
			state = o.sql(t, "SELECT slot_name, active FROM pg_replication_slots")
			return state, strings.Contains(state, name+"|t")
		}
		return state, running
	})
}

// move is a transaction that gives a delivery a status, with its event in a table.
func (o *outbox) move(id, status, table string) string {
	if o.dialect == "mysql" {
		return fmt.Sprintf(`START TRANSACTION; SET @id = uuid();
INSERT INTO deliveries VALUES ('%[1]s', '%[2]s', utc_timestamp(6)) ON DUPLICATE KEY UPDATE status = '%[2]s', updated_at = utc_timestamp(6);
INSERT INTO %[3]s (id, aggregateid, type, payload) VALUES (@id, '%[1]s', '%[2]s', json_object('delivery_id', '%[1]s', 'status', '%[2]s',
  'occurred_at', date_format((SELECT updated_at FROM deliveries WHERE delivery_id = '%[1]s'), '%%Y-%%m-%%dT%%H:%%i:%%s.%%fZ')));
DELETE FROM %[3]s WHERE id = @id; COMMIT;
`, id, status, table)
	}
	return fmt.Sprintf(`BEGIN;
INSERT INTO deliveries VALUES ('%[1]s', '%[2]s', clock_timestamp()) ON CONFLICT (delivery_id) DO UPDATE SET status = '%[2]s', updated_at = clock_timestamp();
INSERT INTO %[3]s (aggregateid, type, payload) VALUES ('%[1]s', '%[2]s', jsonb_build_object('delivery_id', '%[1]s', 'status', '%[2]s', 'occurred_at',
  (SELECT updated_at FROM deliveries WHERE delivery_id = '%[1]s')));
COMMIT;
`, id, status, table)
}

// write moves n new deliveries, each one step further than the one before.
func (o *outbox) write(t *testing.T, name string, n int) {
	t.Helper()
	var script strings.Builder
	for i := range n {
		for _, status := range []string{"CREATED", "ASSIGNED", "PICKED_UP", "DELIVERED"}[:1+i%4] {
			script.WriteString(o.move(fmt.Sprintf("%s-%d", name, i), status, "outbox"))
		}
	}
	o.sql(t, script.String())
}

// requireCounted waits until r serves what the table of deliveries says.
func (o *outbox) requireCounted(t *testing.T, r *replica.Replica) {
	t.Helper()
	want := map[string]int64{}
	for line := range strings.Lines(o.sql(t, "SELECT status, count(*) FROM deliveries GROUP BY status;")) {
		fields := strings.FieldsFunc(line, func(c rune) bool { return c == '|' || c == '\t' || c == '\n' })
		n, err := strconv.ParseInt(fields[1], 10, 64)
		require.NoError(t, err)
		want[fields[0]] += n
	}
	harness.Eventually(t, fmt.Sprintf("the counts are %v", want), func() (string, bool) {
		counts, err := r.Counts(t.Context(), "")
		if err != nil {
			return err.Error(), false
		}
		got := harness.NonZero(counts.Counts)
		maps.Copy(got, harness.NonZero(counts.Closed))
		return fmt.Sprint(got), maps.Equal(want, got)
	})
}

// check runs `outbox check`.
func (o *outbox) check() replica.Result {
	return o.Run([]string{"outbox", "check"}, "--connect="+o.worker.URL)
}

func (o *outbox) committed(t *testing.T, r *replica.Replica) {
	o.write(t, "A", 40)
	o.sql(t, strings.ReplaceAll(o.move("ROLLED-BACK", "CREATED", "outbox"), "COMMIT;", "ROLLBACK;"))
	o.requireCounted(t, r)
	require.Equal(t, "0", o.sql(t, "SELECT count(*) FROM outbox;"))
	result := o.check()
	require.Zero(t, result.ExitCode, result.Stdout+result.Stderr)
	seen, _, _ := strings.Cut(result.Stdout, "survives a failover") // which only the database can confirm
	require.NotContains(t, seen, "not seen")
	require.Contains(t, result.Stdout, "none of ")
}

func (o *outbox) killed(t *testing.T, r *replica.Replica) {
	require.NoError(t, o.worker.Kill())
	o.write(t, "B", 40)
	o.worker.FlushInterval = time.Second // the merge of connectors waits for their offsets
	require.NoError(t, o.worker.Start(t.Context()))
	o.requireCounted(t, r)
	result := o.check()
	require.Zero(t, result.ExitCode, result.Stdout+result.Stderr)
	require.Contains(t, result.Stdout, " repeated, as after a restart")
}

// crashed kills the database while a client commits one transaction after another.
func (o *outbox) crashed(t *testing.T, r *replica.Replica) {
	var script strings.Builder
	for i := range 50_000 {
		script.WriteString(o.move(fmt.Sprint("CRASH-", i), "ASSIGNED", "outbox"))
	}
	ended := make(chan error, 1)
	go func() {
		_, err := o.database.Run(t.Context(), script.String())
		ended <- err
	}()
	harness.Eventually(t, "the client has committed something", func() (string, bool) {
		n := o.sql(t, "SELECT count(*) FROM deliveries WHERE delivery_id = 'CRASH-20';")
		return n, n == "1"
	})
	require.NoError(t, o.database.Close())
	require.Error(t, <-ended, "the client was still writing")
	require.NoError(t, o.database.Start(t.Context()))
	o.write(t, "AFTER", 8)
	o.requireCounted(t, r)
	o.awaitConnector(t, "outbox")
	result := o.check()
	require.Zero(t, result.ExitCode, result.Stdout+result.Stderr)
}

// oversized writes an event of 1.2 MB between two ordinary ones. It stops the connector as
// shipped, and vanishes with errors.tolerance=all.
func (o *outbox) oversized(t *testing.T) {
	large := strings.Replace(o.move("LARGE", "ASSIGNED", "outbox"), "'occurred_at'", "'photo', repeat('x', 1200000), 'occurred_at'", 1)
	o.sql(t, o.move("LARGE", "CREATED", "outbox")+large+o.move("LARGE", "PICKED_UP", "outbox"))
	harness.Eventually(t, "outbox check names the event that stops the task", func() (string, bool) {
		result := o.check()
		return result.Stdout + result.Stderr, result.ExitCode == 1 && strings.Contains(result.Stdout, "RecordTooLargeException")
	})

	o.connector(t, "outbox", "connector-"+o.dialect+".json", map[string]string{"errors.tolerance": "all"})
	harness.Eventually(t, "the events before and after the large one arrive", func() (string, bool) {
		statuses := slices.Compact(o.arrived(t, "LARGE", 2))
		return fmt.Sprint(statuses), slices.Equal(statuses, []string{"CREATED", "PICKED_UP"})
	})
	result := o.check()
	require.Equal(t, 1, result.ExitCode, result.Stdout+result.Stderr)
	require.Contains(t, result.Stdout, "outbox: RUNNING with one task")
	require.Contains(t, result.Stdout, "errors.tolerance=all of outbox drops an event")
	o.connector(t, "outbox", "connector-"+o.dialect+".json", nil)
}

// lost takes the log away that the connector has not read, as a failover or a
// purge does.
func (o *outbox) lost(t *testing.T, r *replica.Replica) {
	_, err := o.worker.Do(t.Context(), http.MethodPut, "/connectors/outbox/stop", nil)
	require.NoError(t, err)
	o.awaitStopped(t, "outbox")
	o.write(t, "C", 40)
	if o.dialect == "postgres" {
		o.sql(t, "SELECT pg_drop_replication_slot('outbox');")
	} else {
		o.sql(t, "FLUSH BINARY LOGS; PURGE BINARY LOGS BEFORE now() + INTERVAL 1 DAY;")
	}
	_, err = o.worker.Do(t.Context(), http.MethodPut, "/connectors/outbox/resume", nil)
	require.NoError(t, err)
	harness.Eventually(t, "outbox check names the failed task", func() (string, bool) {
		result := o.check()
		return result.Stdout + result.Stderr, result.ExitCode == 1 && strings.Contains(result.Stdout, "is FAILED")
	})
	o.follow(t, "reset", "")
	o.awaitConnector(t, "outbox")
	o.awaitEvents(t, "outbox")
	o.follow(t, "repair-"+o.dialect, "")
	o.requireCounted(t, r)
	o.write(t, "D", 4)
	o.requireCounted(t, r)
}

func (o *outbox) awaitStopped(t *testing.T, connector string) {
	t.Helper()
	harness.Eventually(t, "the connector has no task", func() (string, bool) {
		response, err := o.worker.Do(t.Context(), http.MethodGet, "/connectors/"+connector+"/status", nil)
		return string(response), err == nil && strings.Contains(string(response), `"tasks":[]`)
	})
}

// merged has two connectors with a table each, of which one is paused while a key moves to the other's table.
func (o *outbox) merged(t *testing.T) {
	tables, like := "shop.outbox,shop.outbox2", "CREATE TABLE outbox2 LIKE outbox; GRANT SELECT ON outbox2 TO outbox_reader;"
	second := map[string]string{"topic.prefix": "outbox2", "table.include.list": "shop.outbox2", "database.server.id": "5403", "schema.history.internal.kafka.topic": o.Prefix + "history2"}
	if o.dialect == "postgres" {
		tables = "public.outbox,public.outbox2"
		like = `CREATE TABLE outbox2 (LIKE outbox INCLUDING ALL); GRANT SELECT ON outbox2 TO outbox_reader;
CREATE PUBLICATION outbox2 FOR TABLE outbox2 WITH (publish = 'insert');
CREATE PUBLICATION billing; SELECT pg_create_logical_replication_slot('billing', 'pgoutput');`
		second = map[string]string{"topic.prefix": "outbox2", "table.include.list": "public.outbox2", "slot.name": "outbox2", "publication.name": "outbox2"}
	}
	o.sql(t, like)
	o.connector(t, "outbox2", "connector-"+o.dialect+".json", second)
	o.awaitEvents(t, "outbox2")
	_, err := o.worker.Do(t.Context(), http.MethodPut, "/connectors/outbox/stop", nil)
	require.NoError(t, err)
	o.awaitStopped(t, "outbox")
	o.sql(t, o.move("MOVED", "CREATED", "outbox")+o.move("MOVED", "ASSIGNED", "outbox2"))
	require.Equal(t, []string{"ASSIGNED"}, o.arrived(t, "MOVED", 1))
	_, err = o.worker.Do(t.Context(), http.MethodPut, "/connectors/outbox/resume", nil)
	require.NoError(t, err)
	require.Equal(t, []string{"ASSIGNED", "CREATED"}, o.arrived(t, "MOVED", 2))
	result := o.check()
	require.Equal(t, 1, result.ExitCode, result.Stdout+result.Stderr)
	require.Contains(t, result.Stdout, `"MOVED" is written by outbox2 and by outbox`)
	require.Contains(t, result.Stdout, `an event of "MOVED" at offset`)

	require.NoError(t, os.CopyFS(filepath.Join(o.Dir, "examples", "outbox"), os.DirFS("../../examples/outbox")))
	o.follow(t, "merge", tables)
	left, err := o.worker.Do(t.Context(), http.MethodGet, "/connectors", nil)
	require.NoError(t, err)
	require.Equal(t, 1, strings.Count(string(left), `"outbox`), string(left))
	if o.dialect == "postgres" { // what belongs to others stays as it was
		require.Equal(t, "1|1", o.sql(t, "SELECT count(*) FILTER (WHERE slot_name = 'billing'), count(*) FILTER (WHERE slot_name LIKE 'outbox%') FROM pg_replication_slots"))
		require.Equal(t, "0", o.sql(t, "SELECT count(*) FROM pg_publication_tables WHERE pubname = 'billing'"))
	}
	o.sql(t, o.move("ORDERED", "CREATED", "outbox")+o.move("ORDERED", "ASSIGNED", "outbox2")+o.move("ORDERED", "PICKED_UP", "outbox")+o.move("ORDERED", "DELIVERED", "outbox2"))
	require.Equal(t, []string{"CREATED", "ASSIGNED", "PICKED_UP", "DELIVERED"}, o.arrived(t, "ORDERED", 4))
}

// arrived waits for n events of a delivery and returns their statuses in order of
// arrival.
func (o *outbox) arrived(t *testing.T, id string, n int) (statuses []string) {
	t.Helper()
	harness.Eventually(t, fmt.Sprintf("%d events of %s arrive", n, id), func() (string, bool) {
		log, err := o.Client.ReadAll(t.Context(), o.Events())
		if err != nil {
			return err.Error(), false
		}
		statuses = nil
		for _, records := range log {
			for _, r := range records {
				if string(r.Key) == id {
					statuses = append(statuses, strings.Trim(harness.Header(r, "eventType"), `"`))
				}
			}
		}
		return fmt.Sprint(statuses), len(statuses) >= n
	})
	return statuses
}

// follow runs the examples of one name in docs/reference/outbox.md as one script.
func (o *outbox) follow(t *testing.T, name, tables string) {
	t.Helper()
	blocks, err := guide.Examples("../../docs/reference/outbox.md", name)
	require.NoError(t, err)
	script := strings.Join(blocks, "")
	result := o.shell(t, script, "CONNECTORS=outbox outbox2", "TABLES="+tables, "DIALECT="+o.dialect)
	require.Zero(t, result.ExitCode, "%s\n%s%s", script, result.Stdout, result.Stderr)
}

// shell runs a script with the variables that the manual assumes.
func (o *outbox) shell(t *testing.T, script string, env ...string) replica.Result {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	name := fmt.Sprintf("postgresql://postgres@127.0.0.1:%d/shop", o.database.Port)
	if o.dialect == "mysql" {
		name = "shop"
		script = fmt.Sprintf("mysql() { command mysql --no-defaults --protocol=tcp --host=127.0.0.1 --port=%d --user=root \"$@\"; }\n", o.database.Port) + script
	}
	cmd := exec.CommandContext(ctx, "bash", "-c", "set -euo pipefail\n"+script)
	cmd.Dir = o.Dir
	cmd.Env = append(append(os.Environ(), env...), "DATABASE="+name,
		"PATH="+filepath.Dir(string(harness.Binary))+":"+os.Getenv("PATH"), "DELIVERYSTAT_KAFKA_BROKERS="+o.Cluster.Addresses(), "DELIVERYSTAT_TOPIC_PREFIX="+o.Prefix)
	if o.worker != nil {
		cmd.Env = append(cmd.Env, "CONNECT="+o.worker.URL)
	}
	var stdout, stderr strings.Builder
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Run(); !errors.As(err, new(*exec.ExitError)) {
		require.NoError(t, err)
	}
	return replica.Result{Stdout: stdout.String(), Stderr: stderr.String(), ExitCode: cmd.ProcessState.ExitCode()}
}
