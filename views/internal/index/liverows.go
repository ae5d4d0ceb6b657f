package index

import (
	"bytes"
	"hash/maphash"
	"math"

	"github.com/tidwall/btree"

	"deliverystat/counting"
	"deliverystat/internal/intern"
	"deliverystat/model"
	"deliverystat/model/packed"
)

// liveRows indexes the live deliveries of one partition by delivery ID, by order ID, and by status and the
// time of entering it.
//
// Most events change only the status, which moves a delivery from one slice to the end of another; only
// its first and last event change the tree of IDs. That is cheaper than two trees per dimension. Rows
// contain no pointers, because the garbage collector would follow millions of them.
//
// BenchmarkLiveIndex measures the memory per row, IDs included.
type liveRows struct {
	settings *counting.Settings

	rows   []liveRow // index 0 is unused
	unused uint32    // head of the free list, which is chained by nextOfID
	texts  texts
	seed   maphash.Seed
	ids    buckets
	orders buckets
	linked uint32 // the rows from this one on are not in the buckets yet
	byID   *btree.BTreeG[uint32]

	groups *intern.Table[int32] // the combinations of values of the counted dimensions, and their numbers of rows
	key    []byte               // buffer for the key of a group
	counts [][]int32            // of rows, by status and group; group 0 has the totals. Terminal statuses need none.

	attributes liveAttributes

	codes                       valueCodes
	stuckClasses, marginClasses classCache

	spans []btree.Map[int64, *span] // by status, and by start
	due   int64                     // a lower bound of the due times of all rows

	plans    []plan // by row; shorter than rows if the last ones have none
	deferred int    // rows whose plan has a start
	promised bool   // a live or closed delivery has had a promise

	arrivals map[uint32]judgedArrival // by row; most live deliveries have not arrived

	closed *closedRows // receives abandoned rows

	reservedLive, reservedClosed int // see resize
}

type liveRow struct {
	since                        int64 // when it entered its status
	active                       int64 // as counting.ActiveAt
	text                         textRef
	group                        uint32
	slot                         uint32 // in its span
	idHash                       uint32
	nextOfID                     uint32 // the next row in its bucket
	nextOfOrder, previousOfOrder uint32
	status                       model.Status
	notAwaited                   bool // it has arrived, or is in a return
	source                       model.SourceMark
}

// span has the rows that entered one status within about a minute.
type span struct {
	rows []spanRow
	due  int64 // a lower bound of their due times
}

type spanRow struct {
	since      int64
	row, group uint32
}

// spanBits is the binary logarithm of the length of a span in nanoseconds.
const spanBits = 36

func newLiveRows(settings *counting.Settings) *liveRows {
	t := &liveRows{
		settings:   settings,
		rows:       make([]liveRow, 1),
		texts:      newTexts(),
		seed:       maphash.MakeSeed(),
		ids:        make(buckets, 1),
		orders:     make(buckets, 1),
		linked:     1,
		groups:     intern.New[int32](),
		counts:     make([][]int32, settings.Lifecycle.Len()),
		spans:      make([]btree.Map[int64, *span], settings.Lifecycle.Len()),
		due:        math.MaxInt64,
		attributes: newLiveAttributes(),
		arrivals:   map[uint32]judgedArrival{},
		closed:     newClosedRows(),
	}
	t.byID = btree.NewBTreeGOptions(func(a, b uint32) bool { return bytes.Compare(t.id(a), t.id(b)) < 0 }, btree.Options{NoLocks: true})
	return t
}

// id returns the delivery ID of a row. The bytes stay valid after the row is removed.
func (t *liveRows) id(n uint32) []byte { return t.texts.id(t.rows[n].text) }

