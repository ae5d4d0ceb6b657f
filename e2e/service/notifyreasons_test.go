//go:build e2e

package service_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
	"deliverystat/e2e/scenario"
)

func promisedBy(at time.Time) string {
	return fmt.Sprintf(`,"promised_by":%q`, at.Format(time.RFC3339Nano))
}

// holdAt lets the producer stop with an event at a time, once that has come.
func holdAt(n *scenario.Notifying, at time.Time) {
	n.T.Helper()
	n.Traffic = nil
	awaitWallClock(n, at)
	n.Produce(n.Event("heartbeat", "DELIVERED", at, ""))
}

// awaitWallClock waits until something that is due at a time is due for the API.
func awaitWallClock(n *scenario.Notifying, at time.Time) {
	n.T.Helper()
	n.Await("it is "+at.String(), func() (string, bool) { return time.Now().String(), time.Now().After(at) })
}

func TestAPromiseIsAtRiskThenOverdueThenPostponed(t *testing.T) {
	t.Parallel()
	const margin = 3 * time.Second
	n := scenario.NewNotifying(scenario.NewFeed(t, true))
	n.MustRun([]string{"rules", "set", "at-risk-within", "all=" + margin.String()})
	n.StartHeartbeats()
	n.Start()
	n.AwaitRound()
	promise := scenario.NowInMillis().Add(margin + time.Second)
	n.Produce(n.Event("late", "CREATED", scenario.NowInMillis(), promisedBy(promise)), n.Event("in-time", "CREATED", scenario.NowInMillis(), promisedBy(promise)))

	holdAt(n, promise)
	n.ExpectNext("late at_risk raised promise_near", "in-time at_risk raised promise_near")
	atRisk := n.Open("late", "at_risk")
	require.Equal(t, []any{promise.Add(-margin), "at_risk"}, []any{atRisk.DueAt, atRisk.Delivery.Promise})
	harness.AwaitValue(t, n.Replica, "/v1/deliveries/late", "promise", `"overdue"`) // by the wall clock
	n.Produce(n.Event("in-time", "DELIVERED", promise.Add(-time.Millisecond), ""))
	n.ExpectNext("in-time at_risk cleared closed")

	n.StartHeartbeats()
	n.ExpectNext("late at_risk cleared overdue", "late overdue raised promise_passed")
	overdue := n.Open("late", "overdue")
	require.WithinDuration(t, promise, overdue.DueAt, time.Millisecond)
	require.Equal(t, "overdue", overdue.Delivery.Promise)

	n.Produce(n.Event("late", "PICKED_UP", scenario.NowInMillis(), ""))
	n.ExpectNoMore()
	n.Produce(n.Event("late", "PICKED_UP", scenario.NowInMillis(), promisedBy(promise.Add(time.Hour))))
	n.ExpectNext("late overdue cleared promise_changed")
	n.ExpectNoMore()
}

func TestEachEndOfBeingStuckHasItsReason(t *testing.T) {
	t.Parallel()
	n := scenario.NewNotifying(scenario.NewFeed(t, true))
	n.StuckAfter("CREATED=2s,ASSIGNED=2s")
	n.MustRun([]string{"rules", "set", "silent-after", "DELIVERING=2s"})
	n.StartHeartbeats()
	n.Start(harness.DeskFlags(t)[0])
	n.AwaitRound()
	began, raised := scenario.NowInMillis(), []string{"silent stuck raised silence"}
	n.Produce(n.Event("silent", "DELIVERING", began, ""))
	for _, id := range []string{"moves", "moves-late", "repeats", "rescheduled", "closed", "removed"} {
		n.Produce(n.Event(id, "CREATED", began, ""))
		raised = append(raised, id+" stuck raised time_in_status")
	}
	n.ExpectNext(raised...)

	n.Traffic = nil // or the silent one would be raised again
	code, body := harness.RequestAs(t, n.Replica, "kim", http.MethodPut, "/v1/deliveries/silent/taken", `{"note":"called"}`)
	require.Equal(t, http.StatusOK, code, body)
	now := scenario.NowInMillis()
	n.Produce(
		n.Event("repeats", "CREATED", began.Add(-time.Second), ""), n.Event("repeats", "CREATED", now, ""),
		n.Event("moves", "PICKED_UP", now, ""), n.Event("moves-late", "ASSIGNED", began.Add(time.Millisecond), ""), n.Event("silent", "DELIVERING", now, ""),
		n.Event("rescheduled", "CREATED", now, fmt.Sprintf(`,"starts_at":%q`, now.Add(time.Hour).Format(time.RFC3339))),
	)
	n.MustRun([]string{"close", "closed"}, "--status=CANCELLED", "--reason=no answer")
	n.MustRun([]string{"remove", "removed"}, "--reason=a test order")

	n.ExpectNext(
		"moves stuck cleared status_changed", "silent stuck cleared event", "rescheduled stuck cleared event",
		"moves-late stuck cleared status_changed", "moves-late stuck raised time_in_status backdated",
		"closed stuck cleared closed", "removed stuck cleared removed",
	)
	n.StartHeartbeats()
	n.ExpectNext("silent stuck raised silence")
	require.Equal(t, "kim", n.Open("silent", "stuck").Delivery.Taken.By, "a claim suppresses nothing")
	n.ExpectNoMore()
}

