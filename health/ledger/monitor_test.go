package ledger_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/health/feed"
	"deliverystat/health/healthtest"
	"deliverystat/health/ledger"
	"deliverystat/model"
)

const day = 24 * 60 // minutes

// minute returns the time so many minutes after a noon.
func minute(n int) time.Time { return time.Date(2026, 12, 17, 12, n, 0, 0, time.UTC) }

// refused returns the count of each warning events_refused, by source and reason.
func refused(c *model.Counts) map[string]int64 {
	all := map[string]int64{}
	for _, r := range c.Rejections {
		all[r.Source+" "+string(r.Reason)] = r.Count
	}
	return all
}

func TestRejectedEventsWarnFromOnePercentOfAnHourOrADay(t *testing.T) {
	type batch struct{ minute, accepted, rejected int }
	for name, c := range map[string]struct {
		batches []batch
		count   int64
		share   float64
	}{
		"two events":                    {batches: []batch{{10, 0, 2}}},
		"three events":                  {[]batch{{10, 0, 3}}, 3, 1},
		"one percent":                   {[]batch{{10, 396, 4}}, 4, 0.01},
		"less":                          {batches: []batch{{10, 397, 4}}},
		"of an hour":                    {[]batch{{-300, 5000, 0}, {10, 96, 4}}, 4, 0.04},
		"of a day":                      {[]batch{{-300, 49, 1}, {-120, 49, 1}, {10, 49, 1}}, 3, 0.02},
		"of neither day":                {batches: []batch{{-day, 48, 2}, {10, 48, 2}}},
		"the start of an hour":          {batches: []batch{{-5, 1000, 0}, {1, 0, 3}}},
		"a part of the hour before":     {[]batch{{-60, 200, 0}, {-20, 200, 0}, {30, 96, 4}}, 4, 0.02},
		"good events follow":            {[]batch{{10, 96, 4}, {20, 5000, 0}, {3 * day, 5000, 0}}, 4, 0.04},
		"earlier events are read":       {batches: []batch{{10, 96, 4}, {5, 5000, 0}}},
		"a few earlier events":          {[]batch{{10, 96, 4}, {5, 100, 0}}, 4, 0.02},
		"on two days":                   {[]batch{{-3 * day, 5, 5}, {10, 96, 4}}, 9, 0.04},
		"on one of two days":            {[]batch{{-3 * day, 5, 5}, {10, 5000, 4}}, 5, 0.5},
		"the latest hour has the share": {[]batch{{-600, 5000, 0}, {-300, 5, 5}, {10, 96, 4}}, 9, 0.04},
		"of a day that is long ago": {
			[]batch{{-300, 49, 1}, {-120, 49, 1}, {10, 49, 1}, {day, 9, 0}, {2 * day, 9, 0}, {3 * day, 9, 0}}, 3, 0.02,
		},
		"older hours are merged": {
			[]batch{{-600, 5000, 0}, {-400, 15, 5}, {-300, 76, 4}, {-120, 10, 0}, {10, 10, 0}}, 9, 0.09,
		},
	} {
		t.Run(name, func(t *testing.T) {
			d := healthtest.New(t, "busy", "orders")
			d.Send("busy", minute(10), 0, 5000)
			var balance int64
			for _, b := range c.batches {
				d.Send("orders", minute(b.minute), 0, b.accepted)
				d.Reject("orders", minute(b.minute), model.InvalidTime, b.rejected)
				d.Restart(minute(b.minute))
				balance += int64(b.rejected)
			}

			counts := d.Commit(minute(3 * day))

			want := []model.Rejected{{Source: "orders", Reason: model.InvalidTime, Count: balance}}
			require.Equal(t, want, counts.Rejected)
			if c.count == 0 {
				require.Empty(t, counts.Rejections)
				return
			}
			require.Equal(t, map[string]int64{"orders invalid_time": c.count}, refused(counts))
			require.InDelta(t, c.share, counts.Rejections[0].Share, 1e-9)
		})
	}
}

