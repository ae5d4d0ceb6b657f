package api

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"deliverystat/desk"
	"deliverystat/model"
)

const pathList = "/v1/deliveries"

// detailNoLists explains that the index is not ready. Counts and single deliveries may already be
// available.
const detailNoLists = "this replica is still recovering its tables or indexing live deliveries"

// listDeliveries serves GET /v1/deliveries.
func (a *API) listDeliveries(w http.ResponseWriter, r *http.Request) *problemError {
	q, errs := parseQuery(r.URL.RawQuery, partitionsOf(a.completeCounts()), querySpec{
		dimensions: a.options.Dimensions, multiDimension: true, params: append(listParams(), consistencyParams()...), lifecycle: a.options.Lifecycle,
		attributeNames: a.options.AttributeNames,
	})
	if len(errs) > 0 {
		return invalid(errs...)
	}
	// Earlier deliveries may be evicted, so the total would be too low.
	if q.closedSince != 0 {
		if since := a.options.KeptSince(); q.closedSince < since {
			return invalid(notKept(paramClosedSince, since))
		}
	}
	if problem := a.awaitRows(r, &q); problem != nil {
		return problem
	}
	list, err := a.shareList(r.Context(), &q)
	if err != nil {
		return aggregateProblem(err)
	}
	warnings := a.rowWarnings()
	if list.empty {
		warnings = withWarning(a.withUnknownValues(warnings, &q), list.warning)
	}
	f := a.freshnessOf(list.at.Position)
	if problem := staleProblem(w, q, f); problem != nil {
		return problem
	}
	tail := a.appendAsOf([]byte(warnings), list.position, list.at.EventTime, f)
	list.head.respond(w, r, typeJSON, etagOf(list.tag, warnings), tail)
	return nil
}

// listKey identifies equal lists. No list depends on its caller: a query for a person's deliveries has that person's name.
type listKey struct {
	query string        // see query.canonical
	desk  *desk.InForce // is another one after each claim, so people see their own claims at once
}

// shareList lets equal lists share one scan and its encoding, as aggregates do.
func (a *API) shareList(ctx context.Context, q *query) (*aggregate, error) {
	key := listKey{q.canonical(), a.inForce()}
	compute := func() (*aggregate, error) { return a.computeList(ctx, key, q) }
	if q.cursor != "" { // a cursor has one reader, whose pages would only fill the memory
		return compute()
	}
	current := a.currentInIndex()
	return a.lists.get(ctx, key, func(got *aggregate) bool { return current(&got.reading) }, compute)
}

func (a *API) computeList(ctx context.Context, key listKey, q *query) (*aggregate, error) {
	now, view := time.Now(), a.viewDesk()
	q.judgedAt = cmp.Or(q.judgedAt, now.UnixNano())
	page, ready := a.options.Deliveries.List(ctx, ignoreNameCase(a.liveQuery(q, view)))
	if !ready {
		return nil, problemRecovering.with(detailNoLists)
	}
	head := slices.Concat([]byte{'{'}, members(a.showPage(q, view, &page, now.UnixNano())))
	position := page.At.String()
	list := &aggregate{
		reading: reading{at: page.At, now: now}, head: &content{bytes: head}, position: position,
		tag:   etagOfHead(head, page.At.TopicID, position, key.query),
		empty: page.Total == 0 && len(page.Deliveries)+len(page.Closed) == 0,
	}
	if list.empty {
		list.warning = a.unknownAttribute(ctx, q)
	}
	return list, nil
}

// listsWholeOrder reports whether q asks for the first page of an order's live deliveries, without a filter by
// status, attribute, handler or time. The response then has the closed deliveries of the order too.
func (q *query) listsWholeOrder() bool {
	isFirstLivePage := !q.listsPast() && q.cursor == ""
	filtersByHandler := q.claimedBy != nil || q.owner != ""
	filtersByTime := q.stuck || q.olderThan >= 0 || q.promise() != model.NotJudged
	filtered := q.status != nil || q.attributes != nil || filtersByHandler || filtersByTime
	return q.orderID != "" && isFirstLivePage && !filtered
}

