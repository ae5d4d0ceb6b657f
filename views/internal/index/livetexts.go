package index

import (
	"encoding/binary"
	"slices"
)

// texts keeps the IDs of live deliveries and of their orders, without a pointer or an
// allocation for each. What is written stays as it is, so that a search can read it while
// more comes.
type texts struct {
	blocks []textBlock // the first is none
	open   int         // the block that grows
	unused []int       // blocks without memory
}

// textBlock holds records, one after the other.
type textBlock struct {
	bytes []byte
	used  int // how many of the bytes are of rows that are still there
}

// Blocks begin small, for there is one at least in each partition.
const leastTextBlock, mostTextBlock = 1 << 12, 1 << 16

// textRef says where a record begins: in which block, and at which offset. 0 is nowhere. That
// is enough for 4 GB, or 100 million deliveries of a partition.
type textRef uint32

func refOf(block, offset int) textRef { return textRef(block<<16 | offset) }
func (r textRef) block() int          { return int(r >> 16) }
func (r textRef) offset() int         { return int(r & 0xffff) }

// textRecord is what is written of one row. Its texts are parts of the block.
type textRecord struct {
	row       uint32
	id, order []byte
	size      int
}

func newTexts() texts { return texts{blocks: make([]textBlock, 1)} }

// addText writes a record. It may open another block for that.
func addText[T string | []byte](t *texts, row uint32, id, order T) textRef {
	size := 4 + 2*binary.MaxVarintLen16 + len(id) + len(order)
	if b := t.blocks[t.open].bytes; len(b)+size > cap(b) {
		t.grow(max(size, leastTextBlock, min(2*cap(b), mostTextBlock)))
	}
	b := &t.blocks[t.open]
	start := len(b.bytes)
	b.bytes = binary.LittleEndian.AppendUint32(b.bytes, row)
	b.bytes = append(binary.AppendUvarint(b.bytes, uint64(len(id))), id...)
	b.bytes = append(binary.AppendUvarint(b.bytes, uint64(len(order))), order...)
	b.used += len(b.bytes) - start
	return refOf(t.open, start)
}

// grow opens a block.
func (t *texts) grow(size int) {
	if n := len(t.unused); n > 0 {
		t.open, t.unused = t.unused[n-1], t.unused[:n-1]
	} else {
		t.open, t.blocks = len(t.blocks), append(t.blocks, textBlock{})
	}
	t.blocks[t.open] = textBlock{bytes: make([]byte, 0, size)}
}

// get returns the record at a place.
func (t *texts) get(at textRef) textRecord { return readText(t.blocks[at.block()].bytes[at.offset():]) }

// id is get for the ID alone, which is asked for most.
func (t *texts) id(at textRef) []byte {
	id, _ := readPart(t.blocks[at.block()].bytes, at.offset()+4)
	return id
}

func readText(b []byte) textRecord {
	id, next := readPart(b, 4)
	order, size := readPart(b, next)
	return textRecord{binary.LittleEndian.Uint32(b), id, order, size}
}

// readPart returns the text whose length stands at a place, and what follows it.
func readPart(b []byte, at int) (text []byte, next int) {
	length, start := int(b[at]), at+1
	if length >= 0x80 {
		long, n := binary.Uvarint(b[at:])
		length, start = int(long), at+n
	}
	next = start + length
	return b[start:next:next], next
}

// remove forgets the record at a place.
func (t *texts) remove(at textRef) { t.blocks[at.block()].used -= t.get(at).size }

// sparse reports whether less than half of a block is needed, and nothing more comes.
func (t *texts) sparse(block int) bool {
	b := &t.blocks[block]
	return block != t.open && b.bytes != nil && 2*b.used < len(b.bytes)
}

// free gives up the memory of a block. Who reads it at the moment keeps it.
func (t *texts) free(block int) {
	t.blocks[block] = textBlock{}
	t.unused = append(t.unused, block)
}

// snapshot returns the blocks as they are now.
func (t *texts) snapshot() []textBlock { return slices.Clone(t.blocks) }

// textMatches are the records that a search has found, as of a moment.
type textMatches struct {
	pattern *pattern
	blocks  []textBlock // as they were
	found   [][]uint64  // by block, a bit for each offset; nil if there is none
	n       int
}

// searchTexts looks for a pattern in blocks, until enough says so.
func searchTexts(blocks []textBlock, p *pattern, enough func() bool) *textMatches {
	out := &textMatches{pattern: p, blocks: blocks, found: make([][]uint64, len(blocks))}
	for i, b := range blocks {
		if enough() {
			break
		}
		for offset := 0; offset < len(b.bytes); {
			r := readText(b.bytes[offset:])
			if p.in(r.id) || p.in(r.order) {
				if out.found[i] == nil {
					out.found[i] = make([]uint64, len(b.bytes)/64+1)
				}
				out.found[i][offset/64] |= 1 << (offset % 64)
				out.n++
			}
			offset += r.size
		}
	}
	return out
}

// still says how much of each block of t is as it was.
func (m *textMatches) still(t *texts) []int {
	lengths := make([]int, len(t.blocks))
	for i, b := range t.blocks {
		if i < len(m.blocks) && len(m.blocks[i].bytes) > 0 && len(b.bytes) > 0 && &m.blocks[i].bytes[0] == &b.bytes[0] {
			lengths[i] = len(m.blocks[i].bytes)
		}
	}
	return lengths
}