// In each step, one delivery was due long ago, and another just after the clock, which the producer holds.
func TestWhatWasAlreadyDueIsBackdated(t *testing.T) {
	t.Parallel()
	const threshold = 10 * time.Minute
	n := scenario.NewNotifying(scenario.NewFeed(t, true))
	n.StuckAfter(fmt.Sprintf("CREATED=%v,ASSIGNED=3h", threshold))
	step := func(name string, prepare func(old, recent time.Time), change func()) {
		t.Helper()
		n.Traffic = nil
		due := n.Heartbeat().Add(time.Second)
		prepare(due.Add(-time.Hour), due.Add(-threshold))
		awaitWallClock(n, due)
		change()
		n.ExpectNext(name + "-old stuck raised time_in_status backdated")
		n.StartHeartbeats()
		n.ExpectNext(name + "-recent stuck raised time_in_status backdated")
	}
	create := func(name, status string) func(old, recent time.Time) {
		return func(old, recent time.Time) {
			n.Produce(n.Event(name+"-old", status, old, ""), n.Event(name+"-recent", status, recent, ""))
		}
	}

	step("enabled", create("enabled", "CREATED"), func() { n.Start() })

	step("lowered", create("lowered", "ASSIGNED"), func() { n.MustRun([]string{"rules", "set", "stuck-after", "ASSIGNED=" + threshold.String()}) })

	file := filepath.Join(n.Dir, "export.csv")
	export := func(times map[string]time.Time) {
		text := "delivery_id,status,occurred_at\n"
		for id, at := range times {
			text += id + ",CREATED," + at.Format(time.RFC3339Nano) + "\n"
		}
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	}
	var rows map[string]time.Time
	step("reconciled", func(old, recent time.Time) {
		rows = map[string]time.Time{"reconciled-old": old, "reconciled-recent": recent}
	}, func() {
		export(rows) // only now, because an export is no newer than its file
		n.MustRun([]string{"reconcile", file}, "--as-of=now", "--in-flight=0s", "--partial", "--apply", "--override=ids,mass-change")
	})

	export(map[string]time.Time{"imported": n.Now.Add(-threshold)})
	n.MustRun([]string{"import", file}, "--override=ids")
	n.ExpectNext("imported stuck raised time_in_status backdated")

	// What becomes due after all that is news, also under the lowered threshold.
	n.Produce(n.Event("news", "ASSIGNED", scenario.NowInMillis().Add(time.Second-threshold), ""))
	n.ExpectNext("news stuck raised time_in_status")

	n.MustRun([]string{"rules", "set", "stuck-after", "ASSIGNED=2h"})
	n.ExpectNext("lowered-old stuck cleared rules_changed backdated", "lowered-recent stuck cleared rules_changed backdated", "news stuck cleared rules_changed")
	n.Stop()
	n.StuckAfter("3h")
	n.Start()
	n.ExpectNext("enabled-old stuck cleared rules_changed backdated", "enabled-recent stuck cleared rules_changed backdated",
		"reconciled-old stuck cleared rules_changed backdated", "reconciled-recent stuck cleared rules_changed backdated",
		"imported stuck cleared rules_changed backdated")
	n.ExpectNoMore()
}

// The profile ignores the events of one delivery. Nothing is raised until that is corrected.
func TestWhatRereadFindsIsBackdated(t *testing.T) {
	t.Parallel()
	n := scenario.NewNotifying(scenario.NewFeed(t, true))
	n.SendBackdated([]scenario.FeedEvent{{ID: "found", Status: "CREATED", Ago: 5 * time.Hour, Members: `,"type":"status.v2"`}, {ID: "known", Status: "CREATED", Ago: 2 * time.Hour, Members: statusType}})
	n.StartWith(onlyStatuses)
	n.Settled()
	n.ExpectNoMore()

	n.StartWith("event: {only: {type: [status, status.v2]}}", scenario.AcceptNewMeaning)
	changed := n.Expect(replica.Warning{Type: scenario.ProfileChanged, Source: n.SourceName, Reason: scenario.ProfileChanged})
	n.SendBackdated([]scenario.FeedEvent{{ID: "warned", Status: "CREATED", Ago: 4 * time.Hour, Members: statusType}})
	awaitNotifyCheck(t, n.Replica, "deliverystat reread")
	n.ExpectNext()

	n.RereadAsPrinted(&changed[0])
	n.ExpectNext("found stuck raised time_in_status backdated", "warned stuck raised time_in_status backdated")
	n.ExpectNoMore()
}
