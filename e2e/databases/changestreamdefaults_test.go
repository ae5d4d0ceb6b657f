//go:build e2e

package databases_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/database"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
	"deliverystat/e2e/scenario"
)

// shopSchema has local times of Seoul, and the default replica identity. A delete then has only the key, and Debezium
// fills the other columns with their defaults: a live status, a kind that the profile excludes, and 1970.
const shopSchema = `DROP TABLE deliveries;
ALTER DATABASE shop SET timezone = 'Asia/Seoul';
SET timezone = 'Asia/Seoul';
CREATE ROLE reader LOGIN SUPERUSER PASSWORD 'secret';
CREATE TABLE deliveries (delivery_id text, depot text DEFAULT 'east', kind text NOT NULL DEFAULT 'letter', status text NOT NULL DEFAULT 'CREATED',
  updated_at timestamp NOT NULL DEFAULT now(), promised_by timestamp NOT NULL DEFAULT now() + interval '5 hours',
  PRIMARY KEY (delivery_id, depot)) PARTITION BY LIST (depot);
CREATE TABLE east PARTITION OF deliveries FOR VALUES IN ('east');
CREATE TABLE west PARTITION OF deliveries FOR VALUES IN ('west');
CREATE TABLE truncated (LIKE deliveries INCLUDING ALL);
CREATE TABLE numbered (id serial PRIMARY KEY, LIKE deliveries INCLUDING DEFAULTS);
ALTER TABLE numbered ALTER delivery_id TYPE bigint USING 0;
CREATE TABLE deleted (LIKE deliveries);

-- Of each four rows, one is a letter. Every other promise has passed, by less than the zone's offset.
CREATE FUNCTION batch(name text, status text, age interval) RETURNS SETOF deliveries LANGUAGE sql AS $$
  SELECT name || n, 'east', CASE n % 4 WHEN 0 THEN 'letter' ELSE 'parcel' END, status, localtimestamp - age,
    localtimestamp + (n % 2 * 10 - 5) * interval '1 hour' FROM generate_series(1, 8) n $$;
CREATE PROCEDURE purge(pattern text) LANGUAGE sql AS $$
  WITH gone AS (DELETE FROM deliveries WHERE delivery_id ~ pattern RETURNING *) INSERT INTO deleted TABLE gone $$;

INSERT INTO deliveries SELECT * FROM batch('old-', 'PICKED_UP', '3 hours') UNION ALL SELECT * FROM batch('done-', 'DELIVERED', '3 hours');
INSERT INTO deliveries (delivery_id, depot, kind) VALUES ('western', 'west', 'parcel');
INSERT INTO truncated SELECT * FROM batch('old-', 'PICKED_UP', '3 hours');
INSERT INTO numbered (delivery_id, kind, status, updated_at, promised_by)
  SELECT delivery_id::bigint, kind, status, updated_at, promised_by FROM batch('700', 'PICKED_UP', '3 hours');`

// shopMarks is [shopDatabase.marks] for shopSchema.
const shopMarks = `
INSERT INTO deliveries (delivery_id, depot) VALUES ('%[1]s in the east', 'east'), ('%[1]s in the west', 'west');
INSERT INTO truncated (delivery_id) VALUES ('%[1]s');
INSERT INTO numbered (delivery_id, depot) VALUES (%[2]d, '%[1]s');`

// shopCounts selects what /v1/counts must say about the parcels among some rows.
const shopCounts = `WITH d AS (SELECT *, status IN ('DELIVERED', 'CANCELLED') AS closed FROM (%s) r WHERE kind = 'parcel'),
s AS (SELECT status, closed, count(*) AS n FROM d GROUP BY 1, 2)
SELECT json_build_object(
  'counts', (SELECT json_object_agg(status, n) FROM s WHERE NOT closed),
  'closed', (SELECT json_object_agg(status, n) FROM s WHERE closed),
  'promises', json_build_object(
    'with_promise', count(*) FILTER (WHERE NOT closed),
    'overdue', count(*) FILTER (WHERE NOT closed AND promised_by < localtimestamp),
    'arrived', count(*) FILTER (WHERE status = 'DELIVERED'),
    'on_time', count(*) FILTER (WHERE status = 'DELIVERED' AND updated_at <= promised_by),
    'late', count(*) FILTER (WHERE status = 'DELIVERED' AND updated_at > promised_by))) FROM d;`

// countedRows has the rows that count under each value of deleted. A closed row counts as it did before its delete.
var countedRows = map[string]string{
	"remove": `TABLE deliveries UNION ALL SELECT * FROM deleted WHERE status = 'DELIVERED'`,
	"CANCELLED": `TABLE deliveries UNION ALL
SELECT delivery_id, depot, kind, CASE status WHEN 'DELIVERED' THEN status ELSE 'CANCELLED' END, updated_at, promised_by FROM deleted`,
}

