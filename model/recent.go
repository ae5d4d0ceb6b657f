package model

import "slices"

// Recent holds the estimated rejection statistics of one partition, as a checkpoint row from
// before the migration can have them. It is only decoded; see [Series].
type Recent struct {
	Source    string // the topic, "" for the input itself
	Partition int32  // of the source
	Period    int64  // of the newest event, in five-minute periods since 1970
	Events    int64  // all that were not ignored; older ones count less
	Rejected  []ReasonCount
	Ignored   int64 // records with a value that were ignored since the last event
	Seen      int64 // period of the newest record, ignored or not; 0 if not tracked
}

// ReasonCount is how many events were rejected for one reason.
type ReasonCount struct {
	Reason Reason
	Events int64
}

// Clone returns a copy that shares nothing with r.
func (r Recent) Clone() Recent {
	r.Rejected = slices.Clone(r.Rejected)
	return r
}
