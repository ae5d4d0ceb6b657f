package simulator_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/model"
	"deliverystat/processors/simulator"
)

// outcomes counts what became of the schedules of deliveries.
type outcomes struct{ all, onTime, late, revised, overdue, atRisk, waiting, reassigned int }

// outcomesOf decodes records that are in order, and classifies their deliveries at now.
func outcomesOf(t *testing.T, records []simulator.Record, now time.Time) (o outcomes) {
	t.Helper()
	l := model.BuiltinLifecycle()
	d, err := input.NewDecoder(input.FormatAuto, l)
	require.NoError(t, err)
	events := map[string][]model.Event{}
	for _, r := range records {
		var out input.Decoded
		d.Decode(&input.Record{Key: r.Key, Value: r.Value}, &out)
		r.Event.Hash = out.Event.Hash
		require.Equal(t, input.Decoded{Event: r.Event}, out)
		events[r.Key] = append(events[r.Key], out.Event)
	}
	count := func(n *int, is bool) {
		if is {
			*n++
		}
	}
	for _, all := range events {
		first, last := all[0], all[len(all)-1]
		live, left := !l.Terminal(last.Status), time.Duration(last.PromisedBy-now.UnixNano())
		o.all++
		count(&o.onTime, l.Successful(last.Status) && last.OccurredAt <= first.PromisedBy)
		count(&o.late, l.Successful(last.Status) && last.OccurredAt > first.PromisedBy)
		count(&o.revised, last.PromisedBy != first.PromisedBy)
		count(&o.overdue, live && left < 0)
		count(&o.atRisk, live && left >= 0 && left < 10*time.Minute)
		count(&o.waiting, first.StartsAt > now.UnixNano())
		count(&o.reassigned, len(all) > 2 && all[1].Status != first.Status && all[2].Status == first.Status)
		require.True(t, len(all) == 1 || all[1].OccurredAt >= first.StartsAt, "%s moves before its start", first.DeliveryID)
	}
	return o
}

func (o outcomes) requireMostlyKept(t *testing.T) {
	t.Helper()
	require.Greater(t, o.onTime, 5*o.late, "%+v", o)
	for _, some := range []int{o.late, o.revised, o.overdue, o.atRisk, o.waiting, o.reassigned} {
		require.True(t, some > 0 && some < o.all/5, "%+v", o)
	}
}

func TestSchedulesOfAMarket(t *testing.T) {
	t.Parallel()
	records, _ := all(t, simulator.Options{
		Events: 6000, Deliveries: 1200, End: end, Schedules: simulator.Schedules{Promised: 1, Scheduled: 0.1, Reassigned: 0.1},
	})
	outcomesOf(t, records, end).requireMostlyKept(t)
}

func TestSchedulesOfALiveMarket(t *testing.T) {
	t.Parallel()
	live, err := simulator.NewLive(simulator.LiveOptions{Schedules: simulator.Schedules{Promised: 1, Scheduled: 0.02, Reassigned: 0.1}}, model.BuiltinLifecycle())
	require.NoError(t, err)
	var records []simulator.Record
	for at := end.Add(-20 * time.Minute); at.Before(end); at = at.Add(100 * time.Millisecond) {
		records = append(records, live.Next(at))
	}
	outcomesOf(t, records, end).requireMostlyKept(t)
}

func TestPromisesChangeNothingElseInAMarket(t *testing.T) {
	t.Parallel()
	o := simulator.Options{Events: 600, Deliveries: 100, Duplicates: 0.05, OutOfOrder: 0.05, End: end}
	plain, _ := all(t, o)
	o.Schedules.Promised = 1
	promised, _ := all(t, o)
	require.Len(t, promised, 600)
	for i, r := range promised {
		require.NotZero(t, r.Event.PromisedBy)
		r.Event.PromisedBy = 0
		require.Equal(t, plain[i].Event, r.Event)
	}
}
