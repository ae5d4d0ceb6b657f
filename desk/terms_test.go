package desk_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/desk"
	"deliverystat/internal/timeparse"
	"deliverystat/model"
)

// now is a Thursday evening in Seoul.
var now = time.Date(2026, 12, 24, 11, 30, 0, 0, time.UTC)

func terms() *desk.Terms {
	return &desk.Terms{Lifecycle: model.BuiltinLifecycle(), Dimensions: []string{"region"}, Zone: timeparse.Zone("Asia/Seoul"), Now: now}
}

func TestDurationsAreParsedAsPeopleTypeThem(t *testing.T) {
	t.Parallel()
	for typed, want := range map[string]string{
		"40m": "40m", "40 min": "40m", "90 minutes": "1h30m", "1h30m": "1h30m", "1 hour 30 min": "1h30m", "1 hour, 30 min": "1h30m", "1.5h": "1h30m",
		"1,5 h": "1h30m", " 2H ": "2h", "45s": "45s", "40분": "40m", "1시간 30분": "1h30m", "１０ｍ": "10m", "2d": "2d", "24h": "1d", "36h": "36h", "60h": "2d12h", "3일 30분": "3d30m", "1h0m30s": "1h0m30s",
		"1h30": "1h30m", "2 h 05": "2h5m", "never": "never", "None": "never", "없음": "never",
	} {
		l, err := terms().Limit("PICKED_UP", "", "", typed, "")
		require.NoError(t, err, typed)
		require.Equal(t, want, desk.DurationText(l.After), typed)
	}
	for typed, want := range map[string]string{
		"": "the threshold must be a duration", "40": `"40" has no unit: write 40m for minutes`, "0m": "the threshold must be a duration", "-5m": "the threshold must be a duration",
		"0.2s": "the threshold must be between 1s and 366 days", "400d": "the threshold must be between 1s and 366 days", "40 parsecs": "the threshold must be a duration", "m": "the threshold must be a duration",
		"1h5": "the threshold must be a duration", "1h75": "the threshold must be a duration",
		"1:30": "the threshold must be a duration", "10m5": "the threshold must be a duration", "999999999d": "the threshold must be a duration",
	} {
		_, err := terms().Limit("PICKED_UP", "", "", typed, "")
		require.ErrorContains(t, err, "after: "+want, typed)
	}
}

func TestExpiriesAreParsedAsPeopleTypeThem(t *testing.T) {
	t.Parallel()
	for typed, want := range map[string]string{
		"22:00": "2026-12-24T13:00:00Z", "20:30": "2026-12-25T11:30:00Z", "09:00": "2026-12-25T00:00:00Z", "9:00 am": "2026-12-25T00:00:00Z",
		"10 pm": "2026-12-24T13:00:00Z", "12am": "2026-12-24T15:00:00Z", "24:00": "2026-12-24T15:00:00Z", "22:00:30": "2026-12-24T13:00:30Z",
		"22시": "2026-12-24T13:00:00Z", "22시 30분": "2026-12-24T13:30:00Z", "오후 10시": "2026-12-24T13:00:00Z", "밤 10시": "2026-12-24T13:00:00Z",
		"밤10시 반까지": "2026-12-24T13:30:00Z", "밤 12시": "2026-12-24T15:00:00Z", "밤 12시 5분": "2026-12-24T15:05:00Z", "밤 1시": "2026-12-24T16:00:00Z",
		"오전 12시": "2026-12-24T15:00:00Z", "오후 12:30": "2026-12-25T03:30:00Z", "2시간": "2026-12-24T13:30:00Z", "2026-12-31 밤 12시": "2026-12-31T15:00:00Z",
		"1730": "2026-12-25T08:30:00Z", "2026-12-31 0900": "2026-12-31T00:00:00Z",
		"2h": "2026-12-24T13:30:00Z", "in 90 min": "2026-12-24T13:00:00Z", "+1 day": "2026-12-25T11:30:00Z",
		"2026-12-31 09:00": "2026-12-31T00:00:00Z", "2026-12-31T09:00": "2026-12-31T00:00:00Z", "2026.12.31 24:00": "2026-12-31T15:00:00Z",
		"2026-12-24T22:00:00+09:00": "2026-12-24T13:00:00Z", "2026-12-24 13:00:00.5z": "2026-12-24T13:00:00Z",
	} {
		at, err := terms().Time(typed)
		require.NoError(t, err, typed)
		require.Equal(t, want, at.Format(time.RFC3339), typed)
	}
	for typed, want := range map[string]string{
		"2026-12-24": "needs a time of day", "2026-12-23 10:00": "is in the past", "2028-01-01 00:00": "more than 366 days ahead",
		"2027-02-30 10:00": "is not a valid date", "2027-02-30 24:00": "is not a valid date", "2027-13-01 10:00": "is not a valid date", "25:00": "must be a time of day", "22": "must be a time of day", "13 pm": "must be a time of day",
		"120": "must be a time of day", "1760": "must be a time of day",
		"25시": "must be a time of day", "22시 60분": "must be a time of day", "오전 22시": "must be a time of day", "its next status": "must be a time of day",
		"tomorrow": "must be a time of day", "2026-12-31 soon": "must be a time of day",
	} {
		_, err := terms().Time(typed)
		require.ErrorContains(t, err, want, typed)
	}
	nowhere := terms()
	nowhere.Zone = nil
	_, err := nowhere.Time("22:00")
	require.ErrorContains(t, err, "has no time zone")
	_, err = nowhere.Time("2h")
	require.NoError(t, err)
	for _, typed := range []string{" ", "For ever", "forever", "계속"} {
		none, err := terms().Time(typed)
		require.NoError(t, err, typed)
		require.Zero(t, none, typed)
	}
	for typed, want := range map[string]time.Time{"its next status": {}, "다음 상태까지": {}, "1h": now.Add(time.Hour)} {
		at, err := terms().LeftUntil(typed)
		require.NoError(t, err, typed)
		require.Equal(t, want, at, typed)
	}
}

