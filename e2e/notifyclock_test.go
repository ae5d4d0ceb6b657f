//go:build e2e

package e2e_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/notifications"
)

// requireHeld waits until the lag shows that the clock is at the newest event of a source, less the delay.
func (n *notifying) requireHeld(newest time.Duration) {
	n.t.Helper()
	want := n.now.Add(-newest - notifyDelay)
	n.awaitWriter("the clock is at "+want.String(), func(clock time.Time) bool { return clock.Sub(want).Abs() < time.Second })
}

// The source of a parcel every five minutes died five hours ago. By the wall clock, all its 25 live parcels are stuck.
func TestASilentSourceHoldsTheClockUntilThatIsAcknowledged(t *testing.T) {
	t.Parallel()
	onSourceAndInput(t, "", notifyInCI, func(t *testing.T, f *feed) {
		t.Helper()
		const died = 5 * time.Hour
		n := newNotifying(f)
		n.sent(between(roundTheClock("P", 3*oneDay), 3*oneDay, died), []scan{{"forgotten", "CREATED", 9 * time.Hour, ""}})
		n.start()

		silence := n.expect(n.silent(n.name, died))[0]
		n.requireView(view{"stuck=true", "[live,stuck_total]"}, "[26,26]")
		n.expectNext("forgotten stuck raised time_in_status backdated")
		n.requireHeld(died)
		first := n.open("forgotten", "stuck")
		require.Equal(t, n.now.Add(-died-notifyDelay), first.JudgedAt)
		require.Equal(t, []string{sourceSilent}, typesOf(first.Warnings))
		awaitNotifyCheck(t, n.replica, n.written)

		// Rules apply while the clock stands still, and the second notification has another id.
		n.mustRun([]string{"rules", "set", "stuck-after", "CREATED=never"})
		n.expectNext("forgotten stuck cleared rules_changed backdated")
		n.mustRun([]string{"rules", "unset", "stuck-after", "CREATED"})
		n.expectNext("forgotten stuck raised time_in_status backdated")

		n.acknowledgeAsPrinted(&silence)
		n.awaitRound()
		require.Len(t, n.log.Open, 26)
		require.Len(t, n.log.All, 28)
		awaitNotifyCheck(t, n.replica, "")
	})
}

// Seven of eight slots have events, so 50 minutes without one are too few for source_silent. The other source is healthy.
func TestAUsuallyBusySourceHoldsTheClockUntilItReplays(t *testing.T) {
	beforeRelease(t, notifyInCI)
	t.Parallel()
	const died = 50 * time.Minute
	n := newNotifying(newFeed(t, true))
	n.stuckAfter("30m")
	busy := n.addSource("busy")
	var events []scan
	for ago := 3 * oneDay; ago > 0; ago -= 5 * time.Minute {
		if ago%(40*time.Minute) != 0 {
			events = append(events, scan{fmt.Sprint("P-", int(ago.Minutes())), "DELIVERED", ago, ""})
		}
	}
	events = append(events, scan{"forgotten", "CREATED", 2 * time.Hour, ""},
		scan{"healthy", "CREATED", died, ""}, scan{"healthy", "DELIVERED", died - 20*time.Minute, ""}, scan{"stuck", "CREATED", died, ""})
	n.produce(n.recordsOf(busy, between(events, oneWeek, died))...)
	n.steadily()
	n.start()

	n.expect()
	n.requireView(view{"stuck=true", "[live,stuck_total]"}, "[3,3]")
	n.expectNext("forgotten stuck raised time_in_status backdated")
	n.requireHeld(died)
	awaitNotifyCheck(t, n.replica, busy)

	// One write for each event, because a write is not atomic across partitions.
	for _, record := range n.recordsOf(busy, append(between(events, died-time.Second, 0), scan{"latest", "DELIVERED", 0, ""})) {
		record.Timestamp = time.Now()
		n.produce(record)
	}
	n.awaitClock(n.now.Add(-time.Minute))
	n.awaitRecords(notifications.Raised, 2)
	require.Equal(t, []string{"forgotten", "stuck"}, n.log.Deliveries(notifications.Raised))
	awaitNotifyCheck(t, n.replica, "")
}

// The shop is open for 16 hours a day, and closed three hours ago.
func TestTheLastOrderOfTheNightIsReported(t *testing.T) {
	t.Parallel()
	onSourceAndInput(t, "", notifyInCI, func(t *testing.T, f *feed) {
		t.Helper()
		const closed = 3 * time.Hour
		n := newNotifying(f)
		n.stuckAfter("30m")
		days := slices.DeleteFunc(orders("P", 4*24*12, 4*oneDay, 0, ""), func(s scan) bool { return s.ago < closed || (s.ago-closed)%oneDay > 16*time.Hour })
		for i := range days {
			days[i].status = "DELIVERED"
		}
		n.sent(days, []scan{{"last", "CREATED", closed, ""}})
		n.start()

		n.expect()
		n.expectNext("last stuck raised time_in_status backdated")
		require.Equal(t, n.now.Add(30*time.Minute-closed), n.open("last", "stuck").DueAt)
		n.expectNoMore()
		awaitNotifyCheck(t, n.replica, "")
	})
}

func TestASourceWithoutAPastHoldsTheClockForTwentyMinutes(t *testing.T) {
	beforeRelease(t, notifyInCI)
	t.Parallel()
	n := newNotifying(newFeed(t, true))
	n.stuckAfter("10m")
	const newest = 20*time.Minute - 20*time.Second
	n.sent([]scan{{"last", "CREATED", newest, ""}})
	n.start()

	n.awaitRecords(notifications.Raised, 1)

	// It was due almost ten minutes before the test began.
	require.WithinRange(t, n.open("last", "stuck").JudgedAt, n.now.Add(-notifyDelay), time.Now())
}
