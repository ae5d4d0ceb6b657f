//go:build e2e

package e2e_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/kafka"
	"deliverystat/e2e/notifications"
	"deliverystat/e2e/replica"
)

const sourceGap = "source_gap"

// startTwo starts the replica, and a second one with the same flags.
func (n *notifying) startTwo() {
	n.t.Helper()
	second := n.serve("two", slices.Concat(n.serving, []string{"--session-timeout=6s"})...)
	n.start()
	waitReady(n.t, second)
	n.replicas = []*replica.Replica{n.replica, second}
}

// safe returns the sorted IDs of the deliveries that were raised as safe.
func (n *notifying) safe() (ids []string) {
	for _, record := range n.log.All {
		if record.State == notifications.Raised && record.Safe {
			ids = append(ids, record.DeliveryID)
		}
	}
	slices.Sort(ids)
	return ids
}

// awaitPause waits until the writer exports the cause of a pause.
func (n *notifying) awaitPause(cause string) {
	n.t.Helper()
	n.await("the notifications are paused by "+cause, func() (state string, found bool) {
		for _, r := range n.replicas {
			m, err := r.Metrics(n.t.Context())
			causes := m.By("deliverystat_notifications_paused", "cause")
			state, found = state+fmt.Sprint(causes, err), found || causes[cause] == 1
		}
		return state, found
	})
}

// stuckSoon produces a delivery that is stuck in a few seconds, with the threshold of newFeed.
func (n *notifying) stuckSoon(id string) {
	n.t.Helper()
	n.produce(n.event(id, "CREATED", nowInMillis().Add(5*time.Second-3*time.Hour), ""))
}

// A source dies with 25 parcels under way, which all arrive in time. Five hours later, it resumes without its backlog.
func TestAnOutageWithoutABacklogRaisesNothingSafe(t *testing.T) {
	t.Parallel()
	const died = 5 * time.Hour
	n := newNotifying(newFeed(t, true))
	n.mustRun([]string{"rules", "set", "stuck-after", "ASSIGNED=2s"})
	database := roundTheClock("P", 3*oneDay)
	n.sent(between(database, 3*oneDay, died))
	n.startTwo()
	n.expect(n.silent(n.name, died))
	n.requireHeld(died)

	n.steadily()
	var gap replica.Warning
	for _, r := range n.replicas {
		gap = n.awaitWarnings(r, replica.Warning{Type: sourceGap, Source: n.name, Count: 25, EventTime: n.ago(died)})[0]
	}
	n.awaitRound()
	n.produce(n.event("newer", "ASSIGNED", nowInMillis(), ""))
	n.awaitRecords(notifications.Raised, 26)
	require.Equal(t, []string{"newer"}, n.safe())
	listed := n.run([]string{"warnings", "list"}).Stdout
	require.Contains(t, listed, gap.Detail)
	require.Contains(t, listed, "gap: topic "+n.name+" stopped at "+n.ago(died))
	mistyped := n.run([]string{"warnings", "acknowledge", sourceGap, "mistyped"}).Stdout
	require.Contains(t, mistyped, "warning source_gap (active): "+gap.Detail)

	require.Contains(t, gap.Detail, "deliverystat reconcile FILE --as-of=now --apply")
	n.mustRun([]string{"reconcile", n.export(between(database, died+3*time.Hour, 0))}, "--as-of=now", "--apply", "--in-flight=0s", "--partial")
	n.expect()
	n.awaitRecords(notifications.Cleared, 25)

	_, printed, found := strings.Cut(gap.Detail, "once the counts are repaired, or if no events are missing, run deliverystat ")
	require.True(t, found, gap.Detail)
	require.Equal(t, "acknowledged the gap of topic "+n.name+" that began at "+n.ago(died)+"\n", n.run(strings.Fields(printed)).Stdout)
	require.Contains(t, n.run(strings.Fields(printed)).Stdout, "no unacknowledged warning of type source_gap")
}

