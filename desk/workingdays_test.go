package desk_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/desk"
	"deliverystat/model"
)

func setCalendar(t *testing.T, s *desk.State, where, days, zone string, holidays ...string) *desk.State {
	t.Helper()
	dimension, value, _ := strings.Cut(where, "=")
	c, err := (&desk.Terms{}).Calendar(dimension, value, days, zone, holidays)
	require.NoError(t, err)
	records, err := s.SetCalendar(c, "kim", now)
	require.NoError(t, err)
	return applied(t, s, records)
}

func requireRefusal(t *testing.T, err error, field, about string) {
	t.Helper()
	var refusal *desk.Refusal
	require.ErrorAs(t, err, &refusal, about)
	require.Equal(t, field, refusal.Field, about)
}

func TestDaysAreParsedAsPeopleTypeThem(t *testing.T) {
	t.Parallel()
	for want, all := range map[string][]string{
		"Mon-Fri": {"Mon-Fri", "monday to friday", "MON – FRI", "Mo..Fr", "Mon.-Fri.", "weekdays", "mon,tues,wed,thurs,fri", "평일", "월~금", "월-금", "월화수목금", "월요일부터 금요일까지"},
		"Mon-Sat": {"Mon-Fri, Sat", "weekdays and Saturdays", "평일, 토요일"}, "Mon,Wed,Sun": {"sun mon wed", "월, 수, 일요일", "월·수·일"},
		"Mon-Thu,Sun": {"Sun-Thu", "일~목"}, "Mon-Sun": {"all", "Every day", "매일"}, "Sat,Sun": {"주말"},
	} {
		for _, typed := range all {
			c, err := terms().Calendar("", "", typed, "", nil)
			require.NoError(t, err, typed)
			require.Equal(t, want, desk.DaysText(c.Days), typed)
		}
	}
	for _, typed := range []string{"", ",", "M-F", "1-5", "Mon-", "Mon-Wed-Fri", "all but Sunday", "공휴일", "일요일 제외", "Montag"} {
		_, err := terms().Calendar("", "", typed, "", nil)
		requireRefusal(t, err, "days", typed)
	}
}

func TestHolidaysAreParsedAsPeopleTypeThem(t *testing.T) {
	t.Parallel()
	for want, all := range map[string][]string{
		"2027-03-01": {
			"2027-03-01", "2027/3/1", "2027. 3. 1.", "20270301", "2027년 3월 1일 (월) 3·1절", `"2027-03-01","3.1절"`, "Holiday 2027;2027-03-01", "2027-03-01 00:00:00",
			"2027-03-01 # moved from 02-28", "２０２７－０３－０１", "2027-03-01 2. Feiertag",
		},
		"2027-02-28 2027-03-01 2027-03-02": {"2027-02-28..2027-03-02", "2027-02-28 - 2027-03-02 spring", "2027.2.28.(일) ~ 2027.3.2.(화)", "2027-03-02, 2027-02-28 2027-03-01"},
		"":                                 {"none", "", "# 2027", ",,"},
	} {
		for _, typed := range all {
			c, err := terms().Calendar("", "", "all", "UTC", []string{typed, typed})
			require.NoError(t, err, typed)
			require.Equal(t, want, strings.Join(c.Holidays, " "), typed)
		}
	}
	for _, typed := range []string{
		"Christmas", "01/02/2027", "12-25", "2027-02-30", "2027-13-01", "2027-02-06~09", "2027-02-06, 07", "2027년 2월 6일~9일", "2027-03-02..2027-03-01",
		"0227-03-01", "2027-01-01..2037-01-01", "2027-03-011", "2027-03-01 13:00",
	} {
		_, err := terms().Calendar("", "", "all", "UTC", []string{typed})
		requireRefusal(t, err, "holidays", typed)
	}
}

// now is 20:30 on a Thursday in Seoul, and 12:30 in Berlin.
func TestCalendarPrecedence(t *testing.T) {
	t.Parallel()
	s := setCalendar(t, &desk.State{}, "service=food", "all", "")
	s = setCalendar(t, s, "region=KR", "Mon-Fri", "Asia/Seoul", "2026-12-25", "2026-12-28")
	s = setCalendar(t, s, "", "Mon-Sat", "Europe/Berlin", "2026-12-25")
	limits := s.InForce(model.BuiltinLifecycle(), nil, now).Limits
	dayLater := func(region, service string) string {
		var dimensions [model.NumDimensions]string
		dimensions[model.Region], dimensions[model.Service] = region, service
		return time.Unix(0, limits.CalendarOf(&dimensions).Add(now.UnixNano(), 24*time.Hour)).UTC().Format("Mon 15:04")
	}
	require.Equal(t, []string{"Tue 11:30", "Sat 11:30", "Fri 11:30"}, []string{dayLater("kr", "post"), dayLater("DE", "post"), dayLater("KR", "food")})

	next := setCalendar(t, s, "region=FR", "Mon-Fri", "Europe/Paris").InForce(model.BuiltinLifecycle(), nil, now).Limits
	require.Same(t, limits.Calendars[0].Calendar, next.Calendars[0].Calendar, "an unchanged calendar is built once")
}