// set inserts or updates a live delivery.
func (t *liveRows) set(id string, row *model.Row, state counting.RowState) {
	n, order := t.find(id), row.Dimensions[model.OrderID].Value
	known := n != 0
	if !known {
		n = t.insert(id, order)
		t.link()
	} else if string(t.texts.get(t.rows[n].text).order) != order {
		t.unlinkOrder(n)
		t.eraseTexts(n)
		t.writeTexts(n, id, order)
		t.linkOrder(n)
	}
	next := liveRow{since: row.StatusSince(), active: counting.ActiveAt(row), status: state.Status, group: t.group(row, t.rows[n].group)}
	t.setPlan(n, planOf(row, &next))
	t.setArrival(n, row)
	t.attributes.set(n, row.CurrentAttributes())
	r := &t.rows[n]
	r.source = row.Source
	if known && r.since == next.since && r.status == next.status && r.group == next.group && r.active <= next.active {
		r.active = next.active
		return
	}
	before := r.group
	if known {
		t.removeFromSpan(n)
	}
	r.since, r.active, r.status, r.group = next.since, next.active, next.status, next.group
	t.addToSpan(n)
	t.dropGroupIfEmpty(before)
}

// load is set for a delivery that is not in the index. Lookups find it only after link.
func (t *liveRows) load(id string, row *model.Row, state counting.RowState) {
	n := t.insert(id, row.Dimensions[model.OrderID].Value)
	r := &t.rows[n]
	r.since, r.active, r.status, r.group = row.StatusSince(), counting.ActiveAt(row), state.Status, t.group(row, 0)
	r.source = row.Source
	t.setPlan(n, planOf(row, r))
	t.setArrival(n, row)
	t.attributes.set(n, row.CurrentAttributes())
	t.addToSpan(n)
}

// addClosed indexes a closed delivery that is not in the index, unless it was removed.
func (t *liveRows) addClosed(to closedAdder, id string, row *model.Row, state counting.RowState) {
	if state.Removed {
		return
	}
	values := t.counted(row)
	values[model.OrderID] = row.Dimensions[model.OrderID].Value
	t.promised = t.promised || row.Schedule.Times().PromisedBy != 0
	to.add(id, values, row.CurrentAttributes(), state, judgedArrivalOf(row, t.settings.Arrival(row)))
}

func (t *liveRows) remove(id string) {
	if n := t.find(id); n != 0 {
		t.removeRow(n)
	}
}

func (t *liveRows) removeRow(n uint32) {
	t.removeFromSpan(n)
	t.dropGroupIfEmpty(t.rows[n].group)
	t.unlinkOrder(n)
	t.byID.Delete(n)
	t.unlinkID(n)
	t.eraseTexts(n)
	t.setPlan(n, plan{})
	t.clearArrival(n)
	t.attributes.set(n, "")
	t.rows[n] = liveRow{nextOfID: t.unused}
	t.unused = n
}

// expire moves the rows that are abandoned at a stream time to the closed ones.
func (t *liveRows) expire(streamTime int64) {
	if t.due >= streamTime {
		return
	}
	t.due = math.MaxInt64
	var abandoned []uint32
	for i := range t.spans {
		t.spans[i].Scan(func(key int64, s *span) bool {
			// A row is abandoned AbandonAfter after its last event, which is not before since.
			if first := key<<spanBits + int64(t.settings.AbandonAfter); first >= streamTime {
				t.due = min(t.due, first)
				return false
			}
			if s.due < streamTime {
				s.due = math.MaxInt64
				for _, e := range s.rows {
					if due := t.settings.AbandonsAt(t.rows[e.row].active); due < streamTime {
						abandoned = append(abandoned, e.row)
					} else {
						s.due = min(s.due, due)
					}
				}
			}
			t.due = min(t.due, s.due)
			return true
		})
	}
	for _, n := range abandoned {
		r := &t.rows[n]
		id, values := string(t.id(n)), t.values(r.group)
		values[model.OrderID] = string(t.texts.get(r.text).order)
		state := t.settings.AbandonedState(t.settings.AbandonsAt(r.active), counting.NewStreamTime())
		t.closed.add(id, values, t.attributes.of(n), state, t.arrivals[n])
		t.removeRow(n)
	}
}

// insert allocates a row, which is in no span yet.
func (t *liveRows) insert(id, order string) uint32 {
	n := t.unused
	if n == 0 {
		n = uint32(len(t.rows))
		t.rows = append(t.rows, liveRow{})
	}
	t.unused, t.rows[n].idHash = t.rows[n].nextOfID, uint32(maphash.String(t.seed, id))
	t.writeTexts(n, id, order)
	if n < t.linked {
		t.linkID(n)
		t.linkOrder(n)
	}
	t.byID.Load(n) // fast for the greatest ID, which a new one often is
	return n
}

