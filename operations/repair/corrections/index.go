package corrections

import (
	"bytes"
	"hash/maphash"
)

// Index finds the deliveries of a file by ID, and by another spelling of it. With millions of rows, a map of
// strings takes three times the memory, is scanned by each garbage collection, and misses the CPU cache more often.
type Index struct {
	seed  maphash.Seed
	slots []indexSlot // open addressing by the folded ID; at most half are used
	row   func(i int32) *Row
	// caseMatters means that the file has IDs which differ only in case, so no client has changed it.
	caseMatters bool
}

type indexSlot struct {
	hash uint32
	row  int32 // its number + 1; 0 if the slot is free
}

// NewIndex returns an empty index for up to n deliveries. row returns a row of the delivery with a number.
func NewIndex(n int, row func(i int32) *Row) *Index {
	return &Index{seed: maphash.MakeSeed(), slots: make([]indexSlot, 2*n+1), row: row}
}

// slot returns the slot of id, or the free one where it belongs, and its hash. similar is the number of
// a delivery whose ID is another spelling of id, or -1.
func (x *Index) slot(id string) (s *indexSlot, hash uint32, similar int32) {
	var buffer [64]byte
	folded := appendFolded(buffer[:0], id)
	sum := maphash.Bytes(x.seed, folded)
	hash, similar = uint32(sum), -1
	for i := int((sum >> 32) * uint64(len(x.slots)) >> 32); ; i = (i + 1) % len(x.slots) {
		switch s = &x.slots[i]; {
		case s.row == 0, s.hash == hash && x.row(s.row-1).ID() == id:
			return s, hash, similar
		case s.hash == hash && bytes.Equal(appendFolded(nil, x.row(s.row-1).ID()), folded):
			similar = s.row - 1
		}
	}
}

// Find returns the number of a delivery. If the file lacks it, that is -1, or the number of a delivery whose ID is
// another spelling of id.
func (x *Index) Find(id string) (i int32, found bool) {
	s, _, similar := x.slot(id)
	if s.row == 0 {
		return similar, false
	}
	return s.row - 1, true
}

// Resembles reports whether the file has id in any spelling.
func (x *Index) Resembles(id string) bool {
	i, _ := x.Find(id)
	return i >= 0
}

// Add returns the number of a delivery. A new one gets the number next.
func (x *Index) Add(id string, next int32) (i int32, found bool) {
	s, hash, similar := x.slot(id)
	if found = s.row != 0; !found {
		*s = indexSlot{hash, next + 1}
		x.caseMatters = x.caseMatters || similar >= 0 && differOnlyInCase(id, x.row(similar).ID())
	}
	return s.row - 1, found
}

// ids returns the IDs of the deliveries whose numbers are wanted, in no order.
func (x *Index) ids(wanted func(i int32) bool) []string {
	var ids []string
	for _, s := range x.slots {
		if s.row != 0 && wanted(s.row-1) {
			ids = append(ids, x.row(s.row-1).ID())
		}
	}
	return ids
}
