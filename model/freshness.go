package model

import "time"

// Age says how far a response is behind a topic.
type Age struct {
	Lag       int64         // offsets that the response does not reflect; negative if unknown
	Staleness time.Duration // the response reflects all that could be read this long ago
	Known     bool          // Staleness is a proven bound
}

// Freshness is the age of a response relative to the input and all sources together.
type Freshness struct {
	Age
	// Interrupted is true if a source is not being consumed. The response is then stale, however
	// small its staleness still is.
	Interrupted bool
	Sources     []SourceFreshness
}

// SourceFreshness is the age of a response relative to one source.
type SourceFreshness struct {
	Age
	Topic    string
	State    SourceState
	Position Position // offsets of the source that the response reflects at least
}

// SourceState says whether a source is being consumed.
type SourceState string

// The states of a source.
const (
	SourcePending      SourceState = "pending"      // this replica has not probed it yet
	SourceConsuming    SourceState = "consuming"    // every partition is idle or advances
	SourceStalled      SourceState = "stalled"      // a partition has unread records and does not advance
	SourceUnassigned   SourceState = "unassigned"   // no replica consumes some partition
	SourceNotFound     SourceState = "not_found"    // the topic does not exist
	SourceUnauthorized SourceState = "unauthorized" // ACLs hide the topic or its group from this replica
)

// SourceStatus is the state of a source as a replica last saw it.
type SourceStatus struct {
	Topic      string
	State      SourceState
	Since      time.Time
	Partitions []int32     // that are stalled or unassigned
	Previous   SourceState // the state before Since; empty if there was none
}
