//go:build e2e

package e2e_test

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/broker"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/notifications"
	"deliverystat/e2e/proxy"
	"deliverystat/e2e/replica"
)

// A delivery is created in each step, picked up after a second, and delivered after another, unless it is stuck.
const (
	rushStep       = 25 * time.Millisecond
	stepsPerStatus = 40
	stuckOneIn     = 20
	rushThreshold  = 3 * time.Second
)

// rush is two replicas and a busy producer, whose event times do not depend on when it sends them.
type rush struct {
	*notifying
	began      time.Time
	sent       int                  // steps
	deliveries int                  // after which it repeats the last event
	due        map[string]time.Time // of the stuck deliveries that were sent
	rescued    map[string]bool
}

func newRush(f *feed, deliveries int) *rush {
	f.t.Helper()
	return newRushOf(f, deliveries, f.serve)
}

// newRushOf is newRush with the function that starts a replica.
func newRushOf(f *feed, deliveries int, serve func(name string, flags ...string) *replica.Replica) *rush {
	f.t.Helper()
	r := &rush{notifying: newNotifying(f), deliveries: deliveries, due: map[string]time.Time{}, rescued: map[string]bool{}}
	r.stuckAfter(rushThreshold.String())
	r.steadily()
	r.replicas = []*replica.Replica{serve("a", r.serving...), serve("b", r.serving...)}
	r.check = r.requireTrue
	r.awaitShared()
	r.awaitRound() // or the first ones would be backdated
	r.began, r.traffic = nowInMillis(), r.catchUp
	return r
}

// awaitShared waits until both replicas are ready and process a partition.
func (r *rush) awaitShared() {
	r.t.Helper()
	for _, one := range r.replicas {
		r.await("replica "+one.Name+" is ready and owns a partition", func() (string, bool) {
			ready, state := one.Ready(r.t.Context())
			owned, err := one.Owned(r.t.Context(), r.topic("latest-delivery"))
			return fmt.Sprint(state, owned, err), ready && owned == 1
		})
	}
}

func (r *rush) timeOf(step int) time.Time { return r.began.Add(time.Duration(step) * rushStep) }

// catchUp sends events that are due.
func (r *rush) catchUp() { r.sendUntil(time.Now()) }

// sendUntil sends the next events before a time in one write. That is not atomic across partitions, so it spans less
// than the three seconds by which a healthy delivery is ahead of its threshold and the delay.
func (r *rush) sendUntil(until time.Time) {
	var records []kafka.Record
	for last := r.sent + 2*stepsPerStatus; r.sent < last && r.timeOf(r.sent).Before(until); r.sent++ {
		records = append(records, r.eventsOf(r.sent)...)
	}
	r.produce(records...)
}

// awaitSent waits for a round that is judged after all events so far. The producer may be behind the wall clock.
func (r *rush) awaitSent() (writer *replica.Replica) {
	r.t.Helper()
	return r.awaitClock(r.timeOf(r.sent))
}

func (r *rush) eventsOf(step int) (records []kafka.Record) {
	at := r.timeOf(step)
	for i, status := range []string{"CREATED", "PICKED_UP", "DELIVERED"} {
		number := step - i*stepsPerStatus
		if status == "DELIVERED" {
			number = min(number, r.deliveries-1)
		}
		id, stuck := fmt.Sprint("D-", number), number%stuckOneIn == 0
		if number < 0 || number >= r.deliveries || stuck && status == "DELIVERED" {
			continue
		}
		if stuck && status == "PICKED_UP" {
			r.due[id] = at.Add(rushThreshold)
		}
		records = append(records, r.event(id, status, at, ""))
	}
	return records
}

// requireTrue requires that a record agrees with what was sent.
func (r *rush) requireTrue(n *notifications.Notification) {
	r.t.Helper()
	due, stuck := r.due[n.DeliveryID]
	require.True(r.t, stuck, "a false alarm: %s", n.Value)
	reason, status := "time_in_status", "PICKED_UP"
	if n.State == notifications.Cleared {
		require.True(r.t, r.rescued[n.DeliveryID], "a false clearing: %s", n.Value)
		reason, status = "closed", "DELIVERED"
	}
	require.NotNil(r.t, n.Delivery, "%s", n.Value)
	require.Equal(r.t, []any{"stuck", reason, status, due, false}, []any{n.Kind, n.Reason, n.Delivery.Status, n.DueAt, n.Backdated}, "%s", n.Value)
}

