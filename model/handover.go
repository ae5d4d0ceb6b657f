package model

import "github.com/cespare/xxhash/v2"

// SourceMark is a short hash of the name of a source, or 0 for none. Several sources can have the same mark.
type SourceMark uint16

// MarkOf returns the mark of a source. The input, whose name is empty, has none.
func MarkOf(source []byte) SourceMark {
	if len(source) == 0 {
		return 0
	}
	return SourceMark(xxhash.Sum64(source)%(1<<16-1) + 1)
}

// Clocks returns the time at which the deliveries are judged that have a status from a source, in Unix nanoseconds.
type Clocks func(SourceMark, Status) int64

// Handover counts the deliveries that had a status from one source, and got their next event from a source, which may be
// the same. A handover with only a count stands for the events that show neither.
type Handover struct {
	From, To SourceMark // To is 0 if the sender of the next event is unknown
	Status   uint32     // see [Lifecycle.Checksum]
	Count    int64      // negative if it takes back earlier counts
}

// Handovers has the handovers to one source, which health/handover maintains.
type Handovers struct {
	Counts []Handover
	Hours  int64 // of event time that Counts stand for
	Newest int64 // the last of those hours, since 1970
}
