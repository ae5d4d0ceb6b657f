package index

import (
	"encoding/binary"
	"slices"

	"deliverystat/internal/fold"
)

// texts is an arena for the delivery IDs and order IDs of live rows, without a pointer or allocation for
// each. Records are immutable, so that a search can read them while others are appended.
type texts struct {
	blocks []textBlock // index 0 is unused
	open   int         // the block that is appended to
	unused []int       // blocks without memory
}

type textBlock struct {
	bytes []byte
	used  int // bytes of records that are not removed
}

// Blocks start small, because each partition has at least one.
const minTextBlock, maxTextBlock = 1 << 12, 1 << 16

// textRef is the block and offset of a record, or 0 for none. That is enough for 4 GB, or 100 million
// deliveries in a partition.
type textRef uint32

func refOf(block, offset int) textRef { return textRef(block<<16 | offset) }
func (r textRef) block() int          { return int(r >> 16) }
func (r textRef) offset() int         { return int(r & 0xffff) }

// textRecord is the decoded record of one row. Its slices point into the block.
type textRecord struct {
	row       uint32
	id, order []byte
	size      int
}

func newTexts() texts { return texts{blocks: make([]textBlock, 1)} }

// addText appends a record, and may open another block.
func addText[T string | []byte](t *texts, row uint32, id, order T) textRef {
	size := 4 + 2*binary.MaxVarintLen16 + len(id) + len(order)
	if b := t.blocks[t.open].bytes; len(b)+size > cap(b) {
		t.grow(max(size, minTextBlock, min(2*cap(b), maxTextBlock)))
	}
	b := &t.blocks[t.open]
	start := len(b.bytes)
	b.bytes = binary.LittleEndian.AppendUint32(b.bytes, row)
	b.bytes = append(binary.AppendUvarint(b.bytes, uint64(len(id))), id...)
	b.bytes = append(binary.AppendUvarint(b.bytes, uint64(len(order))), order...)
	b.used += len(b.bytes) - start
	return refOf(t.open, start)
}

func (t *texts) grow(size int) {
	if n := len(t.unused); n > 0 {
		t.open, t.unused = t.unused[n-1], t.unused[:n-1]
	} else {
		t.open, t.blocks = len(t.blocks), append(t.blocks, textBlock{})
	}
	t.blocks[t.open] = textBlock{bytes: make([]byte, 0, size)}
}

func (t *texts) get(at textRef) textRecord { return readText(t.blocks[at.block()].bytes[at.offset():]) }

// id decodes only the delivery ID, which is the most frequent read.
func (t *texts) id(at textRef) []byte {
	id, _ := readPart(t.blocks[at.block()].bytes, at.offset()+4)
	return id
}

func readText(b []byte) textRecord {
	id, next := readPart(b, 4)
	order, size := readPart(b, next)
	return textRecord{binary.LittleEndian.Uint32(b), id, order, size}
}

// readPart returns the length-prefixed text at an offset, and the offset after it.
func readPart(b []byte, at int) (text []byte, next int) {
	length, start := int(b[at]), at+1
	if length >= 0x80 {
		long, n := binary.Uvarint(b[at:])
		length, start = int(long), at+n
	}
	next = start + length
	return b[start:next:next], next
}

func (t *texts) remove(at textRef) { t.blocks[at.block()].used -= t.get(at).size }

// sparse reports whether a block is closed and less than half used.
func (t *texts) sparse(block int) bool {
	b := &t.blocks[block]
	return block != t.open && b.bytes != nil && 2*b.used < len(b.bytes)
}

// free drops a block. A running search keeps its own reference.
func (t *texts) free(block int) {
	t.blocks[block] = textBlock{}
	t.unused = append(t.unused, block)
}

func (t *texts) snapshot() []textBlock { return slices.Clone(t.blocks) }

// textMatches is the records that a search has found in a snapshot.
type textMatches struct {
	pattern *fold.Pattern
	blocks  []textBlock // the snapshot
	found   [][]uint64  // by block, a bit for each offset; nil if there is none
	n       int
}

func searchTexts(blocks []textBlock, p *fold.Pattern, canceled func() bool) *textMatches {
	out := &textMatches{pattern: p, blocks: blocks, found: make([][]uint64, len(blocks))}
	for i, b := range blocks {
		if canceled() {
			break
		}
		for offset := 0; offset < len(b.bytes); {
			r := readText(b.bytes[offset:])
			if p.In(r.id) || p.In(r.order) {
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

// searched returns how many bytes of each block of t the search has covered.
func (m *textMatches) searched(t *texts) []int {
	lengths := make([]int, len(t.blocks))
	for i, b := range t.blocks {
		if i < len(m.blocks) && len(m.blocks[i].bytes) > 0 && len(b.bytes) > 0 && &m.blocks[i].bytes[0] == &b.bytes[0] {
			lengths[i] = len(m.blocks[i].bytes)
		}
	}
	return lengths
}
