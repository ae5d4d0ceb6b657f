package processors

import (
	"cmp"
	"encoding/binary"
	"slices"

	"deliverystat/codecs"
	"deliverystat/internal/base/intern"
	"deliverystat/internal/domain/packed"
)

// scopeTable holds the counts of a partition by the name of the scope. A store has few deliveries in one
// partition, and rarely changes. So its counts are packed between changes, and equal ones are stored once.
type scopeTable struct {
	*intern.Table[scopeSlot]
	unpacked []*scopeTally
	states   *intern.Table[int32] // packed counts, and how many scopes have them
	peeked   scopeTally
}

// scopeSlot locates the counts of a scope: an ID in states if it is negative, or 1 + an index of unpacked. A new scope has 0.
type scopeSlot int32

// maxPackedBuckets bounds the cost of unpacking a scope for one change.
const maxPackedBuckets = 32

func newScopeTable() *scopeTable {
	return &scopeTable{Table: intern.New[scopeSlot](), states: intern.New[int32]()}
}

// peek returns the counts of a scope for reading. They are valid until the next call.
func (t *scopeTable) peek(id intern.ID) *scopeTally {
	slot := *t.Value(id)
	if slot > 0 {
		return t.unpacked[slot-1]
	}
	t.peeked.unpack(t.states.Key(intern.ID(-slot)))
	return &t.peeked
}

// unpack returns the counts of a scope for changing them.
func (t *scopeTable) unpack(id intern.ID) *scopeTally {
	slot := t.Value(id)
	if *slot <= 0 {
		sc := &scopeTally{id: id}
		if state := intern.ID(-*slot); state != 0 {
			sc.unpack(t.states.Key(state))
			if *t.states.Value(state)--; *t.states.Value(state) == 0 {
				t.states.Remove(state)
			}
		}
		t.unpacked = append(t.unpacked, sc)
		*slot = scopeSlot(len(t.unpacked))
	}
	return t.unpacked[*slot-1]
}

// compact removes an unpacked scope if it is empty, and packs it if it is small. Its changes must have been flushed.
func (t *scopeTable) compact(sc *scopeTally) {
	if len(sc.counts) > 0 && sc.buckets.Len() > maxPackedBuckets {
		return
	}
	slot, last := t.Value(sc.id), len(t.unpacked)-1
	*t.Value(t.unpacked[last].id), t.unpacked[*slot-1] = *slot, t.unpacked[last]
	if t.unpacked = slices.Delete(t.unpacked, last, last+1); cap(t.unpacked) > 64+4*last { // a recovery unpacks all
		t.unpacked = slices.Clone(t.unpacked)
	}
	if len(sc.counts) == 0 {
		t.Remove(sc.id)
		return
	}
	state := t.states.AddBytes(sc.appendPacked(make([]byte, 0, 256)))
	*t.states.Value(state)++
	*slot = -scopeSlot(state)
}

func (sc *scopeTally) appendPacked(b []byte) []byte {
	b = binary.AppendUvarint(b, uint64(len(sc.counts)))
	for _, c := range sc.counts {
		b = binary.AppendVarint(binary.AppendVarint(append(b, byte(c.status)), int64(c.live)), int64(c.closed))
	}
	return sc.buckets.AppendPacked(b)
}

// unpack replaces the counts by those that appendPacked wrote. "" has none.
func (sc *scopeTally) unpack(s string) {
	n, s := packed.CutNumber(s)
	sc.counts = slices.Grow(sc.counts[:0], int(n))
	for range n {
		live, rest := packed.CutSigned(s[1:])
		closed, rest := packed.CutSigned(rest)
		sc.counts, s = append(sc.counts, sparseCount{int32(live), int32(closed), codecs.Status(s[0])}), rest
	}
	sc.buckets.Unpack(s)
}

// sparseCounts has the counts of a scope that are not 0, by the rank of the status. A store has few
// deliveries in one partition, so most statuses have none.
type sparseCounts []sparseCount

type sparseCount struct {
	live, closed int32
	status       codecs.Status
}

func (s *sparseCounts) add(status codecs.Status, closed bool, n int32) {
	i, found := slices.BinarySearchFunc(*s, status, func(c sparseCount, status codecs.Status) int { return cmp.Compare(c.status, status) })
	if !found {
		*s = slices.Insert(*s, i, sparseCount{status: status})
	}
	c := &(*s)[i]
	if closed {
		c.closed += n
	} else {
		c.live += n
	}
	if c.live == 0 && c.closed == 0 {
		*s = slices.Delete(*s, i, i+1)
	}
}
