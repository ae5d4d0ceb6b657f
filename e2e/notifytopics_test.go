//go:build e2e

package e2e_test

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"

	"deliverystat/e2e/kafka"
	"deliverystat/e2e/notifications"
)

func TestNotificationsStartOnceTheirTopicsExist(t *testing.T) {
	beforeRelease(t, notifyInCI)
	t.Parallel()
	n := consumeNotifications(newFeed(t, true))
	topic, open := n.topic("delivery-notifications"), n.topic("delivery-notifications-open")
	check := []string{"topics", "check", "--allow-unsafe"}
	n.mustRun(check)
	missing := n.run(check, "--notify")
	require.Contains(t, missing.Stdout, open, "%+v", missing)
	n.sent(orders("P", 1, 4*time.Hour, 0, ""))
	n.start()

	n.requireView(view{"stuck=true", "[live,stuck_total]"}, "[1,1]")
	awaitNotStale(t, n.replica)
	n.expect()
	detail := awaitNotifyCheck(t, n.replica, topic)
	printed := regexp.MustCompile(`deliverystat (topics create(?: --\S+)*)`).FindStringSubmatch(detail)
	require.NotNil(t, printed, detail)
	log, err := os.ReadFile(n.replica.LogFile())
	require.NoError(t, err)
	require.Contains(t, string(log), printed[0])
	_, err = n.client.Partitions(t.Context(), topic)
	require.ErrorIs(t, err, kerr.UnknownTopicOrPartition, "serve creates no topic")

	created, err := binary.Run(t.Context(), nil, strings.Fields(printed[1])...)
	require.NoError(t, err)
	require.Zero(t, created.ExitCode, "%+v", created)
	n.expectNext("P-0 stuck raised time_in_status backdated")
	awaitNotifyCheck(t, n.replica, "")
	n.mustRun(check, "--notify")
	for name, want := range map[string]int32{topic: agedPartitions, open: 1} {
		got, err := n.client.Partitions(t.Context(), name)
		require.NoError(t, err)
		require.Equal(t, want, got, name)
	}

	// Retention would delete open notifications, which would then be raised again.
	n.stop()
	require.NoError(t, n.client.Configure(t.Context(), open, map[string]string{"cleanup.policy": "delete"}))
	deleting := n.run(check, "--notify")
	require.Regexp(t, open+`.*cleanup\.policy`, deleting.Stdout, "%+v", deleting)
	n.start()
	n.sent([]scan{{"P-0", "DELIVERED", time.Hour, ""}})
	n.requireView(liveAndClosed, "[0,1]")
	awaitNotifyCheck(t, n.replica, "cleanup.policy")
	n.expectNext()
	require.NoError(t, n.client.Configure(t.Context(), open, map[string]string{"cleanup.policy": "compact"}))
	n.expectNext("P-0 stuck cleared closed backdated")
}

// Each user lacks one of the ACLs that --notify adds, or the one on the thresholds. DescribeConfigs only serves checks
// of the topics. TestThePermissionsAreMinimal shows that none is superfluous.
func TestNotificationsStartOnceTheirACLsAreGranted(t *testing.T) {
	beforeRelease(t, "TestThePermissionsAreMinimal")
	t.Parallel()
	s := startSecured(t, time.Hour)
	for i, lacks := range []string{
		"Write Topic delivery-notifications", "Read Topic delivery-notifications-open", "Write Topic delivery-notifications-open",
		"Write TransactionalId delivery-notifications/", "Read Topic delivery-desk",
	} {
		t.Run(lacks, func(t *testing.T) {
			t.Parallel()
			d, user := newDeploymentOn(t, s.Cluster), fmt.Sprint("user-", i)
			d.createTopics("--notify", fmt.Sprint("--partitions=", partitions))
			all := acls(d, user, "--notify")
			at := slices.IndexFunc(all, func(p kafka.Permission) bool {
				return p.Operation+" "+p.Kind+" "+strings.TrimPrefix(p.Name, d.prefix) == lacks
			})
			require.GreaterOrEqual(t, at, 0, "%+v", all)
			missing := all[at]
			require.NoError(t, s.client.Allow(t.Context(), slices.Delete(all, at, at+1)...))
			d.produce(d.record("D-1", "CREATED", 0))
			r := d.serve("one", append(s.password(user), "--notify")...)
			waitReady(t, r)

			awaitValue(t, r, "/v1/counts?stuck=true", "[live,stuck_total,as_of.stale]", "[1,1,false]")
			awaitNotifyCheck(t, r, "deliverystat topics acls")
			require.Empty(t, d.raised())

			require.NoError(t, s.client.Allow(t.Context(), missing))
			d.awaitRaised("D-1")
			awaitNotifyCheck(t, r, "")
		})
	}
}

// raised returns the deliveries of all raised notifications.
func (d *deployment) raised() []string {
	d.t.Helper()
	log, err := notifications.Read(d.t.Context(), d.client, d.topic("delivery-notifications"))
	require.NoError(d.t, err)
	return log.Deliveries(notifications.Raised)
}

func (d *deployment) awaitRaised(id string) {
	d.t.Helper()
	eventually(d.t, "a notification of "+id+" is raised", func() (string, bool) {
		raised := d.raised()
		return fmt.Sprint(raised), slices.Contains(raised, id)
	})
}
