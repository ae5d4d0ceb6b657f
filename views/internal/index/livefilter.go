package index

import (
	"cmp"
	"iter"
	"maps"
	"math"
	"math/bits"

	"deliverystat/model"
)

// liveFilter selects the rows of a partition that match a query, apart from its status filter.
//
// Filters by time and threshold reduce to one test: did the row enter its status before a
// cutoff that depends on its status and group? Only promises, starts and silence need a look at each row.
type liveFilter struct {
	*partitionIndex

	q          *model.LiveQuery
	groups     *groupSet        // of q.Where; nil if namesRows
	attributes *attributeFilter // of q.Attributes
	cutoffs    []statusCutoffs  // by status
	judge      *judge           // nil without a filter by threshold or promise
	judgesRows bool             // the cutoffs do not say everything

	pageEnd  *judge // see stuckBeyondPage; may be nil
	admitted int    // rows that pageEnd has not ruled out

	search   *textMatches // nil without a search
	searched []int        // bytes of each text block that search covers
	values   valueSet     // of attributes that end in the text of the search

	snoozed map[uint32]bool // rows that are listed last
}

func newLiveFilter(q *model.LiveQuery, p *partitionIndex, search *textMatches) *liveFilter {
	f := &liveFilter{partitionIndex: p, q: q, cutoffs: make([]statusCutoffs, len(p.rows.spans)), search: search}
	f.attributes = p.rows.attributes.filter(q.Attributes)
	if search != nil {
		f.searched = search.searched(&p.rows.texts)
		f.values = p.rows.attributes.valuesEndingIn(search.pattern)
	}
	if !f.namesRows() {
		f.groups = p.rows.groupsWith(q.Where)
	}
	if q.Stuck != nil || q.Promise != model.NotJudged {
		f.judge = newJudge(p.rows, q.Stuck, q.Margins, q.Now)
		f.judgesRows = q.Promise != model.NotJudged || model.RanksByAttention(q.Order) || f.judge.needsRows()
	}
	before := cmp.Or(q.Before, math.MaxInt64)
	for i := range f.cutoffs {
		if f.judge == nil || f.judgesRows {
			f.cutoffs[i] = statusCutoffs{earliest: before, latest: before}
		} else {
			f.cutoffs[i] = f.judge.status[i].until(before)
		}
	}
	return f
}

func (f *liveFilter) ignoresTime() bool { return f.q.Before == 0 && f.q.Stuck == nil }

// needsLookup reports whether matching rows must be visited one by one instead of counted in bulk.
func (f *liveFilter) needsLookup() bool {
	return f.judgesRows || f.attributes != nil || f.hasCandidates()
}

// hasCandidates reports whether the query names rows that can be found without a scan.
func (f *liveFilter) hasCandidates() bool { return f.namesRows() || f.search != nil }

// namesRows reports whether the query is about a few rows, whose values are cheaper to compare than those of all groups.
func (f *liveFilter) namesRows() bool {
	namesDeliveries := f.q.OrderID != "" || f.q.IDs != nil || f.q.Late
	namesClaimant := f.q.ClaimedBy != nil && *f.q.ClaimedBy != ""
	return namesDeliveries || namesClaimant
}

// inScope reports whether a row is in f.groups, and before its cutoff.
func (f *liveFilter) inScope(r *liveRow) bool {
	return f.groups.has(r.group) && f.cutoffs[r.status].precedes(r.since, r.group)
}

func (f *liveFilter) matches(n uint32) bool {
	r := &f.rows.rows[n]
	return f.inScope(r) && f.attributes.matches(n) &&
		(!f.namesRows() || matchesAll(f.q.Where, new(f.rows.values(r.group)))) &&
		(!f.judgesRows || f.judged(n)) &&
		(!f.q.Late || f.rows.arrivals[n].isLateSince(f.q.ClosedSince)) &&
		(f.search == nil || f.found(r.text) || f.rows.attributes.hasAny(n, f.values)) &&
		(f.q.OrderID == "" || string(f.rows.texts.get(r.text).order) == f.q.OrderID) &&
		(f.q.IDs == nil || f.q.IDs[string(f.rows.id(n))]) &&
		(f.q.ClaimedBy == nil || *f.q.ClaimedBy == f.claimedBy(n))
}

// judged reports whether a row matches the filters by promise and threshold.
func (f *liveFilter) judged(n uint32) bool {
	if f.q.Promise == model.NeedsAttention {
		return f.judge.punctuality(n) != model.NotJudged || f.judge.stuck(n)
	}
	return (f.q.Promise == model.NotJudged || f.judge.punctuality(n) == f.q.Promise) && (f.q.Stuck == nil || f.judge.stuck(n))
}

// found reports whether a record matches the search.
func (f *liveFilter) found(at textRef) bool {
	if block, offset := at.block(), at.offset(); offset < f.searched[block] {
		return f.search.found[block] != nil && bitSet(f.search.found[block], offset)
	}
	texts := f.rows.texts.get(at) // written after the search
	return f.search.pattern.In(texts.id) || f.search.pattern.In(texts.order)
}

