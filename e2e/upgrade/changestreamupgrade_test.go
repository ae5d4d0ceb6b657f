//go:build e2e

package upgrade_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
	"deliverystat/e2e/scenario"
)

// Release 0.4.0 takes a cleanup for the delete of a live row, and can lose the second of two deletes in one
// transaction. Whether it did so alone, beside this release or after a rollback, the upgrade notes must repair it.
func TestARollingUpgradeRepairsTheDeletesOfAChangeStream(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // sessions last a minute
	previous := binaryOf(t, release040)
	for topic, withSource := range map[string]bool{"source": true, "input": false} {
		for _, deleted := range []string{"remove", "CANCELLED"} {
			t.Run("upgrade "+topic+" "+deleted, func(t *testing.T) {
				t.Parallel()
				newChangeLog(t, withSource, deleted).upgrade(previous)
			})
			t.Run("rollback "+topic+" "+deleted, func(t *testing.T) {
				t.Parallel()
				newChangeLog(t, withSource, deleted).rollBack(previous)
			})
		}
	}
}

func (c *changeLog) upgrade(previous replica.Binary) {
	t := c.T
	t.Log("0.4.0 counts wrongly, and the upgrade alone changes no count")
	c.deploy(previous, previous)
	c.archive("first", "mixed")
	c.day("first")
	wrong := c.requireCleanupsMissed(0)
	c.deploy(harness.Binary, harness.Binary)
	require.Equal(t, wrong, c.totals())
	c.repair(0)
	c.requireRight()

	t.Log("a mixed rollout")
	c.deploy(harness.Binary, previous)
	c.day("mixed")
	c.guess("mixed")
	c.closeGuessed("mixed")
	c.requireHealthy()
	c.deploy(harness.Binary, harness.Binary)
	c.repair(guessedRows)
	c.requireRight()
}

func (c *changeLog) rollBack(previous replica.Binary) {
	t := c.T
	t.Log("this release needs no repair, and a rollback keeps its counts")
	c.deploy(harness.Binary, harness.Binary)
	written := c.archive("early", "upgraded", "last")
	c.write(c.changes("d", "early-archived", archivedRows, "", 4*scenario.Day-2*time.Hour)...) // which their endings keep
	written = append(written, c.day("upgraded")...)
	c.awaitArchived("early")
	c.guess("upgraded")
	c.closeGuessed("upgraded")
	c.guess("pending")
	c.requireRight()
	c.deploy(previous, previous)
	require.Equal(t, c.right, c.totals())
	c.write(written...) // a connector repeats records after a restart, so 0.4.0 reads the rows and endings
	require.Equal(t, c.right, c.totals())
	c.requireHealthy()
	verified, err := previous.Run(t.Context(), nil, c.Args("verify")...)
	require.NoError(t, err)
	require.Zero(t, verified.ExitCode, verified.Stdout+verified.Stderr)

	t.Log("0.4.0 has its faults again, until the next upgrade and repair")
	c.day("last")
	c.closeGuessed("pending")
	c.requireCleanupsMissed(guessedRows)
	c.requireHealthy()
	c.deploy(harness.Binary, harness.Binary)
	c.repair(guessedRows)
	c.requireRight()
}

// The numbers of rows in a day of a changeLog.
const (
	liveRows      = 4
	deliveredRows = 8
	cleanedRows   = 6  // of the delivered ones
	archivedRows  = 4  // cleaned up after their eviction
	droppedRows   = 3  // deleted while they are live
	twiceRows     = 10 // deleted twice in one transaction
	guessedRows   = 4
)

// changeLog writes what Debezium sends for PostgreSQL's default replica identity, for two replicas.
type changeLog struct {
	*scenario.Correcting
	replicas []*replica.Replica
	deleted  string
	lsn      int
	table    []string     // the rows of the database, as lines of an export
	right    changeTotals // by the rows of the database
}

type changeTotals struct{ live, delivered, cancelled int64 }

func newChangeLog(t *testing.T, withSource bool, deleted string) *changeLog {
	t.Helper()
	c := &changeLog{Correcting: scenario.NewCorrecting(t, withSource), deleted: deleted}
	c.SetProfile("event: {delivery_id: delivery_id, status: status, occurred_at: [$commit, updated_at, occurred_at], deleted: " + deleted + "}")
	for _, name := range []string{"left", "right"} {
		c.replicas = append(c.replicas, newReplaceable(c.Deployment, name, append([]string{"--allow-unsafe", "--session-timeout=60s", "--audit-interval=2s"}, c.Flags...)))
	}
	c.Replica = c.replicas[0]
	return c
}

func (c *changeLog) deploy(releases ...replica.Binary) {
	c.T.Helper()
	deployEach(c.Deployment, c.replicas, releases)
}