// TestAChangeStreamWithDefaultSettingsCountsLikeItsTable runs PostgreSQL and Debezium as they are installed. Each
// partition of the table then has its own topic, so the two halves of a move arrive in any order.
func TestAChangeStreamWithDefaultSettingsCountsLikeItsTable(t *testing.T) {
	t.Parallel()
	s := &shopDatabase{outbox: newOutbox(t, "postgres", database.PostgreSQL), tables: map[string][]string{}, marks: shopMarks, undecided: true}
	s.sql(t, shopSchema)
	s.startWorker(t)
	s.publish(t, "envelope", nil, "east", "west", "numbered")
	s.publish(t, "rewritten", flattening(settingsIn(t, manualOnFlattening(t))), "east", "west")
	s.publish(t, "flattened", flattening(nil), "east", "west")
	rewrite := map[string]string{"delete.tombstone.handling.mode": "rewrite"}
	s.publish(t, "untimed", flattening(rewrite), "east", "west")
	s.publish(t, "truncating", map[string]string{"skipped.operations": "none"}, "truncated")
	var readers []*tableReader
	for _, connector := range []string{"envelope", "rewritten"} {
		for deleted, rows := range countedRows {
			readers = append(readers, s.reader(t, connector, deleted, rows, "east", "west"))
		}
	}
	// By default, ExtractNewRecordState drops deletes, so that reader is right only until the first one.
	flattened := s.reader(t, "flattened", "remove", countedRows["remove"], "east", "west")
	// Without a commit time, nothing orders a delete that has only the key, and the insert that completes a move.
	untimed := s.reader(t, "untimed", "remove", countedRows["remove"], "east", "west")
	step := func(name, script string, more ...*tableReader) {
		s.change(t, script)
		for _, r := range slices.Concat(readers, more) {
			t.Run(name+"/"+r.name, r.requireEqual)
		}
	}

	step("a snapshot", "", flattened, untimed)
	step("inserts and updates", `INSERT INTO deliveries SELECT * FROM batch('new-', 'CREATED', '0') UNION ALL SELECT * FROM batch('moved-', 'CREATED', '0')
  UNION ALL SELECT * FROM batch('twice-', 'CREATED', '0') UNION ALL SELECT * FROM batch('synced-', 'DELIVERING', '3 hours');
UPDATE deliveries SET status = 'ASSIGNED', updated_at = now() WHERE delivery_id ~ 'new-';
UPDATE deliveries SET status = 'DELIVERED', updated_at = now() WHERE delivery_id ~ '(new|old)-[1-4]';
UPDATE deliveries SET status = 'DELIVERED', updated_at = now() - interval '2 hours' WHERE delivery_id ~ 'synced-[1-4]';`, flattened, untimed)
	s.whileStopped(t, `INSERT INTO deliveries (delivery_id, kind, promised_by) SELECT 'just-' || n, 'parcel', now() + interval '10 seconds' FROM generate_series(1, 4) n;
UPDATE deliveries SET status = 'DELIVERED', updated_at = now() WHERE delivery_id ~ 'just-[1-3]';`)
	step("a backlog", "", flattened, untimed)
	step("deletes of live rows", "CALL purge('(new|old)-[568]');")
	// A reader whose connector and counts were corrected as its warning says takes part in all further steps.
	correct := func(t *testing.T, r *tableReader, connector, reason string, options map[string]string) {
		detail := r.requireWarning(t, reason)
		maps.Copy(options, settingsIn(t, detail))
		s.reconfigure(t, connector, flattening(options))
		r.repair(t, detail)
		r.requireEqual(t)
		readers = append(readers, r)
	}
	t.Run("dropped deletes are reported, and the printed settings and repair work", func(t *testing.T) {
		correct(t, flattened, "flattened", "delete_as_tombstone", map[string]string{})
	})
	step("moves", `UPDATE deliveries SET depot = 'west' WHERE delivery_id ~ 'moved-[1-4]|done-[12]';
UPDATE deliveries SET depot = 'east', status = 'PICKED_UP', updated_at = now() WHERE delivery_id ~ 'moved-[12]';`)
	t.Run("moves without a commit time are reported, and the printed setting and repair work", func(t *testing.T) {
		correct(t, untimed, "untimed", "delete_without_time", rewrite)
	})
	step("moves that close", `UPDATE deliveries SET depot = 'west', status = 'DELIVERED', updated_at = now() WHERE delivery_id ~ 'moved-[5-8]';
UPDATE deliveries SET depot = 'west', status = 'DELIVERED', updated_at = now() - interval '2 hours' WHERE delivery_id ~ 'synced-[5-8]';`)
	step("a delete, an insert and a delete in one transaction", `BEGIN; DELETE FROM deliveries WHERE delivery_id ~ 'twice-';
INSERT INTO deliveries SELECT * FROM batch('twice-', 'ASSIGNED', '0'); CALL purge('twice-'); COMMIT;`)
	step("a cleanup", "CALL purge('done-|new-[12]|synced-[1256]|moved-[56]');")
	s.whileStopped(t, `INSERT INTO deliveries (delivery_id, kind, promised_by) SELECT 'brief-' || n, 'parcel', now() + interval '10 seconds' FROM generate_series(1, 4) n;
UPDATE deliveries SET depot = 'west', status = 'DELIVERED', updated_at = now() WHERE delivery_id ~ 'brief-[12]'; CALL purge('brief-[13]');`)
	step("a backlog with moves, deletes and a cleanup", "")
	for _, r := range readers {
		t.Run("verify/"+r.name, func(t *testing.T) { r.in(t).MustRun([]string{"verify", "--from=events"}) })
	}
	t.Run("deletes that the filter cannot judge are reported", func(t *testing.T) {
		readers[0].awaitWarnings(t, "a warning has the reason delete_undecided", func(all []replica.Warning) bool { return slices.ContainsFunc(all, isUndecided) })
	})

	t.Run("a delivery ID outside the key is reported, and the printed setting and repair work", s.deleteWithoutID)
	t.Run("a truncation is reported, and the printed repair works", s.truncate)
}

