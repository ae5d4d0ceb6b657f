package feed

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
)

func TestWhatInterruptsARunWithoutAField(t *testing.T) {
	type pairs = [][2]int64
	for name, c := range map[string]struct {
		hours pairs // the deliveries, and those with the field
		want  pairs // the first and the last hour
	}{
		"a third has the field":     {pairs{{9, 3}}, nil},
		"fewer":                     {pairs{{10, 3}}, pairs{{0, 0}}},
		"four deliveries with it":   {pairs{{20, 0}, {4, 4}, {20, 0}}, pairs{{0, 2}}},
		"five deliveries with it":   {pairs{{20, 0}, {5, 5}, {20, 0}}, pairs{{0, 0}, {2, 2}}},
		"a small run is outweighed": {pairs{{2, 0}, {1, 1}, {20, 0}}, pairs{{0, 0}, {2, 2}}},
		"empty hours at both ends":  {pairs{{0, 0}, {20, 0}, {0, 0}}, pairs{{1, 1}}},
	} {
		hours := make([]model.Traffic, len(c.hours))
		for i, h := range c.hours {
			hours[i] = model.Traffic{Hour: int64(i), Deliveries: h[0]}
			hours[i].Gained[promisedBy] = h[1]
		}
		var got pairs

		for run := range runsWithout(hours, promisedBy) {
			got = append(got, [2]int64{run[0].Hour, run[len(run)-1].Hour})
		}

		require.Equal(t, c.want, got, name)
	}
}

// The known incident is severe, and covers the hours 10 and 11.
func TestWhichHoursContinueAnIncident(t *testing.T) {
	for name, c := range map[string]struct {
		oldest, first, last, begins, severe int64
		known                               bool
	}{
		"just before":            {0, 8, 9, 8, 0, false},
		"just after":             {0, 12, 13, 12, 0, false},
		"it grows":               {0, 10, 13, 10, 1, true},
		"it has begun earlier":   {0, 8, 10, 10, 1, true},
		"it has begun later":     {10, 11, 13, 11, 0, true},
		"its start is forgotten": {11, 11, 13, 10, 1, true},
	} {
		in := model.Incident{Cause: Unreadable, Field: "promised_by", To: 1, At: nanos(10 * hour), StreamTime: nanos(12 * hour)}
		r := NewRecorder(model.Feed{Past: []model.Traffic{{Hour: c.oldest}}, Fields: []model.Incident{in}}, nil)
		hours := []model.Traffic{{Hour: c.first}, {Hour: c.last}}

		got, known := r.incident(Unreadable, promisedBy, hours)

		require.Equal(t, c.known, known, name)
		want := []int64{nanos(c.begins * hour), nanos((c.last + 1) * hour), c.severe}
		require.Equal(t, want, []int64{got.At, got.StreamTime, got.To}, name)
		_, ofOtherField := r.incident(Unreadable, startsAt, hours)
		_, ofOtherCause := r.incident(Absent, promisedBy, hours)
		require.False(t, ofOtherField || ofOtherCause, name)
	}
}

func TestAnIncidentOutlastsOnlyTheHoursThatAreForgotten(t *testing.T) {
	for oldest, want := range map[int64]int{10: 0, 11: 1} {
		in := model.Incident{Cause: Absent, Field: "promised_by", At: nanos(10 * hour), StreamTime: nanos(11 * hour)}
		r := NewRecorder(model.Feed{Past: []model.Traffic{{Hour: oldest}}, Fields: []model.Incident{in}}, nil)

		require.Len(t, r.judgeFields("", nil), want, oldest)
	}
}

func TestATopicThatMostlyAddsAFieldIsComparedWithTheDeliveriesOfAllTopics(t *testing.T) {
	for gained, want := range map[int64]int64{16: 8, 17: 100} {
		a := model.Traffic{Deliveries: 10}
		a.Waiting[promisedBy] = 2
		a.Gained[promisedBy] = gained
		r := NewRecorder(model.Feed{Past: []model.Traffic{a}}, func(int64) int64 { return 100 })

		require.Equal(t, want, r.baselineOf(promisedBy)[0].Deliveries, gained)
	}
}

func TestWhichAbsencesAreConfinedToDaysOff(t *testing.T) {
	sunday := time.Date(2026, 12, 6, 0, 0, 0, 0, time.UTC).UnixMilli()
	calendar := model.NewCalendar(time.UTC, func(date time.Time) bool { return date.Weekday() != time.Sunday })
	for name, c := range map[string]struct {
		cause          model.Cause
		from, to, step int64
		want           bool
	}{
		"from two hours before":  {Absent, -2, 24, day, true},
		"from earlier":           {Absent, -3, 24, day, false},
		"into Monday":            {Absent, 0, 25, day, false},
		"compared with a Sunday": {Absent, 0, 24, week, false},
		"unreadable values":      {Unreadable, 0, 24, day, false},
	} {
		in := model.Incident{Cause: c.cause, From: c.step, At: nanos(sunday + c.from*hour), StreamTime: nanos(sunday + c.to*hour)}

		require.Equal(t, c.want, OnDaysOff(&in, calendar), name)
	}
}