func TestAWarningEndsWhenItsRejectedEventsAreCounted(t *testing.T) {
	d := healthtest.New(t, "orders", "partner")
	d.Send("orders", minute(0), 0, 100)
	tickets := d.Reject("orders", minute(0), model.InvalidTime, 10)
	d.Reject("orders", minute(0), model.Unreadable, 2)
	d.Reject("partner", minute(0), model.Unreadable, 2)
	d.Reject("partner", minute(0), model.WrongType, 1)
	want := map[string]int64{"orders invalid_time": 10, "partner unreadable": 2, "partner wrong_type": 1}
	require.Equal(t, want, refused(d.Commit(minute(1))), "a minor reason is named only if its topic has no other")

	d.Settle(minute(2), tickets[:7])
	want["orders invalid_time"] = 3
	require.Equal(t, want, refused(d.Commit(minute(2))))

	d.Settle(minute(3), tickets)
	delete(want, "orders invalid_time")
	counts := d.Commit(minute(3))
	require.Equal(t, want, refused(counts))
	require.Equal(t, []model.Rejected{
		{Source: "orders", Reason: model.Unreadable, Count: 2},
		{Source: "partner", Reason: model.Unreadable, Count: 2},
		{Source: "partner", Reason: model.WrongType, Count: 1},
	}, counts.Rejected)
}

// An acknowledgment lasts while Raised is unchanged.
func TestOnlyEnoughNewRejectionsAreANewOccurrence(t *testing.T) {
	for _, c := range []struct{ accepted, rejected, raised int }{{0, 2, 0}, {298, 3, 0}, {297, 3, 20}} {
		d := healthtest.New(t)
		d.Reject("", minute(0), model.InvalidTime, 50)
		d.Restart(minute(0))
		d.Send("", minute(20), 0, c.accepted)
		d.Reject("", minute(20), model.InvalidTime, c.rejected)

		all := d.Commit(minute(20)).Rejections

		require.Len(t, all, 1)
		require.Equal(t, minute(c.raised).UnixNano(), all[0].Raised, "%+v", c)
		require.Equal(t, minute(-13*60).UnixNano(), all[0].Since, "an hour before the day")
	}
}

func TestATopicThatHasOnlyIgnoredRecordsWarnsUntilItsNextEvent(t *testing.T) {
	ignored := []model.Rejection{{Source: "orders", Reason: model.AllIgnored, Share: 1}}
	d := healthtest.New(t, "orders", "partner")
	d.Ignore("orders", minute(0), 2)
	require.Empty(t, d.Commit(minute(0)).Rejections)
	d.Ignore("orders", minute(1), 1)
	require.Equal(t, ignored, d.Commit(minute(1)).Rejections, "it has never had an event")

	d.Send("orders", minute(2), 0, 1)
	require.Empty(t, d.Commit(minute(2)).Rejections)
	d.Ignore("orders", minute(day+3), 2)
	require.Empty(t, d.Commit(minute(day+3)).Rejections)
	d.Ignore("orders", minute(day+3), 1)
	require.Equal(t, ignored, d.Commit(minute(day+3)).Rejections)

	d.Send("partner", minute(day+70), 0, 1)
	require.Empty(t, d.Commit(minute(day+70)).Rejections, "it has no records any more")
}

// sendShifted sends three events without a zone every ten minutes.
func sendShifted(d *healthtest.Deployment, from, to int, ahead time.Duration) {
	for n := from; n <= to; n += 10 {
		d.SendZoneless("orders", minute(n), -ahead, 3)
		d.Commit(minute(n))
	}
}

func TestEventTimesAreShiftedIfMostHaveOneOffsetForAnHour(t *testing.T) {
	for name, c := range map[string]struct {
		ahead   time.Duration
		lasts   int
		right   int // events
		minutes []int64
	}{
		"to the east":               {9 * time.Hour, 60, 0, []int64{540}},
		"to the west, with a delay": {-5*time.Hour - 2*time.Minute, 60, 0, []int64{-300}},
		"by a quarter":              {344 * time.Minute, 60, 0, []int64{345}},
		"by half an hour":           {30 * time.Minute, 60, 0, []int64{30}},
		"by less":                   {15 * time.Minute, 60, 0, nil},
		"by no zone offset":         {-5*time.Hour - 3*time.Minute, 60, 0, nil},
		"by more than any zone":     {-27 * time.Hour, 60, 0, nil},
		"for less than an hour":     {9 * time.Hour, 50, 0, nil},
		"a majority":                {9 * time.Hour, 60, 20, []int64{540}},
		"half of the events":        {9 * time.Hour, 60, 21, nil},
	} {
		d := healthtest.New(t, "orders")
		d.SendZoneless("orders", minute(0), 0, c.right)
		sendShifted(d, 0, c.lasts, c.ahead)

		var minutes []int64
		for _, in := range d.Commit(minute(c.lasts)).Shifts {
			minutes = append(minutes, in.To)
		}

		require.Equal(t, c.minutes, minutes, name)
	}
}