func TestACalendarKeepsWhatAChangeOmits(t *testing.T) {
	t.Parallel()
	s := setCalendar(t, &desk.State{}, "region=KR", "Mon-Fri", "Asia/Seoul", "2026-12-25")
	s = setCalendar(t, s, "region=kr", "Mon-Sat", "")
	require.Len(t, s.WorkingDays.Calendars, 1)
	c := s.WorkingDays.Calendars[0]
	require.Equal(t, []any{"Mon-Sat", "Asia/Seoul", []string{"2026-12-25"}}, []any{desk.DaysText(c.Days), c.Zone, c.Holidays})
	require.Equal(t, []string{}, setCalendar(t, s, "region=KR", "Mon-Sat", "", "none").WorkingDays.Calendars[0].Holidays)

	zoneless, err := terms().Calendar("", "", "Mon-Fri", "", nil)
	require.NoError(t, err)
	_, err = s.SetCalendar(zoneless, "kim", now)
	requireRefusal(t, err, "zone", "a new calendar")

	removal, err := terms().CalendarRemoval("region", "KR")
	require.NoError(t, err)
	records, err := s.SetCalendar(removal, "kim", now)
	require.NoError(t, err)
	s = applied(t, s, records)
	require.Empty(t, s.InForce(model.BuiltinLifecycle(), nil, now).Limits.Calendars)
	require.Len(t, s.WorkingDays.Changes, 3)
	records, err = s.SetCalendar(removal, "kim", now)
	require.NoError(t, err)
	require.Empty(t, records)
}

func TestTheWorkingDaysRecordIsBounded(t *testing.T) {
	t.Parallel()
	s := &desk.State{}
	for i := range 100 {
		s = setCalendar(t, s, fmt.Sprint("region=", i), "Mon-Fri", "UTC")
	}
	c, err := terms().Calendar("", "", "all", "", nil)
	require.NoError(t, err)
	_, err = s.SetCalendar(c, "kim", now)
	requireRefusal(t, err, "days", "the 101st")
}

func TestAWrongCalendarRecordChangesNothing(t *testing.T) {
	t.Parallel()
	s := setCalendar(t, &desk.State{}, "", "Mon-Fri", "UTC")
	for _, calendar := range []string{`"days":[]`, `"days":["Mon"],"zone":"Moon"`, `"days":["Mon","Mon"],"zone":"UTC"`, `"days":["Mon"],"zone":"UTC","holidays":["x"]`} {
		after, err := s.Apply([]desk.Record{{Offset: s.Next, Key: "working-days", Value: []byte(`{"version":2,"calendars":[{` + calendar + `}]}`)}}, s.Next+1)
		require.Error(t, err, calendar)
		require.EqualValues(t, 1, after.Version(), calendar)
	}
}

// FuzzCalendar shows that whatever is accepted can be stored and read again.
func FuzzCalendar(f *testing.F) {
	f.Add("Mon-Fri", "2026-12-25 Christmas\n2027-02-06..2027-02-09")
	f.Add("월요일부터 금요일까지", "2027년 3월 1일")
	f.Fuzz(func(t *testing.T, days, holidays string) {
		c, err := terms().Calendar("", "", days, "UTC", strings.Split(holidays, "\n"))
		if err != nil {
			return
		}
		again := setCalendar(t, &desk.State{}, "", desk.DaysText(c.Days), c.Zone, c.Holidays...).WorkingDays.Calendars[0]
		require.Equal(t, []any{c.Days, c.Holidays}, []any{again.Days, again.Holidays})
	})
}

func TestACalendarIsStoredWithItsAuthorUntilATombstone(t *testing.T) {
	t.Parallel()
	c, err := terms().Calendar("", "", "Mon-Fri", "Asia/Seoul", []string{"# winter", "2026-12-25", "", "2027-01-01"})
	require.NoError(t, err)
	s := &desk.State{}
	records, err := s.SetCalendar(c, "desk", now)
	require.NoError(t, err)

	s = applied(t, s, records)

	stored := s.WorkingDays.Calendars[0]
	require.Equal(t, []string{"2026-12-25", "2027-01-01"}, stored.Holidays)
	require.Equal(t, "desk", stored.By)
	require.Equal(t, now.UTC(), stored.At)
	require.Zero(t, applied(t, s, []desk.Record{{Key: "working-days"}}).WorkingDays)
}
