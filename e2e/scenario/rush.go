package scenario

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/kafka"
	"deliverystat/e2e/notifications"
	"deliverystat/e2e/replica"
)

// A delivery is created in each step, picked up after a second, and delivered after another, unless it is stuck.
const (
	rushStep       = 25 * time.Millisecond
	stepsPerStatus = 40
	stuckOneIn     = 20
	RushThreshold  = 3 * time.Second
)

// Rush is two replicas and a busy producer, whose event times do not depend on when it sends them.
type Rush struct {
	*Notifying
	began      time.Time
	StepsSent  int
	deliveries int                  // after which it repeats the last event
	due        map[string]time.Time // of the stuck deliveries that were sent
	rescued    map[string]bool
}

// NewRush starts two replicas with serve, and a producer of a number of deliveries.
func NewRush(f *Feed, deliveries int, serve func(name string, flags ...string) *replica.Replica) *Rush {
	f.T.Helper()
	r := &Rush{Notifying: NewNotifying(f), deliveries: deliveries, due: map[string]time.Time{}, rescued: map[string]bool{}}
	r.StuckAfter(RushThreshold.String())
	r.StartHeartbeats()
	r.Replicas = []*replica.Replica{serve("a", r.ServeFlags...), serve("b", r.ServeFlags...)}
	r.check = r.requireTrue
	r.AwaitBothWork()
	r.AwaitRound() // or the first ones would be backdated
	r.began, r.Traffic = NowInMillis(), r.CatchUp
	return r
}

// AwaitBothWork waits until both replicas are ready and process a partition.
func (r *Rush) AwaitBothWork() {
	r.T.Helper()
	for _, one := range r.Replicas {
		r.Await("replica "+one.Name+" is ready and owns a partition", func() (string, bool) {
			ready, state := one.Ready(r.T.Context())
			owned, err := one.Owned(r.T.Context(), r.Topic("latest-delivery"))
			return fmt.Sprint(state, owned, err), ready && owned == 1
		})
	}
}

// TimeOf returns the event time of a step.
func (r *Rush) TimeOf(step int) time.Time { return r.began.Add(time.Duration(step) * rushStep) }

// CatchUp sends events that are due.
func (r *Rush) CatchUp() { r.SendUntil(time.Now()) }

// SendUntil sends the next events before a time in one write. That is not atomic across partitions, so it spans less
// than the three seconds by which a healthy delivery is ahead of its threshold and the delay.
func (r *Rush) SendUntil(until time.Time) {
	var records []kafka.Record
	for last := r.StepsSent + 2*stepsPerStatus; r.StepsSent < last && r.TimeOf(r.StepsSent).Before(until); r.StepsSent++ {
		records = append(records, r.eventsOf(r.StepsSent)...)
	}
	r.Produce(records...)
}

// awaitSent waits for a round that is judged after all events so far. The producer may be behind the wall clock.
func (r *Rush) awaitSent() (writer *replica.Replica) {
	r.T.Helper()
	return r.AwaitClock(r.TimeOf(r.StepsSent))
}

// eventsOf returns the events of a step.
func (r *Rush) eventsOf(step int) (records []kafka.Record) {
	at := r.TimeOf(step)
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
			r.due[id] = at.Add(RushThreshold)
		}
		records = append(records, r.Event(id, status, at, ""))
	}
	return records
}

// requireTrue requires that a record agrees with what was sent.
func (r *Rush) requireTrue(n *notifications.Notification) {
	r.T.Helper()
	due, stuck := r.due[n.DeliveryID]
	require.True(r.T, stuck, "a false alarm: %s", n.Value)
	reason, status := "time_in_status", "PICKED_UP"
	if n.State == notifications.Cleared {
		require.True(r.T, r.rescued[n.DeliveryID], "a false clearing: %s", n.Value)
		reason, status = "closed", "DELIVERED"
	}
	require.NotNil(r.T, n.Delivery, "%s", n.Value)
	require.Equal(r.T, []any{"stuck", reason, status, due, false}, []any{n.Kind, n.Reason, n.Delivery.Status, n.DueAt, n.Backdated}, "%s", n.Value)
}

// Rescue delivers up to so many deliveries with an open notification, at the time of the newest event.
func (r *Rush) Rescue(limit int) {
	var records []kafka.Record
	for key := range r.Log.Open {
		if !r.rescued[key.DeliveryID] && len(records) < limit {
			r.rescued[key.DeliveryID] = true
			records = append(records, r.Event(key.DeliveryID, "DELIVERED", r.TimeOf(r.StepsSent), ""))
		}
	}
	r.Produce(records...)
}

// Work waits until further notifications are raised, and until some are cleared. Others stay open.
func (r *Rush) Work() (writer *replica.Replica) {
	r.T.Helper()
	r.AwaitRecords(notifications.Raised, len(r.Log.Deliveries(notifications.Raised))+4)
	r.Rescue(2)
	r.AwaitRecords(notifications.Cleared, len(r.rescued))
	return r.awaitSent()
}

// EndSoon lets the producer create only a few more deliveries.
func (r *Rush) EndSoon() { r.deliveries = (r.StepsSent/stuckOneIn + 1) * stuckOneIn }

// Finish requires one raised for each stuck delivery, rescues them all, and requires one cleared for each.
func (r *Rush) Finish() {
	r.T.Helper()
	want := r.deliveries / stuckOneIn
	r.AwaitRecords(notifications.Raised, want)
	r.AwaitClock(r.TimeOf(r.deliveries + stepsPerStatus).Add(RushThreshold)) // when the last healthy one would be due
	stuck := slices.Sorted(maps.Keys(r.due))
	require.Len(r.T, stuck, want)
	require.Equal(r.T, stuck, r.Log.Deliveries(notifications.Raised))
	r.AwaitOpenGauge(want - len(r.rescued))

	r.Rescue(want)
	r.AwaitRecords(notifications.Cleared, want)
	r.awaitSent()
	require.Equal(r.T, stuck, r.Log.Deliveries(notifications.Raised))
	require.Equal(r.T, stuck, r.Log.Deliveries(notifications.Cleared))
	r.AwaitOpenGauge(0)
}

// AwaitOpenGauge waits until exactly one replica exports the number of open notifications.
func (r *Rush) AwaitOpenGauge(stuck int) {
	r.T.Helper()
	want := fmt.Sprint([]map[string]int{{"at_risk": 0, "overdue": 0, "stuck": stuck}})
	r.Await("the gauges of open notifications are "+want, func() (string, bool) {
		var got []map[string]int64
		for _, one := range r.Replicas {
			m, _ := one.Metrics(r.T.Context()) // none while it starts
			if open := m.By("deliverystat_notifications_open", "kind"); len(open) > 0 {
				got = append(got, open)
			}
		}
		return fmt.Sprint(got), fmt.Sprint(got) == want
	})
}
