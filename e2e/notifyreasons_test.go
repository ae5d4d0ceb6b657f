//go:build e2e

package e2e_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/replica"
)

func promisedBy(at time.Time) string {
	return fmt.Sprintf(`,"promised_by":%q`, at.Format(time.RFC3339Nano))
}

// holdAt lets the producer stop with an event at a time, once that has come.
func (n *notifying) holdAt(at time.Time) {
	n.t.Helper()
	n.traffic = nil
	n.awaitWallClock(at)
	n.produce(n.event("heartbeat", "DELIVERED", at, ""))
}

// awaitWallClock waits until something that is due at a time is due for the API.
func (n *notifying) awaitWallClock(at time.Time) {
	n.t.Helper()
	n.await("it is "+at.String(), func() (string, bool) { return time.Now().String(), time.Now().After(at) })
}

func TestAPromiseIsAtRiskThenOverdueThenPostponed(t *testing.T) {
	beforeRelease(t, notifyInCI)
	t.Parallel()
	const margin = 3 * time.Second
	n := newNotifying(newFeed(t, true))
	n.mustRun([]string{"rules", "set", "at-risk-within", "all=" + margin.String()})
	n.steadily()
	n.start()
	n.awaitRound()
	promise := nowInMillis().Add(margin + time.Second)
	n.produce(n.event("late", "CREATED", nowInMillis(), promisedBy(promise)), n.event("in-time", "CREATED", nowInMillis(), promisedBy(promise)))

	n.holdAt(promise)
	n.expectNext("late at_risk raised promise_near", "in-time at_risk raised promise_near")
	atRisk := n.open("late", "at_risk")
	require.Equal(t, []any{promise.Add(-margin), "at_risk"}, []any{atRisk.DueAt, atRisk.Delivery.Promise})
	awaitValue(t, n.replica, "/v1/deliveries/late", "promise", `"overdue"`) // by the wall clock
	n.produce(n.event("in-time", "DELIVERED", promise.Add(-time.Millisecond), ""))
	n.expectNext("in-time at_risk cleared closed")

	n.steadily()
	n.expectNext("late at_risk cleared overdue", "late overdue raised promise_passed")
	overdue := n.open("late", "overdue")
	require.WithinDuration(t, promise, overdue.DueAt, time.Millisecond)
	require.Equal(t, "overdue", overdue.Delivery.Promise)

	n.produce(n.event("late", "PICKED_UP", nowInMillis(), ""))
	n.expectNoMore()
	n.produce(n.event("late", "PICKED_UP", nowInMillis(), promisedBy(promise.Add(time.Hour))))
	n.expectNext("late overdue cleared promise_changed")
	n.expectNoMore()
}

func TestEachEndOfBeingStuckHasItsReason(t *testing.T) {
	beforeRelease(t, notifyInCI)
	t.Parallel()
	n := newNotifying(newFeed(t, true))
	n.stuckAfter("CREATED=2s,ASSIGNED=2s")
	n.mustRun([]string{"rules", "set", "silent-after", "DELIVERING=2s"})
	n.steadily()
	n.start(deskFlags(t)[0])
	n.awaitRound()
	began, raised := nowInMillis(), []string{"silent stuck raised silence"}
	n.produce(n.event("silent", "DELIVERING", began, ""))
	for _, id := range []string{"moves", "moves-late", "repeats", "rescheduled", "closed", "removed"} {
		n.produce(n.event(id, "CREATED", began, ""))
		raised = append(raised, id+" stuck raised time_in_status")
	}
	n.expectNext(raised...)

	n.traffic = nil // or the silent one would be raised again
	code, body := send(t, n.replica, "kim", http.MethodPut, "/v1/deliveries/silent/taken", `{"note":"called"}`)
	require.Equal(t, http.StatusOK, code, body)
	now := nowInMillis()
	n.produce(
		n.event("repeats", "CREATED", began.Add(-time.Second), ""), n.event("repeats", "CREATED", now, ""),
		n.event("moves", "PICKED_UP", now, ""), n.event("moves-late", "ASSIGNED", began.Add(time.Millisecond), ""), n.event("silent", "DELIVERING", now, ""),
		n.event("rescheduled", "CREATED", now, fmt.Sprintf(`,"starts_at":%q`, now.Add(time.Hour).Format(time.RFC3339))),
	)
	n.mustRun([]string{"close", "closed"}, "--status=CANCELLED", "--reason=no answer")
	n.mustRun([]string{"remove", "removed"}, "--reason=a test order")

	n.expectNext(
		"moves stuck cleared status_changed", "silent stuck cleared event", "rescheduled stuck cleared event",
		"moves-late stuck cleared status_changed", "moves-late stuck raised time_in_status backdated",
		"closed stuck cleared closed", "removed stuck cleared removed",
	)
	n.steadily()
	n.expectNext("silent stuck raised silence")
	require.Equal(t, "kim", n.open("silent", "stuck").Delivery.Taken.By, "a claim suppresses nothing")
	n.expectNoMore()
}

