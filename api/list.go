package api

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"deliverystat/codecs"
)

const pathList = "/v1/deliveries"

// detailNoLists says why there are no lists yet. Counts, and single deliveries, may be
// there already.
const detailNoLists = "this replica is still recovering its tables or indexing live deliveries"

// listDeliveries answers GET /v1/deliveries.
func (a *API) listDeliveries(w http.ResponseWriter, r *http.Request) {
	q, errs := parseQuery(r.URL.RawQuery, partitionsOf(a.complete()), querySpec{
		dimensions: a.options.Dimensions, multiDimension: true, params: append(listing(), consistency()...), lifecycle: a.options.Lifecycle,
	})
	if failInvalid(w, r, errs...) {
		return
	}
	// Earlier deliveries may be evicted, so a total from before the window would be too low.
	if snapshot := a.complete(); q.closedSince != 0 && snapshot != nil && snapshot.Window != nil && q.closedSince < snapshot.Window.Since {
		failWindow(w, r, snapshot, q.closedSince)
		return
	}
	live := a.ask(&q, time.Now())
	a.answerLive(w, r, q, inAnyCase(live), func(page *codecs.LivePage) []byte {
		return members(a.showPage(&q, live, page))
	})
}

// ask makes q what it asks of the deliveries, at a time.
func (a *API) ask(q *query, now time.Time) *codecs.LiveQuery {
	out := &codecs.LiveQuery{
		Status: q.status, Where: q.where, OrderID: q.orderID, Search: q.search,
		TakenBy: q.takenBy, Taken: a.taken(),
		Order: q.order, After: q.after, Limit: q.limit, SnoozedLast: q.snoozedLast,
		Closed: q.closed, ClosedSince: q.closedSince,
		WithClosed: q.orderID != "" && !q.closed && q.cursor == "" && q.status == nil && q.takenBy == nil && !q.stuck && q.olderThan < 0,
	}
	if q.olderThan >= 0 {
		out.Before = now.Add(-q.olderThan).UnixNano()
	}
	if q.stuck {
		out.Stuck, out.Now = a.limits(), now.UnixNano()
	}
	return out
}

// inAnyCase returns a query that finds what a person has taken in whatever letter case the name
// was given. It leaves q as it is, so that answers show the names as they are kept.
func inAnyCase(q *codecs.LiveQuery) *codecs.LiveQuery {
	if q.TakenBy == nil || *q.TakenBy == "" {
		return q
	}
	out := *q
	out.Taken = maps.Clone(q.Taken)
	for id, t := range q.Taken {
		if strings.EqualFold(t.By, *q.TakenBy) {
			t.By = *q.TakenBy
			out.Taken[id] = t
		}
	}
	return &out
}

// taken returns who has which delivery.
func (a *API) taken() map[string]codecs.Taken {
	if a.options.Desk == nil {
		return nil
	}
	return a.options.Desk.Taken()
}

// answerLive answers with the members that show makes of the live deliveries that live asks
// for, once the position that q wants is reached.
func (a *API) answerLive(w http.ResponseWriter, r *http.Request, q query, live *codecs.LiveQuery, show func(*codecs.LivePage) []byte) {
	if !a.awaitRows(w, r, &q) {
		return
	}
	page, ready := a.options.Deliveries.List(r.Context(), live)
	if !ready {
		fail(w, r, problemRecovering, detailNoLists)
		return
	}
	warnings := a.rowWarnings()
	if page.Total == 0 && len(page.Deliveries)+len(page.Closed) == 0 {
		warnings = a.withUnknownValues(warnings, &q)
	}
	a.respondAt(w, r, &q, page.At, slices.Concat([]byte{'{'}, show(&page), []byte(warnings)))
}

// awaitRows waits until the deliveries reflect the position that q wants, or answers that they do not.
func (a *API) awaitRows(w http.ResponseWriter, r *http.Request, q *query) bool {
	if !q.hasPosition {
		return true
	}
	err := a.await(r.Context(), q.wait, func(ctx context.Context) error {
		return a.options.Deliveries.Wait(ctx, q.position)
	})
	if err != nil {
		failNotReached(w, r, *q)
	}
	return err == nil
}

// respondAt completes head, an object without its closing brace, with the as_of of a position.
func (a *API) respondAt(w http.ResponseWriter, r *http.Request, q *query, at codecs.Reflected, head []byte) {
	f := a.freshnessOf(at.Position)
	setStaleness(w, f)
	if failStale(w, r, *q, f) {
		return
	}
	position := at.String()
	etag := etagOf(at.TopicID, position, r.URL.RawQuery, string(head))
	respond(w, r, typeJSON, etag, a.appendAsOf(head, position, at.EventTime, f))
}

// deliveryList is a page as the API shows it.
type deliveryList struct {
	Deliveries []delivery   `json:"deliveries"`
	Total      *int64       `json:"total,omitempty"`
	Stuck      statusCounts `json:"stuck,omitempty"`
	Closed     statusCounts `json:"closed,omitempty"`
	OfOrder    []delivery   `json:"closed_deliveries,omitempty"`
	NextCursor *string      `json:"next_cursor"`
}

func (a *API) showPage(q *query, live *codecs.LiveQuery, page *codecs.LivePage) *deliveryList {
	out := &deliveryList{Deliveries: make([]delivery, 0, len(page.Deliveries))}
	limits := a.limits()
	for i := range page.Deliveries {
		out.Deliveries = append(out.Deliveries, show(a.options.Lifecycle, &page.Deliveries[i], live.Taken, limits))
	}
	if q.cursor == "" {
		out.Total = &page.Total
		if q.stuck {
			out.Stuck = a.liveCounts(page)
		}
		for i := range a.options.Lifecycle.Len() {
			if s := codecs.Status(i); q.closed && a.options.Lifecycle.Terminal(s) {
				out.Closed = append(out.Closed, statusCount{a.options.Lifecycle.Name(s), page.Counts[s]})
			}
		}
	}
	for i := range page.Closed {
		out.OfOrder = append(out.OfOrder, show(a.options.Lifecycle, &page.Closed[i], nil, limits))
	}
	if page.Next != nil {
		out.NextCursor = new(q.nextCursor(page.Next))
	}
	return out
}
