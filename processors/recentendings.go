package processors

import (
	"hash/maphash"

	"deliverystat/counting"
	"deliverystat/model"
)

const (
	recentPerFilter = 1 << 14 // about three hours of a partition, at a million deliveries a day
	filterBits      = 1 << 18 // for about 1% of false positives
)

// recentEndings saves the lookup for a new delivery whose first event is a little behind stream time, as most
// are. Such an event could only reopen a delivery that was evicted a moment ago, and two Bloom filters have those.
// No result depends on them, so a recovery begins with empty ones.
type recentEndings struct {
	seed         maphash.Seed
	young, old   [filterBits / 64]uint64
	added        int   // to young
	othersUntil  int64 // StreamTime.EndingsUntil of the endings that neither filter has
	untilIfAging int64 // the same, once old is dropped
}

// newRecentEndings returns empty filters, for a partition whose endings affect events up to until.
func newRecentEndings(until int64) *recentEndings {
	return &recentEndings{seed: maphash.MakeSeed(), othersUntil: until, untilIfAging: until}
}

// add records the ending of a delivery. at already covers it.
func (r *recentEndings) add(id string, at *counting.StreamTime) {
	for _, bit := range r.bits(id) {
		r.young[bit/64] |= 1 << (bit % 64)
	}
	if r.added++; r.added == recentPerFilter {
		r.old, r.added, r.othersUntil, r.untilIfAging = r.young, 0, r.untilIfAging, at.EndingsUntil
		clear(r.young[:])
	}
}

// excludes reports whether it is certain that no ending affects e, which can begin a delivery.
func (r *recentEndings) excludes(e *model.Event) bool {
	bits := r.bits(e.DeliveryID)
	has := func(filter *[filterBits / 64]uint64) bool {
		return filter[bits[0]/64]>>(bits[0]%64)&(filter[bits[1]/64]>>(bits[1]%64))&1 == 1
	}
	return e.OccurredAt > r.othersUntil && !has(&r.young) && !has(&r.old)
}

func (r *recentEndings) bits(id string) [2]uint64 {
	hash := maphash.String(r.seed, id)
	return [2]uint64{hash % filterBits, hash >> 32 % filterBits}
}
