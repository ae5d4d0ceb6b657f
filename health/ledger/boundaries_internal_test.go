package ledger

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
)

func TestTheBoundariesOfAShift(t *testing.T) {
	for distance, minutes := range map[int64]int64{
		0: 0, 15 * minute: 0, 28*minute - 1: 0, 28 * minute: 30, 32 * minute: 30, 32*minute + 1: 0,
		345 * minute: 345, 26*hour + 2*minute: 26 * 60, 26*hour + 15*minute: 0,
	} {
		for _, sign := range []int64{1, -1} {
			var want model.Shift
			if minutes != 0 {
				want = model.Shift{Minutes: sign * minutes, Events: 1, First: 9 * day, Last: 9 * day}
			}

			require.Equal(t, want, ShiftOf(9*day+sign*distance, 9*day), sign*distance)
		}
	}
}

func shifted(minutes, events, first, last int64) model.Shift {
	return model.Shift{Minutes: minutes, Events: events, First: first, Last: last}
}

func proved(s model.Shift) model.Shift {
	s.Proved = true
	return s
}

func TestTheVoteOfTwoShiftsInEitherOrder(t *testing.T) {
	ofCommit := model.Shift{Minutes: 60, Events: 2, Cause: model.CauseCommitTime}
	for name, c := range map[string]struct{ other, want model.Shift }{
		"none":           {model.Shift{}, shifted(60, 5, 10, 20)},
		"the same":       {shifted(60, 1, 5, 30), shifted(60, 6, 5, 30)},
		"a proof":        {proved(shifted(60, 1, 15, 15)), proved(shifted(60, 6, 10, 20))},
		"another offset": {shifted(90, 4, 5, 30), shifted(60, 1, 10, 20)},
		"another cause":  {ofCommit, shifted(60, 3, 10, 20)},
		"a tie":          {shifted(90, 5, 5, 30), model.Shift{}},
	} {
		require.Equal(t, c.want, vote(shifted(60, 5, 10, 20), c.other), name)
		require.Equal(t, c.want, vote(c.other, shifted(60, 5, 10, 20)), name)
	}
}

func zoneless(events int64, s model.Shift) model.Window {
	return model.Window{Activity: model.Activity{Zoneless: events, Shift: s, First: s.First}}
}

func TestWhenAShiftLasts(t *testing.T) {
	type hours = []model.Window
	first, last := zoneless(2, shifted(60, 2, 0, 0)), zoneless(1, shifted(60, 1, hour, hour))
	for name, c := range map[string]struct {
		hours hours
		want  bool
	}{
		"three events in an hour":  {hours{first, last}, true},
		"a millisecond less":       {hours{zoneless(2, shifted(60, 2, 1, 1)), last}, false},
		"two events":               {hours{zoneless(1, shifted(60, 1, 0, 0)), last}, false},
		"more than half":           {hours{zoneless(4, first.Shift), last}, true},
		"half":                     {hours{zoneless(5, first.Shift), last}, false},
		"an empty hour between":    {hours{first, {}, last}, true},
		"a right hour between":     {hours{first, zoneless(1, model.Shift{}), last}, false},
		"a right hour afterwards":  {hours{first, last, zoneless(1, model.Shift{})}, false},
		"another offset before":    {hours{zoneless(9, shifted(90, 9, 0, hour)), last}, false},
		"three events with proofs": {hours{zoneless(3, proved(shifted(60, 3, 0, 0)))}, true},
		"two events with proofs":   {hours{zoneless(2, proved(shifted(60, 2, 0, 0)))}, false},
	} {
		_, lasts := lastingShift(c.hours)

		require.Equal(t, c.want, lasts, name)
	}
}

