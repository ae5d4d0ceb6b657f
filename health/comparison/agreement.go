package comparison

import (
	"slices"
	"time"

	"github.com/cespare/xxhash/v2"
)

// Agreement is an export that agrees with all deliveries but a few. One lasting difference keeps every export from being
// clean, but casts no doubt on the other deliveries.
type Agreement struct {
	At time.Time `json:"at"`
	// Except has the hashes of the IDs of the deliveries that the export contradicts, in ascending order.
	Except []uint32 `json:"except,omitempty"`
}

// AgreedAt returns the time of the newest export that is known to agree with a delivery, or the zero time. r may be nil.
func (r *Record) AgreedAt(id string) time.Time {
	switch {
	case r == nil:
		return time.Time{}
	case r.Agreement == nil, r.Agreement.excepts(hashOf(id)):
		return r.CleanAt
	}
	return later(r.Agreement.At, r.CleanAt)
}

// MostAgreedAt returns the time of the last export if it agrees with most live deliveries, or the zero time. r may be nil.
func (r *Record) MostAgreedAt() time.Time {
	if r == nil || r.Agreement == nil || 2*int64(len(r.Agreement.Except)) >= r.Live {
		return time.Time{}
	}
	return r.Agreement.At
}

func hashOf(id string) uint32 { return uint32(xxhash.Sum64String(id)) }

func (a *Agreement) excepts(hash uint32) bool {
	_, found := slices.BinarySearch(a.Except, hash)
	return found
}

// agreement returns nil if the exceptions cannot all be listed.
func (run *Run) agreement() *Agreement {
	allNamed := int64(len(run.Contradicted)) >= run.Differences()
	if !allNamed || len(run.Contradicted) > maxSample {
		return nil
	}
	a := &Agreement{At: run.ComparedAt}
	for _, id := range run.Contradicted {
		a.Except = append(a.Except, hashOf(id))
	}
	slices.Sort(a.Except)
	return a
}

// settles reports whether a later export agrees with every exception of the previous one. A large feed that loses a few
// events has new differences in each run, and would otherwise never have a clean export. Both may be nil.
func (a *Agreement) settles(previous *Agreement) bool {
	return a != nil && previous != nil && a.At.After(previous.At) && !slices.ContainsFunc(a.Except, previous.excepts)
}
