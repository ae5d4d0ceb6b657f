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
	return fmt.Sprintf("%d %% of the last events of %s were refused (%s): %s", int(r.Share*100), topic, r.Reason, r.Reason.Remedy())
}

// Remedy returns what an operator can do if most events are refused for reason r.
func (r Reason) Remedy() string {
	switch r {
	case Unreadable:
		return "their values are not of a known shape: name it with --events-format, or say where the fields are with --profile"
	case WrongType, MissingField:
		return "fields are not where they are looked for: say where they are with --profile"
	case InvalidID:
		return "their delivery IDs can not be used: name another field with --profile"
	case InvalidTime:
		return "their times can not be read: name another field, or the zone of times that have none, with --profile"
	case AttributeTooLong:
		return "an attribute is too long: name another field with --profile"
	case UnknownSchema:
		return "the schema registry does not know their schemas: name that of the producers with --schema-registry-url"
	case KeyMismatch:
		return "their keys are not the delivery IDs: read this topic with --sources"
	case NoSequence:
		return "they have no sequence: name its field with --profile, or order by --order-by=event-time"
	case WrongPartition:
		return "their keys do not lie where --key-partitioner puts them: name that of the producers, or read this topic with --sources"
	case Future:
		return "their times are ahead of the time at which they came: set the clocks of the producers, or raise --max-future"
	case TooLate:
		return "they come later than --allowed-lateness: send them back with dead-letters replay --accept-late, or raise it"
	}
	return "see deliverystat dead-letters list"
}
