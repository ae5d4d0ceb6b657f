package warnings

import (
	"fmt"

	"deliverystat/model"
)

// rejectionText returns the cause, and the given remedy with the steps after it.
func rejectionText(r *model.Rejection, remedy string) string {
	reread := "deliverystat reread" // without --since, which would leave the warning profile_changed
	if r.Source != "" {
		reread += " " + r.Source
	}
	if r.Reason == model.AllIgnored {
		return "all records of " + rejectingTopic(r) + " were ignored in the last 24 hours, or since it was first read, so it adds nothing to the counts: " +
			"check only and except in the profile with deliverystat profile check --sample, restart with the corrected one, " +
			"and run " + reread
	}
	const acknowledge = "deliverystat warnings acknowledge events_refused"
	if r.Reason == model.TooLate {
		return fmt.Sprintf("%s: %s. Then, or at once for a backfill or a source's history of deliveries that ended long ago, run %s",
			rejectionFinding(r), remedy, acknowledge)
	}
	return fmt.Sprintf("%s: %s; then run %s. If that cannot count them, run deliverystat reconcile FILE --as-of=now --repair with a current export, then %s",
		rejectionFinding(r), remedy, reread, acknowledge)
}

// rejectionFinding returns how many events were rejected, and why. It is how the text of rejected events begins.
func rejectionFinding(r *model.Rejection) string {
	if r.Count == 1 {
		return fmt.Sprintf("1 event of %s was rejected (%s) and is not counted", rejectingTopic(r), r.Reason)
	}
	return fmt.Sprintf("%d events of %s were rejected (%s) and are not counted", r.Count, rejectingTopic(r), r.Reason)
}

func rejectingTopic(r *model.Rejection) string {
	if r.Source == "" {
		return "the input"
	}
	return "source " + r.Source
}

// remedyOf returns what an operator can do about events that are rejected for reason r.
func remedyOf(r model.Reason) string {
	switch r {
	case model.Unreadable:
		return "the values cannot be read, and deliverystat dead-letters list shows why: for Avro or Protobuf, set --schema-registry-url; " +
			"for a compressed value or AWS Glue's binary formats, have the producer send plain JSON; " +
			"for another JSON layout, set --events-format, or map the fields with --profile; for a list of too many events, split it"
	case model.WrongType, model.MissingField:
		return "fields are missing or have the wrong type: map them with --profile"
	case model.InvalidID:
		return "the delivery IDs are invalid: map a different field with --profile"
	case model.InvalidTime:
		return "the event times cannot be parsed: map a different field or set a default time zone with --profile"
	case model.AttributeTooLong:
		return "an attribute is too long: map a different field with --profile"
	case model.UnknownSchema:
		return "the schemas are not in the schema registry: set --schema-registry-url to the registry that the producers use"
	case model.UnusableSchema:
		return "the registry has the schemas, but they do not compile, and deliverystat dead-letters list shows why: " +
			"have the producer register a valid schema with all its references"
	case model.KeyMismatch:
		return "the record keys are not the delivery IDs: " + AdviceFixProducer
	case model.NoSequence:
		return "the events have no sequence: map its field with --profile, or use --order-by=event-time"
	case model.WrongPartition:
		return "the records are not in the partitions of their keys: " + AdviceFixProducer
	case model.Future:
		return "the event times are ahead of the record timestamps: correct the producers' clocks, set zone in the profile if the times are local, or raise --max-future; " +
			"zone never overrides a Z or an offset, so if that is wrong, use the record timestamps with occurred_at: $record"
	case model.TooLate:
		return "the event times are so old that the table may have forgotten the deliveries: if a clock or the date format is wrong, fix the producer or the profile; " +
			"after that, or after a backlog, run deliverystat reconcile FILE --as-of=now --repair with a current export"
	case model.AllIgnored:
	}
	return "see deliverystat dead-letters list"
}
