package index

import (
	"bytes"
	"cmp"
	"slices"
	"sort"
	"time"

	"deliverystat/model"
)

// Page is one page of a list.
type Page struct {
	Entries []Entry

	total  int64
	counts []int64 // by status rank
	more   bool    // another page follows
}

// LivePage returns the page with a zero Delivery for each entry, which the caller fills in.
func (p *Page) LivePage(at model.Reflected) model.LivePage {
	out := model.LivePage{Deliveries: make([]model.Delivery, len(p.Entries)), Total: p.total, Counts: p.counts, At: at}
	if p.more {
		last := p.Entries[len(p.Entries)-1]
		out.Next = &model.LiveKey{Time: last.time, ID: string(last.ID), Partition: last.Partition}
	}
	return out
}

// Entry is a delivery in a list.
type Entry struct {
	ID        []byte // must not be modified
	Partition int32

	time   int64        // the sort key
	block  *closedBlock // with record, the location of a closed delivery
	record int
}

// Closed reports whether the entry is that of a closed delivery.
func (r *Entry) Closed() bool { return r.block != nil }

func (r *Entry) compare(other *Entry) int {
	if c := cmp.Compare(r.time, other.time); c != 0 {
		return c
	}
	if c := bytes.Compare(r.ID, other.ID); c != 0 {
		return c
	}
	return cmp.Compare(r.Partition, other.Partition)
}

// List returns a page of live deliveries. If q has a search, found is the result of [Locked.Search].
func (l *Locked) List(q *model.LiveQuery, found Matches) Page {
	out := Page{counts: make([]int64, l.settings.Lifecycle.Len())}
	first := newFirstRows(q)
	for i, p := range l.partitions {
		var search *textMatches
		if found != nil {
			search = found[i]
		}
		f := newLiveFilter(q, p, search)
		f.addSnoozed(&first)
		switch {
		case f.attributes.matchesNone():
		case q.Promise == model.NeedsAttention && model.RanksByAttention(q.Order) && !f.hasCandidates():
			f.scanUrgent(&first, out.counts)
		case f.needsLookup():
			f.lookUp(&first, out.counts)
		case q.After == nil:
			f.count(out.counts)
			f.collect(&first)
		default:
			f.collect(&first)
		}
	}
	for i, n := range out.counts {
		if q.Status == nil || *q.Status == model.Status(i) {
			out.total += n
		}
	}
	if q.Limit > 0 {
		out.Entries, out.more = first.end()
	}
	return out
}

// firstRows selects the first entries of a list, without sorting all of them.
type firstRows struct {
	q     *model.LiveQuery
	after *Entry // the cursor; nil on the first page
	size  int    // the page size plus one, which shows whether another page follows
	rows  []Entry
	last  *Entry // later entries cannot be on the page; nil before there are enough
}

func newFirstRows(q *model.LiveQuery) firstRows {
	first := firstRows{q: q, size: q.Limit + 1}
	if q.After != nil {
		first.after = &Entry{time: q.After.Time, ID: []byte(q.After.ID), Partition: q.After.Partition}
		if q.Order == model.ByID {
			first.after.time = 0
		}
	}
	return first
}

// snoozedLater sorts a snoozed row after all others: it is more than a century.
const snoozedLater = 1 << 62

// addSnoozed adds the matching snoozed rows, if they come last. Their sort keys do not follow the order of
// the spans, so they are looked up by their claims, which are few.
func (f *liveFilter) addSnoozed(first *firstRows) {
	if !f.q.SnoozedLast || f.q.Order == model.ByID {
		return
	}
	f.snoozed = map[uint32]bool{}
	for id, t := range f.q.Claims {
		if t.Until == model.None {
			continue
		}
		if n := f.rows.find(id); n != 0 && t.Holds(f.rows.rows[n].status, f.rows.rows[n].since) && f.matches(n) {
			f.snoozed[n] = true
			first.addLater(f, n, snoozedLater)
		}
	}
}

// add offers a matching row, unless addSnoozed has.
func (l *firstRows) add(f *liveFilter, n uint32) {
	if !f.snoozed[n] && !f.stuckBeyondPage(l, n) {
		l.addLater(f, n, 0)
	}
}

func (l *firstRows) addLater(f *liveFilter, n uint32, later int64) {
	r := &f.rows.rows[n]
	if l.q.Limit == 0 || l.q.Status != nil && *l.q.Status != r.status {
		return
	}
	row := Entry{time: f.sortKey(n) + later, Partition: f.number}
	if l.last != nil && row.time > l.last.time || l.after != nil && row.time < l.after.time {
		return // rejects most rows without reading their ID
	}
	if row.ID = f.rows.id(n); l.wants(&row) {
		l.keep(row)
	}
}

// wants reports whether a row can be among the first.
func (l *firstRows) wants(row *Entry) bool {
	return (l.after == nil || row.compare(l.after) > 0) && (l.last == nil || row.compare(l.last) < 0)
}

func (l *firstRows) keep(row Entry) {
	l.rows = append(l.rows, row)
	if len(l.rows) == l.size && l.last == nil || len(l.rows) >= 2*l.size {
		l.truncate()
	}
}

func (l *firstRows) truncate() {
	slices.SortFunc(l.rows, func(a, b Entry) int { return a.compare(&b) })
	if len(l.rows) >= l.size {
		l.rows = l.rows[:l.size]
		l.last = new(l.rows[l.size-1])
	}
}

// end returns the sorted page, and whether another follows.
func (l *firstRows) end() (rows []Entry, more bool) {
	l.truncate()
	n := min(len(l.rows), l.size-1)
	return l.rows[:n], n < len(l.rows)
}

