package index

import (
	"cmp"
	"slices"

	"deliverystat/counting/closings"
	"deliverystat/internal/intern"
	"deliverystat/model"
)

// closedTally counts the records of [closedRows] by dimension values, time bucket, status and [tallied] facts.
//
// The counts table could carry these numbers, but they belong with the overdue deliveries, which only the index
// knows, at one position. And here a change of the successful statuses applies to all deliveries at once.
type closedTally struct {
	layout *closings.Layout
	groups *intern.Table[closedCounts] // by closedRecord.dimensions
	codes  valueCodes
	err    error // the file could not be read
}

// closedCounts are those of one group, by key and without zeros.
type closedCounts []closedCount

type closedCount struct {
	key int64 // the bucket, the status and the facts
	n   int32
}

func (c closedCount) status() model.Status { return model.Status(c.key >> 8) }
func (c closedCount) facts() tallied       { return tallied(c.key) }

// tallied says what has happened to a delivery within one time bucket. Its lower bits are the punctuality of an arrival.
type tallied uint8

const (
	talliedClosing tallied = 1 << 7
	talliedArrival tallied = 1 << 6
)

func (a judgedArrival) tallied() tallied { return talliedArrival | tallied(a.punctuality) }

// addTo counts n deliveries with these facts.
func (f tallied) addTo(counts *model.PromiseCounts, n int32) {
	if f&talliedClosing != 0 {
		counts.Closed += n
	}
	if f&talliedArrival != 0 {
		counts.Arrived += n
		countPunctuality(counts, model.Punctuality(f&(talliedArrival-1)), n)
	}
}

func (s closedCounts) search(key int64) (int, bool) {
	return slices.BinarySearchFunc(s, key, func(c closedCount, key int64) int { return cmp.Compare(c.key, key) })
}

// add counts the closing and the arrival of a record. Most deliveries close when they arrive, and then need one count.
func (t *closedTally) add(r *closedRecord, n int32) {
	switch closed, arrived := t.layout.Bucket(r.closedAt), t.layout.Bucket(r.arrival.at); {
	case r.arrival.at == 0:
		t.addFacts(r, closed, talliedClosing, n)
	case arrived == closed:
		t.addFacts(r, closed, talliedClosing|r.arrival.tallied(), n)
	default:
		t.addFacts(r, closed, talliedClosing, n)
		t.addFacts(r, arrived, r.arrival.tallied(), n)
	}
}

func (t *closedTally) addFacts(r *closedRecord, bucket int64, facts tallied, n int32) {
	group := t.groups.AddBytes(r.group)
	counts := t.groups.Value(group)
	if *counts == nil {
		t.codes.add(uint32(group), new(t.values(uint32(group))))
	}
	key := bucket<<16 | int64(r.status)<<8 | int64(facts)
	switch i, found := counts.search(key); {
	case !found:
		*counts = slices.Insert(*counts, i, closedCount{key, n})
	case (*counts)[i].n != -n:
		(*counts)[i].n += n
	case len(*counts) > 1:
		*counts = slices.Delete(*counts, i, i+1)
	default:
		t.groups.Remove(group)
	}
}

// each calls visit with each group that matches where, and its counts from the start of a bucket on.
func (t *closedTally) each(where []model.DimensionValue, since int64, visit func(group uint32, counts closedCounts)) {
	from := t.layout.Bucket(since) << 16
	t.codes.find(where, t.groups.End(), t.values, func(group uint32) {
		counts := *t.groups.Value(intern.ID(group))
		if first, _ := counts.search(from); first < len(counts) {
			visit(group, counts[first:])
		}
	})
}

// values returns the values of a group. Those of an unused group are empty.
func (t *closedTally) values(group uint32) (values dimensions) {
	dimensions := t.groups.Key(intern.ID(group))
	encoded := []byte(dimensions)
	for a, at := model.OrderID+1, 0; a < model.NumDimensions && at < len(encoded); a++ {
		var value []byte
		value, at = readPart(encoded, at)
		values[a] = dimensions[at-len(value) : at]
	}
	return values
}

// counted returns the tally. The first call builds it, so that it costs nothing unless promises are
// queried. A read lock of the partition is enough, because that excludes add and remove.
func (c *closedRows) counted(layout *closings.Layout) *closedTally {
	c.countOnce.Do(func() {
		t, buffer := &closedTally{layout: layout, groups: intern.New[closedCounts]()}, make([]byte, closedBlockSize)
		all := c.snapshot("", nil, model.None)
		defer all.release()
		for i := 0; i < len(all.blocks) && t.err == nil; i++ {
			t.err = all.scan(&all.blocks[i], buffer, func(r *closedRecord) { t.add(r, +1) })
		}
		c.tally = t
	})
	return c.tally
}
