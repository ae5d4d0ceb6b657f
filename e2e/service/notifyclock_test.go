//go:build e2e

package service_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/notifications"
	"deliverystat/e2e/scenario"
)

// requireHeld waits until the lag shows that the clock is at the newest event of a source, less the delay.
func requireHeld(n *scenario.Notifying, source string, newest time.Duration) {
	n.T.Helper()
	want := n.Now.Add(-newest - scenario.NotifyDelay)
	n.AwaitWriterOf(source, "the clock is at "+want.String(), func(clock time.Time) bool { return clock.Sub(want).Abs() < time.Second })
}

// The source of a parcel every five minutes died five hours ago. By the wall clock, all its 25 live parcels are stuck.
func TestASilentSourceHoldsTheClockUntilThatIsAcknowledged(t *testing.T) {
	t.Parallel()
	scenario.OnSourceAndInput(t, func(t *testing.T, f *scenario.Feed) {
		t.Helper()
		const died = 5 * time.Hour
		n := scenario.NewNotifying(f)
		n.SendBackdated(scenario.Between(scenario.RoundTheClock("P", 3*scenario.Day), 3*scenario.Day, died), []scenario.FeedEvent{{ID: "forgotten", Status: "CREATED", Ago: 9 * time.Hour, Members: ""}})
		n.Start()

		silence := n.Expect(n.SilenceWarning(n.SourceName, died))[0]
		n.RequireView(scenario.View{Query: "stuck=true", Path: "[live,stuck_total]"}, "[26,26]")
		n.ExpectNext("forgotten stuck raised time_in_status backdated")
		requireHeld(n, n.SourceName, died)
		first := n.Open("forgotten", "stuck")
		require.Equal(t, n.Now.Add(-died-scenario.NotifyDelay), first.JudgedAt)
		require.Equal(t, []string{scenario.SourceSilent}, harness.WarningTypes(first.Warnings))
		awaitNotifyCheck(t, n.Replica, n.ProducerTopic)

		// Rules apply while the clock stands still, and the second notification has another id.
		n.MustRun([]string{"rules", "set", "stuck-after", "CREATED=never"})
		n.ExpectNext("forgotten stuck cleared rules_changed backdated")
		n.MustRun([]string{"rules", "unset", "stuck-after", "CREATED"})
		n.ExpectNext("forgotten stuck raised time_in_status backdated")

		n.AcknowledgeAsPrinted(&silence)
		n.AwaitRound()
		require.Len(t, n.Log.Open, 26)
		require.Len(t, n.Log.All, 28)
		require.Empty(t, raisedAsSafe(n))
		awaitNotifyCheck(t, n.Replica, "")
	})
}

// Seven of eight slots have events, so 50 minutes without one are too few for source_silent. The other source is healthy.
func TestAUsuallyBusySourceHoldsTheClockUntilItReplays(t *testing.T) {
	t.Parallel()
	const died = 50 * time.Minute
	n := scenario.NewNotifying(scenario.NewFeed(t, true))
	n.StuckAfter("30m")
	busy := n.AddSource("busy")
	var events []scenario.FeedEvent
	for ago := 3 * scenario.Day; ago > 0; ago -= 5 * time.Minute {
		if ago%(40*time.Minute) != 0 {
			events = append(events, scenario.FeedEvent{ID: fmt.Sprint("P-", int(ago.Minutes())), Status: "DELIVERED", Ago: ago, Members: ""})
		}
	}
	events = append(events, scenario.FeedEvent{ID: "forgotten", Status: "CREATED", Ago: 2 * time.Hour, Members: ""},
		scenario.FeedEvent{ID: "healthy", Status: "CREATED", Ago: died, Members: ""}, scenario.FeedEvent{ID: "healthy", Status: "DELIVERED", Ago: died - 20*time.Minute, Members: ""}, scenario.FeedEvent{ID: "stuck", Status: "CREATED", Ago: died, Members: ""})
	n.Produce(n.RecordsOf(busy, scenario.Between(events, scenario.Week, died))...)
	n.StartHeartbeats()
	n.Start()

	n.Expect()
	n.RequireView(scenario.View{Query: "stuck=true", Path: "[live,stuck_total]"}, "[3,3]")
	n.ExpectNext("forgotten stuck raised time_in_status backdated")
	requireHeld(n, busy, died)
	awaitNotifyCheck(t, n.Replica, "") // too few events are missing for an outage

	// One write for each event, because a write is not atomic across partitions.
	for _, record := range n.RecordsOf(busy, append(scenario.Between(events, died-time.Second, 0), scenario.FeedEvent{ID: "latest", Status: "DELIVERED", Ago: 0, Members: ""})) {
		record.Timestamp = time.Now()
		n.Produce(record)
	}
	n.AwaitWriterOf(busy, "the clock has passed the outage", func(clock time.Time) bool { return clock.After(n.Now.Add(-time.Minute)) })
	n.AwaitRecords(notifications.Raised, 2)
	require.Equal(t, []string{"forgotten", "stuck"}, n.Log.Deliveries(notifications.Raised))
	awaitNotifyCheck(t, n.Replica, "")
}

// The shop is open for 16 hours a day, and closed three hours ago.
func TestTheLastOrderOfTheNightIsReported(t *testing.T) {
	t.Parallel()
	scenario.OnSourceAndInput(t, func(t *testing.T, f *scenario.Feed) {
		t.Helper()
		const closed = 3 * time.Hour
		n := scenario.NewNotifying(f)
		n.StuckAfter("30m")
		days := slices.DeleteFunc(scenario.Orders("P", 4*24*12, 4*scenario.Day, 0, ""), func(s scenario.FeedEvent) bool { return s.Ago < closed || (s.Ago-closed)%scenario.Day > 16*time.Hour })
		for i := range days {
			days[i].Status = "DELIVERED"
		}
		n.SendBackdated(days, []scenario.FeedEvent{{ID: "last", Status: "CREATED", Ago: closed, Members: ""}})
		n.Start()

		n.Expect()
		n.ExpectNext("last stuck raised time_in_status backdated")
		require.Equal(t, n.Now.Add(30*time.Minute-closed), n.Open("last", "stuck").DueAt)
		n.ExpectNoMore()
		awaitNotifyCheck(t, n.Replica, "")
	})
}

func TestASourceWithoutAPastHoldsTheClockForTwentyMinutes(t *testing.T) {
	t.Parallel()
	n := scenario.NewNotifying(scenario.NewFeed(t, true))
	n.StuckAfter("10m")
	const newest = 20*time.Minute - 20*time.Second
	n.SendBackdated([]scenario.FeedEvent{{ID: "last", Status: "CREATED", Ago: newest, Members: ""}})
	n.Start()

	n.AwaitRecords(notifications.Raised, 1)

	// It was due almost ten minutes before the test began.
	require.WithinRange(t, n.Open("last", "stuck").JudgedAt, n.Now.Add(-scenario.NotifyDelay), time.Now())
}
