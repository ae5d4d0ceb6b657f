package api

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/go-chi/chi/v5"

	"deliverystat/codecs"
)

const typeJSON = "application/json"

// detailGroups explains problemGroupsUnavailable.
const detailGroups = "the table does not count by this dimension, because it has other settings than this replica: a new dimension is available once all processors have restarted with it"

// getCounts serves GET /v1/counts.
func (a *API) getCounts(w http.ResponseWriter, r *http.Request) {
	snapshot, q, ok := a.queryCounts(w, r, querySpec{multiDimension: true, groups: true, lifecycle: a.options.Lifecycle, params: a.countsParams})
	switch {
	case !ok:
	case !q.at.IsZero():
		a.getPastCounts(w, r, &q)
	case q.aggregate():
		a.getAggregate(w, r, snapshot, &q)
	default:
		a.respondCounts(w, r, snapshot, q, q.countsKey())
	}
}

// getCount serves GET /v1/counts/{status}.
func (a *API) getCount(w http.ResponseWriter, r *http.Request) {
	name, err := url.PathUnescape(chi.URLParam(r, "status"))
	status, known := a.options.Lifecycle.Lookup(name)
	if err != nil || !known {
		fail(w, r, problemUnknownStatus, fmt.Sprintf("%q is not a status of the lifecycle: see /v1/statuses", clip(name)))
		return
	}
	snapshot, q, ok := a.queryCounts(w, r, querySpec{multiDimension: !a.options.Lifecycle.Terminal(status), params: append([]string{paramClosedSince}, consistencyParams()...)})
	switch {
	case !ok:
	case q.combined():
		q.status = &status
		a.getAggregate(w, r, snapshot, &q)
	default:
		a.respondCounts(w, r, snapshot, q, bodyKey{kind: bodyOfStatus, scope: q.scope(), status: status, closedSince: q.closedSince})
	}
}

// completeCounts returns the newest counts, nil before the first recovery.
func (a *API) completeCounts() *codecs.Counts {
	if snapshot := a.options.Counts.Snapshot(); snapshot != nil && snapshot.Complete {
		return snapshot
	}
	return nil
}

func (a *API) liveCounts(page *codecs.LivePage) statusCounts {
	var counts statusCounts
	for i := range a.options.Lifecycle.Len() {
		if s := codecs.Status(i); !a.options.Lifecycle.Terminal(s) {
			counts = append(counts, statusCount{a.options.Lifecycle.Name(s), page.Counts[s]})
		}
	}
	return counts
}

// queryCounts parses a request for counts, and returns it with the newest counts. If the request is
// invalid or needs rows that this replica lacks, it responds with a problem and returns false.
func (a *API) queryCounts(w http.ResponseWriter, r *http.Request, spec querySpec) (*codecs.Counts, query, bool) {
	spec.dimensions, spec.filters = a.options.Dimensions, true
	snapshot := a.completeCounts()
	q, errs := parseQuery(r.URL.RawQuery, partitionsOf(snapshot), spec)
	return snapshot, q, !failInvalid(w, r, errs...) && !a.failNeedsRows(w, r, &q)
}

// partitionsOf returns the partition count of the input, or 0 before the first recovery.
func partitionsOf(snapshot *codecs.Counts) int {
	if snapshot == nil {
		return 0
	}
	return len(snapshot.Position.Next)
}

// readCounts returns a snapshot that satisfies q: the given one, or a later one if q waits for a
// position. If there is none, it responds with a problem and returns false.
func (a *API) readCounts(w http.ResponseWriter, r *http.Request, snapshot *codecs.Counts, q query) (*codecs.Counts, bool) {
	if snapshot != nil && q.hasPosition && !snapshot.Position.Reaches(q.position) {
		err := a.await(r.Context(), q.wait, func(ctx context.Context) (err error) {
			snapshot, err = a.options.Counts.Wait(ctx, q.position)
			return err
		})
		if err != nil {
			failNotReached(w, r, q)
			return nil, false
		}
	}
	if problem := countsProblem(snapshot, &q); problem != nil {
		problem.respond(w, r)
		return nil, false
	}
	return snapshot, true
}

// countsProblem returns why a snapshot, which may be nil, cannot serve q; nil if it can.
func countsProblem(snapshot *codecs.Counts, q *query) *problemError {
	switch {
	case snapshot == nil:
		return &problemError{why: problemRecovering, detail: detailRecovering}
	case !q.countedIn(snapshot):
		return &problemError{why: problemGroupsUnavailable, detail: detailGroups}
	}
	return windowProblem(snapshot.Window, q.closedSince)
}

// respondCounts sends the cached body with this key, from a snapshot that satisfies q.
func (a *API) respondCounts(w http.ResponseWriter, r *http.Request, newest *codecs.Counts, q query, key bodyKey) {
	snapshot, ok := a.readCounts(w, r, newest, q)
	if !ok {
		return
	}
	f := a.freshnessOfCounts(snapshot)
	if failStale(w, r, q, f) {
		return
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

func failRecovering(w http.ResponseWriter, r *http.Request) {
	fail(w, r, problemRecovering, detailRecovering)
}

func failNotReached(w http.ResponseWriter, r *http.Request, q query) {
	fail(w, r, problemPositionNotReached, fmt.Sprintf("position %s was not reached within %s", q.position, q.wait))
}

// failStale sets the staleness header. It responds with a problem if f exceeds max_staleness, and
// reports whether it did.
func failStale(w http.ResponseWriter, r *http.Request, q query, f freshness) bool {
	if f.known {
		w.Header().Set(headerStaleness, string(f.appendSeconds(nil)))
	}
	switch {
	case q.maxStaleness < 0 || f.known && f.staleness <= q.maxStaleness:
		return false
	case f.known:
		fail(w, r, problemTooStale, fmt.Sprintf("the response may be %ss old, which exceeds %s", f.appendSeconds(nil), q.maxStaleness))
	default:
		fail(w, r, problemTooStale, "the staleness of the response is not known yet")
	}
	return true
}