// claimedBy returns the owner of a row's claim, or "" if it is unclaimed.
func (f *liveFilter) claimedBy(n uint32) string {
	r := &f.rows.rows[n]
	if t, ok := f.q.Claims[string(f.rows.id(n))]; ok && t.Holds(r.status, r.since) {
		return t.By
	}
	return ""
}

// candidates yields a superset of the matching rows, each once. It requires needsLookup.
func (f *liveFilter) candidates(yield func(n uint32)) {
	switch {
	case f.q.OrderID != "":
		f.rows.ofOrder(f.q.OrderID, yield)
	case f.q.Late:
		for n := range f.rows.arrivals {
			yield(n)
		}
	case f.q.IDs != nil:
		f.rowsOf(maps.Keys(f.q.IDs), yield)
	case f.q.ClaimedBy != nil && *f.q.ClaimedBy != "":
		f.rowsOf(maps.Keys(f.q.Claims), yield)
	case f.search == nil || f.search.n > len(f.rows.rows)/16:
		f.rows.eachRow(f.groups, yield)
	default:
		f.foundRows(yield)
	}
}

// rowsOf yields the rows of those deliveries that the partition has.
func (f *liveFilter) rowsOf(ids iter.Seq[string], yield func(n uint32)) {
	for id := range ids {
		if n := f.rows.find(id); n != 0 {
			yield(n)
		}
	}
}

// foundRows yields the rows that the search has found, those written after it, and those with one of its values.
func (f *liveFilter) foundRows(yield func(n uint32)) {
	f.rows.attributes.rowsWith(f.values, yield)
	for block, b := range f.rows.texts.blocks {
		yieldCurrent := func(offset int, row uint32) {
			current := f.rows.rows[row].text == refOf(block, offset)
			if current && !f.rows.attributes.hasAny(row, f.values) {
				yield(row)
			}
		}
		known := f.searched[block]
		if known > 0 {
			for i, found := range f.search.found[block] {
				for ; found != 0; found &= found - 1 {
					offset := 64*i + bits.TrailingZeros64(found)
					yieldCurrent(offset, readText(b.bytes[offset:]).row)
				}
			}
		}
		for offset := known; offset < len(b.bytes); {
			r := readText(b.bytes[offset:])
			yieldCurrent(offset, r.row)
			offset += r.size
		}
	}
}

// count adds the number of matching rows to counts, by status, without visiting each. It requires that needsLookup is false.
func (f *liveFilter) count(counts []int64) {
	for i := range f.cutoffs {
		counts[i] += f.countStatus(model.Status(i))
	}
	if f.q.ClaimedBy == nil {
		return
	}
	for id := range f.q.Claims { // the query is for unclaimed rows; claims are few
		if n := f.rows.find(id); n != 0 && f.claimedBy(n) != "" {
			if r := &f.rows.rows[n]; f.inScope(r) {
				counts[r.status]--
			}
		}
	}
}

// countStatus counts the matching rows of a status, regardless of claims.
func (f *liveFilter) countStatus(status model.Status) int64 {
	if f.ignoresTime() {
		return f.countGroups(status)
	}
	return f.countSpans(status)
}

// countGroups counts the rows of a status in the matching groups, regardless of time.
func (f *liveFilter) countGroups(status model.Status) (n int64) {
	counts := f.rows.counts[status]
	if f.groups == nil && len(counts) > 0 {
		return int64(counts[0])
	}
	for g := 1; g < len(counts); g++ {
		if f.groups.has(uint32(g)) {
			n += int64(counts[g])
		}
	}
	return n
}

// countSpans counts the rows of a status that are before their cutoff.
func (f *liveFilter) countSpans(status model.Status) (n int64) {
	u, spans := &f.cutoffs[status], &f.rows.spans[status]
	oldest, _, some := spans.Min()
	if !some || u.latest == math.MinInt64 {
		return 0
	}
	edge := u.latest >> spanBits
	if newest, _, _ := spans.Max(); f.groups != nil && u.earliest == u.latest && newest-edge < edge-oldest {
		// Most spans match, so subtracting the newer rows is faster.
		n = f.countGroups(status)
		spans.Descend(newest, func(key int64, s *span) bool {
			for i := range s.rows {
				if r := &s.rows[i]; r.since >= u.latest && f.groups.has(r.group) {
					n--
				}
			}
			return key > edge
		})
		return n
	}
	spans.Scan(func(key int64, s *span) bool {
		switch {
		case key > edge:
			return false
		case key < u.earliest>>spanBits && f.groups == nil:
			n += int64(len(s.rows))
		default:
			for i := range s.rows {
				if r := &s.rows[i]; f.groups.has(r.group) && u.precedes(r.since, r.group) {
					n++
				}
			}
		}
		return true
	})
	return n
}
