package api

import (
	"net/http"
	"net/url"
	"time"

	"github.com/go-chi/chi/v5"

	"deliverystat/codecs"
	"deliverystat/internal/domain/deliveryjson"
)

// getDelivery serves GET /v1/deliveries/{id}.
func (a *API) getDelivery(w http.ResponseWriter, r *http.Request) {
	id, err := url.PathUnescape(chi.URLParam(r, "id"))
	if err != nil || !codecs.ValidID(id) {
		fail(w, r, problemInvalidDeliveryID, "a delivery ID is 1 to 256 bytes of UTF-8 without control characters, percent-encoded once")
		return
	}
	d, at, found, ready := a.options.Deliveries.Get(id)
	partitions := 0
	if ready {
		partitions = len(at.Next)
	}
	q, errs := parseQuery(r.URL.RawQuery, partitions, querySpec{params: consistencyParams()})
	if failInvalid(w, r, errs...) {
		return
	}
	if !ready {
		failRecovering(w, r)
		return
	}
	if q.hasPosition {
		if !a.awaitRows(w, r, &q) {
			return
		}
		// The first read may be older than the position.
		if d, at, found, ready = a.options.Deliveries.Get(id); !ready {
			failRecovering(w, r)
			return
		}
	}
	f := a.freshnessOf(at.Position)
	if failStale(w, r, q, f) {
		return
	}
	position := at.String()
	if !found {
		asOf := a.asOfTail(asOfHead(nil, position, at.EventTime), f)
		fail(w, r, problemDeliveryNotFound, "not live, and not closed within the window of "+a.window, func(p *problem) { p.AsOf = asOf })
		return
	}
	row := mustMarshal(deliveryjson.Of(a.options.Lifecycle, &d, a.claims(), a.thresholds(), time.Now().UnixNano()))
	head := append(row[:len(row)-1], a.rowWarnings()...)
	etag := etagOf(at.TopicID, position, string(head))
	respond(w, r, etag, a.appendAsOf(head, position, at.EventTime, f))
}