// changes returns a change of each of n rows. op is Debezium's: c, u or d.
func (c *changeLog) changes(op, prefix string, n int, status string, ago time.Duration) []kafka.Record {
	records := c.Parcels(prefix, n, status, ago, "")
	for i := range records {
		r := &records[i]
		const row = `{"delivery_id":%q,"status":%q,"updated_at":%q}`
		before, after := "null", fmt.Sprintf(row, r.Key, status, r.Timestamp.Format(time.RFC3339))
		if op == "d" {
			before, after = fmt.Sprintf(row, r.Key, "", "1970-01-01T00:00:00.000000Z"), "null"
		}
		c.lsn += 128
		r.Value = fmt.Appendf(nil, `{"before":%s,"after":%s,"source":{"connector":"postgresql","ts_ms":%d,"snapshot":"false","table":"deliveries","lsn":%d},"op":%q}`,
			before, after, r.Timestamp.UnixMilli(), c.lsn, op)
		if c.ProducerTopic != c.Events() { // the input needs the bare ID as its key
			r.Key = fmt.Appendf(nil, `{"delivery_id":%q}`, r.Key)
		}
	}
	return records
}

func (c *changeLog) write(records ...kafka.Record) {
	c.T.Helper()
	c.Produce(records...)
	c.Settled()
}

// archive writes deliveries that closed four days ago, for the days with those names to clean up. They come
// before all days, whose events then evict them.
func (c *changeLog) archive(names ...string) (rows []kafka.Record) {
	c.T.Helper()
	for _, name := range names {
		rows = slices.Concat(rows, c.changes("c", name+"-archived", archivedRows, "CREATED", 4*scenario.Day),
			c.changes("u", name+"-archived", archivedRows, "DELIVERED", 4*scenario.Day-time.Hour))
	}
	c.write(rows...)
	return rows
}

func (c *changeLog) awaitArchived(name string) {
	c.T.Helper()
	for i := range archivedRows {
		c.AwaitEnding(fmt.Sprint(name, "-archived-", i))
	}
}

// day writes the changes of new rows, including every kind of delete, and returns those that are no deletes.
func (c *changeLog) day(name string) []kafka.Record {
	c.T.Helper()
	rows := slices.Concat(
		c.changes("c", name+"-live", liveRows, "PICKED_UP", 5*time.Hour),
		c.changes("c", name+"-dropped", droppedRows, "PICKED_UP", 5*time.Hour),
		c.changes("c", name+"-twice", twiceRows, "PICKED_UP", 5*time.Hour),
		c.changes("c", name+"-delivered", deliveredRows, "PICKED_UP", 5*time.Hour),
		c.changes("u", name+"-delivered", deliveredRows, "DELIVERED", 3*time.Hour),
	)
	c.write(rows...)
	c.awaitArchived(name)
	c.write(slices.Concat(
		c.changes("d", name+"-dropped", droppedRows, "", 2*time.Hour),
		c.changes("d", name+"-twice", twiceRows, "", 2*time.Hour),
		c.changes("c", name+"-twice", twiceRows, "ASSIGNED", 2*time.Hour),
		c.changes("d", name+"-twice", twiceRows, "", 2*time.Hour),
		c.changes("d", name+"-archived", archivedRows, "", time.Hour),
		c.changes("d", name+"-delivered", cleanedRows, "", time.Hour),
	)...)
	c.store(liveExportRows(name+"-live", liveRows, "PICKED_UP", 5*time.Hour), 0)
	c.store(scenario.ExportRows(name+"-delivered", deliveredRows, "DELIVERED", 3*time.Hour, 3*time.Hour), cleanedRows)
	c.right.live += liveRows
	c.right.delivered += deliveredRows
	if c.deleted == "CANCELLED" {
		c.right.cancelled += droppedRows + twiceRows
	}
	return rows
}

// guess has reconcile close new deliveries whose closings the connector has yet to send. The export has only
// updated_at, so they are dated to their pickups, which are too old for the closed counts.
func (c *changeLog) guess(name string) {
	c.T.Helper()
	c.write(c.changes("c", name+"-guessed", guessedRows, "PICKED_UP", 30*time.Hour)...)
	c.ApplyExport("delivery_id,status,updated_at\n"+scenario.ExportRows(name+"-guessed", guessedRows, "DELIVERED", 2*time.Hour), "--partial")
	c.store(scenario.ExportRows(name+"-guessed", guessedRows, "DELIVERED", 2*time.Hour, 2*time.Hour), 0)
}

// liveExportRows is ExportRows with an empty closed_at.
func liveExportRows(prefix string, n int, status string, ago time.Duration) string {
	return strings.ReplaceAll(scenario.ExportRows(prefix, n, status, ago), "\n", ",\n")
}

