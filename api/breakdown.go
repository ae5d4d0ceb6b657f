package api

import (
	"net/http"
	"slices"
	"time"

	"deliverystat/codecs"
)

// breakdown is a response of /v1/counts that has stuck counts, durations, promises or a page of groups.
type breakdown struct {
	total    group
	groups   []group
	window   closedWindow
	lastWeek *pastMinute                                 // nil if not requested or not recorded
	narrow   func(codecs.ScopeCounts) codecs.ScopeCounts // applies closed_since; nil without it
}

// group is the deliveries with one value of a dimension, or all that were requested.
type group struct {
	value  string
	counts *codecs.ScopeCounts // nil if the group comes from the index
	stats  []codecs.Stays      // by rank; nil unless requested

	promises       *codecs.PromiseCounts  // nil unless requested
	promisesByRank []codecs.PromiseCounts // likewise, and only from the index, whose closed counts they are too
}

func indexedGroup(g *codecs.LiveGroup) group {
	out := group{value: g.Values[0], stats: g.Stays, promisesByRank: g.Promises}
	if g.Promises != nil {
		out.promises = new(codecs.SumPromises(g.Promises))
	}
	return out
}

type pastMinute struct {
	*codecs.PastCounts
	at time.Time
}

// percentiles are those of the time in status of live deliveries.
type percentiles struct {
	Median int32 `json:"median_seconds"`
	P90    int32 `json:"p90_seconds"`
}

// statsMembers are the optional members of counts, groups and history points.
type statsMembers struct {
	Stuck      statusCounts           `json:"stuck,omitempty"`
	StuckTotal *int32                 `json:"stuck_total,omitempty"`
	Durations  map[string]percentiles `json:"durations,omitzero"`
	LastWeek   map[string]percentiles `json:"durations_last_week,omitzero"`
	Promises   *promises              `json:"promises,omitempty"`
}

// getBreakdown serves GET /v1/counts with stuck, durations or promises, from the index of deliveries.
// stuck=true adds members instead of filtering, because a share needs both numbers at one position.
func (a *API) getBreakdown(w http.ResponseWriter, r *http.Request, q *query) {
	if !a.awaitRows(w, r, q) {
		return
	}
	now := time.Now()
	groupQuery := codecs.GroupQuery{
		Where: q.where, Limits: a.thresholds(), Now: now.UnixNano(), Durations: q.durations, Promises: q.promises, ClosedSince: q.closedSince,
	}
	if dimension, ok := codecs.ParseAttribute(q.by); ok {
		groupQuery.By = [][]codecs.Attribute{{dimension}}
	}
	found, ready := a.options.Groups(r.Context(), &groupQuery)
	if !ready {
		fail(w, r, problemRecovering, detailNoLists)
		return
	}
	if q.promises && found.Window == nil {
		fail(w, r, problemPromisesUnavailable, detailPromises)
		return
	}
	if failWindow(w, r, found.Window, q.closedSince) {
		return
	}
	b := breakdown{total: indexedGroup(&codecs.LiveGroup{Stays: found.All, Promises: found.Promises}), window: a.windowOf(found.Window, q.closedSince)}
	for _, g := range slices.Concat(found.By...) {
		b.groups = append(b.groups, indexedGroup(&g))
	}
	if q.durations {
		b.lastWeek = a.weekBefore(now)
	}
	warnings := a.rowWarnings()
	if codecs.SumStays(found.All).Live == 0 && codecs.SumPromises(found.Promises).Closed == 0 {
		warnings = a.withUnknownValues(warnings, q)
	}
	a.respondAt(w, r, q, found.At, append(a.encodeBreakdown(q, &b), warnings...))
}

// getGroupPage serves GET /v1/counts with a page of groups from the counts.
func (a *API) getGroupPage(w http.ResponseWriter, r *http.Request, newest *codecs.Counts, q *query) {
	snapshot, ok := a.readCounts(w, r, newest, *q)
	if !ok {
		return
	}
	b := countedBreakdown(snapshot, q, a.windowOf(snapshot.Window, q.closedSince))
	if q.closedSince != 0 { // the order does not depend on it, so only the page is narrowed
		b.narrow = func(c codecs.ScopeCounts) codecs.ScopeCounts { return snapshot.Window.Narrow(c, q.closedSince) }
	}
	head := append(a.encodeBreakdown(q, &b), a.warningsOf(snapshot)...)
	a.respondAt(w, r, q, codecs.Reflected{Position: snapshot.Position, EventTime: snapshot.EventTime}, head)
}

