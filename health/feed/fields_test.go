package feed_test

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/codecs/stored"
	"deliverystat/health/feed"
	"deliverystat/model"
)

// orders calls each for a new delivery every five minutes of some hours of December 2026.
func orders(tb testing.TB, from, to int, promise string, each func(d *input.Decoded, at int64)) {
	tb.Helper()
	decoder, err := input.NewDecoder(input.FormatNative, model.BuiltinLifecycle())
	require.NoError(tb, err)
	for i := from * 12; i < to*12; i++ {
		at := time.Date(2026, 12, 1, 0, 5*i, 0, 0, time.UTC)
		var d input.Decoded
		decoder.Decode(&input.Record{Key: "a", Value: []byte(`{"delivery_id":"a","status":"CREATED","occurred_at":"` + at.Format(time.RFC3339) + `"` + promise + `}`)}, &d)
		require.Equal(tb, input.IsEvent, d.Outcome, d.Detail)
		each(&d, at.UnixMilli())
	}
}

func (t *table) add(d *input.Decoded, at int64) {
	a := model.Traffic{Hour: at / time.Hour.Milliseconds()}
	feed.Count(&a, at, d, true)
	feed.CountGains(&a, feed.Gained(nil, &d.Event))
	t.recorder.Add(&a)
}

const promised, zoneless = `,"promised_by":"2026-12-20T10:00:00Z"`, `,"promised_by":"2026-12-20T10:00:00"`

func TestOnlyAReadingThatFindsTheFieldRepairsItsIncident(t *testing.T) {
	for cause, faulty := range map[model.Cause]string{feed.Absent: "", feed.Unreadable: zoneless} {
		t.Run(string(cause), func(t *testing.T) {
			counts := newTable()
			orders(t, 0, 72, promised, counts.add)
			orders(t, 72, 80, faulty, counts.add)
			incidents := counts.commit().Fields
			require.Len(t, incidents, 1)
			require.Equal(t, cause, incidents[0].Cause)

			repair := func(from int, promise string) (model.Activity, bool) {
				review := feed.Review{Incident: incidents[0]}
				orders(t, 0, 72, promised, review.Add)
				orders(t, from, 80, promise, review.Add)
				return review.Repair(onePercent)
			}
			_, repaired := repair(72, faulty)
			require.False(t, repaired, "the profile is still wrong")
			_, repaired = repair(79, promised)
			require.False(t, repaired, "the topic has lost most of the records")
			if cause == feed.Absent {
				review := feed.Review{Incident: incidents[0]}
				orders(t, 0, 72, "", review.Add)
				orders(t, 72, 80, promised, review.Add)
				_, repaired = review.Repair(onePercent)
				require.False(t, repaired, "the profile has only the new name")
			}
			activity, repaired := repair(72, promised)
			require.True(t, repaired)

			counts.recorder.Add(new(feed.Of(&activity)))
			counts.recorder = feed.NewRecorder(*counts.commit(), none)
			require.Empty(t, counts.commit().Fields)
			orders(t, 80, 90, promised, counts.add)
			require.Empty(t, counts.commit().Fields)
			orders(t, 90, 94, faulty, counts.add)
			require.Len(t, counts.commit().Fields, 1, "the same mistake again")
		})
	}
}

func TestTheProblemOfEachTimeOmitsItsValue(t *testing.T) {
	counts := newTable()
	orders(t, 0, 1, `,"promised_by":"12 Main Street; starts_at x","starts_at":"2026-12-20T10:00:00"`, counts.add)
	incidents := counts.commit().Fields
	require.Len(t, incidents, 2)
	require.Regexp(t, `^is not a`, incidents[0].Problem)
	require.Regexp(t, `^has no time zone`, incidents[1].Problem)
}

