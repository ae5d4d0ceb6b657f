package processors

import (
	"math"

	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/model"
)

// entry is the part of a row that stays in memory, unless the row is one of the [coldRows]. It is enough to update the counts
// and to expire the row without reading it.
type entry struct {
	key       string
	row       stored.PackedRow // if it is in memory
	due       int64            // the state of the row changes when stream time passes this time
	orderTime int64            // the latest order time of all events in the row
	scopes    scopeSet         // in which the row is counted; 0 if it was removed
	heapIndex int32            // position in its queue, -1 if it is in none
	slot      int32            // position in the changes of the epoch
	epoch     uint32           // the last one that has changed the row, 0 for none
	touched   uint32           // generation of the row cache
	status    model.Status
	closed    bool
	recalled  bool // as in delivery, until its status changes
	dirty     bool // its row has changed, and is not encoded yet

	rowIsEnding bool // row holds no row, but the ending that a closed one will leave

	// See deferredWrites.
	needsSummary, needsTombstone, needsEnding bool
}

func newEntry(key string, d *delivery) *entry {
	return &entry{key: key, scopes: d.scopes, due: d.Due, orderTime: d.orderTime, status: d.Status, closed: d.Closed, recalled: d.recalled}
}

// state returns the state of the row, without ClosedAt.
func (e *entry) state() counting.RowState {
	return counting.RowState{Status: e.status, Closed: e.closed, ClosedAt: model.None, Due: e.due, Removed: e.scopes == 0}
}

// index finds the entries of a partition by key and by due time. Live and closed rows have
// queues of their own: closed ones may have to wait, see [counting.Settings.EvictsBefore], while live
// ones are abandoned in time.
type index struct {
	entries entryMap
	live    dueQueue
	closed  dueQueue
}

func newIndex() *index { return &index{entries: newEntryMap()} }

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
func (x *index) update(e *entry, status model.Status, closed bool, due int64) {
	if e.closed != closed {
		x.queue(e).remove(e)
		e.closed = closed
	}
	postponed := e.heapIndex >= 0 && due >= e.due // as by almost every event, which then reads nothing of the queue
	if e.status, e.due = status, due; !postponed {
		x.queue(e).put(e)
	}
}

// remove removes e.
func (x *index) remove(e *entry) {
	x.queue(e).remove(e)
	x.entries.remove(e)
}

// next returns the first entry that is due before streamTime, by due time and then by key, or nil
// if there is none. It considers only the closed entries that are due before evictsBefore.
func (x *index) next(streamTime, evictsBefore int64) *entry {
	e := x.live.first(streamTime)
	if c := x.closed.first(evictsBefore); c != nil && (e == nil || x.closed[0].before(x.live[0])) {
		return c
	}
	return e
}

// queued is an entry in a queue. The time is not in the entry, so that comparisons do not wait for memory.
type queued struct {
	at    int64 // at most entry.due
	entry *entry
}

// before orders entries by their time in the queue, and then by key.
func (a queued) before(b queued) bool {
	return a.at < b.at || a.at == b.at && a.entry.key < b.entry.key
}

// dueQueue is a heap of entries by due time. Almost every event postpones the due time of its
// entry. Such an entry keeps its position until stream time has passed the old time.
type dueQueue []queued

// put adds e, or moves it if its due time is now earlier than in the queue.
func (q *dueQueue) put(e *entry) {
	switch {
	case e.heapIndex < 0 && e.due < math.MaxInt64:
		*q = append(*q, queued{})
		q.up(len(*q)-1, queued{e.due, e})
	case e.heapIndex >= 0 && e.due < (*q)[e.heapIndex].at:
		q.up(int(e.heapIndex), queued{e.due, e})
	}
}

// first returns the first entry if it is due before streamTime, or else nil. It updates only the
// positions that matter for that.
func (q *dueQueue) first(streamTime int64) *entry {
	for len(*q) > 0 && (*q)[0].at < streamTime {
		switch e := (*q)[0].entry; e.due {
		case (*q)[0].at:
			return e
		case math.MaxInt64:
			q.remove(e)
		default:
			q.down(0, queued{e.due, e})
		}
	}
	return nil
}

// remove removes e, if it is in the queue.
func (q *dueQueue) remove(e *entry) {
	i, n := int(e.heapIndex), len(*q)-1
	if i < 0 {
		return
	}
	removed, last := (*q)[i], (*q)[n]
	(*q)[n] = queued{}
	*q, e.heapIndex = (*q)[:n], -1
	switch {
	case i == n:
	case last.before(removed):
		q.up(i, last)
	default:
		q.down(i, last)
	}
}

// up stores x at the position i, or nearer to the root.
func (q *dueQueue) up(i int, x queued) {
	for h := *q; i > 0 && x.before(h[(i-1)/2]); i = (i - 1) / 2 {
		q.set(i, h[(i-1)/2])
	}
	q.set(i, x)
}

// down stores x at the position i, or further from the root.
func (q *dueQueue) down(i int, x queued) {
	h := *q
	for child := 2*i + 1; child < len(h); i, child = child, 2*child+1 {
		if child+1 < len(h) && h[child+1].before(h[child]) {
			child++
		}
		if !h[child].before(x) {
			break
		}
		q.set(i, h[child])
	}
	q.set(i, x)
}

func (q *dueQueue) set(i int, x queued) { (*q)[i], x.entry.heapIndex = x, int32(i) }