// countedBreakdown returns the groups of a snapshot, without status statistics.
func countedBreakdown(snapshot *codecs.Counts, q *query, window closedWindow) breakdown {
	b := breakdown{total: group{counts: new(scopeOf(snapshot, q.scope()))}, window: window}
	if q.by != "" {
		for scope := range snapshot.GroupsOf(q.by) {
			b.groups = append(b.groups, group{value: scope.Scope[len(q.by)+1:], counts: &scope})
		}
	}
	return b
}

// weekBefore returns the record of 168 hours before now, or else the last one of the five minutes
// before that. It returns nil if none of them has status statistics and no warning.
func (a *API) weekBefore(now time.Time) (found *pastMinute) {
	if a.options.History == nil {
		return nil
	}
	then := now.Add(-7 * 24 * time.Hour).Truncate(time.Minute)
	for at, past := range a.options.History.Range(then.Add(-5*time.Minute), then.Add(time.Minute), time.Minute) {
		if len(past.Stays) > 0 && past.Warnings == "" {
			found = &pastMinute{past, at.UTC()}
		}
	}
	return found
}

// encodeBreakdown returns the response without its warnings, as_of and closing brace.
func (a *API) encodeBreakdown(q *query, b *breakdown) []byte {
	out := []byte{'{'}
	if q.by != "" {
		page, total, next := a.pageOfGroups(q, b.groups)
		out = append(out, `"groups":[`...)
		for i := range page {
			if i > 0 {
				out = append(out, ',')
			}
			// The history has no combinations of dimensions.
			shown := a.showGroup(q, b, &page[i], q.by+"="+page[i].value, len(q.where) == 0)
			out = append(out, slices.Concat([]byte{'{'}, mustMarshal(q.by), []byte{':'}, mustMarshal(page[i].value), []byte{','})...)
			out = append(append(out, shown...), '}')
		}
		out = append(out, "],"...)
		if q.paged {
			out = append(append(out, members(struct {
				Total int     `json:"total_groups"`
				Next  *string `json:"next_cursor"`
			}{total, next})...), ',')
		}
	}
	if b.lastWeek != nil {
		out = append(append(append(out, `"last_week_at":`...), appendTime(nil, b.lastWeek.at.UnixNano())...), ',')
	}
	out = append(append(out, a.showGroup(q, b, &b.total, q.scope(), !q.combined())...), ',')
	return append(out, members(b.window)...)
}

// showGroup returns the JSON members of a group. recorded means that the history can have its scope.
func (a *API) showGroup(q *query, b *breakdown, g *group, scope string, recorded bool) []byte {
	var shown struct {
		tallies
		statsMembers
	}
	switch {
	case g.counts == nil:
		shown.Counts = a.byLiveStatus(func(s codecs.Status) int64 { return int64(g.stats[s].Live) })
		shown.Live, shown.Closed = int64(codecs.SumStays(g.stats).Live), a.closedCounts(g.promisesByRank)
	case b.narrow != nil:
		shown.tallies = talliesOf(a.options.Lifecycle, b.narrow(*g.counts))
	default:
		shown.tallies = talliesOf(a.options.Lifecycle, *g.counts)
	}
	shown.statsMembers = a.showStats(g.stats, q.stuck, q.durations)
	shown.Promises = showPromises(g.promises)
	if b.lastWeek != nil && recorded {
		shown.LastWeek = a.showStats(b.lastWeek.StaysOf(a.options.Lifecycle, scope), false, true).Durations
	}
	return members(shown)
}

// showStats returns the requested members; none if stats is nil.
func (a *API) showStats(stats []codecs.Stays, stuck, durations bool) (out statsMembers) {
	if stats == nil {
		return out
	}
	if stuck {
		out.Stuck = a.byLiveStatus(func(s codecs.Status) int64 { return int64(stats[s].Stuck) })
		out.StuckTotal = new(codecs.SumStays(stats).Stuck)
	}
	if durations {
		out.Durations = map[string]percentiles{}
		for i, s := range stats {
			if s.Live > 0 {
				out.Durations[a.options.Lifecycle.Name(codecs.Status(i))] = percentiles{s.Median, s.P90}
			}
		}
	}
	return out
}
