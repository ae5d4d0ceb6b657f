package comparison

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// This file decides which rows wait with a batch that pace.go has found. Only the fast part of a mistake is found, so
// a row waits if it may belong to the batch:
//
//   - The row has the batch's status, and no pause of over burstLength separates the row from the batch. The end of a
//     script and the last chunk of a statement are such rows.
//   - The row has the batch's status and a later time, and its delivery has had no event since the batch. The row then
//     may continue a script. After a statement, only a row that shares its time with another may be a further chunk.
//   - The row has any status, and the time of a statement or a time within a script. One update can set several statuses.
//     For a closed row, both the closing time and the time of the last update count.
//   - The row has a later time, but may have differed since the batch. Another update has then moved the row's time.

// Batch is a group of rows that were updated faster than the business.
type Batch struct {
	// At is the time that most of the rows have, or the start of a script.
	At time.Time
	// IsScript means that the rows have many times. Otherwise the rows are those of one or several statements.
	IsScript bool

	from, to time.Time // of the rows that were updated without a long pause
	updates  map[update]bool
	times    map[int64]bool // of those rows, and of the rows that may continue the batch
}

// update is what a statement has set: the status of a known or of a new delivery, or values that the table lacks.
type update struct {
	status     string
	isNew      bool
	addsValues bool
}

func (c *Change) update() update {
	if c.LacksStart {
		return update{addsValues: true}
	}
	return update{status: c.To, isNew: c.From == ""}
}

// newBatch returns the batch that a sorted burst contains.
func newBatch(burst []*Change, isScript bool) *Batch {
	b := &Batch{
		At: burst[0].RowAt(), IsScript: isScript, from: burst[0].RowAt(), to: burst[len(burst)-1].RowAt(),
		updates: map[update]bool{}, times: map[int64]bool{},
	}
	if !isScript {
		b.At = densest(burst, 0)[0].RowAt()
	}
	for _, c := range burst {
		b.updates[c.update()] = true
	}
	return b
}

// refuseBatches judges the steps to each status, and then the remaining steps together. It reports whether it has found
// a batch.
func (l *Limit) refuseBatches(changes []Change) (found bool) {
	all := outsideBatches(changes)
	steps := slices.DeleteFunc(slices.Clone(all), func(c *Change) bool { return c.RowAt().IsZero() })
	sortByTime(steps)
	refuseAmong := func(group []*Change) {
		for _, b := range l.findBatches(group, steps) {
			found = true
			for _, c := range all {
				b.claim(c, l.RefusedBefore)
			}
		}
	}
	groups := byStatus(steps)
	for _, status := range slices.Sorted(maps.Keys(groups)) {
		refuseAmong(groups[status])
	}
	refuseAmong(slices.DeleteFunc(slices.Clone(steps), func(c *Change) bool { return c.Batch != nil }))
	return found
}

func outsideBatches(changes []Change) (rest []*Change) {
	for i := range changes {
		if changes[i].Batch == nil {
			rest = append(rest, &changes[i])
		}
	}
	return rest
}

// extend adds the rows with the same update that may begin or continue the batch. all is sorted.
func (b *Batch) extend(all []*Change) {
	steps := slices.DeleteFunc(slices.Clone(all), func(c *Change) bool { return !b.updates[c.update()] })
	rowsAt := map[int64]int{}
	for _, c := range slices.Backward(steps) {
		rowsAt[c.RowAt().UnixNano()]++
		if b.isNear(c.RowAt()) && c.RowAt().Before(b.from) {
			b.from = c.RowAt()
		}
	}
	for _, c := range steps {
		at := c.RowAt()
		switch {
		case b.isNear(at):
			b.to = later(b.to, at)
			b.times[at.UnixNano()] = true
		case b.overlaps(c.EventAt, at) && (b.IsScript || rowsAt[at.UnixNano()] > 1):
			b.times[at.UnixNano()] = true
		}
	}
}

func (b *Batch) isNear(at time.Time) bool {
	return b.overlaps(at.Add(-burstLength), at.Add(burstLength))
}

func (b *Batch) overlaps(from, to time.Time) bool { return !from.After(b.to) && !to.Before(b.from) }

// claim refuses a change whose row may belong to the batch.
func (b *Batch) claim(c *Change, refusedBefore bool) {
	switch {
	case b.hasTimeOf(c):
	case b.mayHaveSet(c, refusedBefore):
		c.MayBeTouched = true
	default:
		return
	}
	c.Batch, c.Refused = cmp.Or(c.Batch, b), true
}

func (b *Batch) hasTimeOf(c *Change) bool {
	if !c.WrittenAt.IsZero() && b.hasTime(c.WrittenAt) {
		return true
	}
	if c.RowAt().IsZero() {
		return b.updates[c.update()]
	}
	return b.hasTime(c.RowAt())
}

func (b *Batch) hasTime(at time.Time) bool {
	return b.times[at.UnixNano()] || b.IsScript && b.overlaps(at, at)
}

// mayHaveSet reports whether the batch may have changed a row whose time a later update has moved.
func (b *Batch) mayHaveSet(c *Change, refusedBefore bool) bool {
	if c.IsDated || c.RowAt().IsZero() || !b.overlaps(later(c.EventAt, c.AgreedAt), c.RowAt()) {
		return false
	}
	// A row with another status must have waited before. No event dates the difference of a new delivery.
	hasWaited := refusedBefore && c.Confirmed && !c.update().isNew
	return b.updates[c.update()] || hasWaited
}
