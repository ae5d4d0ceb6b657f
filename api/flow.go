package api

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"time"

	"deliverystat/codecs"
	"deliverystat/health/warnings"
	"deliverystat/model"
)

const pathFlow = "/v1/flow"

var errFlowHasNoAttributes = errors.New("the flow has only the dimensions region, service and store_id: " +
	"a delivery keeps one value of an attribute, so its last courier would get the times of all earlier ones")

// flowParams returns the parameters of the flow, except dimensions.
func flowParams() []string {
	return slices.Concat([]string{paramFrom, paramTo, paramRecent, paramBy}, pagingParams(), consistencyParams())
}

// getFlow serves GET /v1/flow.
func (a *API) getFlow(w http.ResponseWriter, r *http.Request) *problemError {
	q, errs := parseQuery(r.URL.RawQuery, partitionsOf(a.completeCounts()), querySpec{
		dimensions: a.options.Dimensions, filters: true, multiDimension: true, groups: true, flow: true,
		params: flowParams(), lifecycle: a.options.Lifecycle,
	})
	if len(errs) > 0 {
		return invalid(errs...)
	}
	if problem := a.awaitRows(r, &q); problem != nil {
		return problem
	}
	result, err := a.shareFlow(r.Context(), &q)
	if err != nil {
		return aggregateProblem(err)
	}
	return a.respondAggregate(w, r, &q, result)
}

// shareFlow returns the flow for q. Equal requests for the recent flow also share its groups, because every board sends them.
func (a *API) shareFlow(ctx context.Context, q *query) (*aggregate, error) {
	compute := func() (*aggregate, error) { return a.computeFlow(ctx, q) }
	if !q.recent {
		return compute()
	}
	return a.aggregates.get(ctx, aggregateKey{path: pathFlow, query: q.canonical()}, func(*aggregate) bool { return true }, compute)
}

func (a *API) computeFlow(ctx context.Context, q *query) (*aggregate, error) {
	scan, err := a.shareScan(ctx, q)
	if err != nil {
		return nil, err
	}
	if err := a.encodingTurns.acquire(ctx); err != nil {
		return nil, err
	}
	defer a.encodingTurns.release()
	return a.encodeFlow(q, scan), nil
}

// period returns the period that q asks for. Its start is model.None by default.
func (q *query) period() model.Period {
	period := model.Period{From: model.None, To: model.Unbounded}
	if !q.from.IsZero() {
		period.From = q.from.UnixNano()
	}
	if !q.to.IsZero() {
		period.To = q.to.UnixNano()
	}
	return period
}

// wantsNewest reports whether q rules out a scan that lacks some of the replica's rows.
func (q *query) wantsNewest() bool { return q.hasPosition || q.maxStaleness >= 0 }

// checkFlow rejects a period that is empty or contradictory, and an order that the flow has no numbers for.
func (p *queryParser) checkFlow() {
	for name, at := range map[string]time.Time{paramFrom: p.from, paramTo: p.to} {
		if !at.IsZero() && !time.Unix(0, at.UnixNano()).Equal(at) {
			p.reject(name, "is outside the range of event times")
		}
	}
	if !p.from.IsZero() && !p.to.IsZero() && !p.from.Before(p.to) {
		p.reject(paramTo, "must be after %s", paramFrom)
	}
	if p.recent && (!p.from.IsZero() || !p.to.IsZero() || p.wantsNewest()) {
		p.reject(paramRecent, "cannot be combined with %s, %s, %s or %s", paramFrom, paramTo, paramMinPosition, paramMaxStaleness)
	}
	switch order := p.values.Get(paramOrder); {
	case p.values.Has(paramOrder) && !slices.Contains([]string{orderValue, orderNatural, orderLive, orderMedian, orderP90, orderMark}, order):
		p.reject(paramOrder, "must be value, natural, live, median, p90 or mark")
	case (order == orderMedian || order == orderP90) && !p.values.Has(paramOrderStatus):
		p.reject(paramOrder, "%s requires %s", order, paramOrderStatus)
	default:
		p.durations = true
		p.checkGroups()
	}
}

