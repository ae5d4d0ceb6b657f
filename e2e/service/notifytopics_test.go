//go:build e2e

package service_test

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
	"github.com/twmb/franz-go/pkg/kerr"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/notifications"
	"deliverystat/e2e/replica"
	"deliverystat/e2e/scenario"
)

func TestNotificationsStartOnceTheirTopicsExist(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // retries back off for up to a minute
	n := scenario.ConsumeNotifications(scenario.NewFeed(t, true))
	topic, open := n.Topic("delivery-notifications"), n.Topic("delivery-notifications-open")
	check := []string{"topics", "check", "--allow-unsafe"}
	n.MustRun(check)
	missing := n.Run(check, "--notify")
	require.Contains(t, missing.Stdout, open, "%+v", missing)
	n.SendBackdated(scenario.Orders("P", 1, 4*time.Hour, 0, ""))
	n.Start()

	n.RequireView(scenario.View{Query: "stuck=true", Path: "[live,stuck_total]"}, "[1,1]")
	harness.AwaitNotStale(t, n.Replica)
	n.Expect()
	detail := awaitNotifyCheck(t, n.Replica, topic)
	printed := regexp.MustCompile(`deliverystat (topics create(?: --\S+)*)`).FindStringSubmatch(detail)
	require.NotNil(t, printed, detail)
	log, err := os.ReadFile(n.Replica.LogFile())
	require.NoError(t, err)
	require.Contains(t, string(log), printed[0])
	_, err = n.Client.Partitions(t.Context(), topic)
	require.ErrorIs(t, err, kerr.UnknownTopicOrPartition, "serve creates no topic")

	created, err := harness.Binary.Run(t.Context(), nil, strings.Fields(printed[1])...)
	require.NoError(t, err)
	require.Zero(t, created.ExitCode, "%+v", created)
	n.ExpectNext("P-0 stuck raised time_in_status backdated")
	awaitNotifyCheck(t, n.Replica, "")
	n.MustRun(check, "--notify")
	for name, want := range map[string]int32{topic: scenario.Partitions, open: 1} {
		got, err := n.Client.Partitions(t.Context(), name)
		require.NoError(t, err)
		require.Equal(t, want, got, name)
	}

	// Retention would delete open notifications, which would then be raised again.
	n.Stop()
	require.NoError(t, n.Client.Configure(t.Context(), open, map[string]string{"cleanup.policy": "delete"}))
	deleting := n.Run(check, "--notify")
	require.Regexp(t, open+`.*cleanup\.policy`, deleting.Stdout, "%+v", deleting)
	n.Start()
	n.SendBackdated([]scenario.FeedEvent{{ID: "P-0", Status: "DELIVERED", Ago: time.Hour, Members: ""}})
	n.RequireView(liveAndClosed, "[0,1]")
	awaitNotifyCheck(t, n.Replica, "cleanup.policy")
	n.ExpectNext()
	require.NoError(t, n.Client.Configure(t.Context(), open, map[string]string{"cleanup.policy": "compact"}))
	n.ExpectNext("P-0 stuck cleared closed backdated")
}

// Each user lacks one of the ACLs that --notify adds, or the one on the thresholds. DescribeConfigs only serves checks
// of the topics. TestThePermissionsAreMinimal shows that none is superfluous.
func TestNotificationsStartOnceTheirACLsAreGranted(t *testing.T) {
	t.Parallel()
	s := harness.StartSecured(t, time.Hour)
	for i, lacks := range []string{
		"Write Topic delivery-notifications", "Read Topic delivery-notifications-open", "Write Topic delivery-notifications-open",
		"Write TransactionalId delivery-notifications/", "Read Topic delivery-desk",
	} {
		t.Run(lacks, func(t *testing.T) {
			t.Parallel()
			d, user := harness.NewDeploymentOn(t, s.Cluster), fmt.Sprint("user-", i)
			d.CreateTopics("--notify", fmt.Sprint("--partitions=", harness.Partitions))
			all := harness.ACLs(d, user, "--notify")
			at := slices.IndexFunc(all, func(p kafka.Permission) bool {
				return p.Operation+" "+p.Kind+" "+strings.TrimPrefix(p.Name, d.Prefix) == lacks
			})
			require.GreaterOrEqual(t, at, 0, "%+v", all)
			missing := all[at]
			require.NoError(t, s.Client.Allow(t.Context(), slices.Delete(all, at, at+1)...))
			d.Produce(d.Record("D-1", "CREATED", 0))
			r := d.Serve("one", append(s.CreateUser(user), "--notify")...)
			harness.AwaitReady(t, r)

			harness.AwaitValue(t, r, "/v1/counts?stuck=true", "[live,stuck_total,as_of.stale]", "[1,1,false]")
			awaitNotifyCheck(t, r, "deliverystat topics acls")
			require.Empty(t, raisedDeliveries(d))

			require.NoError(t, s.Client.Allow(t.Context(), missing))
			awaitRaised(d, "D-1")
			awaitNotifyCheck(t, r, "")
		})
	}
}

// raisedDeliveries returns the deliveries of all raised notifications.
func raisedDeliveries(d *harness.Deployment) []string {
	d.T.Helper()
	log, err := notifications.Read(d.T.Context(), d.Client, d.Topic("delivery-notifications"))
	require.NoError(d.T, err)
	return log.Deliveries(notifications.Raised)
}

func awaitRaised(d *harness.Deployment, id string) {
	d.T.Helper()
	harness.Eventually(d.T, "a notification of "+id+" is raised", func() (string, bool) {
		raised := raisedDeliveries(d)
		return fmt.Sprint(raised), slices.Contains(raised, id)
	})
}

// awaitNotifyCheck waits until the detail of the check notifications contains a text, and returns it. An empty text
// stands for a check that passes. The replica must be ready meanwhile.
func awaitNotifyCheck(t *testing.T, r *replica.Replica, text string) (detail string) {
	t.Helper()
	harness.Eventually(t, fmt.Sprintf("the check notifications has the detail %q", text), func() (string, bool) {
		response, err := r.GetAdmin(t.Context(), "/readyz")
		require.NoError(t, err)
		require.True(t, gjson.GetBytes(response.Body, "ready").Bool(), "%s", response.Body)
		check := gjson.GetBytes(response.Body, `checks.#(name=="notifications")`)
		detail = check.Get("detail").Str
		return string(response.Body), check.Exists() && check.Get("ok").Bool() == (text == "") && strings.Contains(detail, text)
	})
	return detail
}
