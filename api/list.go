package api

import (
	"context"
	"maps"
	"net/http"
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
	q, faults := parseQuery(r.URL.RawQuery, partitionsOf(a.complete()), accepts{
		dimensions: a.options.Dimensions, combined: true, params: append(listing(), consistency()...), lifecycle: a.options.Lifecycle,
	})
	after, err := q.readCursor()
	if err != nil {
		faults = append(faults, fault{paramCursor, err.Error()})
		sortFaults(faults)
	}
	if len(faults) > 0 {
		fail(w, r, problemInvalidParameters, summary(faults), withFaults(faults))
		return
	}
	live := a.ask(&q, after, time.Now())
	a.answerLive(w, r, q, inAnyCase(live), func(page *codecs.LivePage) []byte {
		return members(a.showPage(&q, live, page))
	})
}

// ask makes q what it asks of the deliveries, at a time.
func (a *API) ask(q *query, after *codecs.LiveKey, now time.Time) *codecs.LiveQuery {
	out := &codecs.LiveQuery{
		Status: q.status, Where: q.where, OrderID: q.orderID, Search: q.search,
		TakenBy: q.takenBy, Taken: a.taken(),
		Order: q.order, After: after, Limit: q.limit,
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
	if q.hasPosition {
		err := a.await(r.Context(), q.wait, func(ctx context.Context) error {
			return a.options.Deliveries.Wait(ctx, q.position)
		})
		if err != nil {
			failNotReached(w, r, q)
			return
		}
	}
	page, ready := a.options.Deliveries.List(r.Context(), live)
	if !ready {
		fail(w, r, problemRecovering, detailNoLists)
		return
	}
	f := a.freshnessOf(page.At.Position)
	setStaleness(w, f)
	if failStale(w, r, q, f) {
		return
	}
	head := append(show(&page), a.rowWarnings()...)
	position := page.At.String()
	etag := etagOf(page.At.TopicID, position, r.URL.RawQuery, string(head))
	body := append([]byte{'{'}, head...)
	body = append(body, `,"as_of":`...)
	body = asOfHead(body, position, page.At.EventTime)
	body = append(a.asOfTail(body, f), "}\n"...)
	respond(w, r, typeJSON, etag, body)
}

// deliveryList is a page as the API shows it.
type deliveryList struct {
	Deliveries []delivery   `json:"deliveries"`
	Total      *int64       `json:"total,omitempty"`
	Stuck      statusCounts `json:"stuck,omitempty"`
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
	}
	if page.Next != nil {
		next := q.nextCursor(page.Next)
		out.NextCursor = &next
	}
	return out
}
