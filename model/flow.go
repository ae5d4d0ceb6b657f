package model

import "math"

// Period is a span of event time in Unix nanoseconds. It includes From, and excludes To.
type Period struct{ From, To int64 }

// Unbounded is the To of a period without an end.
const Unbounded = math.MaxInt64

// Contains reports whether t is in the period. The end of a stay that has not ended, [Unbounded], is in none.
func (p Period) Contains(t int64) bool { return p.From <= t && t < p.To }

// FlowStay is what one stay contributes to the flow of a period.
type FlowStay struct {
	Status                        Status
	AtStart, Entered, Left, AtEnd bool
	Seconds                       int32 // its length, or NotMeasured
}

// NotMeasured is the length of a stay that enters no percentile.
const NotMeasured = -1

// StatusFlow is the flow through one status. A terminal status has only Entered.
type StatusFlow struct {
	AtStart, Entered, Left, AtEnd int32
	Measured                      int32 // the number of stays in the percentiles
	Median, P90                   int32 // in seconds
}

// FlowGroup is the flow of the deliveries with one value of a dimension, or of all that were requested.
type FlowGroup struct {
	Value    string
	Statuses []StatusFlow // by rank
	Partial  int32        // deliveries whose stays may be missing
}

// Flow is the result of one scan of the rows. It is immutable.
type Flow struct {
	At     Reflected
	Period Period
	// KeptSince is the time from which all closed deliveries have a row, or None before the first event.
	KeptSince int64
	// DataFrom is when the data begins, if the period begins earlier. It is 0 otherwise.
	DataFrom int64
	// Groups adds up the deliveries that match all filters. With a dimension in by, it also returns a group for each value, in
	// no order. Groups is nil if the period begins before KeptSince.
	Groups func(where []DimensionValue, by string) (total FlowGroup, groups []FlowGroup)
}

// Percentile uses the nearest-rank method, so the result is the value of an actual delivery.
func Percentile(sorted []int32, percent int) int32 { return sorted[(len(sorted)*percent+99)/100-1] }
