package api

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"deliverystat/health/warnings"
	"deliverystat/model"
)

// An aggregate is a request for counts that groups them or reads the index, so its cost grows with the
// state. Equal ones share the computation and its encoding. Authorization, min_position, warnings
// and as_of are handled for each request.

// aggregateKey identifies equal aggregates.
type aggregateKey struct {
	path, query string        // see query.canonical
	thresholds  *model.Limits // nil unless the query needs the index
}

// aggregate is the shared part of a response, also of a list.
type aggregate struct {
	reading

	head     *content // an object without its closing brace
	position string   // at as text
	tag      string   // covers the query, the position and head
	empty    bool     // it was read from the index, and no delivery matches its filters

	warning *model.Warning // about the dimension of the groups, the value of an attribute or the period of the flow, or nil
}

// reading says what a result was computed from.
type reading struct {
	at       model.Reflected
	snapshot *model.Counts // nil if the result is from the index
	now      time.Time     // when the read began
}

// indexKey identifies equal queries of the index. All pages and orders of a breakdown have the same.
type indexKey struct {
	by, where           string
	durations, promises bool
	closedSince         int64
	thresholds          *model.Limits
}

type indexedGroups struct {
	reading
	model.LiveGroups
}

// getAggregate serves an aggregate.
func (a *API) getAggregate(w http.ResponseWriter, r *http.Request, newest *model.Counts, q *query) *problemError {
	key := aggregateKey{path: r.URL.Path, query: q.canonical()}
	var current func(*reading) bool
	if q.needsIndex() || q.combined() {
		if problem := a.awaitRows(r, q); problem != nil {
			return problem
		}
		key.thresholds, current = a.thresholds(), a.currentInIndex()
	} else {
		snapshot, problem := a.readCounts(r, newest, *q)
		if problem != nil {
			return problem
		}
		current = func(got *reading) bool { return got.snapshot == snapshot || got.snapshot == a.completeCounts() }
	}
	result, err := a.shareAggregate(r.Context(), key, q, current)
	if err != nil {
		return aggregateProblem(err)
	}
	return a.respondAggregate(w, r, q, result)
}

// shareAggregate returns an earlier result that current accepts, or one that is computed after this call began.
func (a *API) shareAggregate(ctx context.Context, key aggregateKey, q *query, current func(*reading) bool) (*aggregate, error) {
	return a.aggregates.get(ctx, key,
		func(got *aggregate) bool { return current(&got.reading) },
		func() (*aggregate, error) { return a.computeAggregate(ctx, key, q) })
}

func aggregateProblem(err error) *problemError {
	if problem, ok := errors.AsType[*problemError](err); ok {
		return problem
	}
	return problemOverloaded.with("the request ended while it waited for its turn")
}

// currentInIndex returns the test of whether an earlier reading of the index may serve a request that
// arrives now. Its age matters because stuck counts, durations and promises change without events.
func (a *API) currentInIndex() func(*reading) bool {
	arrived := time.Now()
	position, known := a.options.RowsPosition()
	return func(got *reading) bool {
		return known && got.at.TopicID == position.TopicID && got.at.Counted().Reaches(position.Counted()) && arrived.Sub(got.now) < shareFor
	}
}

func (a *API) computeAggregate(ctx context.Context, key aggregateKey, q *query) (result *aggregate, err error) {
	current := a.currentInIndex()
	// The turn comes before any read, so that waiting requests hold no groups. Only the read shows how many values an attribute has.
	if counts := a.completeCounts(); q.byAttribute() != "" || q.by != "" && counts != nil && counts.Values(q.by) > manyGroups {
		queue := a.encodingTurns
		if q.needsIndex() {
			queue = a.indexTurns
		}
		if err := queue.acquire(ctx); err != nil {
			return nil, err
		}
		defer queue.release()
	}
	switch {
	case q.needsIndex():
		result, err = a.aggregateIndex(ctx, q, key.thresholds, current)
	case q.combined():
		result, err = a.aggregateCombined(ctx, q)
	default:
		result, err = a.aggregateCounts(q)
	}
	if err == nil {
		if counts := cmp.Or(result.snapshot, a.completeCounts()); counts != nil && q.by != "" {
			result.warning = warnings.OfDimension(counts, q.by, a.options.Dimensions)
		}
		if result.empty {
			result.warning = cmp.Or(a.unknownAttribute(ctx, q), result.warning)
		} else {
			result.warning = cmp.Or(a.unknownGrouping(q), result.warning)
		}
		result.position = result.at.String()
		result.tag = etagOfHead(result.head.bytes, result.at.TopicID, result.position, key.path, key.query)
	}
	return result, err
}

// aggregateCounts computes groups, or a page of them, from the newest counts.
func (a *API) aggregateCounts(q *query) (*aggregate, error) {
	now := time.Now()
	snapshot := a.completeCounts()
	if problem := countsProblem(snapshot, q); problem != nil {
		return nil, problem
	}
	at := model.Reflected{Position: snapshot.Position, EventTime: snapshot.EventTime}
	head := a.encodeCounts(snapshot, q.scope(), q)
	return &aggregate{reading: reading{at: at, snapshot: snapshot, now: now}, head: &content{bytes: head}}, nil
}

