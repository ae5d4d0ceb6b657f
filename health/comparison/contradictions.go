package comparison

import (
	"slices"
	"time"
)

// LiveDelivery is a delivery that is live in the table, with the status that it has there.
type LiveDelivery struct{ ID, Status string }

func (d LiveDelivery) hash() uint32 { return hashOf(d.ID + "\x00" + d.Status) }

// Contradictions are the live deliveries that an export contradicts. Closed deliveries have no notifications, and so
// take no room in the list.
type Contradictions struct {
	Count int `json:"count"`
	// Hashes is in ascending order. It is empty if Count exceeds maxSample.
	Hashes []uint32 `json:"hashes,omitempty"`
}

func (run *Run) contradictions() *Contradictions {
	c := &Contradictions{Count: len(run.ContradictedLive)}
	if c.Count > maxSample {
		return c
	}
	for _, d := range run.ContradictedLive {
		c.Hashes = append(c.Hashes, d.hash())
	}
	slices.Sort(c.Hashes)
	return c
}

// Overflows reports whether the last export contradicts more live deliveries than the record can list. r may be nil.
func (r *Record) Overflows() bool {
	switch {
	case r == nil:
		return false
	case r.Contradictions == nil: // a stored result may have no list
		return r.Warning != nil && r.LargeShare()
	}
	return r.Contradictions.Count > len(r.Contradictions.Hashes)
}

// Listed returns how many live deliveries the record lists as contradicted. r may be nil.
func (r *Record) Listed() int {
	if r == nil || r.Contradictions == nil {
		return 0
	}
	return len(r.Contradictions.Hashes)
}

// Contradicts reports whether the record lists a delivery, and the delivery has not changed since. changedAt is the
// time of its last status change or correction. A late event can be dated before the export, so another status counts
// as a change too. r may be nil.
func (r *Record) Contradicts(d LiveDelivery, changedAt time.Time) bool {
	if r.Listed() == 0 || !changedAt.Before(r.ComparedAt) {
		return false
	}
	_, found := slices.BinarySearch(r.Contradictions.Hashes, d.hash())
	return found
}
