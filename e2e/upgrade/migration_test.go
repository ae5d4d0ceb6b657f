//go:build e2e

package upgrade_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/counting"
	"deliverystat/counting/countingtest"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
	"deliverystat/e2e/scenario"
	"deliverystat/model"
)

// newReleased returns a deployment whose replica runs the latest release.
func newReleased(t *testing.T, withSource bool, flags ...string) *scenario.Correcting {
	t.Helper()
	c := scenario.NewCorrecting(t, withSource)
	c.Replica = newReplaceable(c.Deployment, "one", nil)
	link(c.Deployment, c.Replica, releasedBinary(t))
	c.RestartWith("", flags...)
	return c
}

// unmigrate stops replicas, and gives the table the semantics version 3, which it had without endings up to release 0.10.0.
func unmigrate(d *harness.Deployment, replicas ...*replica.Replica) {
	d.T.Helper()
	stopAndEdit(d, func(row *model.CheckpointRow) error { return countingtest.Unmigrate(row, 3) }, replicas...)
	require.NoError(d.T, d.Client.DeleteTopic(d.T.Context(), d.Topic(scenario.EndingsTopic)))
	d.CreateTopics()
}

func TestAMigrationThatIsKilledWithPendingTombstonesContinues(t *testing.T) {
	t.Parallel()
	const closed = 60_000                              // a commit deletes 5,000 rows of a partition
	c := newReleased(t, false, "--commit-interval=3s") // leaves time to read the table and kill the replica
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

	unmigrate(c.Deployment)
	link(c.Deployment, c.Replica, harness.Binary)
	require.NoError(t, c.Replica.Start())
	killWhile("tombstones are pending after the migration", func(row *model.CheckpointRow) bool { return !counting.NeedsMigration(row.Settings) })
	c.Start()

	c.AwaitEvicted("closed", closed)
	c.Send("closed", 100, "CREATED", 3*scenario.Day+time.Hour, "")
	c.RequireView(scenario.View{Path: "[live,closed.DELIVERED]"}, "[40,0]")
	c.MustRun([]string{"verify"})
}

// The earlier rules have ignored the promised times of a profile, so the first profile here lacks them.
func TestRereadAddsThePromisesAfterAMigration(t *testing.T) {
	t.Parallel()
	for _, withSource := range []bool{true, false} {
		t.Run(fmt.Sprint("source ", withSource), func(t *testing.T) {
			t.Parallel()
			c := newReleased(t, withSource)
			missed := fmt.Sprintf(`,"due":%q`, harness.BaseTime.Format(time.RFC3339))
			c.Send("old", 9, "CREATED", 3*scenario.Day, missed)
			c.Send("closed", 4, "DELIVERED", 2*scenario.Day, "")
			c.Send("old", 9, "PICKED_UP", 2*time.Hour, "")
			c.Send("new", 3, "CREATED", time.Hour, missed)
			c.AwaitEvicted("closed", 4)
			overdue := scenario.View{Query: "promises=true", Path: "[live,promises.overdue]"}

			unmigrate(c.Deployment, c.Replica)
			c.SetProfile("event: {region: region, promised_by: due}")
			link(c.Deployment, c.Replica, harness.Binary)
			c.Start()

			c.RequireView(overdue, "[12,0]")
			command := c.PrescribedReread()
			c.Reread(command, 0)
			c.RequireCorrected(command, overdue, "[12,12]", 0)
		})
	}
}