// In each step, one delivery was due long ago, and another just after the clock, which the producer holds.
func TestWhatWasAlreadyDueIsBackdated(t *testing.T) {
	beforeRelease(t, notifyInCI)
	t.Parallel()
	const threshold = 10 * time.Minute
	n := newNotifying(newFeed(t, true))
	n.stuckAfter(fmt.Sprintf("CREATED=%v,ASSIGNED=3h", threshold))
	step := func(name string, prepare func(old, recent time.Time), change func()) {
		t.Helper()
		n.traffic = nil
		due := n.heartbeat().Add(time.Second)
		prepare(due.Add(-time.Hour), due.Add(-threshold))
		n.awaitWallClock(due)
		change()
		n.expectNext(name + "-old stuck raised time_in_status backdated")
		n.steadily()
		n.expectNext(name + "-recent stuck raised time_in_status backdated")
	}
	create := func(name, status string) func(old, recent time.Time) {
		return func(old, recent time.Time) {
			n.produce(n.event(name+"-old", status, old, ""), n.event(name+"-recent", status, recent, ""))
		}
	}

	step("enabled", create("enabled", "CREATED"), func() { n.start() })

	step("lowered", create("lowered", "ASSIGNED"), func() { n.mustRun([]string{"rules", "set", "stuck-after", "ASSIGNED=" + threshold.String()}) })

	file := filepath.Join(n.dir, "export.csv")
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
		n.mustRun([]string{"reconcile", file}, "--as-of=now", "--in-flight=0s", "--partial", "--apply", "--override=ids,mass-change")
	})

	export(map[string]time.Time{"imported": n.now.Add(-threshold)})
	n.mustRun([]string{"import", file}, "--override=ids")
	n.expectNext("imported stuck raised time_in_status backdated")

	// What becomes due after all that is news, also under the lowered threshold.
	n.produce(n.event("news", "ASSIGNED", nowInMillis().Add(time.Second-threshold), ""))
	n.expectNext("news stuck raised time_in_status")

	n.mustRun([]string{"rules", "set", "stuck-after", "ASSIGNED=2h"})
	n.expectNext("lowered-old stuck cleared rules_changed backdated", "lowered-recent stuck cleared rules_changed backdated", "news stuck cleared rules_changed")
	n.stop()
	n.stuckAfter("3h")
	n.start()
	n.expectNext("enabled-old stuck cleared rules_changed backdated", "enabled-recent stuck cleared rules_changed backdated",
		"reconciled-old stuck cleared rules_changed backdated", "reconciled-recent stuck cleared rules_changed backdated",
		"imported stuck cleared rules_changed backdated")
	n.expectNoMore()
}

// The profile ignores the events of one delivery. Nothing is raised until that is corrected.
func TestWhatRereadFindsIsBackdated(t *testing.T) {
	beforeRelease(t, notifyInCI)
	t.Parallel()
	n := newNotifying(newFeed(t, true))
	n.sent([]scan{{"found", "CREATED", 5 * time.Hour, `,"type":"status.v2"`}, {"known", "CREATED", 2 * time.Hour, statusType}})
	n.startWith(onlyStatuses)
	n.settled()
	n.expectNoMore()

	n.startWith("event: {only: {type: [status, status.v2]}}", acceptingChange)
	changed := n.expect(replica.Warning{Type: profileChanged, Source: n.name, Reason: profileChanged})
	n.sent([]scan{{"warned", "CREATED", 4 * time.Hour, statusType}})
	awaitNotifyCheck(t, n.replica, "deliverystat reread")
	n.expectNext()

	n.rereadAsPrinted(&changed[0])
	n.expectNext("found stuck raised time_in_status backdated", "warned stuck raised time_in_status backdated")
	n.expectNoMore()
}