// Any producer of the input can send a report.
func FuzzNoReportStopsTheCounts(f *testing.F) {
	f.Add(stored.AppendReport(nil, &model.Report{Activity: []model.Activity{
		{Start: 499_000, Events: 5, Traffic: model.Traffic{Events: 5, Slots: 3, Last: 499_000 * 3_600_000, Deliveries: 30, Unreadable: [6]int64{4: 5}, Repaired: 16}},
		{Start: -5, Events: 1, First: -1, Last: 1 << 62},
	}}))
	f.Fuzz(func(t *testing.T, b []byte) {
		report, err := stored.ReadReport(b)
		if err != nil {
			return
		}
		counts := newTable()
		for h := range 80 {
			counts.send(time.Unix(int64(498_920+h)*3600, 0), time.Hour, 3)
		}
		for i := range report.Activity {
			counts.recorder.Add(new(feed.Of(&report.Activity[i])))
			saved := counts.commit()
			silent(saved, time.Unix(499_100*3600, 0), nil)
			feed.Known(saved)
			feed.Gaps(saved, time.UTC, nil)
			pasts, err := stored.ReadPasts(stored.AppendPasts(stored.AppendCounts(nil, nil), []model.TopicLedger{{Feed: *saved}}))
			require.NoError(t, err)
			require.Equal(t, saved.Past, pasts[0].Feed.Past)
		}
	})
}

func TestAReadingThatChangesNothingRepairsNothing(t *testing.T) {
	incident := func(cause model.Cause, count int64) *feed.Review {
		from := time.Date(2026, 12, 4, 0, 0, 0, 0, time.UTC)
		return &feed.Review{Incident: model.Incident{Cause: cause, Field: "promised_by", Count: count, At: from.UnixNano(), StreamTime: from.Add(100 * time.Hour).UnixNano()}}
	}
	absent, unreadable := incident(feed.Absent, 200), incident(feed.Unreadable, 5)
	orders(t, 0, 72+9, promised, absent.Add) // a few deliveries with many events still have it
	orders(t, 72+9, 172, "", absent.Add)
	orders(t, 72, 171, promised, unreadable.Add)
	orders(t, 171, 172, zoneless, func(d *input.Decoded, at int64) {
		if at%time.Hour.Milliseconds() < 25*time.Minute.Milliseconds() { // too many for their hour, but not for the whole incident
			unreadable.Add(d, at)
		}
	})
	for _, review := range []*feed.Review{absent, unreadable} {
		_, repaired := review.Repair(onePercent)
		require.False(t, repaired, review.Incident.Cause)
	}
}

func TestAFewUnreadableValuesInAQuietHourAreNoFlood(t *testing.T) {
	counts := newTable()
	orders(t, 0, 1, zoneless, counts.add)
	few := counts.commit().Fields[0]
	orders(t, 1, 4, zoneless, counts.add)
	require.NotEqual(t, few.To, counts.commit().Fields[0].To, "or one acknowledgment would cover both")
}

func TestAnIncidentOutlastsItsHoursInThePast(t *testing.T) {
	counts := newTable()
	orders(t, 0, 72, promised, counts.add)
	orders(t, 72, 80, "", counts.add)
	want := counts.commit().Fields
	for from := 80; from < 30*24; from += 10 {
		orders(t, from, from+10, `,"promised_by":"2027-01-20T10:00:00Z"`, counts.add)
		require.Len(t, counts.commit().Fields, 1, from)
	}
	require.Equal(t, want[0].At, counts.commit().Fields[0].At)
}

func TestUnreadableValuesThatReturnAreAnotherIncident(t *testing.T) {
	counts := newTable()
	add := func(d *input.Decoded, at int64) {
		counts.add(d, at)
		counts.commit()
	}
	orders(t, 0, 2, zoneless, add)
	first := counts.commit().Fields[0]
	orders(t, 2, 6, promised, add)
	orders(t, 6, 9, zoneless, add)
	both := counts.commit().Fields
	require.Len(t, both, 2)
	require.Equal(t, first, both[1])
	require.Equal(t, []int64{first.At + int64(6*time.Hour), 36}, []int64{both[0].At, both[0].Count})
}

