package api_test

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/desk"
	"deliverystat/model"
)

// listWorld has so many live deliveries.
func listWorld(t testing.TB, n int) *world {
	t.Helper()
	w := newWorld(t)
	var rows []model.Delivery
	for i := range n {
		rows = append(rows, rowOf(fmt.Sprintf("D-%03d 배달", i)))
	}
	w.deliveries.set(at(1042, 998, 17), rows...)
	return w
}

func TestListShowsRowsAsTheDeliveryDoes(t *testing.T) {
	t.Parallel()
	w := listWorld(t, 2)
	a := w.api(t)
	list := get(t, a, "/v1/deliveries").object(t)
	require.EqualValues(t, 2, list["total"])
	require.Nil(t, list["next_cursor"])
	require.Equal(t, "0:1042,1:998,2:17", list["as_of"].(map[string]any)["position"])
	rows := list["deliveries"].([]any)
	require.Len(t, rows, 2)
	for _, row := range rows {
		one := get(t, a, "/v1/deliveries/"+url.PathEscape(row.(map[string]any)["delivery_id"].(string))).object(t)
		delete(one, "as_of")
		require.Equal(t, one, row)
	}
}

func where(dimension model.Dimension, value string) []model.DimensionValue {
	return []model.DimensionValue{{Dimension: dimension, Value: value}}
}

func TestListParametersBecomeTheIndexQuery(t *testing.T) {
	created, _ := model.BuiltinLifecycle().Lookup("CREATED")
	const now = 1 // stands for the time of the request
	stuck := (&desk.State{}).InForce(model.BuiltinLifecycle(), map[model.Status]time.Duration{5: 40 * time.Minute}, time.Now()).Limits
	for query, want := range map[string]model.LiveQuery{
		"":                                    {Limit: 50},
		"?limit=500":                          {Limit: 500},
		"?status=CREATED&limit=1":             {Status: &created, Limit: 1},
		"?region=":                            {Where: where(model.Region, ""), Limit: 50},
		"?service=%EB%B0%B0&order_id=O%2F1":   {Where: where(model.Service, "배"), OrderID: "O/1", WithClosed: true, Limit: 50},
		"?older_than=30m&region=seoul":        {Where: where(model.Region, "seoul"), Order: model.BySince, Before: -int64(30 * time.Minute), Limit: 50},
		"?older_than=2d12h":                   {Order: model.BySince, Before: -int64(60 * time.Hour), Limit: 50},
		"?older_than=0s":                      {Order: model.BySince, Before: now, Limit: 50},
		"?older_than=2562047h&status=CREATED": {Status: &created, Order: model.BySince, Before: -int64(2562047 * time.Hour), Limit: 50},
		"?service=b&region=a&search=+d-1+":    {Where: append(where(model.Region, "a"), where(model.Service, "b")...), Search: "d-1", Limit: 50},
		"?stuck=true&order=id":                {Stuck: stuck, Limit: 50},
		"?older_than=1h&order=id":             {Before: -int64(time.Hour), Limit: 50},
		"?order=since":                        {Order: model.BySince, Limit: 50},
		"?taken_by=kim":                       {ClaimedBy: new("kim"), Limit: 50},
		"?taken_by=":                          {ClaimedBy: new(""), Limit: 50},
		"?stuck=true":                         {Stuck: stuck, Order: model.ByExcess, Limit: 50},
		"?stuck=true&older_than=1h":           {Stuck: stuck, Order: model.ByExcess, Before: -int64(time.Hour), Limit: 50},
	} {
		loadValidator()
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			require.Equal(t, http.StatusOK, get(t, w.api(t), "/v1/deliveries"+query).StatusCode)
			got := *w.deliveries.asked
			if want.Before == now {
				want.Before = 0
			}
			if got.Before != 0 {
				got.Before -= time.Now().UnixNano()
			}
			if want.Stuck != nil {
				require.Equal(t, time.Now().UnixNano(), got.Now)
				got.Now = 0
			}
			require.Empty(t, got.Claims)
			got.Claims = nil
			require.Equal(t, want, got, query)
		})
	}
}

func TestPagesFollowEachOther(t *testing.T) {
	t.Parallel()
	w := listWorld(t, 7)
	query := "/v1/deliveries?limit=3&status=PICKED_UP&older_than=1m"
	var ids []any
	for cursor, pages := any(""), 1; ; pages++ {
		path := query
		if cursor != "" {
			path += "&cursor=" + cursor.(string)
		}
		// Each page is of another replica: nothing is remembered of the last one.
		list := get(t, w.api(t), path).object(t)
		_, first := list["total"]
		require.Equal(t, cursor == "", first, "the total is on the first page")
		for _, row := range list["deliveries"].([]any) {
			ids = append(ids, row.(map[string]any)["delivery_id"])
		}
		if cursor = list["next_cursor"]; cursor == nil {
			require.Equal(t, 3, pages)
			break
		}
	}
	require.Len(t, ids, 7)
	for i, id := range ids {
		require.Equal(t, fmt.Sprintf("D-%03d 배달", i), id)
	}
}

