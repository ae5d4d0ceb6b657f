package index

import (
	"cmp"
	"math"
	"math/bits"

	"deliverystat/codecs"
)

// liveFilter says which rows of a partition a query asks for, in whatever status.
//
// Filters by dimensions, by time and by limits come to one question: has a row got its status
// before a time that depends on its status and its group?
type liveFilter struct {
	*partitionIndex

	q      *codecs.LiveQuery
	before []untilGroup

	search *textMatches // what a search has found before; nil if there is none
	still  []int        // how much of each block of texts it knows

	snoozed map[uint32]bool // rows that are listed last
}

// untilGroup has the times of one status.
type untilGroup struct {
	most     int64   // of all groups; math.MinInt64: no row is asked for, math.MaxInt64: whenever
	by       []int64 // by group; nil: all have most
	distinct bool    // some group has another time than most and math.MinInt64
}

func (u *untilGroup) of(group uint32) int64 {
	if u.by == nil {
		return u.most
	}
	return u.by[group]
}

func newLiveFilter(q *codecs.LiveQuery, p *partitionIndex, search *textMatches) *liveFilter {
	f := &liveFilter{partitionIndex: p, q: q, before: make([]untilGroup, len(p.rows.spans)), search: search}
	if search != nil {
		f.still = search.still(&p.rows.texts)
	}
	var groups []int64 // with the time that all groups share
	for i := range f.before {
		status, u := codecs.Status(i), &f.before[i]
		u.most = cmp.Or(q.Before, math.MaxInt64)
		if q.Stuck != nil {
			least, same := q.Stuck.Least(status)
			if !same {
				f.byGroup(u, func(values *[codecs.NumAttributes]string) int64 { return f.limit(status, values) })
				u.distinct = true
				continue
			}
			u.most = math.MinInt64
			if least > 0 {
				u.most = f.limitAfter(int64(least))
			}
		}
		if len(q.Where) == 0 || u.most == math.MinInt64 {
			continue
		}
		if groups == nil || q.Stuck != nil {
			most := u.most
			f.byGroup(u, func(*[codecs.NumAttributes]string) int64 { return most })
			groups = u.by
		}
		u.by = groups
	}
	return f
}

// byGroup sets the times of u: those that until returns, for the groups that are asked for.
func (f *liveFilter) byGroup(u *untilGroup, until func(values *[codecs.NumAttributes]string) int64) {
	u.most, u.by = math.MinInt64, make([]int64, len(f.rows.groups))
	for g := range f.rows.groups {
		values := &f.rows.groups[g].values
		u.by[g] = math.MinInt64
		if f.asks(values) {
			u.by[g] = until(values)
			u.most = max(u.most, u.by[g])
		}
	}
}

// asks reports whether the query asks for these values.
func (f *liveFilter) asks(values *[codecs.NumAttributes]string) bool {
	for _, w := range f.q.Where {
		if values[w.Dimension] != w.Value {
			return false
		}
	}
	return true
}

// limit returns the time before which a stuck row with these values has got its status.
func (f *liveFilter) limit(status codecs.Status, values *[codecs.NumAttributes]string) int64 {
	if after := f.q.Stuck.Of(status, values); after > 0 {
		return f.limitAfter(int64(after))
	}
	return math.MinInt64
}

func (f *liveFilter) limitAfter(after int64) int64 {
	return min(f.q.Now-after, cmp.Or(f.q.Before, math.MaxInt64))
}

// timeless reports whether it does not matter since when a row is in its status.
func (f *liveFilter) timeless() bool { return f.q.Before == 0 && f.q.Stuck == nil }

// oneByOne reports whether the rows that are asked for are looked up, and not counted.
func (f *liveFilter) oneByOne() bool {
	return f.q.OrderID != "" || f.search != nil || f.q.TakenBy != nil && *f.q.TakenBy != ""
}

// matches reports whether a row is asked for.
func (f *liveFilter) matches(n uint32) bool {
	r := &f.rows.rows[n]
	return r.since < f.before[r.status].of(r.group) &&
		(f.search == nil || f.found(r.text)) &&
		(f.q.OrderID == "" || string(f.rows.texts.get(r.text).order) == f.q.OrderID) &&
		(f.q.TakenBy == nil || *f.q.TakenBy == f.takenBy(n))
}

