//go:build e2e

package databases_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/database"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
)

// deletesSchema logs whole rows. The key of deliveries is the delivery ID. In lines, a parcel shares that ID with its fee.
const deletesSchema = `DROP TABLE deliveries;
ALTER DATABASE shop SET timezone = 'Asia/Seoul';
SET timezone = 'Asia/Seoul';
CREATE ROLE reader LOGIN SUPERUSER PASSWORD 'secret';
CREATE TABLE deliveries (delivery_id text PRIMARY KEY, kind text NOT NULL DEFAULT 'letter', status text NOT NULL DEFAULT 'CREATED',
  updated_at timestamp NOT NULL DEFAULT now(), promised_by timestamp NOT NULL DEFAULT now() + interval '5 hours', deleted_at timestamp);
CREATE TABLE lines (LIKE deliveries INCLUDING DEFAULTS, line int DEFAULT 1, PRIMARY KEY (delivery_id, line));
ALTER TABLE deliveries REPLICA IDENTITY FULL;
ALTER TABLE lines REPLICA IDENTITY FULL;
CREATE TABLE deleted (LIKE deliveries);
CREATE PROCEDURE purge(pattern text) LANGUAGE sql AS $$
  WITH gone AS (DELETE FROM deliveries WHERE delivery_id ~ pattern RETURNING *) INSERT INTO deleted TABLE gone $$;
INSERT INTO deliveries (delivery_id, kind) SELECT name || n, 'parcel'
  FROM unnest('{kept-,gone-,again-,soft-,done-}'::text[]) name, generate_series(1, 8) n;`

const (
	deletesMarks = "\nINSERT INTO deliveries (delivery_id) VALUES ('%[1]s'); INSERT INTO lines (delivery_id) VALUES ('%[1]s');"

	// A closed row counts as it did before its delete, whether that is soft or not.
	undeletedRows = `SELECT * FROM deliveries WHERE deleted_at IS NULL OR status = 'DELIVERED' UNION ALL SELECT * FROM deleted WHERE status = 'DELIVERED'`
)

// TestAChangeStreamFollowsOneRuleForDeletes compares the counts with PostgreSQL after each kind of delete that Debezium sends.
func TestAChangeStreamFollowsOneRuleForDeletes(t *testing.T) {
	t.Parallel()
	s := &shopDatabase{outbox: newOutbox(t, "postgres", database.PostgreSQL), tables: map[string][]string{}, marks: deletesMarks}
	s.sql(t, deletesSchema)
	s.startWorker(t)
	s.publish(t, "envelope", nil, "deliveries", "lines")
	s.publish(t, "flattened", flattening(nil), "deliveries") // whose deletes are only tombstones
	const soft = "removed: {deleted_at: [$set]}"
	readers := []*tableReader{
		s.readerWith(t, "whole-rows", "envelope", []string{soft}, undeletedRows, "deliveries"),
		s.readerWith(t, "tombstones", "flattened", []string{soft}, undeletedRows, "deliveries"),
	}
	unset := s.readerWith(t, "deleted-not-set", "envelope", []string{soft, "deleted:"}, "TABLE deliveries UNION ALL TABLE deleted", "deliveries")
	step := func(name, script string, more ...*tableReader) {
		s.change(t, script)
		for _, r := range append(more, readers...) {
			t.Run(name+"/"+r.name, r.requireEqual)
		}
	}

	// The export of reconcile proves the absence of a closed row only if it has an older one.
	step("closings", `UPDATE deliveries SET status = 'DELIVERED', updated_at = now() WHERE delivery_id = 'done-8';
UPDATE deliveries SET status = 'DELIVERED', updated_at = now() WHERE delivery_id ~ 'done-[1-7]';`, unset)
	step("a cleanup", "CALL purge('done-[1-3]');", unset)
	step("deletes of live rows", "CALL purge('gone-');")
	t.Run("rows of another kind with the same delivery IDs", s.deleteOtherLines)
	t.Run("without deleted, a warning names the setting, and its repair works", func(t *testing.T) {
		unset.requireIgnoredDeletes(t, 8)
		unset.rows = undeletedRows
		unset.rereadWith(t, soft)
		readers = append(readers, unset)
	})
	s.whileStopped(t, `DELETE FROM deliveries WHERE delivery_id ~ 'again-';
INSERT INTO deliveries (delivery_id, kind, status, promised_by) SELECT 'again-' || n, 'parcel', 'ASSIGNED', now() + interval '3 seconds' FROM generate_series(1, 8) n;`)
	step("a delete and an insert in a backlog", "")
	step("soft deletes", "UPDATE deliveries SET deleted_at = now(), updated_at = now() WHERE delivery_id ~ 'soft-|done-[45]';")
	step("an update of soft-deleted rows", "UPDATE deliveries SET status = 'ASSIGNED', updated_at = now() WHERE delivery_id ~ 'soft-[1-3]';")
	step("a restore", "UPDATE deliveries SET deleted_at = NULL, updated_at = now() WHERE delivery_id ~ 'soft-[3-5]';")
	for _, r := range readers {
		t.Run("reconcile keeps what a cleanup has deleted/"+r.name, r.requireCleanupKept)
	}
}