func TestAChronicShareOfUnreadableValuesIsOneIncident(t *testing.T) {
	counts, random, starts := newTable(), rand.New(rand.NewPCG(1, 1)), map[int64]bool{}
	for h := range int64(14 * 24) {
		a := model.Traffic{Hour: 499_000 + h, Events: 5 + 20*(h%24)}
		for range a.Events {
			if random.IntN(100) < 3 {
				a.Unreadable[model.Region]++
			}
		}
		counts.recorder.Add(&a)
		for _, in := range counts.commit().Fields {
			starts[in.At+in.To] = true
		}
	}
	require.Len(t, starts, 1)
}

func TestAnAbsenceOnTheFirstDaysOffIsNoWarningUntilItOutlastsThem(t *testing.T) {
	counts := newTable()
	weekdays := model.NewCalendar(time.UTC, func(date time.Time) bool { return (date.Weekday()+1)%7 >= 2 })
	orders(t, 0, 4*24, promised, counts.add) // from Tuesday to Friday
	orders(t, 4*24, 6*24, "", counts.add)
	require.True(t, feed.OnDaysOff(&counts.commit().Fields[0], weekdays))
	require.False(t, feed.OnDaysOff(&counts.commit().Fields[0], nil))
	orders(t, 6*24, 6*24+1, "", counts.add)
	require.False(t, feed.OnDaysOff(&counts.commit().Fields[0], weekdays))
}

func TestARepairOfATopicThatOnlyAddsTheFieldLasts(t *testing.T) {
	others := func(int64) int64 { return 12 }
	counts := &table{recorder: feed.NewRecorder(model.Feed{}, others)}
	update := func(d *input.Decoded, at int64) {
		a := model.Traffic{Hour: at / time.Hour.Milliseconds()}
		feed.Count(&a, at, d, true)
		feed.CountGains(&a, feed.Gained(&model.Row{}, &d.Event))
		counts.recorder.Add(&a)
	}
	orders(t, 0, 72, promised, update)
	orders(t, 72, 80, "", update)
	incidents := counts.commit().Fields
	require.Len(t, incidents, 1)
	review := feed.Review{Incident: incidents[0]}
	orders(t, 0, 80, promised, review.Add)
	activity, repaired := review.Repair(onePercent)
	require.True(t, repaired)

	counts.recorder.Add(new(feed.Of(&activity)))

	counts.recorder = feed.NewRecorder(*counts.commit(), others)
	require.Empty(t, counts.commit().Fields, "after a restart")
	orders(t, 80, 88, "", update)
	require.Len(t, counts.commit().Fields, 1, "the same mistake again")
}

func TestAnIncidentEndsAfterNinetyDaysEvenIfNoDeliveryExpires(t *testing.T) {
	counts := newTable()
	orders(t, 0, 1, zoneless, counts.add)
	end := time.Unix(0, counts.commit().Fields[0].StreamTime)
	for days := range 91 {
		counts.send(end.Add(time.Duration(days)*day), 0, 100)
		require.Len(t, counts.commit().Fields, 1, days)
	}
	counts.send(end.Add(90*day+time.Minute), 0, 1)
	require.Empty(t, counts.commit().Fields)
}

// Any producer of the input can send a report, and every commit writes the problem.
func TestAnOverlongProblemIsNotStored(t *testing.T) {
	counts := newTable()
	orders(t, 0, 1, zoneless, counts.add)
	want := counts.commit().Fields[0].Problem
	require.NotEmpty(t, want)

	counts.recorder.Add(&model.Traffic{Hour: counts.commit().Last / time.Hour.Milliseconds(), Events: 1, Problems: [2]string{strings.Repeat("x", 1000)}})

	require.Equal(t, want, counts.commit().Fields[0].Problem)
}