func (f *liveFilter) sortKey(n uint32) int64 {
	r := &f.rows.rows[n]
	switch order := f.q.Order; {
	case order == model.BySince:
		return r.since
	case order == model.ByExcess:
		return f.judge.stuckAt(n)
	case order == model.ByClosing:
		return -f.rows.arrivals[n].at
	case order == model.ByPromise:
		return f.rows.plan(n).promise
	case model.RanksByAttention(order):
		return f.urgency(n)
	case order == model.ByRecency && f.q.Stuck != nil:
		return -f.judge.stuckAt(n)
	case order == model.ByRecency:
		return -f.rows.plan(n).promise
	}
	return 0
}

// stuckBeyondPage reports whether the time at which a row became stuck is known to sort the row after the page. That time
// takes searches in a calendar, whereas a judge at the time of the page's last row takes a comparison. The end of the page
// only moves forward in the list, so an outdated judge is still right.
func (f *liveFilter) stuckBeyondPage(first *firstRows, n uint32) bool {
	const renewAfter = 256 // admitted rows, which cost about as much as a judge
	oldestFirst := f.q.Order == model.ByExcess
	byStuckTime := oldestFirst || f.q.Order == model.ByRecency
	allStuck := f.q.Stuck != nil && f.q.Promise != model.NeedsAttention
	if !byStuckTime || !allStuck || first.last == nil {
		return false
	}
	if f.pageEnd == nil || f.admitted == renewAfter {
		at := -first.last.time
		if oldestFirst {
			at = first.last.time + 1
		}
		f.pageEnd, f.admitted = f.judge.stuckBy(at), 0
	}
	if f.pageEnd.stuck(n) != oldestFirst {
		return true
	}
	f.admitted++
	return false
}

// lookUp adds the matching rows to first, and counts them by status.
func (f *liveFilter) lookUp(first *firstRows, counts []int64) {
	// With many search results, most of the time would go to comparing their IDs.
	many := f.search != nil && f.search.n > 100*first.size && f.q.Order == model.ByID
	wanted := int64(0)
	f.candidates(func(n uint32) {
		if !f.matches(n) {
			return
		}
		status := f.rows.rows[n].status
		counts[status]++
		if f.q.Status == nil || *f.q.Status == status {
			wanted++
		}
		if !many {
			first.add(f, n)
		}
	})
	if !many || f.q.Limit == 0 {
		return
	}
	if from, done := f.collectByID(first, wanted); !done {
		f.candidates(func(n uint32) {
			if f.matches(n) && bytes.Compare(f.rows.id(n), from) >= 0 {
				first.add(f, n)
			}
		})
	}
}

// collect adds the matching rows that can be on the page.
func (f *liveFilter) collect(first *firstRows) {
	if f.q.Limit == 0 {
		return
	}
	var from []byte
	if f.q.Order == model.ByID {
		wanted := int64(0)
		for i := range f.cutoffs {
			if f.q.Status == nil || *f.q.Status == model.Status(i) {
				wanted += f.countStatus(model.Status(i))
			}
		}
		var done bool
		if from, done = f.collectByID(first, wanted); done {
			return
		}
	}
	oldestFirst := f.q.Order == model.BySince || f.q.Order == model.ByExcess // so later spans can be skipped
	for i := range f.rows.spans {
		status := model.Status(i)
		if f.q.Status != nil && *f.q.Status != status {
			continue
		}
		var minThreshold time.Duration // the minimum from since to the sort key
		same := true                   // all rows have that threshold
		if f.q.Order == model.ByExcess {
			minThreshold, same = f.q.Stuck.Least(status)
			same = same && len(f.q.Stuck.Calendars) == 0
		}
		u := &f.cutoffs[i]
		collect := func(key int64, s *span) bool {
			start := key << spanBits
			if start >= u.latest || oldestFirst && first.last != nil && start+int64(minThreshold) > first.last.time {
				return false
			}
			for j := range s.rows {
				r := &s.rows[j]
				if !f.groups.has(r.group) || !u.precedes(r.since, r.group) ||
					from != nil && bytes.Compare(f.rows.id(r.row), from) < 0 ||
					f.q.ClaimedBy != nil && f.claimedBy(r.row) != "" {
					continue
				}
				first.add(f, r.row)
			}
			return true
		}
		if first.after != nil && oldestFirst && same {
			f.rows.spans[i].Ascend((first.after.time-int64(minThreshold))>>spanBits, collect)
		} else {
			f.rows.spans[i].Scan(collect)
		}
	}
}

// collectByID is collect in ID order, given the number of matching rows. If it passes too many others, it
// gives up and returns the ID from which the caller must continue.
func (f *liveFilter) collectByID(first *firstRows, wanted int64) (from []byte, done bool) {
	if wanted == 0 {
		return nil, true
	}
	ids := f.rows.byID
	start := 0
	if first.after != nil {
		start = sort.Search(ids.Len(), func(i int) bool {
			n, _ := ids.GetAt(i)
			return bytes.Compare(f.rows.id(n), first.after.ID) >= 0
		})
	}
	pivot, some := ids.GetAt(start)
	if !some {
		return nil, true
	}
	steps, done := 4*wanted+int64(first.size), true
	ids.Ascend(pivot, func(n uint32) bool {
		id := f.rows.id(n)
		if first.last != nil && bytes.Compare(id, first.last.ID) > 0 {
			return false
		}
		if steps--; steps < 0 {
			from, done = id, false
			return false
		}
		if f.matches(n) {
			first.add(f, n)
		}
		return true
	})
	return from, done
}
