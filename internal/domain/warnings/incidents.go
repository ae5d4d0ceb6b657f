package warnings

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"deliverystat/codecs"
)

// IncidentTypes returns the types of warnings that an operator can acknowledge.
func IncidentTypes() []string {
	return []string{EventsSkipped, EventsLost, EventsMisplaced, StreamTimeAhead, EventsRefused, EventTimeShifted}
}

// TypeOf returns the type of the warning about an incident.
func TypeOf(in *codecs.Incident) string {
	switch in.Cause {
	case codecs.CauseOffsetReset, codecs.CauseLate, codecs.CauseDelayed, codecs.CauseSourceRemoved:
		return EventsSkipped
	case codecs.CauseRejected, codecs.CauseBeforeUpgrade:
		return EventsRefused
	case codecs.CauseZone:
		return EventTimeShifted
	case codecs.CauseWrongPartition, codecs.CauseKeyMismatch:
		return EventsMisplaced
	case codecs.CauseFutureEvent:
		return StreamTimeAhead
	default: // also the causes of later releases
		return EventsLost
	}
}

// Incidents returns everything in f that an operator can acknowledge.
func Incidents(f *Facts) []codecs.Incident {
	all := slices.Concat(f.Counts.Incidents, f.Counts.Shifts, f.Removed)
	for _, r := range f.Counts.Refusals {
		if r.Reason != codecs.AllIgnored {
			all = append(all, r.Incident())
		}
	}
	return slices.DeleteFunc(all, func(in codecs.Incident) bool { return in.Rewound })
}

// Recorded returns the warnings about the incidents in f that chosen selects.
func Recorded(f *Facts, chosen func(*codecs.Incident) bool) (all []codecs.Warning) {
	for _, r := range f.Counts.Refusals {
		if r.Reason != codecs.AllIgnored && chosen(new(r.Incident())) {
			all = append(all, codecs.Warning{
				Type: EventsRefused, Source: r.Source, Reason: string(r.Reason), Share: roundShare(r.Share), Count: r.Count, Detail: r.String(),
			})
		}
	}
	return append(all, OfIncidents(slices.DeleteFunc(Incidents(f), func(in codecs.Incident) bool {
		return in.Cause == codecs.CauseRejected || !chosen(&in)
	}))...)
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

// detail describes the incidents of one topic and cause, and the fix.
func detail(w *codecs.Warning, incidents []codecs.Incident) string {
	topic, reread := "the input", "deliverystat reread"
	if w.Source != "" {
		topic, reread = "source "+w.Source, reread+" "+w.Source
	}
	records := fmt.Sprintf("%d records of %s", w.Count, topic)
	if w.Count == 1 {
		records = "1 record of " + topic
	}
	where, acknowledge := list(incidents, offsets), "deliverystat warnings acknowledge "+w.Type
	reconcile := "deliverystat reconcile FILE --apply with a current export, then " + acknowledge
	repair := "run " + reread + ". If that cannot count them, run " + reconcile
	switch incidents[0].Cause {
	case codecs.CauseOffsetReset:
		return fmt.Sprintf("a consumer group offset reset skipped up to %s (%s): %s", records, where, repair)
	case codecs.CauseLate:
		return fmt.Sprintf("up to %s that an offset reset had skipped came too late when read again (%s): run %s", records, where, reconcile)
	case codecs.CauseDelayed:
		return fmt.Sprintf("rejected %s as late because the source was consumed more than --allowed-lateness behind (input %s): "+
			"when it has caught up, run %s", records, where, reconcile)
	case codecs.CauseBeforeUpgrade:
		return fmt.Sprintf("most recent events of %s were rejected before the upgrade, and are not in rejected_events: "+
			"fix what deliverystat dead-letters list shows, run %s, then %s", topic, reread, acknowledge)
	case codecs.CauseSourceRemoved:
		unread := "it has up to " + strconv.FormatInt(w.Count, 10) + " unread records"
		if w.Count == 0 {
			unread = "ACLs or errors hide whether it has unread records"
		}
		return fmt.Sprintf("no processor consumes %s any more, and %s: add it to --sources again, or, if it is retired, run %s", topic, unread, acknowledge)
	case codecs.CauseRowsMissing:
		if !slices.ContainsFunc(incidents, func(in codecs.Incident) bool { return in.At != 0 }) {
			reconcile = "deliverystat reconcile FILE --apply with a current export; the counts are right, but this replica lacks those deliveries until they change or are evicted"
		}
		return fmt.Sprintf("the restored latest-delivery table lacks %d rows (partition %s), as when Kafka deletes its records: "+
			"set its cleanup.policy to compact, and run %s", w.Count, list(incidents, partition), reconcile)
	case codecs.CauseEndingsMissing:
		return fmt.Sprintf("the topic delivery-endings has lost records (partition %s), so a repeated terminal status or a later scan of a delivery "+
			"that ended before may be counted again: set its cleanup.policy to compact, and run %s", list(incidents, partition), reconcile)
	case codecs.CauseTransactionLost:
		return fmt.Sprintf("a broker lost up to %s from a committed transaction (%s): %s", records, where, repair)
	case codecs.CauseZone:
		return fmt.Sprintf("event times of %s that have no zone of their own have been %s their record timestamps for an hour or more, so closed and stuck counts may be wrong: "+
			"correct zone in the profile and fill a new input from the sources, under a new --topic-prefix: "+
			"counted events keep their times, and reread only adds events; or, if the times are right, run %s",
			topic, shift(incidents[0].To), acknowledge)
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
			"read this topic with --sources under a new --topic-prefix; or fix the producer, and %s", records, where, repair)
	case codecs.CauseKeyMismatch:
		return fmt.Sprintf("rejected %s because the key is not the delivery ID (%s): "+
			"read this topic with --sources under a new --topic-prefix; or fix the producer, and %s", records, where, repair)
	case codecs.CauseFutureEvent:
		return fmt.Sprintf("stream time was moved into the future (%s), so later events can be treated as out of order or rejected as late, deliveries expire early, and closed counts are too low: "+
			"fix the producer's clock, and rebuild without that record; or, once that time has passed, correct the delivery and run %s", list(incidents, futureRecord), acknowledge)
	default:
		return fmt.Sprintf("events of %s may be missing (%s): recorded by a later release", topic, where)
	}
}

// ForLog returns the detail of w without delivery IDs, which logs must not contain.
func ForLog(w *codecs.Warning) string {
	if w.Type == StreamTimeAhead {
		return "an event moved stream time into the future: deliverystat warnings list names it, and the fix"
	}
	return w.Detail
}

func offsets(in codecs.Incident) string {
	if in.To-in.From == 1 {
		return fmt.Sprintf("partition %d offset %d", in.Partition, in.From)
	}
	return fmt.Sprintf("partition %d offsets %d-%d", in.Partition, in.From, in.To-1)
}

func partition(in codecs.Incident) string { return strconv.Itoa(int(in.Partition)) }

// shift describes the minutes by which event times are ahead.
func shift(minutes int64) string {
	direction := "ahead of"
	if minutes < 0 {
		minutes, direction = -minutes, "behind"
	}
	return fmt.Sprintf("%d:%02d hours %s", minutes/60, minutes%60, direction)
}

func futureRecord(in codecs.Incident) string {
	at := time.Unix(0, in.At).UTC().Format(time.RFC3339)
	if in.Delivery == "" {
		return fmt.Sprintf("to %s in input partition %d", at, in.Partition)
	}
	return fmt.Sprintf("to %s by delivery %q at input %s", at, in.Delivery, offsets(in))
}
