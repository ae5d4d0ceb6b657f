//go:build e2e

package service_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/notifications"
	"deliverystat/e2e/replica"
	"deliverystat/e2e/scenario"
)

const sourceGap = "source_gap"

// startTwo starts the replica, and a second one with the same flags.
func startTwo(n *scenario.Notifying) {
	n.T.Helper()
	second := n.Serve("two", slices.Concat(n.ServeFlags, []string{"--session-timeout=6s"})...)
	n.Start()
	harness.AwaitReady(n.T, second)
	n.Replicas = []*replica.Replica{n.Replica, second}
}

// raisedAsSafe returns the sorted IDs of the deliveries that were raised as safe.
func raisedAsSafe(n *scenario.Notifying) (ids []string) {
	for _, record := range n.Log.All {
		if record.State == notifications.Raised && record.Safe {
			ids = append(ids, record.DeliveryID)
		}
	}
	slices.Sort(ids)
	return ids
}

// awaitPause waits until the writer exports the cause of a pause.
func awaitPause(n *scenario.Notifying, cause string) {
	n.T.Helper()
	n.Await("the notifications are paused by "+cause, func() (state string, found bool) {
		for _, r := range n.Replicas {
			m, err := r.Metrics(n.T.Context())
			causes := m.By("deliverystat_notifications_paused", "cause")
			state, found = state+fmt.Sprint(causes, err), found || causes[cause] == 1
		}
		return state, found
	})
}

// stuckSoon produces a delivery that is stuck in a few seconds, with the threshold of NewFeed.
func stuckSoon(n *scenario.Notifying, id string) {
	n.T.Helper()
	n.Produce(n.Event(id, "CREATED", scenario.NowInMillis().Add(5*time.Second-3*time.Hour), ""))
}

// A source dies with 25 parcels under way, which all arrive in time. Five hours later, it resumes without its backlog.
func TestAnOutageWithoutABacklogRaisesNothingSafe(t *testing.T) {
	t.Parallel()
	const died = 5 * time.Hour
	n := scenario.NewNotifying(scenario.NewFeed(t, true))
	n.MustRun([]string{"rules", "set", "stuck-after", "ASSIGNED=2s"})
	database := scenario.RoundTheClock("P", 3*scenario.Day)
	n.SendBackdated(scenario.Between(database, 3*scenario.Day, died))
	startTwo(n)
	n.Expect(n.SilenceWarning(n.SourceName, died))
	requireHeld(n, n.SourceName, died)

	n.StartHeartbeats()
	var gap replica.Warning
	for _, r := range n.Replicas {
		gap = n.AwaitWarnings(r, replica.Warning{Type: sourceGap, Source: n.SourceName, Count: 25, EventTime: n.Ago(died)})[0]
	}
	n.AwaitRound()
	n.Produce(n.Event("newer", "ASSIGNED", scenario.NowInMillis(), ""))
	n.AwaitRecords(notifications.Raised, 26)
	require.Equal(t, []string{"newer"}, raisedAsSafe(n))
	listed := n.Run([]string{"warnings", "list"}).Stdout
	require.Contains(t, listed, gap.Detail)
	require.Regexp(t, "gap: .* source "+n.SourceName+" stopped at "+n.Ago(died), listed)
	mistyped := n.Run([]string{"warnings", "acknowledge", sourceGap, "mistyped"}).Stdout
	require.Contains(t, mistyped, "warning source_gap (active): "+gap.Detail)

	require.Contains(t, gap.Detail, "deliverystat reconcile FILE --as-of=now --repair")
	n.MustRun([]string{"reconcile", exportOf(n.Feed, scenario.Between(database, died+3*time.Hour, 0))}, "--as-of=now", "--repair", "--in-flight=0s", "--partial")
	n.Expect()
	n.AwaitRecords(notifications.Cleared, 25)

	_, printed, found := strings.Cut(gap.Detail, "once the counts are repaired, or if no events are missing, run deliverystat ")
	require.True(t, found, gap.Detail)
	require.Contains(t, n.Run(strings.Fields(printed)).Stdout, "acknowledged the gap of topic "+n.SourceName+" that began at "+n.Ago(died))
	require.Contains(t, n.Run(strings.Fields(printed)).Stdout, "no unacknowledged warning of type source_gap")
}

