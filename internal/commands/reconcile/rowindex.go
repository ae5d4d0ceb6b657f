package reconcile

import (
	"hash/maphash"

	"deliverystat/internal/commands/corrections"
)

// rowIndex finds the rows of an export by delivery ID. With millions of rows, a map of strings takes
// three times the memory, is scanned by each garbage collection, and misses the CPU cache more often.
type rowIndex struct {
	seed  maphash.Seed
	slots []indexSlot // open addressing; at most half are used
}

type indexSlot struct {
	hash uint32
	row  int32 // its index + 1; 0 if the slot is free
}

func newRowIndex(rows int) rowIndex {
	return rowIndex{maphash.MakeSeed(), make([]indexSlot, 2*rows+1)}
}

// slot returns the slot of id, or the free one where it belongs, and its hash.
func (x rowIndex) slot(id string, rows []corrections.Row) (*indexSlot, uint32) {
	sum := maphash.String(x.seed, id)
	hash := uint32(sum)
	for i := int((sum >> 32) * uint64(len(x.slots)) >> 32); ; i = (i + 1) % len(x.slots) {
		if s := &x.slots[i]; s.row == 0 || s.hash == hash && rows[s.row-1].ID() == id {
			return s, hash
		}
	}
}

func (x rowIndex) find(id string, rows []corrections.Row) (i int32, found bool) {
	s, _ := x.slot(id, rows)
	return s.row - 1, s.row != 0
}

// add is find, but indexes a new id as the row that the caller appends to rows.
func (x rowIndex) add(id string, rows []corrections.Row) (i int32, found bool) {
	s, hash := x.slot(id, rows)
	if found = s.row != 0; !found {
		*s = indexSlot{hash, int32(len(rows)) + 1}
	}
	return s.row - 1, found
}