// The producer renames its status field, and 40 deliveries end in rejected events. Two others are really stuck.
func TestTheRepairOfARenamedFieldRaisesOnlyWhatIsTrue(t *testing.T) {
	beforeRelease(t, notifyInCI)
	t.Parallel()
	n := newNotifying(newFeed(t, true))
	n.stuckAfter("3s")
	n.profile = n.dir + "/shop.yaml"
	n.flags, n.serving = append(n.flags, "--profile="+n.profile), append(n.serving, "--profile="+n.profile, acceptingChange)
	n.setProfile("event: {delivery_id: delivery_id, occurred_at: occurred_at, status: [status]}")
	n.sent(delivered(orders("past", 3*24*12, 3*oneDay, 0, "")))
	n.steadily()
	n.startTwo()
	n.awaitRound()

	renamed := func(id string) kafka.Record {
		record := n.event(id, "DELIVERED", nowInMillis(), "")
		record.Value = bytes.Replace(record.Value, []byte(`"status"`), []byte(`"state"`), 1)
		return record
	}
	created := nowInMillis()
	records := []kafka.Record{n.event("stuck-0", "CREATED", created, ""), n.event("stuck-1", "CREATED", created, "")}
	for i := range 40 {
		records = append(records, n.event(fmt.Sprint("ends-", i), "CREATED", created, ""), renamed(fmt.Sprint("ends-", i)))
	}
	n.produce(records...)
	n.traffic = func() { n.produce(renamed("heartbeat")) }
	n.awaitWriter("the clock stands still after they are due", func(clock time.Time) bool { return time.Since(clock) > 6*time.Second })

	n.setProfile("event: {delivery_id: delivery_id, occurred_at: occurred_at, status: [status, state]}")
	for _, r := range n.replicas {
		_, err := r.Stop()
		require.NoError(t, err)
		require.NoError(t, r.Start())
		waitReady(t, r)
	}
	n.awaitPause(profileChanged)
	require.Contains(t, n.run([]string{"warnings", "list"}).Stdout, "pause profile_changed: ")
	all := n.settled().Warnings
	n.expectNext()

	n.rereadAsPrinted(&all[slices.Index(typesOf(all), profileChanged)])
	n.expectNext("stuck-0 stuck raised time_in_status", "stuck-1 stuck raised time_in_status")
	n.expectNoMore()
	require.Equal(t, []string{"stuck-0", "stuck-1"}, n.safe())
}

// Our own source is healthy. The other one has never seen its deliveries.
func TestASlowPartnerOrALateBatchDelaysNoNotification(t *testing.T) {
	beforeRelease(t, notifyInCI)
	t.Parallel()
	for name, records := range map[string]func(n *notifying, topic string) []kafka.Record{
		"a poller whose events are 45 minutes old": func(n *notifying, topic string) []kafka.Record {
			const age = 45 * time.Minute
			all := n.recordsOf(topic, delivered(orders("polled", 3*24*30+1, 3*oneDay+age, age-2*time.Minute, "")))
			for i := range all {
				all[i].Timestamp = all[i].Timestamp.Add(age)
			}
			// It is still running.
			n.traffic = func() {
				record := n.event("polled", "DELIVERED", nowInMillis().Add(-age), "")
				record.Topic = topic
				n.produce(record, n.event("heartbeat", "DELIVERED", nowInMillis(), ""))
			}
			return all
		},
		"a nightly batch that is five hours late": func(n *notifying, topic string) []kafka.Record {
			var nights []scan
			for night := range 9 {
				ago := time.Duration(night+1)*oneDay + 5*time.Hour
				nights = append(nights, orders(fmt.Sprint("batch-", night), 120, ago+2*time.Minute, ago, "")...)
			}
			n.steadily()
			return n.recordsOf(topic, delivered(nights))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := newNotifying(newFeed(t, true))
			n.produce(records(n, n.addSource("partner"))...)
			n.startTwo()
			n.awaitRound()

			n.stuckSoon("own")

			n.expectNext("own stuck raised time_in_status")
			require.Equal(t, []string{"own"}, n.safe())
			require.Equal(t, strings.Contains(name, "batch"), slices.Contains(typesOf(n.open("own", "stuck").Warnings), sourceSilent))
		})
	}
}

func delivered(scans []scan) []scan {
	for i := range scans {
		scans[i].status = "DELIVERED"
	}
	return scans
}

// All deliveries in the history of the new source have closed, each long after it was due.
func TestTheHistoryOfANewSourceRaisesNothing(t *testing.T) {
	beforeRelease(t, notifyInCI)
	t.Parallel()
	n := newNotifying(newFeed(t, true))
	n.steadily()
	n.start()
	n.awaitRound()
	partner := n.addSource("partner")
	const deliveries = 100_000
	n.produce(n.recordsOf(partner, orders("old", deliveries, 20*time.Hour, 19*time.Hour, ""))...)
	n.produce(n.recordsOf(partner, delivered(orders("old", deliveries, 10*time.Hour, 9*time.Hour, "")))...)

	n.stop()
	n.start()

	n.settled()
	n.awaitRound()
	n.stuckSoon("own")
	n.expectNext("own stuck raised time_in_status")
}

// The producer goes on while serve is down for eight hours.
func TestASourceWithUnreadRecordsIsNotSilent(t *testing.T) {
	t.Parallel()
	onSourceAndInput(t, "", silenceInCI, func(t *testing.T, f *feed) {
		t.Helper()
		const down = 8 * time.Hour
		events := roundTheClock("P", 3*oneDay)
		f.sent(between(events, 3*oneDay, down))
		f.start()
		f.expect(f.silent(f.name, down))
		f.stop()
		require.Regexp(t, `^warning source_silent \(active\)`, f.run([]string{"warnings", "list"}).Stdout)

		f.sent(between(events, down-time.Second, 0))

		require.Regexp(t, "^no recorded warnings\nwarning source_unavailable: .* 8 hours old.*serve is running", f.run([]string{"warnings", "list"}).Stdout)
	})
}
