package index

import "hash/maphash"

// buckets is a hash table of [liveRows]. Each bucket has the first row of a chain, or 0.
//
// Go maps make the index a fifth larger (BenchmarkLiveIndex), and each insert waits for a cache miss. Here
// the misses of many inserts overlap, which matters when an index of millions of rows is built.
type buckets []uint32

func (b buckets) of(hash uint32) *uint32 { return &b[uint64(hash)*uint64(len(b))>>32] }

// find returns the row with an ID, 0 if there is none.
func (t *liveRows) find(id string) uint32 {
	hash := uint32(maphash.String(t.seed, id))
	n := *t.ids.of(hash)
	for n != 0 && (t.rows[n].idHash != hash || string(t.id(n)) != id) {
		n = t.rows[n].nextOfID
	}
	return n
}

// ofOrder calls yield with the rows of an order, and of others in its bucket.
func (t *liveRows) ofOrder(order string, yield func(n uint32)) {
	for n := *t.orders.of(uint32(maphash.String(t.seed, order))); n != 0; n = t.rows[n].nextOfOrder {
		yield(n)
	}
}

// link adds the rows appended since the last call to the hash tables, or all rows if the tables must grow.
func (t *liveRows) link() {
	if size := len(t.rows); size > len(t.ids) {
		t.ids, t.orders, t.linked = make(buckets, 2*size), make(buckets, 2*size), 1
	}
	// Each loop touches one table, so that it stays in the cache.
	for _, step := range [...]func(*liveRows, uint32){(*liveRows).linkID, (*liveRows).pushOrder, (*liveRows).linkBack} {
		for n := t.linked; int(n) < len(t.rows); n++ {
			if t.rows[n].text != 0 {
				step(t, n)
			}
		}
	}
	t.linked = uint32(len(t.rows))
}

func (t *liveRows) linkID(n uint32) {
	first := t.ids.of(t.rows[n].idHash)
	t.rows[n].nextOfID, *first = *first, n
}

func (t *liveRows) unlinkID(n uint32) {
	at := t.ids.of(t.rows[n].idHash)
	for *at != n {
		at = &t.rows[*at].nextOfID
	}
	*at = t.rows[n].nextOfID
}

// orderBucket returns the bucket of a row's order, nil if it has no order. These chains are doubly
// linked, because one order may have any number of deliveries.
func (t *liveRows) orderBucket(n uint32) *uint32 {
	order := t.texts.get(t.rows[n].text).order
	if len(order) == 0 {
		return nil
	}
	return t.orders.of(uint32(maphash.Bytes(t.seed, order)))
}

func (t *liveRows) linkOrder(n uint32) {
	t.pushOrder(n)
	t.linkBack(n)
}

func (t *liveRows) pushOrder(n uint32) {
	r := &t.rows[n]
	r.nextOfOrder, r.previousOfOrder = 0, 0
	if first := t.orderBucket(n); first != nil {
		r.nextOfOrder, *first = *first, n
	}
}

// linkBack points the next row of the chain, or the sentinel row 0, back at n.
func (t *liveRows) linkBack(n uint32) { t.rows[t.rows[n].nextOfOrder].previousOfOrder = n }

func (t *liveRows) unlinkOrder(n uint32) {
	first := t.orderBucket(n)
	if first == nil {
		return
	}
	r := &t.rows[n]
	t.rows[r.nextOfOrder].previousOfOrder = r.previousOfOrder
	if r.previousOfOrder == 0 {
		*first = r.nextOfOrder
	} else {
		t.rows[r.previousOfOrder].nextOfOrder = r.nextOfOrder
	}
}
