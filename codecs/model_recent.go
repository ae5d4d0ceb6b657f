package codecs

import "slices"

// Recent is the estimate of recent events and rejections of one partition of a topic that releases
// up to 3375c1c stored. It is still decoded, but no longer written: see [Series].
type Recent struct {
	Source    string // the topic, "" for the input itself
	Partition int32  // of the source
	Period    int64  // of the newest of the events, in five minutes since 1970
	Events    int64  // all that were not ignored; older ones count less
	Refused   []ReasonCount
	Ignored   int64 // records with a value that were ignored since the last event
	Seen      int64 // period of the newest record, ignored or not; 0 if that is not watched
}

// ReasonCount is how many events were refused for one reason.
type ReasonCount struct {
	Reason Reason
	Events int64
}

// Clone returns a copy that shares nothing with r.
func (r Recent) Clone() Recent {
	r.Refused = slices.Clone(r.Refused)
	return r
}
