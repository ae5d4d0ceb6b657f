package api

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/go-chi/chi/v5"

	"deliverystat/model"
)

const typeJSON = "application/json"

// detailGroups explains problemGroupsUnavailable.
const detailGroups = "the table does not count by this dimension, because it has other settings than this replica: a new dimension is available once all processors have restarted with it"

// getCounts serves GET /v1/counts.
func (a *API) getCounts(w http.ResponseWriter, r *http.Request) *problemError {
	snapshot, q, problem := a.queryCounts(r, querySpec{multiDimension: true, groups: true, lifecycle: a.options.Lifecycle, params: a.countsParams})
	switch {
	case problem != nil:
		return problem
	case !q.at.IsZero():
		return a.getPastCounts(w, r, &q)
	case q.aggregate():
		return a.getAggregate(w, r, snapshot, &q)
	default:
		return a.respondCounts(w, r, snapshot, q, q.countsKey())
	}
}

// getCount serves GET /v1/counts/{status}.
func (a *API) getCount(w http.ResponseWriter, r *http.Request) *problemError {
	name, err := url.PathUnescape(chi.URLParam(r, "status"))
	status, known := a.options.Lifecycle.Find(name)
	if err != nil || !known {
		return problemUnknownStatus.with(fmt.Sprintf("%q is not a status of the lifecycle: see /v1/statuses", clip(name)))
	}
	snapshot, q, problem := a.queryCounts(r, querySpec{multiDimension: !a.options.Lifecycle.Terminal(status), params: append([]string{paramClosedSince}, consistencyParams()...)})
	switch {
	case problem != nil:
		return problem
	case q.combined():
		q.status = &status
		return a.getAggregate(w, r, snapshot, &q)
	default:
		return a.respondCounts(w, r, snapshot, q, bodyKey{scope: q.scope(), ofStatus: true, status: status, closedSince: q.closedSince})
	}
}

// completeCounts returns the newest counts, nil before the first recovery.
func (a *API) completeCounts() *model.Counts {
	if snapshot := a.options.Counts.Snapshot(); snapshot != nil && snapshot.Complete {
		return snapshot
	}
	return nil
}

// queryCounts parses a request for counts, and returns it with the newest counts. It has a problem
// if it is invalid, or needs rows that this replica lacks.
func (a *API) queryCounts(r *http.Request, spec querySpec) (*model.Counts, query, *problemError) {
	spec.dimensions, spec.filters, spec.attributeNames = a.options.Dimensions, true, a.options.AttributeNames
	snapshot := a.completeCounts()
	q, errs := parseQuery(r.URL.RawQuery, partitionsOf(snapshot), spec)
	if len(errs) > 0 {
		return nil, q, invalid(errs...)
	}
	return snapshot, q, a.rowsProblem(&q)
}

// partitionsOf returns the partition count of the input, or 0 before the first recovery.
func partitionsOf(snapshot *model.Counts) int {
	if snapshot == nil {
		return 0
	}
	return len(snapshot.Position.Next)
}

// readCounts returns a snapshot that satisfies q: the given one, or a later one if q waits for a
// position or limits the staleness.
func (a *API) readCounts(r *http.Request, snapshot *model.Counts, q query) (*model.Counts, *problemError) {
	if snapshot != nil && q.hasPosition {
		err := a.await(r.Context(), a.positionTimeout(q.wait), func(ctx context.Context) (err error) {
			snapshot, err = a.options.Counts.Wait(ctx, q.position)
			return err
		})
		if err != nil {
			return nil, a.notReached(q)
		}
	}
	if snapshot != nil && a.refresh(r, &q) { // without a snapshot, the position is still unchecked
		snapshot = a.completeCounts()
	}
	return snapshot, countsProblem(snapshot, &q)
}

// countsProblem returns why a snapshot, which may be nil, cannot serve q; nil if it can.
func countsProblem(snapshot *model.Counts, q *query) *problemError {
	switch {
	case snapshot == nil:
		return problemRecovering.with(detailRecovering)
	case !q.countedIn(snapshot):
		return problemGroupsUnavailable.with(detailGroups)
	}
	return windowProblem(snapshot.Window, q.closedSince)
}

// respondCounts sends the cached body with this key, from a snapshot that satisfies q.
func (a *API) respondCounts(w http.ResponseWriter, r *http.Request, newest *model.Counts, q query, key bodyKey) *problemError {
	snapshot, problem := a.readCounts(r, newest, q)
	if problem != nil {
		return problem
	}
	f := a.freshnessWith(snapshot.Position, snapshot)
	if problem := staleProblem(w, q, f); problem != nil {
		return problem
	}
	all := a.bodiesOf(snapshot)
	b := all.get(a, key)
	out := buffers.Get().(*bytes.Buffer)
	defer putBuffer(out)
	out.WriteString(`,"as_of":`)
	out.Write(all.asOf)
	out.Write(a.asOfTail(out.AvailableBuffer(), f))
	out.WriteString("}\n")
	b.head.respond(w, r, typeJSON, b.etag, out.Bytes())
	return nil
}

// positionTimeout returns how long a request with the parameter wait may wait for its min_position. At low traffic, the
// processors hold an event back for up to one interval, which must not use up a short wait. A wait of two intervals
// has room for that already.
func (a *API) positionTimeout(wait time.Duration) time.Duration {
	interval := a.options.SmallCommitInterval
	if wait == 0 || wait >= 2*interval {
		return wait
	}
	return min(wait+interval, 2*interval)
}

// await calls wait with a context that ends after timeout, when the client disconnects, or when the API
// drains.
func (a *API) await(ctx context.Context, timeout time.Duration, wait func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	defer context.AfterFunc(a.draining, cancel)()
	return wait(ctx)
}

const detailRecovering = "this replica is still recovering its tables"

func (a *API) notReached(q query) *problemError {
	timeout := a.positionTimeout(q.wait)
	return problemPositionNotReached.with(fmt.Sprintf("position %s was not reached within %s", q.position, timeout))
}

// refresh lets the replica catch up with the max_staleness of q. If it returns true, earlier reads may be too old for q.
// It must follow the wait for min_position, during which the staleness may grow.
func (a *API) refresh(r *http.Request, q *query) (readAgain bool) {
	if q.maxStaleness < 0 || a.options.Refresh == nil {
		return false
	}
	a.options.Refresh(r.Context(), q.maxStaleness)
	return true
}

// staleProblem sets the staleness header. It returns nil unless f exceeds max_staleness.
func staleProblem(w http.ResponseWriter, q query, f freshness) *problemError {
	if f.known {
		w.Header().Set(headerStaleness, string(f.appendSeconds(nil)))
	}
	switch {
	case q.maxStaleness < 0 || f.known && f.staleness <= q.maxStaleness:
		return nil
	case f.known:
		return problemTooStale.with(fmt.Sprintf("the response may be %ss old, which exceeds %s", f.appendSeconds(nil), q.maxStaleness))
	default:
		return problemTooStale.with("the staleness of the response is not known yet")
	}
}