// found reports whether the texts at a place have what is searched for.
func (f *liveFilter) found(at textRef) bool {
	if block, offset := at.block(), at.offset(); offset < f.still[block] {
		found := f.search.found[block]
		return found != nil && found[offset/64]>>(offset%64)&1 != 0
	}
	texts := f.rows.texts.get(at) // written since
	return f.search.pattern.in(texts.id) || f.search.pattern.in(texts.order)
}

// takenBy returns who has a row, "" if nobody has.
func (f *liveFilter) takenBy(n uint32) string {
	r := &f.rows.rows[n]
	if t, ok := f.q.Taken[string(f.rows.id(n))]; ok && t.Holds(r.status, r.since) {
		return t.By
	}
	return ""
}

// candidates calls yield with rows that include all that are looked up for the query, each
// once.
func (f *liveFilter) candidates(yield func(n uint32)) {
	switch {
	case f.q.OrderID != "":
		f.rows.ofOrder(f.q.OrderID, yield)
	case f.q.TakenBy != nil && *f.q.TakenBy != "":
		for id := range f.q.Taken {
			if n := f.rows.find(id); n != 0 {
				yield(n)
			}
		}
	case f.search.n > len(f.rows.rows)/16:
		for n := range f.rows.rows {
			if f.rows.rows[n].text != 0 {
				yield(uint32(n))
			}
		}
	default:
		f.foundRows(yield)
	}
}

// foundRows calls yield with the rows whose texts a search has found, and with those whose
// texts were written since.
func (f *liveFilter) foundRows(yield func(n uint32)) {
	for block, b := range f.rows.texts.blocks {
		is := func(offset int, row uint32) {
			if f.rows.rows[row].text == refOf(block, offset) { // else it is gone
				yield(row)
			}
		}
		known := f.still[block]
		if known > 0 {
			for i, found := range f.search.found[block] {
				for ; found != 0; found &= found - 1 {
					offset := 64*i + bits.TrailingZeros64(found)
					is(offset, readText(b.bytes[offset:]).row)
				}
			}
		}
		for offset := known; offset < len(b.bytes); {
			r := readText(b.bytes[offset:])
			is(offset, r.row)
			offset += r.size
		}
	}
}

// count adds the numbers of rows that are asked for to counts, by status, without looking at
// each of them where it can.
func (f *liveFilter) count(counts []int64) {
	for i := range f.before {
		counts[i] += f.countStatus(codecs.Status(i))
	}
	if f.q.TakenBy == nil {
		return
	}
	for id := range f.q.Taken { // they are few, and nobody's are asked for
		if n := f.rows.find(id); n != 0 && f.takenBy(n) != "" {
			if r := &f.rows.rows[n]; r.since < f.before[r.status].of(r.group) {
				counts[r.status]--
			}
		}
	}
}

// countStatus counts the rows of a status, whoever has taken them.
func (f *liveFilter) countStatus(status codecs.Status) int64 {
	if f.timeless() {
		return f.countGroups(status)
	}
	return f.countSpans(status)
}

// countGroups counts the rows of a status in all groups that are asked for.
func (f *liveFilter) countGroups(status codecs.Status) (n int64) {
	by := f.before[status].by
	if by == nil {
		return int64(f.rows.numbers[f.rows.number(0, status)])
	}
	for g := 1; g < len(by); g++ {
		if by[g] != math.MinInt64 {
			n += int64(f.rows.numbers[f.rows.number(uint32(g), status)])
		}
	}
	return n
}

// countSpans counts the rows of a status by their times.
func (f *liveFilter) countSpans(status codecs.Status) (n int64) {
	u, spans := &f.before[status], &f.rows.spans[status]
	oldest, _, some := spans.Min()
	if !some || u.most == math.MinInt64 {
		return 0
	}
	edge := u.most >> spanBits
	if newest, _, _ := spans.Max(); u.by != nil && !u.distinct && newest-edge < edge-oldest {
		// Mostly older ones are asked for: those that are not are fewer.
		n = f.countGroups(status)
		spans.Descend(newest, func(key int64, s *span) bool {
			for i := range s.rows {
				if r := &s.rows[i]; r.since >= u.most && u.by[r.group] != math.MinInt64 {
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
		case key < edge && u.by == nil:
			n += int64(len(s.rows))
		case u.by == nil:
			for i := range s.rows {
				if s.rows[i].since < u.most {
					n++
				}
			}
		default:
			by := u.by
			for i := range s.rows {
				if r := &s.rows[i]; r.since < by[r.group] {
					n++
				}
			}
		}
		return true
	})
	return n
}