// The next 02:30 of a night in which clocks skip it is an instant all the same.
func TestATimeInADaylightSavingGap(t *testing.T) {
	t.Parallel()
	berlin := terms()
	berlin.Zone, berlin.Now = timeparse.Zone("Europe/Berlin"), time.Date(2027, 3, 27, 23, 0, 0, 0, time.UTC)
	at, err := berlin.Time("02:30")
	require.NoError(t, err)
	require.Equal(t, "2027-03-28T01:30:00Z", at.Format(time.RFC3339))
}

func TestTheTargetOfAThreshold(t *testing.T) {
	t.Parallel()
	l, err := terms().Limit("picked up", " Region", " jeju ", "40m", "22:00")
	require.NoError(t, err)
	require.Equal(t, "PICKED_UP=40m where region=jeju", l.String())
	for _, wrong := range []struct{ status, where, value, want string }{
		{"PICKED", "", "", `status: "PICKED" is not a status; live statuses: UNKNOWN, CREATED,`},
		{"DELIVERED", "", "", "status: DELIVERED is a terminal status"},
		{"CREATED", "colour", "red", `colour: "colour" is not a dimension`},
		{"CREATED", "order_id", "1", `order_id: "order_id" is not a dimension`},
		{"CREATED", "service", "x", "service: service is not a counted dimension, so it cannot have thresholds: this deployment counts by region (see"},
		{"CREATED", "region", "a\x00b", "region: the value of region must be at most 256 bytes"},
	} {
		_, err := terms().Limit(wrong.status, wrong.where, wrong.value, "40m", "")
		require.ErrorContains(t, err, wrong.want)
	}
}

// FuzzTerms shows that nothing that a person types panics, and that what is accepted lies
// within its bounds.
func FuzzTerms(f *testing.F) {
	for _, seed := range []string{"40m", "1,5 h", "22:00", "10 pm", "2026-12-31 09:00", "never", "1시간 30분", "2026-12-24T22:00:00+09:00", "\xff", "99999999999"} {
		f.Add(seed, seed)
	}
	for _, until := range []string{"for ever", "계속", "22시 30분", "오후 10:30", "2026-12-31 밤 12시 반"} {
		f.Add("1h30", until)
	}
	f.Fuzz(func(t *testing.T, after, until string) {
		l, err := terms().Limit("CREATED", "region", after, after, until)
		if err != nil {
			return
		}
		if l.After != nil && (*l.After < 1 || *l.After > 366*86400) {
			t.Errorf("%q is %d s", after, *l.After)
		}
		if l.Until != nil && (!l.Until.After(now.Add(-time.Second)) || l.Until.Sub(now) > 366*24*time.Hour) {
			t.Errorf("%q is %v", until, l.Until)
		}
	})
}

func TestAllMeansEachStatusThatADeliveryCanBeStuckIn(t *testing.T) {
	t.Parallel()
	live := []string{"UNKNOWN", "CREATED", "ASSIGNED", "PICKUP_REQUESTED", "PICKED_UP", "DELIVERING", "RETURNING"}
	require.Equal(t, live, terms().Statuses(" All "))
	require.Equal(t, live, terms().Statuses("전체"))
	require.Equal(t, []string{"picked up"}, terms().Statuses("picked up"))
	require.Equal(t, []string{"allot"}, terms().Statuses("allot"))
}

func TestANameHasUpTo64Characters(t *testing.T) {
	t.Parallel()
	longest := strings.Repeat("배", 64)

	name, err := desk.Name("by", longest)

	require.NoError(t, err)
	require.Equal(t, longest, name)
	for _, wrong := range []string{"", " ", longest + "a"} {
		_, err := desk.Name("by", wrong)
		requireRefusal(t, err, "by", "1 to 64 characters")
	}
}

func TestTheSmallestThresholdAndHourAreValid(t *testing.T) {
	t.Parallel()

	limit := threshold(t, "CREATED", "", "", "1s", "1pm")

	require.EqualValues(t, 1, *limit.After)
	require.Equal(t, threshold(t, "CREATED", "", "", "1s", "13:00").Until, limit.Until)
}
