package model

import (
	"slices"
	"time"
)

// Counts is the content of the table count-per-status at one position. It is
// immutable.
type Counts struct {
	Position   Position
	EventTime  int64 // newest event time reflected, Unix nanoseconds, or None if unset
	Complete   bool  // every partition has sent a full tally since its last gap, and none is [Switching]
	Uniform    bool  // all partitions were counted with the reader's settings
	All        ScopeCounts
	Groups     map[string]ScopeCounts // by scope; nil if the view was configured to omit it, see [Counts.Group]
	Index      GroupIndex             // replaces Groups, if that is nil
	Rejections []Rejection            // topics with too many rejected events, or only ignored records
	Incidents  []Incident             // known reasons why the counts may be wrong
	Sources    []string               // topics that the processors republish to the input
	Audited    int64                  // when the oldest of the partitions' last audits ended, Unix nanoseconds, or None if unset
	Drift      map[string]int64       // recounted minus counted in those audits, by status; without zeros

	Rejected   []Rejected       // outstanding events, ordered by topic and reason
	Shifts     []Incident       // with CauseZone; unlike Incidents, they concern all partitions
	EventTimes map[string]int64 // the newest of each source, if known; Unix nanoseconds
	Removed    []SourceOffsets  // sources that are no longer among Sources, and how far they were read
	Topics     []TopicLedger    // with their pasts
	Unknown    []UnknownStatus  // the most frequent first
	LastEvents []LastEvents     // of each partition
	// DifferSince is when the processors began to have different sources or source profiles, in
	// Unix nanoseconds; 0 while they agree.
	DifferSince int64
	// Disjoint says that two processors have no source in common, as when two deployments use the same topics.
	Disjoint bool

	Dimensions []string // by which all partitions count, if they say so; see CountsBy

	// Window selects the closed deliveries that All and Groups count. It is nil if ClosedInexact.
	Window *ClosedWindow
	// ClosedInexact says that the stored tally of a partition has no closing times, or that the
	// partitions differ in their settings. Closed counts are then those of all deliveries that the
	// partitions have not evicted, which may be more than those of the window.
	ClosedInexact bool

	RejectedStatuses []RejectedStatus  // of all partitions
	Overruled        []OverruledStatus // the sums of all partitions, the most frequent first
}

// CountsBy reports whether Groups is complete for one of the reader's dimensions.
func (c *Counts) CountsBy(dimension string) bool {
	return c.Uniform || slices.Contains(c.Dimensions, dimension)
}

// RejectedEvents returns the number of rejected events, of all topics and reasons.
func (c *Counts) RejectedEvents() (n int64) {
	for _, r := range c.Rejected {
		n += r.Count
	}
	return n
}

// ClosedWindow is the span of event time whose closed deliveries a snapshot counts.
type ClosedWindow struct {
	Length time.Duration // the allowed lateness
	Step   time.Duration // a quarter hour, or a divisor of it
	Since  int64         // the start, in Unix nanoseconds: a multiple of Step; None before the first event
	// Narrow returns a scope of the snapshot with only the deliveries that closed at or after
	// since, which must be a multiple of Step and not before Since.
	Narrow func(scope ScopeCounts, since int64) ScopeCounts
}

// Delivery is a row as readers see it at one position of its partition.
type Delivery struct {
	ID         string
	Status     Status // ABANDONED included
	RawStatus  string
	OccurredAt int64 // time of the latest event
	Since      int64 // start of the current status
	Timeline   []StatusTimes
	Dimensions [NumDimensions]string
	Attributes Attributes
	Closed     bool
	ClosedAt   int64 // None while live
	Removed    bool  // is all that a lookup says about a removed delivery, until its eviction

	Correction  *Correction // that set the current status, or nil
	Corrections Corrections // of the statuses in Timeline
	Source      SourceMark  // as in Row

	LastEventAt int64         // the greatest event time, apart from a correction that only keeps it live
	Stays       []StatusStart // in order; the last one is Status and Since
	Partial     bool          // stays may be missing

	ScheduleTimes
	Arrival     Arrival
	Punctuality Punctuality // of the arrival; see [Limits.Punctuality] for a delivery that is still awaited
}
