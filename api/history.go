package api

import (
	"bytes"
	"cmp"
	"fmt"
	"iter"
	"net/http"
	"time"

	"deliverystat/health/warnings"
	"deliverystat/model"
)

// History provides the counts that were recorded in the past.
type History interface {
	// Read reports whether the history topic was read to its end. Until then, a gap means nothing.
	Read() bool
	// At returns the record of the minute that contains t, or nil.
	At(t time.Time) *model.PastCounts
	// Range yields one record of each step in [from, to), with its minute: the first that has scope, or else the first.
	Range(from, to time.Time, step time.Duration, scope string) iter.Seq2[time.Time, *model.PastCounts]
}

const pathHistory = "/v1/counts/history"

const (
	defaultRange = 24 * time.Hour
	defaultSteps = 288  // if the request has no step: 5 minutes each for one day
	maxSteps     = 2016 // a week of 5 minutes
)

// getHistory serves GET /v1/counts/history.
func (a *API) getHistory(w http.ResponseWriter, r *http.Request) *problemError {
	q, errs := parseQuery(r.URL.RawQuery, 0, querySpec{
		dimensions: a.options.Dimensions, filters: true, params: []string{paramFrom, paramTo, paramStep, paramDurations},
	})
	from, to, step, more := q.span(time.Now())
	if errs = sortErrors(append(errs, more...)); len(errs) > 0 {
		return invalid(errs...)
	}
	if problem := a.acquireHistory(r); problem != nil {
		return problem
	}
	body := a.encodeHistory(&q, from, to, step)
	respond(w, r, etagOfHead(body), body)
	return nil
}

// encodeHistory returns the response of GET /v1/counts/history, and releases a.historySlot, which a slow client
// must not hold.
func (a *API) encodeHistory(q *query, from, to time.Time, step time.Duration) []byte {
	defer func() { <-a.historySlot }()
	out := append([]byte{'{'}, members(struct {
		From time.Time `json:"from"`
		To   time.Time `json:"to"`
		Step int64     `json:"step_seconds"`
	}{from.UTC(), to.UTC(), int64(step.Seconds())})...)
	out = append(out, `,"points":[`...)
	var warned []model.Warning
	if a.options.History != nil {
		for at, past := range a.options.History.Range(from, to, step, q.scope()) {
			if scope, known := past.Scope(q.scope()); known {
				out = append(a.appendPoint(out, q, at, past, scope), ',')
			} else if warned == nil && past.Counted(scope.Dimension()) {
				warned = append(warned, valuesLeftOut(scope.Dimension()))
			}
		}
	}
	out = append(bytes.TrimSuffix(out, []byte{','}), ']')
	return append(append(out, warningsMember(warned)...), "}\n"...)
}

func valuesLeftOut(dimension string) model.Warning {
	return warnings.Described(model.Warning{Type: warnings.ValuesLeftOut}, map[string]string{"dimension": dimension})
}

// appendPoint appends the counts of a scope at one time.
func (a *API) appendPoint(out []byte, q *query, at time.Time, past *model.PastCounts, scope model.ScopeCounts) []byte {
	out = append(appendTime(append(out, `{"at":`...), at.UnixNano()), ',')
	out = a.encoder.appendStats(a.encoder.appendScope(out, scope), past.StaysOf(a.options.Lifecycle, q.scope()), true, q.durations)
	out = appendPromises(out, past.PromisesOf(q.scope()))
	out = appendTime(append(out, `,"closed_since":`...), int64(pastWindow(past).Since))
	out = appendString(append(out, `,"position":`...), past.Position.String())
	out = appendEventsRead(out, past.EventsRead)
	return append(append(out, warningsMember(pastWarnings(past))...), '}')
}

// acquireHistory waits for a.historySlot, which the caller releases by receiving from it. Reads are
// serialized because one may unpack weeks of records.
func (a *API) acquireHistory(r *http.Request) *problemError {
	if a.options.History != nil && !a.options.History.Read() {
		return problemRecovering.with("this replica is still loading the history")
	}
	select {
	case a.historySlot <- struct{}{}:
		return nil
	case <-r.Context().Done():
	case <-a.draining.Done():
	}
	return problemOverloaded.with("too many concurrent history requests")
}

