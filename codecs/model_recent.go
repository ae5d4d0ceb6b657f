package codecs

import (
	"fmt"
	"slices"
)

// Recent says what became of the last events of one partition of a topic: how many
// there were, and how many of them were refused.
type Recent struct {
	Source    string // the topic, "" for the input itself
	Partition int32  // of the source
	Period    int64  // of the newest of the events, counted from 1970; see package processors
	Events    int64  // all that were not ignored; older ones count less
	Refused   []ReasonCount
	Ignored   int64 // records with a value that were ignored since the last event
	Seen      int64 // period of the newest record, ignored or not; 0 if that is not watched
}

// AllIgnored is the Reason of a Refusal about a topic whose records are all ignored. No dead letter
// has it.
const AllIgnored Reason = "ignored"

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

// Refusal says that more than half of the last events of a topic were refused for
// one reason: whatever the counts say, they are not those of that topic.
type Refusal struct {
	Source string // the topic, "" for the input itself
	Reason Reason
	Share  float64 // of the events, more than 0.5
}

// String says how many, why, and what to do.
func (r Refusal) String() string {
	topic := "the input"
	if r.Source != "" {
		topic = "source " + r.Source
	}
	if r.Reason == AllIgnored {
		return "all records of " + topic + " were ignored in the last 24 hours, or since it was first read, so it adds nothing to the counts: " +
			"check only and except in the profile, with deliverystat profile check --sample"
	}
	return fmt.Sprintf("%d%% of recent events in %s were rejected (%s): %s", int(r.Share*100), topic, r.Reason, r.Reason.Remedy())
}

// Remedy returns what an operator can do if most events are refused for reason r.
func (r Reason) Remedy() string {
	switch r {
	case Unreadable:
		return "the record format is not recognized: set --events-format, or map the fields with --profile"
	case WrongType, MissingField:
		return "fields are missing or have the wrong type: map them with --profile"
	case InvalidID:
		return "the delivery IDs are invalid: map a different field with --profile"
	case InvalidTime:
		return "the event times cannot be parsed: map a different field or set a default time zone with --profile"
	case AttributeTooLong:
		return "an attribute is too long: map a different field with --profile"
	case UnknownSchema:
		return "the schemas are not in the schema registry: set --schema-registry-url to the registry that the producers use"
	case KeyMismatch:
		return "the record keys are not the delivery IDs: read this topic with --sources"
	case NoSequence:
		return "the events have no sequence: map its field with --profile, or use --order-by=event-time"
	case WrongPartition:
		return "the records are not in the partitions that --key-partitioner expects: set it to the producers' partitioner, or read this topic with --sources"
	case Future:
		return "the event times are ahead of the record timestamps: correct the producers' clocks, set zone in the profile if the times are local, or raise --max-future"
	case TooLate:
		return "the events arrive later than --allowed-lateness: raise it, or replay them with dead-letters replay --accept-late"
	case AllIgnored:
	}
	return "see deliverystat dead-letters list"
}