func (t *liveRows) writeTexts(n uint32, id, order string) {
	before := t.texts.open
	t.rows[n].text = addText(&t.texts, n, id, order)
	t.compact(before)
}

func (t *liveRows) eraseTexts(n uint32) {
	at := t.rows[n].text
	t.rows[n].text = 0
	t.texts.remove(at)
	t.compact(at.block())
}

// compact moves the remaining records out of a sparse block and frees it, so that memory stays
// proportional to the number of rows.
func (t *liveRows) compact(block int) {
	if !t.texts.sparse(block) {
		return
	}
	records := t.texts.blocks[block].bytes
	for offset := 0; offset < len(records); {
		r := readText(records[offset:])
		if t.rows[r.row].text == refOf(block, offset) {
			before := t.texts.open
			t.rows[r.row].text = addText(&t.texts, r.row, r.id, r.order)
			t.compact(before)
		}
		offset += r.size
	}
	t.texts.free(block)
}

// addToSpan files a row under its status, time and group, and counts it.
func (t *liveRows) addToSpan(n uint32) {
	r := &t.rows[n]
	s, ok := t.spans[r.status].Get(r.since >> spanBits)
	if !ok {
		s = &span{due: math.MaxInt64}
		t.spans[r.status].Set(r.since>>spanBits, s)
	}
	r.slot = uint32(len(s.rows))
	s.rows = append(s.rows, spanRow{r.since, n, r.group})
	due := t.settings.AbandonsAt(r.active)
	s.due, t.due = min(s.due, due), min(t.due, due)
	t.count(r, +1)
}

func (t *liveRows) removeFromSpan(n uint32) {
	r := &t.rows[n]
	s, _ := t.spans[r.status].Get(r.since >> spanBits)
	last := len(s.rows) - 1
	s.rows[r.slot] = s.rows[last]
	t.rows[s.rows[last].row].slot = r.slot
	s.rows = s.rows[:last]
	switch {
	case last == 0:
		t.spans[r.status].Delete(r.since >> spanBits)
	case last < cap(s.rows)/4 && last > 4: // most of its rows have moved on
		s.rows = append(make([]spanRow, 0, 2*last), s.rows...)
	}
	t.count(r, -1)
}

func (t *liveRows) dropGroupIfEmpty(g uint32) {
	if id := intern.ID(g); id != 0 && *t.groups.Value(id) == 0 {
		t.groups.Remove(id)
	}
}

// count adds n to the counts of a row's status and group.
func (t *liveRows) count(r *liveRow, n int32) {
	if missing := int(r.group) + 1 - len(t.counts[r.status]); missing > 0 {
		t.counts[r.status] = append(t.counts[r.status], make([]int32, missing)...)
	}
	t.counts[r.status][0] += n
	t.counts[r.status][r.group] += n
	*t.groups.Value(intern.ID(r.group)) += n
}

// counted returns the values of a row's counted dimensions.
func (t *liveRows) counted(row *model.Row) (values [model.NumDimensions]string) {
	for _, d := range t.settings.Dimensions {
		values[d] = row.Dimensions[d].Value
	}
	return values
}

// group returns the group of a row, and creates it if needed. before is its previous group, or 0.
func (t *liveRows) group(row *model.Row, before uint32) uint32 {
	t.key = t.key[:0]
	for _, d := range t.settings.Dimensions {
		t.key = packed.AppendText(t.key, row.Dimensions[d].Value)
	}
	if before != 0 && t.groups.Key(intern.ID(before)) == string(t.key) {
		return before
	}
	id := t.groups.AddBytes(t.key)
	if rows := *t.groups.Value(id); rows == 0 {
		t.addGroup(uint32(id), new(t.counted(row)))
	}
	return uint32(id)
}

// values returns the values of a group's counted dimensions. Those of an unused group are empty.
func (t *liveRows) values(group uint32) (values dimensions) {
	key := t.groups.Key(intern.ID(group))
	for _, d := range t.settings.Dimensions {
		values[d], key = packed.CutText(key)
	}
	return values
}
