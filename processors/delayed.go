package processors

import (
	"strconv"
	"time"

	"deliverystat/codecs"
	"deliverystat/processors/kafka"
)

// Sources and their partitions are republished independently. After a long outage, the first to
// catch up moves the stream time, and events that waited in the others are rejected as late
// although their producers were punctual. That loses deliveries, so it is an incident.

// headerSourceDelayed marks an event that was punctual in its source, and has waited there for so
// long that it may be late in the input.
const headerSourceDelayed = "deliverystat.source.delayed"

// delayed reports whether an event that is republished now gets headerSourceDelayed.
func (s *Settings) delayed(e *sourceEvent, now time.Time) bool {
	deadline := addDuration(e.occurredAt, s.Lateness)
	return unixNano(e.timestamp) <= deadline && deadline < addDuration(now.Add(clockTolerance).UnixNano(), s.MaxFuture)
}

// noteDelayed records a late event of the input if the wait in its source made it late. It must be
// called before the checkpoint of the record is applied.
func (d *deliveryState) noteDelayed(r *kafka.Record) {
	headers := make(map[string]string, len(r.Headers))
	for _, h := range r.Headers {
		headers[string(h.Key)] = string(h.Value)
	}
	partition, partitionErr := strconv.ParseInt(headers[HeaderSourcePartition], 10, 32)
	offset, offsetErr := strconv.ParseInt(headers[HeaderSourceOffset], 10, 64)
	source := headers[HeaderSourceTopic]
	if headers[headerSourceDelayed] == "" || partitionErr != nil || offsetErr != nil || source == "" || len(source) > maxCheckpointBytes {
		return
	}
	covered := func(cause codecs.Cause) bool {
		in := d.incidents.find(cause, source, int32(partition))
		return in != nil && in.From <= offset && offset < in.To
	}
	counted := d.sources.passed(source, int32(partition), offset) && !covered(codecs.CauseOffsetReset) // before a rewind
	if counted || covered(codecs.CauseLate) {
		return
	}
	// With the offsets of the input, because one incident for each source partition could displace all others.
	d.incidents.add(codecs.Incident{
		Cause: codecs.CauseDelayed, Source: source, Partition: r.Partition, From: r.Offset, To: r.Offset + 1, Count: 1, At: d.decoded.Event.OccurredAt,
	})
}