// The producer renames its status field, and 40 deliveries end in rejected events. Two others are really stuck.
func TestTheRepairOfARenamedFieldRaisesOnlyWhatIsTrue(t *testing.T) {
	t.Parallel()
	n := scenario.NewNotifying(scenario.NewFeed(t, true))
	n.StuckAfter("3s")
	n.Profile = n.Dir + "/shop.yaml"
	n.Flags, n.ServeFlags = append(n.Flags, "--profile="+n.Profile), append(n.ServeFlags, "--profile="+n.Profile, scenario.AcceptNewMeaning)
	n.SetProfile("event: {delivery_id: delivery_id, occurred_at: occurred_at, status: [status]}")
	n.SendBackdated(delivered(scenario.Orders("past", 3*24*12, 3*scenario.Day, 0, "")))
	n.StartHeartbeats()
	startTwo(n)
	n.AwaitRound()

	renamed := func(id string) kafka.Record {
		record := n.Event(id, "DELIVERED", scenario.NowInMillis(), "")
		record.Value = bytes.Replace(record.Value, []byte(`"status"`), []byte(`"state"`), 1)
		return record
	}
	created := scenario.NowInMillis()
	records := []kafka.Record{n.Event("stuck-0", "CREATED", created, ""), n.Event("stuck-1", "CREATED", created, "")}
	for i := range 40 {
		records = append(records, n.Event(fmt.Sprint("ends-", i), "CREATED", created, ""), renamed(fmt.Sprint("ends-", i)))
	}
	n.Produce(records...)
	n.Traffic = func() { n.Produce(renamed("heartbeat")) }
	n.AwaitWriter("the clock stands still after they are due", func(clock time.Time) bool { return time.Since(clock) > 6*time.Second })

	n.SetProfile("event: {delivery_id: delivery_id, occurred_at: occurred_at, status: [status, state]}")
	for _, r := range n.Replicas {
		_, err := r.Stop()
		require.NoError(t, err)
		require.NoError(t, r.Start())
		harness.AwaitReady(t, r)
	}
	awaitPause(n, scenario.ProfileChanged)
	require.Contains(t, n.Run([]string{"warnings", "list"}).Stdout, "pause profile_changed: ")
	all := n.Settled().Warnings
	n.ExpectNext()

	n.RereadAsPrinted(&all[slices.Index(harness.WarningTypes(all), scenario.ProfileChanged)])
	n.ExpectNext("stuck-0 stuck raised time_in_status", "stuck-1 stuck raised time_in_status")
	n.ExpectNoMore()
	require.Equal(t, []string{"stuck-0", "stuck-1"}, raisedAsSafe(n))
}

// Our own source is healthy. The other one has never seen its deliveries.
func TestASlowPartnerOrALateBatchDelaysNoNotification(t *testing.T) {
	t.Parallel()
	for name, records := range map[string]func(n *scenario.Notifying, topic string) []kafka.Record{
		"a poller whose events are 45 minutes old": func(n *scenario.Notifying, topic string) []kafka.Record {
			const age = 45 * time.Minute
			all := n.RecordsOf(topic, delivered(scenario.Orders("polled", 3*24*30+1, 3*scenario.Day+age, age-2*time.Minute, "")))
			for i := range all {
				all[i].Timestamp = all[i].Timestamp.Add(age)
			}
			// It is still running.
			n.Traffic = func() {
				record := n.Event("polled", "DELIVERED", scenario.NowInMillis().Add(-age), "")
				record.Topic = topic
				n.Produce(record, n.Event("heartbeat", "DELIVERED", scenario.NowInMillis(), ""))
			}
			return all
		},
		"a nightly batch that is five hours late": func(n *scenario.Notifying, topic string) []kafka.Record {
			var nights []scenario.FeedEvent
			for night := range 9 {
				ago := time.Duration(night+1)*scenario.Day + 5*time.Hour
				nights = append(nights, scenario.Orders(fmt.Sprint("batch-", night), 120, ago+2*time.Minute, ago, "")...)
			}
			n.StartHeartbeats()
			return n.RecordsOf(topic, delivered(nights))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := scenario.NewNotifying(scenario.NewFeed(t, true))
			n.Produce(records(n, n.AddSource("partner"))...)
			startTwo(n)
			n.AwaitRound()

			stuckSoon(n, "own")

			n.ExpectNext("own stuck raised time_in_status")
			require.Equal(t, []string{"own"}, raisedAsSafe(n))
			require.Equal(t, strings.Contains(name, "batch"), slices.Contains(harness.WarningTypes(n.Open("own", "stuck").Warnings), scenario.SourceSilent))
		})
	}
}

func delivered(scans []scenario.FeedEvent) []scenario.FeedEvent {
	for i := range scans {
		scans[i].Status = "DELIVERED"
	}
	return scans
}

// All deliveries in the history of the new source have closed, each long after it was due.
func TestTheHistoryOfANewSourceRaisesNothing(t *testing.T) {
	t.Parallel()
	n := scenario.NewNotifying(scenario.NewFeed(t, true))
	n.StartHeartbeats()
	n.Start()
	n.AwaitRound()
	partner := n.AddSource("partner")
	const deliveries = 100_000
	n.Produce(n.RecordsOf(partner, scenario.Orders("old", deliveries, 20*time.Hour, 19*time.Hour, ""))...)
	n.Produce(n.RecordsOf(partner, delivered(scenario.Orders("old", deliveries, 10*time.Hour, 9*time.Hour, "")))...)

	n.Stop()
	n.Start()

	n.Settled()
	n.AwaitRound()
	stuckSoon(n, "own")
	n.ExpectNext("own stuck raised time_in_status")
}

// The producer goes on while serve is down for eight hours.
func TestASourceWithUnreadRecordsIsNotSilent(t *testing.T) {
	t.Parallel()
	scenario.OnSourceAndInput(t, func(t *testing.T, f *scenario.Feed) {
		t.Helper()
		const down = 8 * time.Hour
		events := scenario.RoundTheClock("P", 3*scenario.Day)
		f.SendBackdated(scenario.Between(events, 3*scenario.Day, down))
		f.Start()
		f.Expect(f.SilenceWarning(f.SourceName, down))
		f.Stop()
		require.Regexp(t, `^warning source_silent \(active\)`, f.Run([]string{"warnings", "list"}).Stdout)

		f.SendBackdated(scenario.Between(events, down-time.Second, 0))

		const afterSessionTimeout = "(warning source_unavailable: .* has no consumer .*\n)?"
		const want = "^no recorded warnings\n" + afterSessionTimeout + "warning source_unavailable: .* 8 hours old.*serve is running"
		require.Regexp(t, want, f.Run([]string{"warnings", "list"}).Stdout)
	})
}
