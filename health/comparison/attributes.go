package comparison

import (
	"slices"
	"time"
)

// minDisputed is how many contradicted values show a wrong column. Fewer can be the usual losses of a small company.
const minDisputed = 10

// Attributes is what one comparison has found in the attributes. No count depends on an
// attribute, so these differences raise no warning and enter no limit.
type Attributes struct {
	// Compared has the names of the attributes that the export has, in alphabetical order.
	Compared []string `json:"compared"`
	// Differences counts the deliveries in which an attribute still differs after the run.
	Differences int64 `json:"differences"`
	// Repaired counts the further deliveries whose attributes the run has repaired.
	Repaired int64 `json:"repaired,omitempty"`
	// Disputed names the attributes of which the export contradicts so many values that the job has left them.
	Disputed []string `json:"disputed,omitempty"`

	// Sample has the smallest keys of the contradicted values that remain, in ascending order. The next run looks for
	// them. Truncated means that there are further keys.
	Sample    []uint32 `json:"sample,omitempty"`
	Truncated bool     `json:"truncated,omitempty"`
}

// Disputed reports whether an export contradicts so many of an attribute's values that its column may mean something else.
func Disputed(contradicted, values int) bool {
	return contradicted >= minDisputed && 2*contradicted > values
}

// SetSample sets Sample and Truncated. It sorts keys.
func (a *Attributes) SetSample(keys []uint32) {
	slices.Sort(keys)
	a.Sample, a.Truncated = slices.Clone(keys[:min(len(keys), maxSample)]), len(keys) > maxSample
}

// ConfirmsAttribute is [Record.Confirms] for a contradicted value of an attribute, in the export of comparedAt.
func (r *Record) ConfirmsAttribute(comparedAt time.Time, name string, key uint32, since time.Time) bool {
	if r == nil || r.Attributes == nil || r.Refusal != nil || !comparedAt.After(r.ComparedAt) {
		return false
	}
	a := r.Attributes
	if !slices.Contains(a.Compared, name) || slices.Contains(a.Disputed, name) {
		return false
	}
	i, found := slices.BinarySearch(a.Sample, key)
	isBeyondSample := a.Truncated && i == len(a.Sample)
	return found || isBeyondSample && since.Before(r.ComparedAt)
}