// rescue delivers up to so many deliveries with an open notification, at the time of the newest event.
func (r *rush) rescue(limit int) {
	var records []kafka.Record
	for key := range r.log.Open {
		if !r.rescued[key.DeliveryID] && len(records) < limit {
			r.rescued[key.DeliveryID] = true
			records = append(records, r.event(key.DeliveryID, "DELIVERED", r.timeOf(r.sent), ""))
		}
	}
	r.produce(records...)
}

// work waits until further notifications are raised, and until some are cleared. Others stay open.
func (r *rush) work() (writer *replica.Replica) {
	r.t.Helper()
	r.awaitRecords(notifications.Raised, len(r.log.Deliveries(notifications.Raised))+4)
	r.rescue(2)
	r.awaitRecords(notifications.Cleared, len(r.rescued))
	return r.awaitSent()
}

// without runs a function while a replica cannot be the writer.
func (r *rush) without(absent *replica.Replica, meanwhile func()) {
	all := r.replicas
	r.replicas = slices.DeleteFunc(slices.Clone(all), func(one *replica.Replica) bool { return one == absent })
	meanwhile()
	r.replicas = all
}

// endSoon lets the producer create only a few more deliveries.
func (r *rush) endSoon() { r.deliveries = (r.sent/stuckOneIn + 1) * stuckOneIn }

// finish requires one raised for each stuck delivery, rescues them all, and requires one cleared for each.
func (r *rush) finish() {
	r.t.Helper()
	want := r.deliveries / stuckOneIn
	r.awaitRecords(notifications.Raised, want)
	r.awaitClock(r.timeOf(r.deliveries + stepsPerStatus).Add(rushThreshold)) // when the last healthy one would be due
	stuck := slices.Sorted(maps.Keys(r.due))
	require.Len(r.t, stuck, want)
	require.Equal(r.t, stuck, r.log.Deliveries(notifications.Raised))
	r.awaitOpenGauge(want - len(r.rescued))

	r.rescue(want)
	r.awaitRecords(notifications.Cleared, want)
	r.awaitSent()
	require.Equal(r.t, stuck, r.log.Deliveries(notifications.Raised))
	require.Equal(r.t, stuck, r.log.Deliveries(notifications.Cleared))
	r.awaitOpenGauge(0)
}

// awaitOpenGauge waits until exactly one replica exports the number of open notifications.
func (r *rush) awaitOpenGauge(stuck int) {
	r.t.Helper()
	want := fmt.Sprint([]map[string]int{{"at_risk": 0, "overdue": 0, "stuck": stuck}})
	r.await("the gauges of open notifications are "+want, func() (string, bool) {
		var got []map[string]int64
		for _, one := range r.replicas {
			m, _ := one.Metrics(r.t.Context()) // none while it starts
			if open := m.By("deliverystat_notifications_open", "kind"); len(open) > 0 {
				got = append(got, open)
			}
		}
		return fmt.Sprint(got), fmt.Sprint(got) == want
	})
}

// Of 600 deliveries, 30 are stuck. The producer stops for several thresholds, and the writer is killed meanwhile. Its
// successor is killed while the backlog is processed.
func TestAnOutageAndACrashRaiseOnlyWhatIsStuck(t *testing.T) {
	t.Parallel()
	onSourceAndInput(t, "source", notifyInCI, func(t *testing.T, f *feed) {
		t.Helper()
		r := newRush(f, 600)
		stopped := r.timeOf(270)
		r.traffic = func() { r.sendUntil(slices.MinFunc([]time.Time{time.Now(), stopped}, time.Time.Compare)) }
		r.awaitRecords(notifications.Raised, 4) // all that are due by then, less the delay

		r.await("the producer has stopped", func() (string, bool) { return fmt.Sprint(r.sent), r.timeOf(r.sent).Equal(stopped) })
		writer := r.awaitWriter("the clock waits", func(clock time.Time) bool { return time.Since(clock) > 2*rushThreshold })
		require.NoError(t, writer.Kill())
		var successor *replica.Replica
		r.without(writer, func() {
			r.awaitOpenGauge(4)
			successor = r.awaitWriter("the clock still waits", func(clock time.Time) bool { return time.Since(clock) > 4*rushThreshold })
		})
		awaitValue(t, successor, "/v1/counts?stuck=true", "[live,stuck_total]", "[90,90]") // by the wall clock
		require.NoError(t, writer.Start())

		for range 3 { // half of the backlog
			r.catchUp()
		}
		require.NoError(t, successor.Kill())
		require.NoError(t, successor.Start())
		r.traffic = r.catchUp
		r.finish()

		require.Len(t, r.log.All, 60)
		awaitValue(t, writer, "/v1/counts", "[live,closed.DELIVERED]", "[0,601]") // with the heartbeat
	})
}