func TestAShiftIsOneIncidentWhileItLastsAndExpiresAfterEightDays(t *testing.T) {
	since := func(n int) []model.Incident {
		return []model.Incident{{Cause: model.CauseZone, Source: "orders", To: -120, At: minute(n).UnixNano()}}
	}
	d := healthtest.New(t, "orders")
	sendShifted(d, 0, 230, -2*time.Hour)
	require.Equal(t, since(0), d.Commit(minute(230)).Shifts)

	sendShifted(d, 240, 410, 0)
	require.Equal(t, since(0), d.Commit(minute(410)).Shifts, "the earlier events are still counted")

	sendShifted(d, 420, 600, -2*time.Hour)
	require.Equal(t, since(420), d.Commit(minute(600+8*day)).Shifts)
	require.Empty(t, d.Commit(minute(601+8*day)).Shifts)
}

func TestTheShiftOfATopicWithStartTimesLastsThirtyDaysLonger(t *testing.T) {
	var meter ledger.Meter
	for _, n := range []int{0, 30, 60} {
		e := model.Event{OccurredAt: minute(n - 120).UnixNano(), StartsAt: minute(day).UnixNano()}
		d := &input.Decoded{Outcome: input.IsEvent, Event: e}
		meter.Event("orders", minute(n).UnixMilli(), ledger.Event{Decoded: d, Zoneless: true})
		meter.Changed("orders", minute(n).UnixMilli(), &d.Event, feed.Change{Gained: feed.Gained(nil, &d.Event)})
	}
	m := ledger.NewMonitor(1, 8*24*time.Hour)
	m.Add(&model.Tally{Activity: meter.Take()})
	shifts := func(now, streamTime int) []model.Incident {
		busy := model.PartitionCounts{StreamTime: minute(streamTime).UnixNano()}
		idle := model.PartitionCounts{StreamTime: minute(0).UnixNano()}
		return summarize(m, now, busy, idle).Shifts
	}

	require.Len(t, shifts(38*day, 50*day), 1)
	require.Len(t, shifts(50*day, 38*day), 1)
	require.Empty(t, shifts(39*day, 39*day))
}

func TestEarlierEventsThatAreReadLateDoNotHideANewOccurrence(t *testing.T) {
	d := healthtest.New(t)
	d.Reject("", minute(10), model.InvalidTime, 50)
	d.Commit(minute(10))
	d.Send("", minute(15), 0, 3)
	d.Send("", minute(5), 0, 500)
	d.Commit(minute(15))
	d.Reject("", minute(20), model.InvalidTime, 3)

	require.Equal(t, minute(20).UnixNano(), d.Commit(minute(20)).Rejections[0].Raised)
}

func TestTheHistoryOfEachTopicSurvivesARestartOutsideTheCheckpointRow(t *testing.T) {
	d := healthtest.New(t, "old", "new")
	d.Steady("old", minute(-4*day), minute(0))
	d.Steady("new", minute(-day), minute(0))

	d.Restart(minute(0))

	topics := d.Commit(minute(0)).Topics
	require.Len(t, topics, 2)
	for _, topic := range topics {
		require.Equal(t, topic.Source == "old", feed.Known(&topic.Feed), topic.Source)
		require.Len(t, topic.Hours, 2)
		require.Len(t, topic.Days, 2)
	}
}

func TestADelayThatKeepsChangingIsNoShift(t *testing.T) {
	d := healthtest.New(t, "orders")
	for n := 0; n <= 180; n += 15 {
		sendShifted(d, n, n, -time.Duration(2+n%60/15)*time.Hour)
	}

	require.Empty(t, d.Commit(minute(180)).Shifts)
}

func TestRejectedEventsStillWarnAfterABacklogOfMonths(t *testing.T) {
	d := healthtest.New(t, "orders")
	d.Reject("orders", minute(0), model.InvalidTime, 3)
	d.Send("orders", minute(-300), 0, 1000) // so only the hour reaches the threshold
	for hour := 1; hour <= 60*24; hour++ {
		d.Send("orders", minute(60*hour), 0, 1)
	}

	require.Equal(t, map[string]int64{"orders invalid_time": 3}, refused(d.Commit(minute(60*day))))
}

func TestAnHourWithAnotherOffsetInterruptsAShift(t *testing.T) {
	d := healthtest.New(t, "orders")

	sendShifted(d, 0, 50, -2*time.Hour)
	sendShifted(d, 60, 60, 0)
	sendShifted(d, 120, 170, -2*time.Hour)
	sendShifted(d, 180, 180, -3*time.Hour)

	require.Empty(t, d.Commit(minute(180)).Shifts)
}