func TestHowAKnownShiftContinuesOrEnds(t *testing.T) {
	type hours = []model.Window
	known, later := shifted(60, 9, 0, 2*hour), shifted(60, 3, 3*hour, 4*hour)
	other := shifted(90, 3, 3*hour, 4*hour)
	right := func(first int64) model.Window { return zoneless(1, model.Shift{First: first}) }
	for name, c := range map[string]struct {
		hours          hours
		hadEnded, ends bool
		want           model.Shift
	}{
		"continues":               {hours: hours{zoneless(3, later)}, want: shifted(60, 9, 0, 4*hour)},
		"returns":                 {hours: hours{zoneless(3, later)}, hadEnded: true, want: later},
		"changes":                 {hours: hours{zoneless(3, other)}, want: other},
		"an earlier one is read":  {hours: hours{zoneless(3, shifted(90, 3, hour, 2*hour))}, want: known},
		"a right hour has begun":  {hours: hours{right(3 * hour)}, want: known},
		"a right hour is over":    {hours: hours{right(2*hour + 1), right(3 * hour)}, ends: true, want: known},
		"that hour had the shift": {hours: hours{zoneless(3, later), right(5 * hour)}, want: known},
		"that hour is not later":  {hours: hours{right(2 * hour), right(3 * hour)}, want: known},
		"that hour had only zones": {
			hours: hours{zoneless(0, model.Shift{First: 3 * hour}), right(4 * hour)}, want: known,
		},
	} {
		topic := &model.TopicLedger{Shift: known, ShiftEnded: c.hadEnded}

		noteShift(topic, c.hours)

		require.Equal(t, c.want, topic.Shift, name)
		require.Equal(t, c.ends, topic.ShiftEnded, name)
	}
}

func TestEventsAreTakenToBeEvenlySpread(t *testing.T) {
	for at, want := range map[int64]int64{9: 100, 10: 100, 11: 90, 19: 10, 20: 0, 21: 0} {
		require.Equal(t, want, eventsAfter(&model.Activity{Events: 100, First: 10, Last: 20}, at), at)
	}
	for at, want := range map[int64]int64{9: 100, 10: 0} {
		require.Equal(t, want, eventsAfter(&model.Activity{Events: 100, First: 10, Last: 10}, at), at)
	}
}

// alarmed returns a window in which 3 of 100 events have raised an alarm at the time 50.
func alarmed() model.Window {
	rejected := []model.ReasonCount{{Reason: model.Unreadable, Events: 3}}
	return model.Window{
		Activity: model.Activity{Events: 100, First: 1, Last: 50, LastRejected: 50, Rejected: rejected},
		Alarm:    model.Alarm{At: 50, Rejected: 3, Events: 100, Seen: 100},
	}
}

func TestWhichEventsEndAnAlarm(t *testing.T) {
	for name, c := range map[string]struct {
		events, at, replayed int64
		want                 model.Alarm
	}{
		"still one percent":     {200, 50, 0, model.Alarm{At: 50, Rejected: 3, Events: 300, Seen: 300}},
		"less":                  {201, 50, 0, model.Alarm{}},
		"later events":          {201, 51, 0, alarmed().Alarm},
		"two replayed events":   {201, 50, 2, model.Alarm{}},
		"three replayed events": {201, 50, 3, alarmed().Alarm},
	} {
		w := alarmed()
		w.Replayed = c.replayed

		threshold(1).add(&w, &model.Activity{Events: c.events, First: c.at, Last: c.at})

		require.Equal(t, c.want, w.Alarm, name)
	}
}

func TestWhenAnAlarmIsRaisedOrRenewed(t *testing.T) {
	for name, c := range map[string]struct {
		hasAlarm                   bool
		rejected, events, replayed int64
		want                       bool
	}{
		"two more":                 {true, 5, 102, 0, false},
		"one percent of the newer": {true, 6, 400, 0, true},
		"less of the newer":        {true, 6, 401, 0, false},
		"two replayed events":      {false, 3, 9000, 2, false},
		"three replayed events":    {false, 3, 9000, 3, true},
	} {
		w := alarmed()
		w.Rejected[0].Events = c.rejected
		w.Events = c.events
		w.Replayed = c.replayed
		if !c.hasAlarm {
			w.Alarm = model.Alarm{}
		}

		raised := threshold(1).check("", []model.Window{w}, hour, []model.Balance{{Reason: model.Unreadable}})

		require.Equal(t, c.want, raised, name)
	}
}

func TestABalanceHasTheLatestAlarmOfItsDayAndReason(t *testing.T) {
	at := func(start, at int64, reason model.Reason) model.Window {
		w := alarmed()
		w.Start = start
		w.Alarm.At = at
		w.Rejected[0].Reason = reason
		return w
	}
	const its, other = model.Unreadable, model.InvalidTime
	topic := &model.TopicLedger{
		Hours: []model.Window{at(1, 10, its), at(22, 20, its), at(23, 30, other), at(24, 40, its)},
		Days:  []model.Window{at(0, 20, its)},
	}
	topic.Days[0].Alarm.Events = 300

	require.Equal(t, topic.Hours[1].Alarm, lastAlarm(topic, &model.Balance{Reason: its}))
}
