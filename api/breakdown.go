package api

import (
	"iter"
	"slices"
	"time"

	"deliverystat/model"
)

// breakdown is a response of /v1/counts before it is encoded.
type breakdown struct {
	total    group
	groups   []group
	indexed  model.GroupList // in place of groups; may be nil
	window   closedWindow
	lastWeek *pastMinute                               // nil if not requested or not recorded
	narrow   func(model.ScopeCounts) model.ScopeCounts // returns the counts to show; may be nil
}

// groupReader returns the number of groups, and a function that returns one of them. A group is valid until the next
// call, so that a page needs no memory for the statuses of all groups.
func (b *breakdown) groupReader() (n int, read func(i int) *group) {
	if b.indexed == nil {
		return len(b.groups), func(i int) *group { return &b.groups[i] }
	}
	var buffer model.LiveGroup
	var current group
	return b.indexed.Len(), func(i int) *group {
		b.indexed.Read(i, &buffer)
		current = indexedGroup(&buffer)
		return &current
	}
}

// group is the deliveries with one value of a dimension, or all that were requested.
type group struct {
	value  string
	counts *model.ScopeCounts // nil if the group comes from the index
	stats  []model.Stays      // by rank; nil unless requested
	flow   *model.FlowGroup   // nil unless it is a group of the flow

	promises       *model.PromiseCounts  // nil unless requested
	promisesByRank []model.PromiseCounts // likewise, and only from the index, whose closed counts they are too
}

func indexedGroup(g *model.LiveGroup) group {
	out := group{value: g.Values[0], stats: g.Stays, promisesByRank: g.Promises}
	if g.Promises != nil {
		out.promises = new(model.SumPromises(g.Promises))
	}
	return out
}

type pastMinute struct {
	*model.PastCounts
	at time.Time
}

// encodeCounts returns the head of a response with the counts of a scope, and the groups of q.
func (a *API) encodeCounts(snapshot *model.Counts, scope string, q *query) []byte {
	b := countedBreakdown(snapshot, scope, "", a.windowOf(snapshot.Window, q.closedSince))
	if q.paged { // no order depends on the closed deliveries, so only those of the page are counted
		b.groups = countedGroups(snapshot, q.by, snapshot.LiveGroupsOf)
	} else {
		b.groups = countedGroups(snapshot, q.by, snapshot.GroupsOf)
	}
	b.narrow = func(c model.ScopeCounts) model.ScopeCounts {
		if q.paged && c.Scope != "" {
			c = scopeOf(snapshot, c.Scope)
		}
		if q.closedSince != 0 {
			c = snapshot.Window.Narrow(c, q.closedSince)
		}
		return c
	}
	return a.encodeBreakdown(q, &b)
}

// countedBreakdown returns a scope of a snapshot and the groups of a dimension, without status statistics.
func countedBreakdown(snapshot *model.Counts, scope, dimension string, window closedWindow) breakdown {
	groups := countedGroups(snapshot, dimension, snapshot.GroupsOf)
	return breakdown{total: group{counts: new(scopeOf(snapshot, scope))}, groups: groups, window: window}
}

// countedGroups returns the groups that read yields for a dimension, which may be "".
func countedGroups(snapshot *model.Counts, dimension string, read func(string) iter.Seq[model.ScopeCounts]) []group {
	if dimension == "" {
		return nil
	}
	scopes := slices.AppendSeq(make([]model.ScopeCounts, 0, snapshot.Values(dimension)), read(dimension))
	groups := make([]group, len(scopes))
	for i := range scopes {
		groups[i] = group{value: scopes[i].Scope[len(dimension)+1:], counts: &scopes[i]}
	}
	return groups
}

// weekBefore returns the record of 168 hours before now, or else the last one of the five minutes
// before that. It returns nil if none of them has status statistics and no warning.
func (a *API) weekBefore(now time.Time) (found *pastMinute) {
	if a.options.History == nil {
		return nil
	}
	then := now.Add(-7 * 24 * time.Hour).Truncate(time.Minute)
	for at, past := range a.options.History.Range(then.Add(-5*time.Minute), then.Add(time.Minute), time.Minute, "") {
		if len(past.Stays) > 0 && past.Warnings == "" {
			found = &pastMinute{past, at.UTC()}
		}
	}
	return found
}

// encodeBreakdown returns the response without its warnings, as_of and closing brace.
func (a *API) encodeBreakdown(q *query, b *breakdown) []byte {
	out := append(make([]byte, 0, 512), '{')
	if q.by != "" {
		out = a.appendGroups(out, q, b)
	}
	if b.lastWeek != nil {
		out = append(appendTime(append(out, `"last_week_at":`...), b.lastWeek.at.UnixNano()), ',')
	}
	if out = a.appendGroup(out, q, b, &b.total); b.lastWeek != nil && !q.combined() { // the history has no combinations of dimensions
		out = a.appendLastWeek(out, b, q.scope())
	}
	return append(append(out, ','), members(b.window)...)
}

// appendGroups appends the members about groups, each followed by a comma.
func (a *API) appendGroups(out []byte, q *query, b *breakdown) []byte {
	total, read := b.groupReader()
	return a.appendPage(out, q, total, read, func(out []byte, i int) []byte {
		g := read(i)
		if out = a.appendGroup(out, q, b, g); b.lastWeek != nil && len(q.where) == 0 {
			out = a.appendLastWeek(out, b, q.by+"="+g.value)
		}
		return out
	})
}

// appendPage is appendGroups for any groups. appendMembers appends those that follow the value of a group.
func (a *API) appendPage(out []byte, q *query, total int, read func(i int) *group, appendMembers func(out []byte, i int) []byte) []byte {
	var page []rankedGroup
	var next *string
	if q.paged {
		page, total, next = a.pageOfGroups(q, total, read)
	} else {
		page = groupsByValue(total, read)
	}
	out = append(out, `"groups":[`...)
	for i := range page {
		if i == sampledGroups { // growing in steps would allocate five times the size of the result
			out = slices.Grow(out, len(out)/sampledGroups*len(page)*9/8)
		}
		if i > 0 {
			out = append(out, ',')
		}
		out = append(appendString(append(out, '{'), q.by), ':')
		out = append(appendString(out, page[i].ID), ',')
		out = append(appendMembers(out, page[i].index), '}')
	}
	if out = append(out, "],"...); q.paged {
		out = append(appendMember(out, "total_groups", int64(total)), `"next_cursor":`...)
		out = append(append(out, mustMarshal(next)...), ',')
	}
	return out
}

// sampledGroups is the number of groups from which the size of a response is estimated.
const sampledGroups = 64

// appendGroup appends the JSON members of a group.
func (a *API) appendGroup(out []byte, q *query, b *breakdown, g *group) []byte {
	switch {
	case g.counts == nil:
		live := func(s model.Status) int64 { return int64(g.stats[s].Live) }
		out = a.encoder.appendTallies(out, live, int64(model.SumStays(g.stats).Live), g.promisesByRank)
	case b.narrow != nil:
		out = a.encoder.appendScope(out, b.narrow(*g.counts))
	default:
		out = a.encoder.appendScope(out, *g.counts)
	}
	return appendPromises(a.encoder.appendStats(out, g.stats, q.stuck, q.durations), g.promises)
}

func (a *API) appendLastWeek(out []byte, b *breakdown, scope string) []byte {
	return a.encoder.appendDurations(out, "durations_last_week", b.lastWeek.StaysOf(a.options.Lifecycle, scope))
}
