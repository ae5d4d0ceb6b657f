package api_test

import (
	"context"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/desk"
	"deliverystat/health/comparison"
	"deliverystat/model"
	"deliverystat/model/attr"
)

func TestOnlyAValueOfAnotherEventHasATime(t *testing.T) {
	t.Parallel()
	w, row := newWorld(t), rowOf("D")
	skewed := time.Unix(0, row.OccurredAt).Add(time.Minute).UTC() // of an event that the sequence places before the latest one
	row.Attributes = attr.Of(
		attr.Value{Name: "courier", Text: "007", Stamp: attr.Stamp{At: row.OccurredAt}},
		attr.Value{Name: "hub", Text: "east", Stamp: attr.Stamp{At: skewed.UnixNano()}},
		attr.Value{Name: "reason", Text: "rain", Stamp: attr.Stamp{At: int64(time.Hour)}})
	w.deliveries.set(at(-1, -1, 17), row)

	d := get(t, w.api(t), "/v1/deliveries/D").object(t)
	require.Equal(t, map[string]any{"courier": "007", "hub": "east", "reason": "rain"}, d["attributes"])
	require.Equal(t, map[string]any{"hub": skewed.Format(time.RFC3339Nano), "reason": "1970-01-01T01:00:00Z"}, d["attribute_times"])
}

func TestAFilterByAnUnknownAttributeWarns(t *testing.T) {
	t.Parallel()
	w := listWorld(t, 0)
	a := w.api(t)
	for _, path := range []string{"/v1/deliveries", "/v1/counts", "/v1/counts/CREATED"} {
		body := get(t, a, path+"?attr.courier=Kim").body
		require.Equal(t, map[string]string{"courier": "Kim"}, w.deliveries.asked.Attributes)
		require.Equal(t, "attr.courier", gjson.GetBytes(body, `warnings.#(type=="unknown_value").reason`).Str, path)
	}
}

func TestARefusalNamesTheAttributeWithItsPrefix(t *testing.T) {
	t.Parallel()
	w := listWorld(t, 0)
	w.options.AttributeNames = func() []string { return []string{"courier"} }
	a := w.api(t)
	for request, want := range map[string]string{
		"/v1/counts?by=courier":      "write by=attr.courier",
		"/v1/counts?courier=Kim":     "write attr.courier",
		"/v1/deliveries?courier=Kim": "write attr.courier",
	} {
		require.Contains(t, gjson.GetBytes(get(t, a, request).body, "errors.0.detail").Str, want, request)
	}
}

func TestCountsByAnAttributeHaveLiveAndStuck(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.options.AttributeNames = func() []string { return []string{"courier"} }
	w.options.AttributeLabels = map[string]map[string]string{"courier": {"en": "Rider"}}
	w.options.RowsPosition = func() (model.Position, bool) { return at(1, 2, 3), true } // so that requests can share a read
	w.options.Groups = func(_ context.Context, q *model.GroupQuery) (model.LiveGroups, bool) {
		stays := make([]model.Stays, w.options.Lifecycle.Len())
		stays[1] = model.Stays{Live: 3, Stuck: 2}
		group := model.LiveGroup{Values: [2]string{q.ByAttribute + " of " + q.Attributes["hub"]}, Stays: stays}
		return model.LiveGroups{All: stays, By: [][]model.LiveGroup{{group}}, At: model.Reflected{Position: at(1, 2, 3)}}, true
	}
	a := w.api(t)
	for _, hub := range []string{"east", "west"} {
		group := gjson.GetBytes(get(t, a, "/v1/counts?by=attr.courier&order=stuck&region=seoul&attr.hub="+hub).body, "groups.0").Map()
		require.Equal(t, "courier of "+hub, group["attr.courier"].Str)
		require.Equal(t, []int64{3, 2}, []int64{group["live"].Int(), group["stuck_total"].Int()})
	}
	require.JSONEq(t, `[["courier"],{"courier":{"en":"Rider"}}]`, gjson.GetBytes(get(t, a, "/v1/statuses").body, "[attributes,attribute_labels]").Raw)

	for by, want := range map[string]string{"attr.courier": "", "attr.currier": "attr.currier"} {
		body := get(t, a, "/v1/counts?by="+by).body
		require.Equal(t, want, gjson.GetBytes(body, `warnings.#(type=="unknown_value").reason`).Str)
	}
}

func TestAnAttributeFiltersClosedDeliveries(t *testing.T) {
	t.Parallel()
	w := listWorld(t, 1)
	w.options.ClosedAttributeNames = func() []string { return []string{"tracking_number"} }
	a := w.api(t)
	for _, closed := range []string{"closed=true", "late=true", "status=DELIVERED"} {
		require.Equal(t, http.StatusOK, get(t, a, "/v1/deliveries?attr.tracking_number=0034&"+closed).StatusCode)
		require.True(t, w.deliveries.asked.Closed)
		require.Equal(t, map[string]string{"tracking_number": "0034"}, w.deliveries.asked.Attributes)
	}
	require.Equal(t, []any{"tracking_number"}, get(t, a, "/v1/statuses").object(t)["closed_attributes"])
}