func (s *shopDatabase) deleteWithoutID(t *testing.T) {
	r := s.reader(t, "envelope", "remove", "TABLE numbered", "numbered")
	s.change(t, "DELETE FROM numbered WHERE delivery_id IN (7001, 7002);")
	r.rejected = 2
	detail := r.requireWarning(t, "delete_without_id")
	setting := regexp.MustCompile(`PostgreSQL: ([A-Z ]+)`).FindStringSubmatch(detail)
	require.NotNil(t, setting, detail)
	s.sql(t, "ALTER TABLE numbered "+setting[1]+";")
	r.repair(t, detail)
	r.requireEqual(t)
	s.change(t, "DELETE FROM numbered WHERE delivery_id IN (7003, 7004);")
	r.requireEqual(t)
}

func (s *shopDatabase) truncate(t *testing.T) {
	r := s.reader(t, "truncating", "remove", "TABLE truncated", "truncated")
	r.requireEqual(t)
	s.change(t, "TRUNCATE truncated; INSERT INTO truncated SELECT * FROM batch('new-', 'CREATED', '0') LIMIT 3;")
	r.repair(t, r.requireWarning(t, "table_truncated"))
	r.requireEqual(t)
}

// flattening returns the settings of a connector with ExtractNewRecordState, which has those options.
func flattening(options map[string]string) map[string]string {
	settings := map[string]string{"transforms": "unwrap", "transforms.unwrap.type": "io.debezium.transforms.ExtractNewRecordState"}
	for name, value := range options {
		settings["transforms.unwrap."+name] = value
	}
	return settings
}

// manualOnFlattening returns the manual's first paragraph on ExtractNewRecordState.
func manualOnFlattening(t *testing.T) string {
	t.Helper()
	page, err := os.ReadFile("../../docs/reference/change-streams.md")
	require.NoError(t, err)
	return regexp.MustCompile(`ExtractNewRecordState(.+\n)+`).FindString(string(page))
}

// settingsIn returns the options of ExtractNewRecordState that a text prescribes.
func settingsIn(t *testing.T, text string) map[string]string {
	t.Helper()
	options := map[string]string{}
	for _, m := range regexp.MustCompile(`((?:add|delete)\.[a-z.]+)=([\w.,]*\w)`).FindAllStringSubmatch(text, -1) {
		options[m[1]] = m[2]
	}
	require.NotEmpty(t, options, text)
	return options
}

// shopDatabase is one PostgreSQL and one Kafka Connect with several connectors.
type shopDatabase struct {
	*outbox
	tables  map[string][]string // by connector
	marks   string              // inserts a letter into each table; its arguments are a text for that row and the number of the change
	changes int
	// undecided means that deleted rows lack the column of the filter, and that their key is more than the delivery ID.
	// The warning about that comes a minute later, during any step.
	undecided bool
}

func (s *shopDatabase) topicOf(connector, table string) string {
	return s.Topic(connector + ".public." + table)
}