func TestACursorBelongsToItsQuery(t *testing.T) {
	t.Parallel()
	w := listWorld(t, 3)
	a := w.api(t)
	const question = "/v1/deliveries?limit=1&status=PICKED_UP&region=seoul&order_id=O-77&older_than=60s"
	cursor := get(t, a, question).object(t)["next_cursor"].(string)
	for _, same := range []string{
		question, "/v1/deliveries?older_than=1m&limit=9&status=PICKED_UP&region=seoul&order_id=O-77&max_staleness=1h",
	} {
		require.Equal(t, http.StatusOK, get(t, a, same+"&cursor="+cursor).StatusCode, same)
		require.Equal(t, &model.LiveKey{Time: rowOf("").Since, ID: "D-000 배달", Partition: 2}, w.deliveries.asked.After)
	}
	other := []string{
		"/v1/deliveries?limit=1", "/v1/deliveries?status=PICKED_UP&region=seoul&order_id=O-77",
		"/v1/deliveries?status=PICKED_UP&region=seoul&order_id=O-77&older_than=2m",
		"/v1/deliveries?status=PICKED_UP&service=seoul&order_id=O-77&older_than=1m",
		"/v1/deliveries?status=PICKED_UP&region=busan&order_id=O-77&older_than=1m",
		"/v1/deliveries?status=PICKED_UP&region=seoul&order_id=O-7&older_than=1m",
		"/v1/deliveries?status=CREATED&region=seoul&order_id=O-77&older_than=1m",
		"/v1/deliveries?region=seoul&order_id=O-77&older_than=1m",
		question + "&service=a", question + "&search=a", question + "&taken_by=", question + "&owner=a", question + "&stuck=true", question + "&order=id",
	}
	for _, path := range other {
		requireCursorError(t, get(t, a, path+"&cursor="+cursor))
	}
	raw, err := base64.RawURLEncoding.DecodeString(cursor)
	require.NoError(t, err)
	for i := range raw {
		requireCursorError(t, get(t, a, question+"&cursor="+base64.RawURLEncoding.EncodeToString(raw[:i])))
	}
	for _, bad := range []string{"", "x", "%00", cursor + "=", cursor + "AAAA", "B" + cursor[1:], cursor + "&cursor=" + cursor} {
		requireProblem(t, get(t, a, question+"&cursor="+bad), "invalid-parameters")
	}
}

func requireCursorError(t *testing.T, a *response) {
	t.Helper()
	object := requireProblem(t, a, "invalid-parameters")
	require.Equal(t, "cursor", object["errors"].([]any)[0].(map[string]any)["parameter"])
}

// FuzzCursor checks that any cursor is either decoded to a sort key or rejected.
func FuzzCursor(f *testing.F) {
	w := listWorld(f, 3)
	a := w.api(f)
	var page struct {
		Cursor string `json:"next_cursor"`
	}
	require.NoError(f, json.Unmarshal(get(f, a, "/v1/deliveries?limit=1").body, &page))
	f.Add(page.Cursor)
	f.Add("AQ")
	f.Fuzz(func(t *testing.T, cursor string) {
		got := get(t, a, "/v1/deliveries?cursor="+url.QueryEscape(cursor))
		if got.StatusCode == http.StatusOK {
			require.NotNil(t, w.deliveries.asked.After)
			return
		}
		requireProblem(t, got, "invalid-parameters")
	})
}

func TestListIsConditionalAndWaits(t *testing.T) {
	loadValidator()
	synctest.Test(t, func(t *testing.T) {
		w := listWorld(t, 2)
		a := w.api(t)
		first := get(t, a, "/v1/deliveries")
		again := get(t, a, "/v1/deliveries", "If-None-Match", first.Header.Get("ETag"))
		require.Equal(t, http.StatusNotModified, again.StatusCode)
		require.Equal(t, "0.04", again.Header.Get("Deliverystat-Staleness-Seconds"))
		require.NotEqual(t, first.Header.Get("ETag"), get(t, a, "/v1/deliveries?limit=1").Header.Get("ETag"))

		requireProblem(t, get(t, a, "/v1/deliveries?min_position=2:18"), "position-not-reached")
		requireProblem(t, get(t, a, "/v1/deliveries?min_position=3:1"), "invalid-parameters")
		time.AfterFunc(time.Second, func() { w.deliveries.set(at(1042, 998, 18), rowOf("D-new")) })
		require.EqualValues(t, 3, get(t, a, "/v1/deliveries?min_position=2:18&wait=2s").object(t)["total"])
		w.freshness.set(time.Minute, true)
		requireProblem(t, get(t, a, "/v1/deliveries?max_staleness=30s"), "too-stale")
		w.deliveries.notReady = true
		requireProblem(t, get(t, a, "/v1/deliveries"), "recovering")
	})
}