func periodNotKept(q *query, since int64) *problemError {
	parameter := paramFrom
	if q.from.IsZero() {
		parameter = paramTo
	}
	refusal := notKept(parameter, since)
	refusal.Detail += ": for earlier periods, query the stays in the files of deliverystat archive"
	return invalid(refusal)
}

// beforeData returns the warning about a period that begins before the data, or nil.
func beforeData(scan *flowScan) *model.Warning {
	if scan.DataFrom == 0 {
		return nil
	}
	w := model.Warning{Type: warnings.BeforeData, EventTime: time.Unix(0, scan.DataFrom).UTC()}
	return new(warnings.Described(w, map[string]string{"since": codecs.FormatTime(scan.DataFrom)}))
}

func (a *API) encodeFlow(q *query, scan *flowScan) *aggregate {
	total, groups := scan.Groups(q.where, q.by)
	out := appendTime([]byte(`{"from":`), scan.Period.From)
	if out = append(out, `,"to":`...); scan.Period.To == model.Unbounded {
		out = append(out, "null"...)
	} else {
		out = appendTime(out, scan.Period.To)
	}
	out = append(appendTime(append(out, `,"closed_since":`...), scan.KeptSince), ',')
	if q.by != "" {
		out = a.appendPage(out, q, len(groups), flowGroupReader(groups), func(out []byte, i int) []byte {
			return a.appendFlow(out, &groups[i])
		})
		out = appendMember(out, "marked_groups", countMarked(groups))
	}
	out = a.appendFlow(out, &total)
	position := scan.At.String()
	return &aggregate{
		reading: reading{at: scan.At}, head: &content{bytes: out}, position: position,
		tag:     etagOfHead(out, scan.At.TopicID, position, pathFlow, q.canonical()),
		warning: beforeData(scan),
		empty:   !slices.ContainsFunc(total.Statuses, func(s model.StatusFlow) bool { return s != model.StatusFlow{} }),
	}
}

func countMarked(groups []model.FlowGroup) (n int64) {
	for i := range groups {
		if groups[i].Mark() != model.Unmarked {
			n++
		}
	}
	return n
}

// flowGroupReader presents groups with the numbers by which pages are ordered. A result is valid until the next call.
func flowGroupReader(groups []model.FlowGroup) func(i int) *group {
	var current group
	return func(i int) *group {
		current.value, current.flow, current.stats = groups[i].Value, &groups[i], current.stats[:0]
		for _, s := range groups[i].Statuses {
			current.stats = append(current.stats, model.Stays{Live: s.AtEnd, Median: s.Median, P90: s.P90})
		}
		return &current
	}
}

// appendFlow appends the JSON members of a group.
func (a *API) appendFlow(out []byte, g *model.FlowGroup) []byte {
	member := func(name string, n int32) { out = appendMember(out, name, int64(n)) }
	out = append(out, `"statuses":[`...)
	for rank, s := range g.Statuses {
		status := model.Status(rank)
		out = append(appendString(append(out, `{"status":`...), a.options.Lifecycle.Name(status)), ',')
		if a.options.Lifecycle.Terminal(status) {
			member("entered", s.Entered)
		} else {
			member("at_start", s.AtStart)
			member("entered", s.Entered)
			member("left", s.Left)
			member("at_end", s.AtEnd)
			member("measured_stays", s.Measured)
		}
		if s.Measured > 0 {
			member("median_seconds", s.Median)
			member("p90_seconds", s.P90)
		}
		if s.Mark != model.Unmarked {
			out = append(appendString(append(out, `"mark":`...), s.Mark.String()), ',')
			member("usual_seconds", s.Usual)
		}
		out = append(endObject(out), ',')
	}
	out[len(out)-1] = ']'
	return strconv.AppendInt(append(out, `,"partial_deliveries":`...), int64(g.Partial), 10)
}
