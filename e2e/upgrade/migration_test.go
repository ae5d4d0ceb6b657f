//go:build e2e

package upgrade_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/scenario"
	"deliverystat/model"
)

// The tests in this file let the latest release create a table without the endings topic, which gives that table
// the semantics version 3.

const notMigrated = "restart every processor with this release, which migrates the table"

func deleteEndings(d *harness.Deployment) {
	require.NoError(d.T, d.Client.DeleteTopic(d.T.Context(), d.Topic(scenario.EndingsTopic)))
}

// checkpointRows returns the committed checkpoint row of each partition.
func checkpointRows(d *harness.Deployment) (rows []*model.CheckpointRow) {
	d.T.Helper()
	table, err := d.Client.ReadAll(d.T.Context(), d.Topic("latest-delivery-table"))
	require.NoError(d.T, err)
	for _, log := range table {
		row, err := stored.ReadCheckpointRow(log[len(log)-1].Value) // it ends each commit
		require.NoError(d.T, err)
		rows = append(rows, row)
	}
	return rows
}

// Helm restarts the pods from the last to the first, and each only when the one before it is ready.
func TestATableIsMigratedByARollingUpgrade(t *testing.T) {
	t.Parallel()
	u := beginUpgrade(t, binaryOf(t, olderRelease), deleteEndings, "pod-0", "pod-1", "pod-2")
	d := u.Deployment
	require.Len(t, counting.Unmigrated(checkpointRows(d)), harness.Partitions)
	refused := d.Run([]string{"serve"}, slices.Concat(u.flags, []string{"--instance-id=early", "--state-dir=" + t.TempDir(), "--http-address=127.0.0.1:0", "--admin-address=127.0.0.1:0"})...)
	require.Equal(t, 2, refused.ExitCode, refused.Stderr)
	require.Contains(t, refused.Stderr, "topic "+d.Topic(scenario.EndingsTopic)+" does not exist")
	d.CreateTopics()
	reader := d.Serve("reader", append(slices.Clone(u.flags), "--roles=api")...)

	for i, r := range slices.Backward(u.replicas) {
		require.Contains(t, d.Run([]string{"verify"}).Stderr, notMigrated)
		harness.Eventually(t, "the API-only replica says why it is not ready", func() (string, bool) {
			ready, state := reader.Ready(t.Context())
			return state, !ready && strings.Contains(state, notMigrated)
		})
		replaceBinary(d, r, harness.Binary)
		if i == 1 { // halfway
			require.NoError(t, r.Kill())
			require.NotEmpty(t, counting.Unmigrated(checkpointRows(d)))
			require.NoError(t, r.Start())
			harness.AwaitReady(t, r)
		}
		u.work()
	}

	require.Empty(t, counting.Unmigrated(checkpointRows(d)))
	harness.AwaitReady(t, reader)
	u.finish()
	u.load.requireExactResponses()
	d.MustRun(d.PrintedReread(reader, scenario.ProfileChanged), "--sources="+u.load.source)
	harness.AwaitWarningTypes(t, reader)
	require.Equal(t, u.load.live, harness.NonZero(d.CountsAtEnd(reader).Counts))
}

// newUnmigrated returns a deployment whose replica runs release 0.10.0 on a table without endings.
func newUnmigrated(t *testing.T, withSource bool, flags ...string) *scenario.Correcting {
	t.Helper()
	c := scenario.NewCorrecting(t, withSource)
	deleteEndings(c.Deployment)
	c.Replica = newReplaceable(c.Deployment, "one", nil)
	link(c.Deployment, c.Replica, binaryOf(t, olderRelease))
	c.RestartWith("", flags...)
	return c
}

func TestAMigrationThatIsKilledWithPendingTombstonesContinues(t *testing.T) {
	t.Parallel()
	const closed = 60_000 // a commit deletes 5,000 rows of a partition
	c := newUnmigrated(t, false, "--commit-interval=1s")
	c.Send("closed", closed, "DELIVERED", 3*scenario.Day, "")
	c.Produce(c.Parcels("recent", 40, "CREATED", time.Hour, "")...)
	killWhile := func(what string, holds func(*model.CheckpointRow) bool) {
		pending := func() (string, bool) {
			return "", slices.ContainsFunc(checkpointRows(c.Deployment), func(row *model.CheckpointRow) bool { return row.Deferred && holds(row) })
		}
		harness.Eventually(t, what, pending)
		require.NoError(t, c.Replica.Kill())
		_, still := pending()
		require.True(t, still, what)
	}
	killWhile("tombstones are pending before the migration", func(*model.CheckpointRow) bool { return true })

	c.CreateTopics()
	link(c.Deployment, c.Replica, harness.Binary)
	require.NoError(t, c.Replica.Start())
	killWhile("tombstones are pending after the migration", func(row *model.CheckpointRow) bool { return !counting.NeedsMigration(row.Settings) })
	c.Start()

	c.AwaitEvicted("closed", closed)
	c.Send("closed", 100, "CREATED", 3*scenario.Day+time.Hour, "")
	c.RequireView(scenario.View{Path: "[live,closed.DELIVERED]"}, "[40,0]")
	c.MustRun([]string{"verify"})
}

// The earlier rules have no promised times.
func TestRereadAddsThePromisesAfterAMigration(t *testing.T) {
	t.Parallel()
	for _, withSource := range []bool{true, false} {
		t.Run(fmt.Sprint("source ", withSource), func(t *testing.T) {
			t.Parallel()
			c := newUnmigrated(t, withSource)
			missed := fmt.Sprintf(`,"promised_by":%q`, harness.BaseTime.Format(time.RFC3339))
			c.Send("old", 9, "CREATED", 3*scenario.Day, missed)
			c.Send("closed", 4, "DELIVERED", 2*scenario.Day, "")
			c.Send("old", 9, "PICKED_UP", 2*time.Hour, "")
			c.Send("new", 3, "CREATED", time.Hour, missed)
			c.AwaitEvicted("closed", 4)
			overdue := scenario.View{Query: "promises=true", Path: "[live,promises.overdue]"}

			c.Stop()
			c.CreateTopics()
			link(c.Deployment, c.Replica, harness.Binary)
			c.Start()

			c.RequireView(overdue, "[12,0]")
			command := c.PrescribedReread()
			c.Reread(command, 0)
			c.RequireCorrected(command, overdue, "[12,12]", 0)
		})
	}
}