func TestListsDoNotStarveCounts(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := listWorld(t, 1)
		rows := &scannedDeliveries{fakeDeliveries: w.deliveries, open: make(chan struct{})}
		w.options.Deliveries, w.options.MaxInFlight = rows, 1
		a := w.api(t)
		admitted := begin(t.Context(), t, a, "/v1/deliveries", 8)
		require.Equal(t, http.StatusOK, get(t, a, "/v1/counts").StatusCode)
		requireProblem(t, get(t, a, "/v1/deliveries"), "overloaded")
		close(rows.open)
		for _, got := range admitted() {
			require.Equal(t, http.StatusOK, got.StatusCode)
		}
	})
}

// A cursor of release 0.1.0 for /v1/deliveries?limit=1&status=PICKED_UP&region=seoul&order_id=O-77&older_than=60s.
func TestCursorsOfOlderReleasesGoOnWorking(t *testing.T) {
	t.Parallel()
	w := listWorld(t, 3)
	const cursor = "ATv7CN6MLID1gMjQmOay1uwxAkQtMDAwIOuwsOuLrA"
	require.Equal(t, http.StatusOK,
		get(t, w.api(t), "/v1/deliveries?status=PICKED_UP&region=seoul&order_id=O-77&older_than=60s&cursor="+cursor).StatusCode)
	require.Equal(t, "D-000 배달", w.deliveries.asked.After.ID)
}

func TestStuckDeliveriesHaveCountsAndThresholds(t *testing.T) {
	t.Parallel()
	w := listWorld(t, 3)
	w.options.StuckAfter = map[model.Status]time.Duration{rowOf("").Status: 40 * time.Minute}
	a := w.api(t)
	list := get(t, a, "/v1/deliveries?stuck=true&limit=1").object(t)
	require.Equal(t, map[string]any{
		"UNKNOWN": 0.0, "CREATED": 0.0, "ASSIGNED": 0.0, "PICKUP_REQUESTED": 0.0, "PICKED_UP": 3.0, "DELIVERING": 0.0, "RETURNING": 0.0,
	}, list["stuck"])
	require.InEpsilon(t, 2400.0, list["deliveries"].([]any)[0].(map[string]any)["stuck_after_seconds"], 0)
	require.NotContains(t, get(t, a, "/v1/deliveries?stuck=true&limit=1&cursor="+list["next_cursor"].(string)).object(t), "stuck")
	require.NotContains(t, get(t, a, "/v1/deliveries?older_than=1s").object(t), "stuck")
}

// fakeDesk has fixed claims.
type fakeDesk struct {
	*memoryDesk

	taken map[string]model.Claim
}

func (d fakeDesk) InForce() *desk.InForce {
	inForce := *d.memoryDesk.InForce()
	inForce.Claims = d.taken
	return &inForce
}

func TestRowsShowTheirClaims(t *testing.T) {
	t.Parallel()
	w := listWorld(t, 3)
	row := rowOf("")
	w.options.Desk = fakeDesk{newMemoryDesk(), map[string]model.Claim{
		"D-000 배달": {By: "kim", Note: "called", At: eventTime, Until: model.None, Status: row.Status, Since: row.Since},
		"D-001 배달": {By: "park", At: eventTime, Until: eventTime, Status: row.Status, Since: row.Since},
		"D-002 배달": {By: "lee", At: eventTime, Until: model.None, Status: row.Status + 1, Since: row.Since}, // it has moved on
	}}
	a := w.api(t)
	rows := get(t, a, "/v1/deliveries?taken_by=kim").object(t)["deliveries"].([]any)
	require.Equal(t, w.options.Desk.(fakeDesk).taken, w.deliveries.asked.Claims)
	for i, want := range []any{
		map[string]any{"by": "kim", "note": "called", "until": nil, "at": "2026-11-30T01:00:00.123456Z"},
		map[string]any{"by": "park", "note": "", "until": "2026-11-30T01:00:00.123456Z", "at": "2026-11-30T01:00:00.123456Z"},
		nil,
	} {
		shown := rows[i].(map[string]any)
		require.Equal(t, want, shown["taken"])
		require.Equal(t, want, get(t, a, "/v1/deliveries/"+url.PathEscape(shown["delivery_id"].(string))).object(t)["taken"])
	}
}
