package processors

import "deliverystat/codecs"

// rowCache limits how many entries keep their row in memory. It has two generations, and drops
// rows that were not used during a whole generation; a dirty one when it is clean again. The
// zero value drops nothing.
type rowCache struct {
	limit      int // rows per generation
	room       int // bytes by which a row can grow where it is
	generation uint32
	young, old []*entry
	packed     codecs.PackedRow
}

// typicalGrowth is about by how many bytes the row of a delivery grows after its first event.
const typicalGrowth = 96

// newRowCache returns a cache for about limit rows.
func newRowCache(limit int) rowCache {
	return rowCache{limit: max(1, limit/2), room: typicalGrowth, generation: 1}
}

// keep caches the row of e, and reports whether it did. It overwrites the previous row, and with it
// any strings of row that point into that. Rows of closed deliveries are not kept:
// they hardly ever get another event, and would take the place of rows that do.
func (c *rowCache) keep(e *entry, row *codecs.Row) bool {
	if e.rowIsEnding = false; e.closed && c.limit > 0 {
		e.row = nil
		return false
	}
	c.packed = c.packed.Pack(row)
	if cap(e.row) < len(c.packed) {
		e.row = make(codecs.PackedRow, 0, len(c.packed)+c.room)
	}
	e.row = append(e.row[:0], c.packed...)
	c.touch(e)
	return true
}

// touch records that the row of e is in memory and was used.
func (c *rowCache) touch(e *entry) {
	if e.touched == c.generation {
		return
	}
	e.touched = c.generation
	c.young = append(c.young, e)
	if len(c.young) < c.limit {
		return
	}
	c.generation++
	for _, o := range c.old {
		c.dropIfUnused(o)
	}
	clear(c.old)
	c.young, c.old = c.old[:0], c.young
}

// dropIfUnused drops the row of e if it is in neither generation, and is not dirty.
func (c *rowCache) dropIfUnused(e *entry) {
	if c.generation-e.touched > 1 && !e.dirty && !e.rowIsEnding {
		e.row = nil
	}
}