func TestNotificationsAlternateThroughFailovers(t *testing.T) {
	beforeRelease(t, notifyInCI+" and TestAMixedSchedule")
	t.Parallel()
	onSourceAndInput(t, "", notifyInCI, func(t *testing.T, f *feed) {
		t.Helper()
		r := newRush(f, math.MaxInt)

		writer := r.work()
		require.NoError(t, writer.Pause())
		r.without(writer, func() { r.work() })
		require.NoError(t, writer.Resume())
		r.awaitShared()

		// The writer loses its disk, and then both do. An empty table must clear nothing.
		for _, lost := range [][]*replica.Replica{{r.work()}, r.replicas} {
			for _, one := range lost {
				require.NoError(t, one.Kill())
				require.NoError(t, one.WipeDisk())
			}
			r.rescue(1)
			for _, one := range lost {
				require.NoError(t, one.Start())
			}
			r.awaitShared()
			r.work()
		}

		for _, one := range r.replicas {
			code, err := one.Stop()
			require.NoError(t, err)
			require.Zero(t, code)
			r.rescue(1)
			require.NoError(t, one.Start())
			r.awaitShared()
		}
		r.work()

		r.endSoon()
		r.finish()
	})
}

// The writer is frozen when it has decided on some notifications, and before the broker knows of that transaction. So no
// timeout ends it, and only fencing keeps it from committing what its successor has written too.
func TestAZombieCommitsNoNotification(t *testing.T) {
	beforeRelease(t, notifyInCI)
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	cluster, err := broker.StartProxied(ctx, t.TempDir(), 1)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, cluster.Close()) })
	f := feedOf(newDeploymentOn(t, cluster.Cluster), false)
	f.serving = append(f.serving, "--kafka-brokers="+cluster.ClientAddresses())
	r := newRush(f, math.MaxInt)
	zombie := r.work()

	var frozen atomic.Bool
	cluster.Proxies[0].Judge(func(frame proxy.Frame) proxy.Verdict {
		begins := frame.API == proxy.AddPartitions && !frame.Answer && bytes.Contains(frame.Body, []byte("delivery-notifications/"))
		if !begins || frozen.Load() {
			return proxy.Pass
		}
		frozen.Store(zombie.Pause() == nil)
		return proxy.Cut // it repeats the request when it resumes
	})
	r.await("the writer is frozen", func() (string, bool) { return "", frozen.Load() })
	r.without(zombie, func() { r.work() })
	require.NoError(t, zombie.Resume())
	r.awaitShared()
	r.work()

	r.endSoon()
	r.finish()
}

// The table's topic loses the rows of two stuck deliveries, and the replica its disk.
func TestALostRowClearsNoNotification(t *testing.T) {
	beforeRelease(t, notifyInCI)
	t.Parallel()
	n := newNotifying(newFeed(t, true))
	n.sent(orders("lost", 2, 5*time.Hour, 4*time.Hour, ""))
	n.start()
	n.expectNext("lost-0 stuck raised time_in_status backdated", "lost-1 stuck raised time_in_status backdated")
	table := n.topic("latest-delivery-table")
	head, err := n.client.Ends(t.Context(), table, kafka.Uncommitted)
	require.NoError(t, err)
	n.sent(orders("kept", 10, 2*time.Hour, 10*time.Minute, "")) // too sparse to be awaited when it stops
	n.settled()

	n.stop()
	require.NoError(t, n.client.Configure(t.Context(), table, map[string]string{"cleanup.policy": "delete"}))
	for p, offset := range head {
		eventually(t, "the first rows are deleted", func() (string, bool) {
			err := n.client.DeleteRecords(t.Context(), table, int32(p), offset)
			return fmt.Sprint(err), err == nil
		})
	}
	require.NoError(t, n.client.Configure(t.Context(), table, map[string]string{"cleanup.policy": "compact"}))
	require.NoError(t, n.replica.WipeDisk())
	n.start()

	n.expect(replica.Warning{Type: "events_lost", Reason: "rows_missing", Count: 2})
	n.expectNoMore()
	n.sent([]scan{{"lost-0", "DELIVERED", 30 * time.Minute, ""}})
	n.expectNext("lost-0 stuck cleared closed backdated")
	n.expectNoMore()
}