// onlyClosed has no live deliveries, and none that a search finds.
type onlyClosed struct{ *fakeDeliveries }

func (f onlyClosed) List(ctx context.Context, q *model.LiveQuery) (model.LivePage, bool) {
	page, ready := f.fakeDeliveries.List(ctx, q)
	if !q.Closed || q.Search != "" {
		page.Total, page.Deliveries = 0, nil
	}
	return page, ready
}

func TestTheValueOfAClosedDeliveryIsNotUnknown(t *testing.T) {
	t.Parallel()
	w := listWorld(t, 1)
	w.options.Deliveries = onlyClosed{w.deliveries}
	a := w.api(t)
	for closed, want := range map[string]string{"true": "", "false": "attr.tracking_number"} {
		body := get(t, a, "/v1/deliveries?attr.tracking_number=0034&search=other&closed="+closed).body
		require.Equal(t, want, gjson.GetBytes(body, `warnings.#(type=="unknown_value").reason`).Str, closed)
	}
}

func TestAttributeDifferencesHaveTheirOwnFigure(t *testing.T) {
	t.Parallel()
	for want, found := range map[string]*comparison.Attributes{
		`{"differences":0,"overdue":false}`: nil,
		`{"differences":0,"overdue":false,"attributes":{"compared":["courier"],"differences":0}}`: {Compared: []string{"courier"}},
		`{"differences":0,"overdue":false,"attributes":{"compared":["courier","hub"],"differences":251,"repaired":4,"disputed":["hub"]}}`: {
			Compared: []string{"courier", "hub"}, Differences: 251, Repaired: 4, Disputed: []string{"hub"},
		},
	} {
		w, d := deskWorld(t)
		record := &comparison.Record{Result: comparison.Result{ComparedAt: time.Now(), Attributes: found}}
		require.NoError(t, d.Change(t.Context(), func(s *desk.State) ([]desk.Record, error) { return s.SetComparison(record), nil }))
		require.JSONEq(t, want, gjson.GetBytes(get(t, w.api(t), "/v1/counts").body, "as_of.comparison").Raw)
	}
}

func TestAttributesCountOnlyLiveDeliveries(t *testing.T) {
	t.Parallel()
	a := newWorld(t).api(t)
	for target, parameter := range map[string]string{
		"/v1/counts/DELIVERED?attr.courier=x":                          "attr.courier",
		"/v1/counts/history?attr.courier=x":                            "attr.courier",
		"/v1/counts/stream?attr.courier=x":                             "attr.courier",
		"/v1/counts/stream?by=attr.courier":                            "by",
		"/v1/counts?by=attr.courier&promises=true":                     "promises",
		"/v1/counts?attr.courier=x&at=2026-11-30T01:00:00Z":            "at",
		"/v1/counts?by=attr.courier&closed_since=2026-11-30T01:00:00Z": "closed_since",
	} {
		got := get(t, a, target)
		require.Equal(t, []string{parameter}, errorsOf(t, got), target)
		require.Contains(t, string(got.body), "only the dimensions region, service and store_id", target)
	}
	require.Equal(t, []string{"attr.Courier", "by"}, errorsOf(t, get(t, a, "/v1/counts?attr.Courier=x&by=attr.")))
}

func TestACursorBelongsToItsAttributesAndToLate(t *testing.T) {
	t.Parallel()
	a := listWorld(t, 3).api(t)
	for query, other := range map[string]string{"attr.courier=x": "attr.courier=y", "late=true": "closed=true"} {
		cursor := get(t, a, "/v1/deliveries?limit=1&"+query).object(t)["next_cursor"].(string)
		require.Equal(t, http.StatusOK, get(t, a, "/v1/deliveries?cursor="+cursor+"&"+query).StatusCode)
		requireCursorError(t, get(t, a, "/v1/deliveries?cursor="+cursor+"&"+other))
	}
}

func TestLateListsLiveAndClosedDeliveries(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	a := w.api(t)
	for query, want := range map[string]struct{ closed, withLive bool }{
		"": {true, true}, "&closed=true": {true, false}, "&status=RETURNED": {true, false}, "&closed=false": {}, "&status=RETURNING&order=closed_at": {},
	} {
		require.Equal(t, http.StatusOK, get(t, a, "/v1/deliveries?late=true"+query).StatusCode, query)
		asked := w.deliveries.asked
		require.Equal(t, []bool{true, want.closed, want.withLive}, []bool{asked.Late, asked.Closed, asked.WithLive}, query)
		require.Equal(t, model.ByClosing, asked.Order, query)
	}
	require.Equal(t, []string{"overdue"}, errorsOf(t, get(t, a, "/v1/deliveries?late=true&closed=false&overdue=true")))
}
