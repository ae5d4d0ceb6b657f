package api_test

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/model"
)

const (
	flowSinceOne = "/v1/flow?from=2026-11-30T01:00:00Z"
	flowScanTime = time.Second
)

// flowWorld is a world whose scans take flowScanTime.
type flowWorld struct {
	*world
	scans, running atomic.Int32
}

func newFlowWorld(t *testing.T) *flowWorld {
	t.Helper()
	w := &flowWorld{world: newWorld(t)}
	w.deliveries.set(at(1, 2, 3))
	w.options.RowsPosition = func() (model.Position, bool) {
		_, at, _, ready := w.deliveries.Get("")
		return at.Position, ready
	}
	group := func(value string, median int32) model.FlowGroup {
		statuses := make([]model.StatusFlow, w.options.Lifecycle.Len())
		statuses[1] = model.StatusFlow{AtStart: 2, Entered: 5, Left: 4, AtEnd: 3, Measured: 3, Median: median, P90: 900}
		statuses[7].Entered = 6
		return model.FlowGroup{Value: value, Statuses: statuses, Partial: 1}
	}
	w.options.Flow = func(_ context.Context, period model.Period, length time.Duration) (model.Flow, error) {
		if period.From == model.None {
			period.From = eventTime - int64(length)
		}
		_, at, _, ready := w.deliveries.Get("")
		w.scans.Add(1)
		if w.running.Add(1) > 1 {
			t.Error("two scans run at once")
		}
		<-time.After(flowScanTime) // in the fake time of synctest
		w.running.Add(-1)
		if !ready {
			return model.Flow{}, model.ErrNotReady
		}
		return model.Flow{At: at, Period: period, KeptSince: eventTime, Groups: func([]model.DimensionValue, string) (model.FlowGroup, []model.FlowGroup) {
			busan, seoul := group("busan", 30), group("seoul", 90)
			busan.Statuses[2] = model.StatusFlow{Entered: 10, AtEnd: 10, Mark: model.Stalled, Usual: 45}
			seoul.Statuses[1].Mark, seoul.Statuses[1].Usual = model.Slow, 30
			return group("", 60), []model.FlowGroup{busan, seoul, group("", 60)}
		}}, nil
	}
	return w
}

func TestTheFlowHasEachStatusAndPagesOfGroups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newFlowWorld(t).api(t)
		const slowestFirst = flowSinceOne + "&to=2026-11-30T02:00:00Z&service=bike&by=region&order=median&order_status=CREATED&limit=2"
		body := get(t, a, slowestFirst).body
		require.JSONEq(t, `[
			"2026-11-30T01:00:00Z", "2026-11-30T02:00:00Z", 1, 3, ["seoul", ""], "0:1,1:2,2:3",
			{"status": "UNKNOWN", "at_start": 0, "entered": 0, "left": 0, "at_end": 0, "measured_stays": 0},
			{"status": "CREATED", "at_start": 2, "entered": 5, "left": 4, "at_end": 3, "measured_stays": 3, "median_seconds": 60, "p90_seconds": 900},
			{"status": "DELIVERED", "entered": 6}
		]`, gjson.GetBytes(body, "[from,to,partial_deliveries,total_groups,groups.#.region,as_of.position,statuses.0,statuses.1,statuses.7]").Raw)

		cursor := "&cursor=" + gjson.GetBytes(body, "next_cursor").String()
		require.JSONEq(t, `[["busan"], [30], null]`, gjson.GetBytes(get(t, a, slowestFirst+cursor).body, "[groups.#.region,groups.#.statuses.1.median_seconds,next_cursor]").Raw)
		otherPeriod := flowSinceOne + "&service=bike&by=region&order=median&order_status=CREATED&limit=2"
		requireProblem(t, get(t, a, otherPeriod+cursor), "invalid-parameters")
		require.Equal(t, "null", gjson.GetBytes(get(t, a, otherPeriod).body, "to").Raw)
	})
}

func TestTheFlowNamesTheInvalidParameter(t *testing.T) {
	a := newFlowWorld(t).api(t)
	for query, want := range map[string][2]string{
		"attr.courier=Kim": {"attr.courier", "only the dimensions"},
		"by=attr.courier":  {"by", "only the dimensions"},
		"store_id=1":       {"store_id", "does not count by store_id"},
		"from=2026-11-30T01:00:00Z&to=2026-11-30T01:00:00Z": {"to", "must be after from"},
		"to=9999-01-01T00:00:00Z":                           {"to", "outside the range"},
		"by=region&order=stuck":                             {"order", "must be value, natural, live, median, p90 or mark"},
		"recent=true&from=2026-11-30T01:00:00Z":             {"recent", "cannot be combined"},
		"recent=true&max_staleness=1s":                      {"recent", "cannot be combined"},
		"by=region&order=p90":                               {"order", "requires order_status"},
		"limit=5":                                           {"limit", "requires by"},
	} {
		got := get(t, a, "/v1/flow?"+query)
		requireProblem(t, got, "invalid-parameters")
		require.Equal(t, `["`+want[0]+`"]`, gjson.GetBytes(got.body, "errors.#.parameter").Raw, query)
		require.Contains(t, gjson.GetBytes(got.body, "errors.0.detail").String(), want[1], query)
	}
}

