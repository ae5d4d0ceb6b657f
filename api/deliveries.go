package api

import (
	"net/http"
	"time"
)

const detailDeliveryID = "a delivery ID is 1 to 256 bytes of UTF-8 without control characters, percent-encoded once"

// getDelivery serves GET /v1/deliveries/{id}.
func (a *API) getDelivery(w http.ResponseWriter, r *http.Request) *problemError {
	id, problem := deliveryID(r)
	if problem != nil {
		return problem
	}
	d, at, found, ready := a.options.Deliveries.Get(id)
	partitions := 0
	if ready {
		partitions = len(at.Next)
	}
	q, errs := parseQuery(r.URL.RawQuery, partitions, querySpec{params: consistencyParams()})
	if len(errs) > 0 {
		return invalid(errs...)
	}
	if ready && (q.hasPosition || q.maxStaleness >= 0) {
		if problem := a.awaitRows(r, &q); problem != nil {
			return problem
		}
		// The first read may be older than the position, or than the refresh.
		d, at, found, ready = a.options.Deliveries.Get(id)
	}
	if !ready {
		return problemRecovering.with(detailRecovering)
	}
	f := a.freshnessOf(at.Position)
	if problem := staleProblem(w, q, f); problem != nil {
		return problem
	}
	position := at.String()
	if !found {
		problem := a.deliveryNotFound()
		problem.AsOf = a.asOfTail(asOfHead(nil, position, at.EventTime), f)
		return problem
	}
	row := mustMarshal(a.showDelivery(&d, a.viewDesk(), time.Now().UnixNano()))
	head := append(row[:len(row)-1], a.rowWarnings()...)
	etag := etagOf(at.TopicID, position, string(head))
	respond(w, r, etag, a.appendAsOf(head, position, at.EventTime, f))
	return nil
}