// publish creates the topics of some tables, and their connector.
func (s *shopDatabase) publish(t *testing.T, connector string, settings map[string]string, tables ...string) {
	t.Helper()
	s.tables[connector] = tables
	for _, table := range tables {
		require.NoError(t, s.Client.CreateTopics(t.Context(), kafka.Topic{Name: s.topicOf(connector, table), Partitions: 1}))
	}
	s.startConnector(t, connector, settings)
}

func (s *shopDatabase) startConnector(t *testing.T, connector string, settings map[string]string) {
	t.Helper()
	all := map[string]string{"table.include.list": "public." + strings.Join(s.tables[connector], ",public.")}
	maps.Copy(all, settings)
	s.publishTables(t, connector, all)
	s.tell(t, connector, "resume")
	s.awaitConnector(t, connector)
}

// reconfigure stops a connector first, so that no later change is sent with its former settings.
func (s *shopDatabase) reconfigure(t *testing.T, connector string, settings map[string]string) {
	t.Helper()
	s.tell(t, connector, "stop")
	s.awaitStopped(t, connector)
	s.startConnector(t, connector, settings)
}

func (s *shopDatabase) tell(t *testing.T, connector, action string) {
	t.Helper()
	_, err := s.worker.Do(t.Context(), http.MethodPut, "/connectors/"+connector+"/"+action, nil)
	require.NoError(t, err)
}

// whileStopped runs a script, and lets the connectors read its changes only after the promises that it makes for the
// next seconds have passed. They are stopped, because a paused connector still reads the log into its queue.
func (s *shopDatabase) whileStopped(t *testing.T, script string) {
	t.Helper()
	for connector := range s.tables {
		s.tell(t, connector, "stop")
		s.awaitStopped(t, connector)
	}
	s.sql(t, script+`SELECT pg_sleep_until(max(promised_by)) FROM deliveries WHERE promised_by < localtimestamp + interval '1 minute';`)
	for connector := range s.tables {
		s.tell(t, connector, "resume")
	}
}

// change runs a script, and waits until its changes are in all topics. A letter in each table marks their end.
func (s *shopDatabase) change(t *testing.T, script string) {
	t.Helper()
	s.changes++
	mark := fmt.Sprint("end of change ", s.changes)
	s.sql(t, script+fmt.Sprintf(s.marks, mark, s.changes))
	for connector, tables := range s.tables {
		for _, table := range tables {
			harness.Eventually(t, "connector "+connector+" has sent the changes of "+table, func() (string, bool) {
				log, err := s.Client.ReadAll(t.Context(), s.topicOf(connector, table))
				require.NoError(t, err)
				state, _ := s.worker.Running(t.Context(), connector)
				return state, slices.ContainsFunc(log[0], func(r kafka.Record) bool { return bytes.Contains(r.Value, []byte(mark)) })
			})
		}
	}
}

// tableReader is a deployment that reads the topics of one connector.
type tableReader struct {
	*harness.Deployment
	name    string
	shop    *shopDatabase
	rows    string // a query for those that it must count
	sources map[string]int32
	replica *replica.Replica

	rejected int64 // deletes that name no delivery
}

// reader starts a deployment with the manual's profile, extended by a zone, a promise and a filter.
func (s *shopDatabase) reader(t *testing.T, connector, deleted, rows string, tables ...string) *tableReader {
	t.Helper()
	return s.readerWith(t, connector+"-"+deleted, connector, []string{"deleted: " + deleted}, rows, tables...)
}

// readerWith is reader with other settings of the profile, as for TableProfile.
func (s *shopDatabase) readerWith(t *testing.T, name, connector string, settings []string, rows string, tables ...string) *tableReader {
	t.Helper()
	r := &tableReader{Deployment: harness.NewDeployment(t), name: name, shop: s, rows: rows, sources: map[string]int32{}}
	for _, table := range tables {
		r.sources[s.topicOf(connector, table)] = 1
	}
	file := r.writeProfile(t, settings...)
	r.Flags = []string{"--profile=" + file, "--sources=" + strings.Join(slices.Sorted(maps.Keys(r.sources)), ",")}
	r.CreateTopics("--partitions=2")
	r.replica = r.Serve(name)
	return r
}

func (r *tableReader) writeProfile(t *testing.T, settings ...string) (file string) {
	t.Helper()
	return r.in(t).WriteFile("table.yaml", scenario.TableProfile(t, append([]string{"store_id:", "zone: Asia/Seoul", "only: {kind: [parcel]}"}, settings...)...))
}