func TestEachErrorOfAScanHasItsProblem(t *testing.T) {
	for problem, err := range map[string]error{
		"recovering":         model.ErrNotReady,
		"invalid-parameters": &model.PeriodNotKeptError{KeptSince: eventTime},
		"internal":           errors.New("decoding a row: truncated"),
	} {
		w := newFlowWorld(t)
		w.options.Flow = func(context.Context, model.Period, time.Duration) (model.Flow, error) { return model.Flow{}, err }

		requireProblem(t, get(t, w.api(t), flowSinceOne), problem)
	}
}

// A board that is closed during a scan must not count as a failure of the service.
func TestACanceledScanIsNoInternalError(t *testing.T) {
	w := newFlowWorld(t)
	request, disconnect := context.WithCancel(t.Context())
	defer disconnect()
	w.options.Flow = func(ctx context.Context, _ model.Period, _ time.Duration) (model.Flow, error) {
		disconnect()
		return model.Flow{}, ctx.Err()
	}

	requireProblem(t, exchange(t, w.api(t), httptest.NewRequestWithContext(request, http.MethodGet, flowSinceOne, nil)), "recovering")
}

func TestOneScanServesAllFiltersOfItsPeriod(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFlowWorld(t)
		a := w.api(t)
		var all []func() []*response
		for _, target := range []string{flowSinceOne, flowSinceOne + "&by=region", "/v1/flow", flowSinceOne + "&region=seoul"} {
			all = append(all, begin(t.Context(), t, a, target, 5))
		}
		require.Equal(t, http.StatusOK, get(t, a, "/v1/counts").StatusCode)
		for _, responses := range all {
			for _, got := range responses() {
				require.Equal(t, http.StatusOK, got.StatusCode)
			}
		}
		require.EqualValues(t, 2, w.scans.Load())
	})
}

func TestAScanIsReusedForTenTimesItsDuration(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFlowWorld(t)
		a := w.api(t)
		position := func(target string) string { return gjson.GetBytes(get(t, a, target).body, "as_of.position").String() }
		require.Equal(t, "0:1,1:2,2:3", position(flowSinceOne))
		w.deliveries.set(at(2, 2, 3))
		<-time.After(8 * flowScanTime)
		require.Equal(t, "0:1,1:2,2:3", position(flowSinceOne))
		<-time.After(flowScanTime)
		require.Equal(t, "0:2,1:2,2:3", position(flowSinceOne))

		w.deliveries.set(at(3, 2, 3))
		require.Equal(t, "0:3,1:2,2:3", position(flowSinceOne+"&min_position=0:3"))
		require.Equal(t, "0:3,1:2,2:3", position("/v1/flow"))
		w.deliveries.set(at(4, 2, 3))
		require.Equal(t, "0:4,1:2,2:3", position("/v1/flow"), "the default period follows the events")
	})
}

func TestMarkedGroupsComeFirstOnRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newFlowWorld(t).api(t)
		for query, want := range map[string]string{
			"":                                 `[["", "busan", "seoul"], 2]`,
			"&order=mark":                      `[["busan", "seoul", ""], 2]`,
			"&order=mark&order_status=CREATED": `[["seoul", "", "busan"], 2]`,
			"&order=mark&limit=1":              `[["busan"], 2]`,
			"&search=seoul":                    `[["seoul"], 2]`,
		} {
			require.JSONEq(t, want, gjson.GetBytes(get(t, a, flowSinceOne+"&by=region"+query).body, "[groups.#.region,marked_groups]").Raw, query)
		}
		const worst = flowSinceOne + "&by=region&order=mark&limit=1"
		const marks = "[groups.0.statuses.#.mark,groups.0.statuses.#.usual_seconds]"
		first := get(t, a, worst).body
		require.JSONEq(t, `[["stalled"], [45]]`, gjson.GetBytes(first, marks).Raw)
		require.JSONEq(t, `[["slow"], [30]]`, gjson.GetBytes(get(t, a, worst+"&cursor="+gjson.GetBytes(first, "next_cursor").Str).body, marks).Raw)
	})
}

func TestTheRecentFlowIsScannedOnceInFiveMinutes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFlowWorld(t)
		a := w.api(t)
		const recent = "/v1/flow?recent=true"
		due := time.After(5 * time.Minute)
		first := get(t, a, recent).body
		require.Equal(t, 8*time.Hour, time.Unix(0, eventTime).Sub(gjson.GetBytes(first, "from").Time()))

		w.deliveries.set(at(2, 2, 3))
		others := []string{"/v1/flow", flowSinceOne, flowSinceOne + "&to=2026-11-30T02:00:00Z"}
		for _, target := range others {
			require.Equal(t, "0:2,1:2,2:3", gjson.GetBytes(get(t, a, target).body, "as_of.position").Str)
		}
		<-time.After(4*time.Minute + 50*time.Second)
		for _, target := range []string{recent, recent + "&by=region&order=mark", recent + "&service=bike"} {
			require.Equal(t, "0:1,1:2,2:3", gjson.GetBytes(get(t, a, target).body, "as_of.position").Str)
		}
		require.EqualValues(t, 1+len(others), w.scans.Load())

		<-due
		for _, got := range begin(t.Context(), t, a, recent, 20)() {
			require.Equal(t, "0:2,1:2,2:3", gjson.GetBytes(got.body, "as_of.position").Str)
		}
		require.EqualValues(t, 2+len(others), w.scans.Load())
	})
}
