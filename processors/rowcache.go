package processors

import (
	"deliverystat/codecs/stored"
	"deliverystat/model"
)

// rowCache limits how many entries keep their row in memory. It has two generations, and drops
// rows that were not used during a whole generation; a dirty one when it is clean again. The
// zero value drops nothing.
type rowCache struct {
	limit      int // rows per generation
	fullLimit  int // the limit, unless the partition has outgrown the cache
	room       int // bytes by which a row can grow where it is
	generation uint32
	young, old []*entry
	dropped    []*entry // live entries that have lost their rows since the last commit; see coolDropped
	packed     stored.PackedRow
}

// typicalGrowth is about by how many bytes the row of a delivery grows after its first event.
const typicalGrowth = 96

// newRowCache returns a cache for about limit rows.
func newRowCache(limit int) rowCache {
	half := max(1, limit/2)
	return rowCache{limit: half, fullLimit: half, room: typicalGrowth, generation: 1}
}

// adapt shrinks the cache to an eighth once the partition has twice the live deliveries that the full cache holds. Most
// rows are then dropped before their next event, so the memory would save few reads. The cache grows again only well
// below that number, because a cache that changes its size loses its rows each time.
func (c *rowCache) adapt(live int64) {
	capacity := 2 * int64(c.fullLimit)
	switch {
	case live > 2*capacity:
		c.limit = (c.fullLimit + 7) / 8
	case 2*live < 3*capacity:
		c.limit = c.fullLimit
	}
}

// keep caches the row of e, and reports whether it did. It overwrites the previous row, and with it
// any strings of row that point into that. Rows of closed deliveries are not kept:
// they hardly ever get another event, and would take the place of rows that do.
func (c *rowCache) keep(e *entry, row *model.Row) bool {
	if e.rowIsEnding = false; e.closed && c.limit > 0 {
		e.row = nil
		return false
	}
	c.packed = c.packed.Pack(row)
	if cap(e.row) < len(c.packed) {
		e.row = make(stored.PackedRow, 0, len(c.packed)+c.room)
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
		if !e.closed {
			c.dropped = append(c.dropped, e)
		}
	}
}
