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

// detailGroups says why there are no groups. A partition with other settings may
// not count a dimension at all, so that one value is as wrong as all of them.
const detailGroups = "some partitions were counted with different settings than this replica has: only totals are exact until the settings match"

// getCounts answers GET /v1/counts.
func (a *API) getCounts(w http.ResponseWriter, r *http.Request) {
	snapshot, q, ok := a.queryCounts(w, r, querySpec{multiDimension: true, groups: true, lifecycle: a.options.Lifecycle, params: a.countsParams})
	switch {
	case !ok:
	case !q.at.IsZero():
		a.getPastCounts(w, r, &q)
	case q.fromRows():
		a.getBreakdown(w, r, &q)
	case q.paged:
		a.getGroupPage(w, r, snapshot, &q)
	case q.combined():
		a.answerCombined(w, r, q, func(counts statusCounts, live int64) any {
			return struct {
				tallies
				closedWindow
			}{tallies{Counts: counts, Live: live}, closedWindow{int64(a.options.ClosedWindow.Seconds()), codecs.None}}
		})
	default:
		a.answerCounts(w, r, snapshot, q, q.countsKey())
	}
}

// getCount answers GET /v1/counts/{status}.
func (a *API) getCount(w http.ResponseWriter, r *http.Request) {
	name, err := url.PathUnescape(chi.URLParam(r, "status"))
	status, known := a.options.Lifecycle.Lookup(name)
	if err != nil || !known {
		fail(w, r, problemUnknownStatus, fmt.Sprintf("%q is not a status of the lifecycle: see /v1/statuses", clip(name)))
		return
	}
	snapshot, q, ok := a.queryCounts(w, r, querySpec{multiDimension: !a.options.Lifecycle.Terminal(status), params: append([]string{paramClosedSince}, consistency()...)})
	switch {
	case !ok:
	case q.combined():
		q.status = &status
		a.answerCombined(w, r, q, func(_ statusCounts, live int64) any {
			return countOfStatus{Status: a.options.Lifecycle.Name(status), Count: live}
		})
	default:
		a.answerCounts(w, r, snapshot, q, bodyKey{kind: bodyOfStatus, name: q.scope(), status: status, closedSince: q.closedSince})
	}
}

// answerCombined answers with what show makes of the numbers of live deliveries that have
// several values at once. Closed ones are counted by single dimensions only, so these
// numbers come from the rows.
func (a *API) answerCombined(
	w http.ResponseWriter, r *http.Request, q query, show func(counts statusCounts, live int64) any,
) {
	live := &codecs.LiveQuery{Status: q.status, Where: q.where}
	a.answerLive(w, r, q, live, func(page *codecs.LivePage) []byte {
		return members(show(a.liveCounts(page), page.Total))
	})
}

// complete returns the newest counts, nil before the first recovery.
func (a *API) complete() *codecs.Counts {
	if snapshot := a.options.Counts.Snapshot(); snapshot != nil && snapshot.Complete {
		return snapshot
	}
	return nil
}

// liveCounts returns the counts of a page by live status.
func (a *API) liveCounts(page *codecs.LivePage) statusCounts {
	return a.byLiveStatus(func(s codecs.Status) int64 { return page.Counts[s] })
}

// byLiveStatus returns a count for each live status.
func (a *API) byLiveStatus(count func(codecs.Status) int64) statusCounts {
	var counts statusCounts
	for i := range a.options.Lifecycle.Len() {
		if s := codecs.Status(i); !a.options.Lifecycle.Terminal(s) {
			counts = append(counts, statusCount{a.options.Lifecycle.Name(s), count(s)})
		}
	}
	return counts
}

// queryCounts reads a request for counts that may have what accept says beside dimensions,
// or answers what is wrong with it. It returns the newest counts too.
func (a *API) queryCounts(w http.ResponseWriter, r *http.Request, spec querySpec) (*codecs.Counts, query, bool) {
	spec.dimensions, spec.filters = a.options.Dimensions, true
	snapshot := a.complete()
	q, errs := parseQuery(r.URL.RawQuery, partitionsOf(snapshot), spec)
	return snapshot, q, !failInvalid(w, r, errs...)
}

// partitionsOf returns how many partitions the input has, 0 before the first recovery.
func partitionsOf(snapshot *codecs.Counts) int {
	if snapshot == nil {
		return 0
	}
	return len(snapshot.Position.Next)
}

// readCounts returns the counts that answer q, given the newest, or answers why there are none.
func (a *API) readCounts(w http.ResponseWriter, r *http.Request, snapshot *codecs.Counts, q query) (*codecs.Counts, bool) {
	if snapshot == nil {
		failRecovering(w, r)
		return nil, false
	}
	if q.hasPosition && !snapshot.Position.Reaches(q.position) {
		err := a.await(r.Context(), q.wait, func(ctx context.Context) (err error) {
			snapshot, err = a.options.Counts.Wait(ctx, q.position)
			return err
		})
		if err != nil {
			failNotReached(w, r, q)
			return nil, false
		}
	}
	if q.grouped() && !snapshot.Uniform {
		fail(w, r, problemGroupsUnavailable, detailGroups)
		return nil, false
	}
	return snapshot, !failWindow(w, r, snapshot, q.closedSince)
}

// answerCounts sends a body of the counts that answer q, given the newest.
func (a *API) answerCounts(w http.ResponseWriter, r *http.Request, newest *codecs.Counts, q query, key bodyKey) {
	snapshot, ok := a.readCounts(w, r, newest, q)
	if !ok {
		return
	}
	f := a.freshnessOfCounts(snapshot)
	setStaleness(w, f)
	if failStale(w, r, q, f) {
		return
	}
	all := a.bodiesOf(snapshot)
	b := all.get(a, key)
	out := buffers.Get().(*bytes.Buffer)
	defer putBuffer(out)
	out.Write(b.head)
	out.WriteString(`,"as_of":`)
	out.Write(all.asOf)
	out.Write(a.asOfTail(out.AvailableBuffer(), f))
	out.WriteString("}\n")
	respond(w, r, typeJSON, b.etag, out.Bytes())
}

// await calls wait with a context that ends after limit, when the client goes
// away, or when the API drains.
func (a *API) await(ctx context.Context, limit time.Duration, wait func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	defer context.AfterFunc(a.draining, cancel)()
	return wait(ctx)
}

func failRecovering(w http.ResponseWriter, r *http.Request) {
	fail(w, r, problemRecovering, "this replica is still recovering its tables")
}

func failNotReached(w http.ResponseWriter, r *http.Request, q query) {
	fail(w, r, problemPositionNotReached, fmt.Sprintf("position %s was not reached within %s", q.position, q.wait))
}

// failStale refuses an answer that is older than the client wants.
func failStale(w http.ResponseWriter, r *http.Request, q query, f freshness) bool {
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