// liveQuery converts q to a query of the index. Being stuck describes the present, so it uses the
// replica's wall clock; nothing stored or counted depends on it. The closed deliveries of an order get
// a member of their own, so that total keeps its meaning.
func (a *API) liveQuery(q *query, view deskView) *model.LiveQuery {
	out := &model.LiveQuery{
		Status: q.status, Where: q.where, Attributes: q.attributes, OrderID: q.orderID, Search: q.search, SearchWhole: q.searchWhole,
		ClaimedBy: q.claimedBy, Claims: view.claims,
		Order: q.order, After: q.after, Limit: q.limit, SnoozedLast: q.snoozedLast,
		Closed: q.closed, ClosedSince: q.closedSince, Late: q.late, WithLive: q.withLive,
		WithClosed: q.listsWholeOrder(),
		Promise:    q.promise(),
	}
	if q.owner != "" {
		out.IDs = a.ownedBy(q.owner, view)
	}
	if q.olderThan >= 0 {
		out.Before = q.judgedAt - int64(q.olderThan)
	}
	if q.stuck || out.Promise == model.NeedsAttention {
		out.Stuck = view.thresholds
	}
	if q.stuck || out.Promise != model.NotJudged {
		out.Now = q.judgedAt
	}
	if q.atRisk || q.attention {
		out.Margins = view.thresholds.AtRisk
	}
	return out
}

// ignoreNameCase returns a query that matches taken_by case-insensitively. It leaves q unchanged, so that
// responses show names as they are stored.
func ignoreNameCase(q *model.LiveQuery) *model.LiveQuery {
	if q.ClaimedBy == nil || *q.ClaimedBy == "" {
		return q
	}
	out := *q
	out.Claims = maps.Clone(q.Claims)
	for id, t := range q.Claims {
		if strings.EqualFold(t.By, *q.ClaimedBy) {
			t.By = *q.ClaimedBy
			out.Claims[id] = t
		}
	}
	return &out
}

// awaitRows waits until the delivery table reaches the min_position of q, and then for the max_staleness of q.
func (a *API) awaitRows(r *http.Request, q *query) *problemError {
	if q.hasPosition {
		err := a.await(r.Context(), a.positionTimeout(q.wait), func(ctx context.Context) error {
			return a.options.Deliveries.Wait(ctx, q.position)
		})
		if err != nil {
			return a.notReached(*q)
		}
	}
	a.refresh(r, q)
	return nil
}

// deliveryList is the response of GET /v1/deliveries.
type deliveryList struct {
	Deliveries []shownDelivery `json:"deliveries"`
	Total      *int64          `json:"total,omitempty"`
	Stuck      json.RawMessage `json:"stuck,omitempty"`
	Closed     json.RawMessage `json:"closed,omitempty"`
	OfOrder    []shownDelivery `json:"closed_deliveries,omitempty"`
	KeptSince  string          `json:"kept_since,omitempty"`
	NextCursor *string         `json:"next_cursor"`
}

func (a *API) showPage(q *query, view deskView, page *model.LivePage, now int64) *deliveryList {
	out := &deliveryList{Deliveries: make([]shownDelivery, 0, len(page.Deliveries))}
	for i := range page.Deliveries {
		out.Deliveries = append(out.Deliveries, a.showDelivery(&page.Deliveries[i], view, now))
	}
	if q.cursor == "" {
		out.Total = &page.Total
		count := func(s model.Status) int64 { return page.Counts[s] }
		if q.stuck {
			out.Stuck = appendCounts(nil, a.encoder.live, count)
		}
		if q.closed {
			out.Closed = appendCounts(nil, a.encoder.terminal, count)
		}
	}
	if q.closed || q.listsWholeOrder() {
		out.KeptSince = a.keptSinceText()
	}
	for i := range page.Closed {
		out.OfOrder = append(out.OfOrder, a.showDelivery(&page.Closed[i], view, now))
	}
	if page.Next != nil {
		out.NextCursor = new(q.nextCursor(page.Next))
	}
	return out
}
