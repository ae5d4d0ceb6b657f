package model

import (
	"errors"
	"math"
)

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
	Seconds                       int32  // its length, or NotMeasured
	Since                         uint32 // the Unix time in seconds from which it is measured
}

// NotMeasured is the length of a stay that enters no percentile.
const NotMeasured = -1

// StatusFlow is the flow through one status. A terminal status has only Entered.
type StatusFlow struct {
	AtStart, Entered, Left, AtEnd int32
	Measured                      int32 // the number of stays in the percentiles
	Median, P90                   int32 // in seconds
	Mark                          FlowMark
	Usual                         int32 // with a mark, the median in seconds with which the group was compared
}

// FlowMark says how a group compares with the others in one status. A greater mark is worse.
type FlowMark uint8

// The marks of docs/reference/flow.md.
const (
	Unmarked FlowMark = iota
	Slow
	Stalled
)

// String returns the name of the mark in the API, and "" for Unmarked.
func (m FlowMark) String() string { return [...]string{"", "slow", "stalled"}[m] }

// FlowGroup is the flow of the deliveries with one value of a dimension, or of all that were requested.
type FlowGroup struct {
	Value    string
	Statuses []StatusFlow // by rank
	Partial  int32        // deliveries whose stays may be missing
}

// Mark returns the worst mark of the group's statuses.
func (g *FlowGroup) Mark() (worst FlowMark) {
	for _, s := range g.Statuses {
		worst = max(worst, s.Mark)
	}
	return worst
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
	// no order, with its marks.
	Groups func(where []DimensionValue, by string) (total FlowGroup, groups []FlowGroup)
}

// ErrNotReady means that a replica cannot read all partitions of the table yet. A later call can succeed.
var ErrNotReady = errors.New("the table is not ready")

// PeriodNotKeptError means that a period begins or ends before the time from which all closed deliveries have a row.
type PeriodNotKeptError struct {
	KeptSince int64 // as in [Flow]
}

func (*PeriodNotKeptError) Error() string {
	return "the closed deliveries of the period are no longer kept"
}

// Percentile uses the nearest-rank method, so the result is the value of an actual delivery.
func Percentile(sorted []int32, percent int) int32 { return sorted[(len(sorted)*percent+99)/100-1] }