// span returns the time range and step of a history query, with defaults applied.
func (q *query) span(now time.Time) (from, to time.Time, step time.Duration, errs []paramError) {
	to, step = cmp.Or(q.to, now.Truncate(time.Minute).Add(time.Minute)), q.step
	from = cmp.Or(q.from, to.Add(-defaultRange))
	length := to.Sub(from)
	if length <= 0 {
		return from, to, step, []paramError{{paramFrom, fmt.Sprintf("%s is not before %s", from.Format(time.RFC3339), to.Format(time.RFC3339))}}
	}
	step = cmp.Or(step, max(time.Minute, (length/defaultSteps+time.Minute-1).Truncate(time.Minute)))
	if length/step > maxSteps {
		return from, to, step, []paramError{{paramStep, fmt.Sprintf("yields more than %d points over %s: use a longer step or a shorter range", maxSteps, length)}}
	}
	return from, to, step, nil
}

// getPastCounts serves GET /v1/counts with the parameter at.
func (a *API) getPastCounts(w http.ResponseWriter, r *http.Request, q *query) *problemError {
	if problem := a.acquireHistory(r); problem != nil {
		return problem
	}
	past := a.recordAt(q.at)
	if past == nil {
		return problemNoHistory.with(fmt.Sprintf("no counts were recorded in the minute of %s: see "+pathHistory, q.at.Format(time.RFC3339)))
	}
	counts := &model.Counts{Position: past.Position, EventTime: past.EventTime, Groups: map[string]model.ScopeCounts{}}
	for _, scope := range past.Scopes {
		if scope.Scope == "" {
			counts.All = scope
		} else {
			counts.Groups[scope.Scope] = scope
		}
	}
	if _, known := past.Scope(q.scope()); !known {
		dimension := q.where[0].Dimension.String()
		if !past.Counted(dimension) {
			return notCountedThen(dimension)
		}
		return problemNoHistory.with("this value was not recorded in that minute: " + valuesLeftOut(dimension).Detail)
	}
	warned := pastWarnings(past)
	if q.by != "" && !past.Has(q.by) {
		if !past.Counted(q.by) {
			return notCountedThen(q.by)
		}
		warned = append(warned, valuesLeftOut(q.by))
	}
	b := countedBreakdown(counts, q.scope(), q.by, pastWindow(past))
	a.addRecorded(&b.total, q.scope(), q, past)
	for i := range b.groups {
		a.addRecorded(&b.groups[i], q.by+"="+b.groups[i].value, q, past)
	}
	if (q.stuck || q.durations) && b.total.stats == nil {
		return problemNoHistory.with("stuck counts and durations were not recorded in that minute: that needs a replica with the roles processors and api, and an index of live deliveries")
	}
	if q.promises && b.total.promises == nil {
		return problemNoHistory.with("promises were not recorded in that minute: that needs a delivery with a promise, and a replica with the roles processors and api, and an index")
	}
	head := append(a.encodeBreakdown(q, &b), warningsMember(warned)...)
	position := past.Position.String()
	etag := etagOf(past.Position.TopicID, position, string(head))
	respond(w, r, etag, a.appendAsOf(head, position, past.EventTime, freshness{lag: -1, staleness: past.Staleness, known: true}))
	return nil
}

func notCountedThen(dimension string) *problemError {
	return problemNoHistory.with(fmt.Sprintf("the dimension %s was not counted at that time", dimension))
}

// recordAt returns the record of a minute or nil, and releases a.historySlot.
func (a *API) recordAt(t time.Time) *model.PastCounts {
	defer func() { <-a.historySlot }()
	if a.options.History == nil {
		return nil
	}
	return a.options.History.At(t)
}

// addRecorded gives g the status statistics and the promise counts of its scope, if q asks for them and they were recorded.
func (a *API) addRecorded(g *group, scope string, q *query, past *model.PastCounts) {
	if q.stuck || q.durations {
		g.stats = past.StaysOf(a.options.Lifecycle, scope)
	}
	if q.promises {
		g.promises = past.PromisesOf(scope)
	}
}