// Release 0.4.0 knows nothing of notifications. What happens while it runs is reported afterwards.
func TestARollingUpgradeAfterARollbackResumesNotifications(t *testing.T) {
	beforeRelease(t, notifyInCI)
	previous := replica.Binary(os.Getenv("E2E_PREVIOUS"))
	if filepath.Base(string(previous)) != release040 {
		t.Skip("make upgrade-5e38299 runs it, with the binary of release 0.4.0")
	}
	n := newNotifying(newFeed(t, true))
	n.stuckAfter("2s")
	n.replica = n.replaceable("one", nil)
	n.replicas = []*replica.Replica{n.replica}
	flags := slices.Concat(n.flags, n.serving, []string{"--session-timeout=6s", "--allow-unsafe"})
	upgrade := func() {
		n.replica.SetFlags(flags...)
		n.replace(n.replica, binary)
	}
	n.steadily()
	upgrade()
	n.awaitRound()
	n.produce(n.event("stays", "CREATED", nowInMillis(), ""), n.event("ends", "CREATED", nowInMillis(), ""))
	n.expectNext("stays stuck raised time_in_status", "ends stuck raised time_in_status")

	n.replica.SetFlags(slices.DeleteFunc(slices.Clone(flags), func(flag string) bool { return strings.HasPrefix(flag, "--notify") })...)
	n.replace(n.replica, previous)
	n.produce(n.event("ends", "DELIVERED", nowInMillis(), ""), n.event("begins", "CREATED", nowInMillis(), ""))
	awaitValue(t, n.replica, "/v1/deliveries?stuck=true&order=id", "deliveries.#.delivery_id", `["begins","stays"]`)
	for _, command := range [][]string{{"topics", "check", "--allow-unsafe"}, {"verify", "--from=events"}} {
		result, err := previous.Run(t.Context(), nil, n.args(command...)...)
		require.NoError(t, err)
		require.Zero(t, result.ExitCode, "%v\n%s%s", command, result.Stdout, result.Stderr)
	}

	upgrade()
	n.expectNext("ends stuck cleared closed", "begins stuck raised time_in_status")
	n.expectNoMore()
}

// Two replicas go from the previous release to this one and back, one at a time. Notifications are open at each step, so
// each release clears some that the other one has raised.
func TestARollingUpgradeAndRollbackNotifyExactlyOnce(t *testing.T) {
	beforeRelease(t, notifyInCI)
	previous := replica.Binary(os.Getenv("E2E_PREVIOUS"))
	withoutNotifications := []string{"5e38299", "3375c1c", "02ee008", "0b679f4"}
	if previous == "" || slices.Contains(withoutNotifications, filepath.Base(string(previous))) {
		t.Skip("make upgrade runs it, with the binary of release 0.5.0 or later")
	}
	f := newFeed(t, true)
	r := newRushOf(f, math.MaxInt, func(name string, flags ...string) *replica.Replica {
		one := f.replaceable(name, slices.Concat(f.flags, flags, []string{"--session-timeout=6s", "--allow-unsafe"}))
		f.replace(one, previous)
		return one
	})
	r.work()
	for _, release := range []replica.Binary{binary, previous} {
		for _, one := range r.replicas {
			require.NotEmpty(t, r.log.Open)
			r.replace(one, release)
			r.awaitShared()
			r.work()
		}
	}
	r.endSoon()
	r.finish()
}