// store adds rows to the database, apart from the first ones, which were deleted.
func (c *changeLog) store(rows string, deleted int) {
	c.table = append(c.table, slices.Collect(strings.Lines(rows))[deleted:]...)
}

func (c *changeLog) closeGuessed(name string) {
	c.T.Helper()
	c.write(c.changes("u", name+"-guessed", guessedRows, "DELIVERED", 2*time.Hour)...)
	c.right.delivered += guessedRows
}

// repair requires that verify passes or names the repair of the upgrade notes, and runs that as printed. Kafka
// retains all changes, so its first command must leave only the guessed closings to the export.
func (c *changeLog) repair(guessed int64) {
	c.T.Helper()
	commands := slices.Collect(strings.Lines(scenario.ReferenceExample(c.T, "upgrade-notes.md", "repair-changes")))
	c.T.Logf("before the repair: %+v for %+v", c.totals(), c.right)
	verified := c.Run([]string{"verify", "--from=events"})
	if output := verified.Stdout + verified.Stderr; verified.ExitCode != 0 {
		require.Equal(c.T, 1, verified.ExitCode, output)
		printed := harness.RereadInDetail.FindAllStringSubmatch(output, -1)
		require.Len(c.T, printed, 2, output)
		require.Equal(c.T, strings.TrimSpace(commands[0]), printed[1][0])
		listed := c.Run(strings.Fields(printed[0][1]))
		require.Regexp(c.T, `\w+-(delivered|twice|guessed)-\d`, listed.Stdout+listed.Stderr, printed[0][0])
	}
	export := filepath.Join(c.Dir, "export.csv")
	require.NoError(c.T, os.WriteFile(export, []byte("delivery_id,status,updated_at,closed_at\n"+strings.Join(c.table, "")), 0o600))
	for _, command := range commands {
		result := c.Run(strings.Fields(strings.Replace(command, "export.csv", export, 1))[1:])
		require.Zero(c.T, result.ExitCode, "%s%s%s", command, result.Stdout, result.Stderr)
		got := c.totals()
		got.delivered = min(got.delivered+guessed, max(got.delivered, c.right.delivered))
		require.Equal(c.T, c.right, got, "after %s%s%s", command, result.Stdout, result.Stderr)
	}
}

// totals requires that both replicas have the same counts, and returns them.
func (c *changeLog) totals() changeTotals {
	c.T.Helper()
	of := func(counts replica.Counts) changeTotals {
		return changeTotals{counts.Live, counts.Closed["DELIVERED"], counts.Closed["CANCELLED"]}
	}
	left := of(c.Settled())
	require.Equal(c.T, left, of(c.CountsAtEnd(c.replicas[1])))
	return left
}

func (c *changeLog) requireRight() {
	c.T.Helper()
	require.Equal(c.T, c.right, c.totals())
	c.MustRun([]string{"verify", "--from=events"})
	c.requireHealthy()
}

// requireCleanupsMissed requires the wrong counts of 0.4.0 after one day, and after so many guessed closings.
func (c *changeLog) requireCleanupsMissed(guessed int64) changeTotals {
	c.T.Helper()
	got, want := c.totals(), c.right
	want.delivered -= cleanedRows + guessed
	if c.deleted == "CANCELLED" {
		want.cancelled += cleanedRows + archivedRows
	} else { // the hashes of two removals decide whether the second one is lost
		require.InDelta(c.T, want.live+twiceRows/2, got.live, twiceRows/2)
		want.live = got.live
	}
	require.Equal(c.T, want, got)
	return got
}

// requireHealthy requires of both replicas a new audit without drift, no warning, and no error in their logs.
func (c *changeLog) requireHealthy() {
	c.T.Helper()
	c.Settled()
	now := float64(time.Now().Unix())
	for _, r := range c.replicas {
		harness.Eventually(c.T, "replica "+r.Name+" has audited its partitions", func() (string, bool) {
			m, err := r.Metrics(c.T.Context())
			require.NoError(c.T, err)
			require.Empty(c.T, harness.NonZero(m.By("deliverystat_count_drift", "status")))
			audited := m["deliverystat_audit_last_success_timestamp_seconds"]
			return fmt.Sprint(audited), audited > now
		})
		require.Empty(c.T, scenario.ApartFromSilence(c.CountsAtEnd(r).Warnings))
		log, err := os.ReadFile(r.LogFile())
		require.NoError(c.T, err)
		require.Contains(c.T, string(log), `"level":"INFO"`)
		for line := range strings.Lines(string(log)) {
			require.NotEqual(c.T, "ERROR", gjson.Get(line, "level").String(), line)
		}
	}
	require.Empty(c.T, c.DeadLetters())
}