// aggregateCombined counts by several dimensions or by attributes. The counts table has single dimensions only, so these
// counts come from the index, and cover only live deliveries.
func (a *API) aggregateCombined(ctx context.Context, q *query) (*aggregate, error) {
	now := time.Now()
	page, ready := a.options.Deliveries.List(ctx, &model.LiveQuery{Status: q.status, Where: q.where, Attributes: q.attributes})
	if !ready {
		return nil, problemRecovering.with(detailNoLists)
	}
	head := []byte{'{'}
	if q.status != nil {
		head = append(head, members(countOfStatus{Status: a.options.Lifecycle.Name(*q.status), Count: page.Total})...)
	} else {
		head = a.encoder.appendTallies(head, func(s model.Status) int64 { return page.Counts[s] }, page.Total, nil)
		head = append(append(head, ','), members(a.windowOf(nil, 0))...)
	}
	return &aggregate{reading: reading{at: page.At, now: now}, head: &content{bytes: head}, empty: page.Total == 0}, nil
}

// aggregateIndex computes stuck counts, durations or promises. stuck=true adds members instead of
// filtering, because a share needs both numbers at one position.
func (a *API) aggregateIndex(ctx context.Context, q *query, thresholds *model.Limits, current func(*reading) bool) (*aggregate, error) {
	found, err := a.readIndex(ctx, q, thresholds, current)
	if err != nil {
		return nil, err
	}
	if problem := windowProblem(found.Window, q.closedSince); problem != nil {
		return nil, problem
	}
	b := breakdown{
		total:  indexedGroup(&model.LiveGroup{Stays: found.All, Promises: found.Promises}),
		window: a.windowOf(found.Window, q.closedSince),
	}
	if len(found.Lists) > 0 {
		b.indexed = found.Lists[0]
	} else if len(found.By) > 0 { // the Groups of a program that embeds the API may ignore Compact
		for i := range found.By[0] {
			b.groups = append(b.groups, indexedGroup(&found.By[0][i]))
		}
	}
	if q.durations && !q.usesAttributes() { // the history has no attributes
		b.lastWeek = a.weekBefore(found.now)
	}
	empty := model.SumStays(found.All).Live == 0 && model.SumPromises(found.Promises).Closed == 0
	return &aggregate{reading: found.reading, head: &content{bytes: a.encodeBreakdown(q, &b)}, empty: empty}, nil
}

// readIndex returns the groups of q. They are shared, and must not be changed.
func (a *API) readIndex(ctx context.Context, q *query, thresholds *model.Limits, current func(*reading) bool) (*indexedGroups, error) {
	key := indexKey{q.by, fmt.Sprintf("%q %q", q.where, q.attributes), q.durations, q.promises, q.closedSince, thresholds}
	return a.indexReads.get(ctx, key, func(got *indexedGroups) bool { return current(&got.reading) }, func() (*indexedGroups, error) {
		now := time.Now()
		groupQuery := model.GroupQuery{
			Where: q.where, Limits: thresholds, Now: now.UnixNano(), Durations: q.durations, Promises: q.promises, ClosedSince: q.closedSince,
			Attributes: q.attributes, ByAttribute: q.byAttribute(), Compact: true,
		}
		if dimension, ok := model.ParseDimension(q.by); ok {
			groupQuery.By = [][]model.Dimension{{dimension}}
		}
		found, ready := a.options.Groups(ctx, &groupQuery)
		if !ready {
			return nil, problemRecovering.with(detailNoLists)
		}
		return &indexedGroups{reading{at: found.At, now: now}, found}, nil
	})
}

// respondAggregate completes a shared result with the warnings and the as_of of this request.
func (a *API) respondAggregate(w http.ResponseWriter, r *http.Request, q *query, result *aggregate) *problemError {
	head := result.head
	sendsLarge := len(head.bytes) > largeContent &&
		(r.Header.Get("If-None-Match") == "" || !notModified(r, etagOf(result.tag, a.aggregateWarnings(q, result))))
	if sendsLarge {
		if !a.sending.acquire(head) {
			return problemOverloaded.with(detailSending)
		}
		defer a.sending.release(head)
	}
	// Compression comes first, because as_of must not be older than the wait for it.
	if sendsLarge && !head.compressed.Load() && acceptsGzip(r) {
		if err := a.encodingTurns.acquire(r.Context()); err != nil {
			return aggregateProblem(err)
		}
		head.once.Do(head.compress)
		a.encodingTurns.release()
	}
	f := a.freshnessWith(result.at.Position, cmp.Or(result.snapshot, a.completeCounts()))
	if problem := staleProblem(w, *q, f); problem != nil {
		return problem
	}
	member := a.aggregateWarnings(q, result)
	tail := buffers.Get().(*bytes.Buffer)
	defer putBuffer(tail)
	tail.WriteString(member)
	tail.Write(a.appendAsOf(tail.AvailableBuffer(), result.position, result.at.EventTime, f))
	head.respond(w, r, typeJSON, etagOf(result.tag, member), tail.Bytes())
	return nil
}

// aggregateWarnings returns the current warnings of a result as a JSON member.
func (a *API) aggregateWarnings(q *query, result *aggregate) (member string) {
	if result.snapshot != nil {
		member = a.warningsOf(result.snapshot)
	} else if member = a.rowWarnings(); result.empty {
		member = a.withUnknownValues(member, q)
	}
	return withWarning(member, result.warning)
}
