package warnings

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"deliverystat/codecs"
)

// IncidentTypes returns the types of warnings that an operator can acknowledge.
func IncidentTypes() []string {
	return []string{EventsSkipped, EventsLost, EventsMisplaced, StreamTimeAhead}
}

// TypeOf returns the type of the warning about an incident.
func TypeOf(in *codecs.Incident) string {
	switch in.Cause {
	case codecs.CauseOffsetReset, codecs.CauseLate, codecs.CauseDelayed:
		return EventsSkipped
	case codecs.CauseWrongPartition, codecs.CauseKeyMismatch:
		return EventsMisplaced
	case codecs.CauseFutureEvent:
		return StreamTimeAhead
	default: // also the causes of later releases
		return EventsLost
	}
}

// OfIncidents returns one warning for each topic and cause.
func OfIncidents(incidents []codecs.Incident) []codecs.Warning {
	rest := slices.DeleteFunc(slices.Clone(incidents), func(in codecs.Incident) bool { return in.Rewound })
	slices.SortFunc(rest, func(a, b codecs.Incident) int {
		return cmp.Or(cmp.Compare(a.Source, b.Source), cmp.Compare(a.Cause, b.Cause), cmp.Compare(a.Partition, b.Partition))
	})
	var all []codecs.Warning
	for len(rest) > 0 {
		first, n := &rest[0], 0
		w := codecs.Warning{Type: TypeOf(first), Source: first.Source, Reason: string(first.Cause)}
		for ; n < len(rest) && rest[n].Source == first.Source && rest[n].Cause == first.Cause; n++ {
			w.Count += rest[n].Count
		}
		w.Detail = detail(&w, rest[:n])
		all, rest = append(all, w), rest[n:]
	}
	return all
}

// detail words incidents of one topic and cause.
func detail(w *codecs.Warning, incidents []codecs.Incident) string {
	topic, group := "the input", "latest-delivery"
	if w.Source != "" {
		topic, group = "source "+w.Source, "normalize-"+w.Source
	}
	records := fmt.Sprintf("%d records of %s", w.Count, topic)
	if w.Count == 1 {
		records = "1 record of " + topic
	}
	where, acknowledge := list(incidents, offsets), "deliverystat warnings acknowledge "+w.Type
	switch incidents[0].Cause {
	case codecs.CauseOffsetReset:
		return fmt.Sprintf("a consumer group offset reset skipped up to %s (%s): "+
			"stop all replicas with the processors role, run deliverystat leave --instance-id for each, "+
			"and reset the group %s (with your --topic-prefix) to the offsets that deliverystat warnings list prints; "+
			"or accept the gap with %s", records, where, group, acknowledge)
	case codecs.CauseLate:
		return fmt.Sprintf("up to %s that an offset reset had skipped came too late when read again (%s): "+
			"replay those with deliverystat dead-letters replay --accept-late, then run %s", records, where, acknowledge)
	case codecs.CauseDelayed:
		return fmt.Sprintf("rejected %s as late because the source was consumed more than --allowed-lateness behind (input %s): "+
			"when it has caught up, run deliverystat dead-letters replay --reason=late --accept-late, then %s", records, where, acknowledge)
	case codecs.CauseTableRebuilt:
		return fmt.Sprintf("the table was rebuilt from an input that lacks its oldest records (%s): "+
			"if live deliveries are older than its retention, publish their status again; then run %s", where, acknowledge)
	case codecs.CauseRetention:
		return fmt.Sprintf("Kafka deleted up to %s unread (%s): "+
			"publish the current status of the affected deliveries again, then run %s", records, where, acknowledge)
	case codecs.CauseTopicReplaced:
		return fmt.Sprintf("%s was recreated or truncated, so any records that were still unread are lost: "+
			"if there were some, publish them again; then run %s", topic, acknowledge)
	case codecs.CauseWrongPartition:
		return fmt.Sprintf("rejected %s because a producer uses a different partitioner than --key-partitioner (%s): "+
			"read this topic with --sources under a new --topic-prefix; or fix the producer, run deliverystat dead-letters replay, then %s", records, where, acknowledge)
	case codecs.CauseKeyMismatch:
		return fmt.Sprintf("rejected %s because the key is not the delivery ID (%s): "+
			"read this topic with --sources under a new --topic-prefix; or fix the producer, publish the events again, then run %s", records, where, acknowledge)
	case codecs.CauseFutureEvent:
		return fmt.Sprintf("stream time was moved into the future (%s), so later events can be treated as out of order or rejected as late, deliveries expire early, and closed counts are too low: "+
			"fix the producer's clock, and rebuild without that record; or, once that time has passed, correct the delivery and run %s", list(incidents, futureRecord), acknowledge)
	default:
		return fmt.Sprintf("events of %s may be missing (%s): recorded by a later release", topic, where)
	}
}

func offsets(in codecs.Incident) string {
	if in.To-in.From == 1 {
		return fmt.Sprintf("partition %d offset %d", in.Partition, in.From)
	}
	return fmt.Sprintf("partition %d offsets %d-%d", in.Partition, in.From, in.To-1)
}

func futureRecord(in codecs.Incident) string {
	at := time.Unix(0, in.At).UTC().Format(time.RFC3339)
	if in.Delivery == "" {
		return fmt.Sprintf("to %s in input partition %d", at, in.Partition)
	}
	return fmt.Sprintf("to %s by delivery %q at input %s", at, in.Delivery, offsets(in))
}
