package processors

import (
	"cmp"
	"encoding/binary"
	"slices"

	"deliverystat/counting/closings"
	"deliverystat/internal/intern"
	"deliverystat/model"
	"deliverystat/model/packed"
)

// scopeTable holds the counts of a partition by the name of the scope. A store_id has few deliveries in one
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

// peek returns the counts of a scope without unpacking it. Those of a packed scope are a copy, valid until the next call.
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

// hasBucketBefore reports whether a scope has closings before the bucket first, without unpacking it.
func (t *scopeTable) hasBucketBefore(id intern.ID, first int64) bool {
	slot := *t.Value(id)
	if slot > 0 {
		return t.unpacked[slot-1].buckets.HasBefore(first)
	}
	_, buckets := packed.CutText(t.states.Key(intern.ID(-slot)))
	return closings.PackedHasBefore(buckets, first)
}

func (sc *scopeTally) appendPacked(b []byte) []byte {
	counts := make([]byte, 0, 64)
	for _, c := range sc.counts {
		counts = binary.AppendVarint(binary.AppendVarint(append(counts, byte(c.status)), int64(c.live)), int64(c.closed))
	}
	return sc.buckets.AppendPacked(packed.AppendText(b, string(counts)))
}

// unpack replaces the counts by those that appendPacked wrote. "" has none.
func (sc *scopeTally) unpack(s string) {
	counts, buckets := packed.CutText(s)
	for sc.counts = sc.counts[:0]; counts != ""; {
		live, rest := packed.CutSigned(counts[1:])
		closed, rest := packed.CutSigned(rest)
		sc.counts, counts = append(sc.counts, sparseCount{int32(live), int32(closed), model.Status(counts[0])}), rest
	}
	sc.buckets.Unpack(buckets)
}

// sparseCounts has the counts of a scope that are not 0, by the rank of the status.
type sparseCounts []sparseCount

type sparseCount struct {
	live, closed int32
	status       model.Status
}

func (s *sparseCounts) add(status model.Status, closed bool, n int32) {
	i, found := slices.BinarySearchFunc(*s, status, func(c sparseCount, status model.Status) int { return cmp.Compare(c.status, status) })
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