// in returns the deployment for a subtest, so that one failure does not hide the results of the other readers.
func (r *tableReader) in(t *testing.T) *harness.Deployment {
	d := *r.Deployment
	d.T = t
	return &d
}

func (r *tableReader) settled(t *testing.T) replica.Counts {
	t.Helper()
	harness.AwaitReady(t, r.replica)
	r.in(t).AwaitSources(r.sources)
	return r.in(t).CountsAtEnd(r.replica)
}

// requireEqual requires the counts of the database, without a warning or an unexpected dead letter.
func (r *tableReader) requireEqual(t *testing.T) {
	require.Empty(t, r.unexpected(r.requireCounts(t).Warnings))
	require.Equal(t, r.rejected, harness.Sum(r.in(t).DeadLetters()))
}

// unexpected returns the warnings other than that of [shopDatabase.undecided].
func (r *tableReader) unexpected(warnings []replica.Warning) []replica.Warning {
	return slices.DeleteFunc(warnings, func(w replica.Warning) bool { return r.shop.undecided && isUndecided(w) })
}

func isUndecided(w replica.Warning) bool { return w.Reason == "delete_undecided" }

// awaitWarnings waits until the warnings satisfy a condition, and returns them.
func (r *tableReader) awaitWarnings(t *testing.T, what string, holds func([]replica.Warning) bool) (warnings []replica.Warning) {
	t.Helper()
	harness.Eventually(t, what, func() (string, bool) {
		counts, err := r.replica.Counts(t.Context(), "")
		warnings = counts.Warnings
		return fmt.Sprintf("%+v %v", warnings, err), err == nil && holds(slices.Clone(warnings))
	})
	return warnings
}

// requireCounts requires the counts of the database, and returns the response.
func (r *tableReader) requireCounts(t *testing.T) replica.Counts {
	t.Helper()
	counts := r.settled(t)
	read := func(body []byte) (numbers struct{ Counts, Closed, Promises map[string]int64 }) {
		require.NoError(t, json.Unmarshal(body, &numbers), "%s", body)
		delete(numbers.Promises, "at_risk") // which depends on the moment
		numbers.Counts, numbers.Closed, numbers.Promises = harness.NonZero(numbers.Counts), harness.NonZero(numbers.Closed), harness.NonZero(numbers.Promises)
		return numbers
	}
	want := read([]byte(r.shop.sql(t, fmt.Sprintf(shopCounts, r.rows))))
	require.NotEmpty(t, want.Counts)
	require.Equal(t, want, read(harness.AwaitResponse(t, r.replica, "counts?promises=true")), "with the warnings %+v", counts.Warnings)
	return counts
}

// requireWarning waits for warnings of lost events for only that reason, and returns the text of the first. Each
// source has its own.
func (r *tableReader) requireWarning(t *testing.T, reason string) string {
	t.Helper()
	r.settled(t)
	warnings := r.unexpected(r.awaitWarnings(t, "a warning has the reason "+reason, func(all []replica.Warning) bool { return len(r.unexpected(all)) > 0 }))
	for _, w := range warnings {
		require.Equal(t, []string{"events_lost", reason}, []string{w.Type, w.Reason}, w.Detail)
	}
	return warnings[0].Detail
}

// repair runs the commands of a warning as printed, with a current export, and waits for the end of the warning.
func (r *tableReader) repair(t *testing.T, detail string) {
	t.Helper()
	printed := regexp.MustCompile(`deliverystat (reconcile FILE(?: --[\w=-]+)+) .*deliverystat (warnings acknowledge \w+)`).FindStringSubmatch(detail)
	require.NotNil(t, printed, detail)
	export := filepath.Join(r.Dir, "export.csv")
	d := r.in(t)
	// Unlike a person, the test may export within --in-flight of a delete.
	harness.Eventually(t, "reconcile leaves nothing to its next run", func() (string, bool) {
		placeholders := strings.NewReplacer("FILE", export, "START", time.Now().Format(time.RFC3339Nano))
		rows := r.shop.sql(t, "COPY (SELECT delivery_id, status, updated_at, promised_by FROM ("+r.rows+") r WHERE kind = 'parcel') TO STDOUT WITH (FORMAT csv, HEADER);")
		require.NoError(t, os.WriteFile(export, []byte(rows+"\n"), 0o600))
		result := d.FollowRepair(strings.Fields(placeholders.Replace(printed[1])))
		return result.Stdout, !strings.Contains(result.Stdout, "left to the next run")
	})
	d.MustRun(strings.Fields(printed[2]))
	r.awaitWarnings(t, "the warning has ended", func(all []replica.Warning) bool { return len(r.unexpected(all)) == 0 })
}
