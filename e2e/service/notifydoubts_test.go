//go:build e2e

package service_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/notifications"
	"deliverystat/e2e/scenario"
)

// printedCommand returns the arguments of the command that follows some words of a text.
func printedCommand(t *testing.T, text, after, until string) []string {
	t.Helper()
	_, rest, found := strings.Cut(text+until, after+" deliverystat ")
	require.True(t, found, text)
	command, _, _ := strings.Cut(rest, until)
	return strings.Fields(command)
}

func TestJunkRecordsDelayOnlyThePagesOfEarlierDeliveries(t *testing.T) {
	t.Parallel()
	n := scenario.NewNotifying(scenario.NewFeed(t, true))
	n.StuckAfter("3s")
	n.StartHeartbeats()
	n.Start()
	n.AwaitRound()

	n.RaiseInDoubt("earlier")
	n.Produce(n.Event("later", "CREATED", scenario.NowInMillis(), ""))
	n.ExpectNext("later stuck raised time_in_status")
	require.Equal(t, []string{"later"}, raisedAsSafe(n))
	doubts := n.Open("earlier", "stuck").Doubts
	require.Equal(t, []string{"events_refused"}, harness.WarningTypes(doubts))
	metrics, err := n.Replica.Metrics(t.Context())
	require.NoError(t, err)
	require.Equal(t, map[string]int64{"safe": 1, "in_doubt": 1, "backdated": 0},
		metrics.By("deliverystat_notifications_raised_total", "safety"))

	n.Stop()
	n.MustRun(printedCommand(t, doubts[0].Detail, "if they do not matter, run", ";"))
	n.Start()
	n.ExpectNext("earlier stuck cleared doubt_ended", "earlier stuck raised time_in_status")

	n.Stop()
	n.Start()
	n.ExpectNoMore()
	require.Equal(t, []string{"earlier", "later"}, raisedAsSafe(n))
}

// A source loses two hours of events. Of the deliveries that then look stuck, only one is.
func TestAnAcknowledgedLossIsPagedOnlyAfterItsRepair(t *testing.T) {
	t.Parallel()
	const died = 2 * time.Hour
	n := scenario.NewNotifying(scenario.NewFeed(t, true))
	n.StuckAfter("2s")
	database := delivered(scenario.Orders("past", 3*24*30, 3*scenario.Day, died, ""))
	database[0].ID = "heartbeat"
	n.SendBackdated(database)
	n.Start()
	n.AwaitWriter("the clock waits for the source", func(clock time.Time) bool { return time.Since(clock) > died })
	// What was due before notifications were enabled would be backdated, so these deliveries start only now.
	start := fmt.Sprintf(`,"starts_at":%q`, scenario.NowInMillis().Format(time.RFC3339Nano))
	waiting := scenario.Orders("P", 6, died+time.Minute, died, start)
	n.SendBackdated(waiting)
	var raised, repaired []string
	for i, e := range waiting {
		raised = append(raised, e.ID+" stuck raised time_in_status")
		if i > 0 {
			e = scenario.FeedEvent{ID: e.ID, Status: "DELIVERED", Ago: time.Hour}
			repaired = append(repaired, e.ID+" stuck cleared closed")
		}
		database = append(database, e)
	}
	n.StartHeartbeats()
	n.ExpectNext(raised...)
	remedy := n.Open("P-0", "stuck").Doubts[0].Detail

	n.MustRun(printedCommand(t, remedy, "if no events are missing, run", ";"))
	n.Expect()
	n.ExpectNoMore()
	require.Empty(t, raisedAsSafe(n))

	remedy = strings.ReplaceAll(remedy, "FILE", exportOf(n.Feed, database))
	n.MustRun(printedCommand(t, remedy, "send it, or run", " with "))
	n.ExpectNext(repaired...)
	n.MustRun(printedCommand(t, remedy, "without a job", ")"))
	n.ExpectNext("P-0 stuck cleared doubt_ended", "P-0 stuck raised time_in_status")
	require.Equal(t, []string{"P-0"}, raisedAsSafe(n))
}

// Ten deliveries arrive a second before their promise, and one does not.
func TestASoleSourceThatIsAlwaysBehindPagesOnlyForLateDeliveries(t *testing.T) {
	t.Parallel()
	const age = 20 * time.Second
	n := scenario.NewNotifying(scenario.NewFeed(t, true))
	past := n.RecordsOf(n.ProducerTopic, delivered(scenario.Orders("past", 3*24*30, 3*scenario.Day, age, "")))
	for i := range past {
		past[i].Timestamp = past[i].Timestamp.Add(age)
	}
	n.Produce(past...)
	n.Start()
	n.AwaitWriter("a round is complete", func(time.Time) bool { return true })

	promise := scenario.NowInMillis().Add(2 * time.Second)
	members := fmt.Sprintf(`,"promised_by":%q`, promise.Format(time.RFC3339Nano))
	for i := range 11 {
		n.Produce(n.Event(fmt.Sprint("D-", i), "PICKED_UP", scenario.NowInMillis().Add(-age), members))
	}
	arrival := promise.Add(-time.Second)
	reported := 0
	n.Traffic = func() {
		reached := scenario.NowInMillis().Add(-age)
		for ; reached.After(arrival) && reported < 10; reported++ {
			n.Produce(n.Event(fmt.Sprint("D-", reported), "DELIVERED", arrival, ""))
		}
		n.Produce(n.Event("heartbeat", "DELIVERED", reached, ""))
	}
	n.AwaitClock(promise.Add(time.Second))

	var overdue []string
	for _, r := range n.Log.All {
		if r.Kind == "overdue" && r.State == notifications.Raised {
			overdue = append(overdue, r.DeliveryID)
		}
	}
	require.Equal(t, []string{"D-10"}, overdue)
	require.True(t, n.Open("D-10", "overdue").Safe)
}
