package model

import "fmt"

// Rejected is the number of rejected events of a topic that have not been counted since.
type Rejected struct {
	Source string // the topic, "" for the input
	Reason Reason
	Count  int64
}

// Rejection is the cause of a warning events_refused: the rejected events of a topic have reached the
// threshold, and some are still outstanding.
type Rejection struct {
	Source string // the topic, "" for the input
	Reason Reason
	Share  float64 // of the topic's events that were rejected, for any reason, in the latest such hour or day
	Count  int64   // outstanding events with this reason
	Since  int64   // they were rejected at or after this time, Unix nanoseconds
	Raised int64   // when the topic last reached the threshold, Unix nanoseconds
}

// AllIgnored is the Reason of a Refusal about a topic whose records are all ignored. No dead letter
// has it.
const AllIgnored Reason = "ignored"

// Incident returns the incident by which r is acknowledged. It changes only when the threshold is
// reached again.
func (r Rejection) Incident() Incident {
	return Incident{Cause: CauseRejected, Source: r.Source, At: r.Raised, Count: r.Count}
}

// String returns the cause and the fix.
func (r Rejection) String() string {
	reread := "deliverystat reread" // without --since, which would leave the warning profile_changed
	if r.Source != "" {
		reread += " " + r.Source
	}
	if r.Reason == AllIgnored {
		return "all records of " + r.topic() + " were ignored in the last 24 hours, or since it was first read, so it adds nothing to the counts: " +
			"check only and except in the profile with deliverystat profile check --sample, restart with the corrected one, " +
			"and run " + reread
	}
	const acknowledge = "deliverystat warnings acknowledge events_refused"
	if r.Reason == TooLate {
		return fmt.Sprintf("%s: %s. Then, or at once for a backfill or a source's history of deliveries that ended long ago, run %s",
			r.Finding(), r.Reason.Remedy(), acknowledge)
	}
	return fmt.Sprintf("%s: %s; then run %s. If that cannot count them, run deliverystat reconcile FILE --as-of=now --repair with a current export, then %s",
		r.Finding(), r.Reason.Remedy(), reread, acknowledge)
}

// Finding returns how many events were rejected, and why. It is how the text of rejected events begins.
func (r Rejection) Finding() string {
	if r.Count == 1 {
		return fmt.Sprintf("1 event of %s was rejected (%s) and is not counted", r.topic(), r.Reason)
	}
	return fmt.Sprintf("%d events of %s were rejected (%s) and are not counted", r.Count, r.topic(), r.Reason)
}

func (r Rejection) topic() string {
	if r.Source == "" {
		return "the input"
	}
	return "source " + r.Source
}

// Remedy returns what an operator can do about events that are rejected for reason r.
func (r Reason) Remedy() string {
	switch r {
	case Unreadable:
		return "the values cannot be read, and deliverystat dead-letters list shows why: for Avro or Protobuf, set --schema-registry-url; " +
			"for a compressed value or AWS Glue's binary formats, have the producer send plain JSON; " +
			"for another JSON layout, set --events-format, or map the fields with --profile; for a list of too many events, split it"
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
		return "the record keys are not the delivery IDs: " + AdviceFixProducer
	case NoSequence:
		return "the events have no sequence: map its field with --profile, or use --order-by=event-time"
	case WrongPartition:
		return "the records are not in the partitions of their keys: " + AdviceFixProducer
	case Future:
		return "the event times are ahead of the record timestamps: correct the producers' clocks, set zone in the profile if the times are local, or raise --max-future; " +
			"zone never overrides a Z or an offset, so if that is wrong, use the record timestamps with occurred_at: $record"
	case TooLate:
		return "the event times are so old that the table may have forgotten the deliveries: if a clock or the date format is wrong, fix the producer or the profile; " +
			"after that, or after a backlog, run deliverystat reconcile FILE --as-of=now --repair with a current export"
	case AllIgnored:
	}
	return "see deliverystat dead-letters list"
}