// deleteOtherLines has a profile without a time column, so only the key and the kind tell a fee from its parcel.
func (s *shopDatabase) deleteOtherLines(t *testing.T) {
	r := s.readerWith(t, "lines", "envelope", []string{"occurred_at: $commit"}, "TABLE lines", "lines")
	s.change(t, `INSERT INTO lines (delivery_id, line, kind) SELECT 'D-' || n, 1, 'parcel' FROM generate_series(1, 20) n;
INSERT INTO lines (delivery_id, line, kind) SELECT 'D-' || n, 2, 'fee' FROM generate_series(1, 12) n;
DELETE FROM lines WHERE kind = 'fee';`)
	r.requireEqual(t)
	s.change(t, "DELETE FROM lines WHERE delivery_id IN ('D-1', 'D-20');")
	r.requireEqual(t)
}

// requireIgnoredDeletes waits for the warning about n deleted rows whose deliveries are still live.
func (r *tableReader) requireIgnoredDeletes(t *testing.T, n int64) {
	t.Helper()
	r.awaitWarnings(t, fmt.Sprint("a warning counts ", n, " ignored deletes"), func(all []replica.Warning) bool { return len(all) > 0 && all[0].Count == n })
	require.Contains(t, r.requireWarning(t, "delete_ignored"), "deleted: remove")
	r.requireCounts(t)
}

// rereadWith restarts the replica with other settings of its profile, and requires that reread then gives the counts of the database.
func (r *tableReader) rereadWith(t *testing.T, settings ...string) {
	t.Helper()
	code, err := r.replica.Stop()
	require.NoError(t, err)
	require.Zero(t, code)
	r.writeProfile(t, settings...)
	require.NoError(t, r.replica.Start())
	r.settled(t)
	r.in(t).MustRun([]string{"reread"})
	harness.AwaitWarningTypes(t, r.replica)
	r.requireEqual(t)
}

// requireCleanupKept requires that the table's current rows remove no delivery, although they lack closed ones that are counted.
func (r *tableReader) requireCleanupKept(t *testing.T) {
	d := r.in(t)
	rows := r.shop.sql(t, `COPY (SELECT delivery_id, status, updated_at, promised_by FROM deliveries WHERE kind = 'parcel' AND deleted_at IS NULL)
TO STDOUT WITH (FORMAT csv, HEADER);`)
	require.Equal(t, 3, strings.Count(rows, "DELIVERED"), rows)
	export := d.WriteFile("export.csv", rows+"\n")
	d.MustRun([]string{"reconcile", export, "--as-of=now", "--in-flight=1s"})
	d.MustRun([]string{"reconcile", export, "--as-of=now", "--in-flight=1s", "--apply", "--remove-missing", "--allow-mass-close"})
	r.requireEqual(t)
	d.MustRun([]string{"verify", "--from=events"})
}
