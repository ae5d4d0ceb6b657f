package processors

import (
	"math"

	"deliverystat/codecs"
	"deliverystat/internal/domain/counting"
)

// entry is the part of a row that always stays in memory. It is enough to update the counts
// and to expire the row without reading it.
type entry struct {
	key       string
	row       codecs.PackedRow // if it is in memory
	due       int64            // the state of the row changes when stream time passes this time
	queued    int64            // the time by which the entry is sorted in its queue, at most due
	orderTime int64            // the latest order time of all events in the row
	scopes    scopeSet         // in which the row is counted; 0 if it was removed
	heapIndex int32            // position in its queue, -1 if it is in none
	slot      int32            // position in the changes of the epoch
	epoch     uint32           // the last one that has changed the row, 0 for none
	touched   uint32           // generation of the row cache
	status    codecs.Status
	closed    bool
	held      bool
	dirty     bool // its row has changed, and is not encoded yet

	rowIsEnding bool // row holds no row, but the ending that a closed one will leave

	// See deferredWrites.
	needsSummary, needsTombstone, needsEnding bool
}

func newEntry(key string, d *delivery) *entry {
	return &entry{key: key, scopes: d.scopes, due: d.Due, orderTime: d.orderTime, status: d.Status, closed: d.Closed, held: d.held}
}

// state returns the state of the row, without ClosedAt.
func (e *entry) state() counting.RowState {
	return counting.RowState{Status: e.status, Closed: e.closed, ClosedAt: codecs.None, Due: e.due, Removed: e.scopes == 0}
}

// index finds the entries of a partition by key and by due time. Live and closed rows have
// queues of their own: closed ones may have to wait, see [Settings.CanForget], while live
// ones are abandoned in time.
type index struct {
	entries entryMap
	live    dueQueue
	closed  dueQueue
}

// newIndex returns an empty index with capacity for n entries.
func newIndex(n int) *index { return &index{entries: newEntryMap(n)} }

// queue returns the queue of e.
func (x *index) queue(e *entry) *dueQueue {
	if e.closed {
		return &x.closed
	}
	return &x.live
}

// add adds a new entry.
func (x *index) add(e *entry) {
	x.entries.add(e)
	e.heapIndex = -1
	x.queue(e).put(e)
}

// load is add for a recovery; see [entryMap.load].
func (x *index) load(e *entry) {
	x.entries.load(e)
	e.heapIndex = -1
	x.queue(e).put(e)
}

// update sets the state of e.
func (x *index) update(e *entry, status codecs.Status, closed bool, due int64) {
	if e.closed != closed {
		x.queue(e).remove(e)
		e.closed = closed
	}
	e.status, e.due = status, due
	x.queue(e).put(e)
}

// remove removes e.
func (x *index) remove(e *entry) {
	x.queue(e).remove(e)
	x.entries.remove(e)
}

// next returns the first entry that is due before streamTime, by due time and then by key, or nil
// if there is none. It considers closed entries only if canEvict is true.
func (x *index) next(streamTime int64, canEvict bool) *entry {
	e := x.live.first(streamTime)
	if !canEvict {
		return e
	}
	if c := x.closed.first(streamTime); c != nil && (e == nil || earlier(c, e)) {
		return c
	}
	return e
}

// earlier orders entries by their time in the queue, and then by key.
func earlier(a, b *entry) bool {
	return a.queued < b.queued || a.queued == b.queued && a.key < b.key
}

// dueQueue is a heap of entries by due time. Almost every event postpones the due time of its
// entry. Such an entry keeps its position until stream time has passed the old time.
type dueQueue []*entry

// put adds e, or moves it after its due time has changed.
func (q *dueQueue) put(e *entry) {
	switch {
	case e.heapIndex < 0 && e.due < math.MaxInt64:
		e.heapIndex = int32(len(*q))
		*q = append(*q, e)
		e.queued = e.due
		q.up(int(e.heapIndex))
	case e.heapIndex >= 0 && e.due < e.queued:
		e.queued = e.due
		q.up(int(e.heapIndex))
	}
}

// first returns the first entry if it is due before streamTime, or else nil. It updates only the
// positions that matter for that.
func (q *dueQueue) first(streamTime int64) *entry {
	for len(*q) > 0 && (*q)[0].queued < streamTime {
		e := (*q)[0]
		switch {
		case e.due == e.queued:
			return e
		case e.due == math.MaxInt64:
			q.remove(e)
		default:
			e.queued = e.due
			q.down(0)
		}
	}
	return nil
}

// remove removes e, if it is in the queue.
func (q *dueQueue) remove(e *entry) {
	i := int(e.heapIndex)
	if i < 0 {
		return
	}
	last := len(*q) - 1
	if i != last {
		(*q)[i] = (*q)[last]
		(*q)[i].heapIndex = int32(i)
	}
	(*q)[last] = nil
	*q = (*q)[:last]
	e.heapIndex = -1
	if i != last {
		q.down(i)
		q.up(i)
	}
}

func (q *dueQueue) up(i int) {
	h := *q
	for i > 0 {
		parent := (i - 1) / 2
		if !earlier(h[i], h[parent]) {
			return
		}
		q.swap(i, parent)
		i = parent
	}
}

func (q *dueQueue) down(i int) {
	h := *q
	for {
		child := 2*i + 1
		if child >= len(h) {
			return
		}
		if child+1 < len(h) && earlier(h[child+1], h[child]) {
			child++
		}
		if !earlier(h[child], h[i]) {
			return
		}
		q.swap(i, child)
		i = child
	}
}

func (q *dueQueue) swap(i, j int) {
	h := *q
	h[i], h[j] = h[j], h[i]
	h[i].heapIndex, h[j].heapIndex = int32(i), int32(j)
}
