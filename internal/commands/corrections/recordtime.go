package corrections

import (
	"time"

	"deliverystat/processors"
)

// RecordTime returns the record timestamp for a correction with that event time which must not
// affect other deliveries of its partition. That is now, unless now would end the period in which
// the partition evicts nothing (see [processors.Settings.CanForget]). Then it is the end of that
// period, and no earlier, because brokers limit and expire records by their timestamps.
func RecordTime(s *processors.Settings, at processors.StreamTime, occurredAt int64, now time.Time) time.Time {
	after := at
	after.LastRecord = max(at.LastRecord, now.UnixNano())
	if s.CanForget(at) || !s.CanForget(after) {
		return now
	}
	// Kafka keeps milliseconds.
	last := time.Unix(0, at.FirstRecord).Add(s.Lateness - 1).Truncate(time.Millisecond)
	first := time.Unix(0, occurredAt).Add(time.Millisecond - 1 - s.MaxFuture).Truncate(time.Millisecond)
	if last.Before(first) {
		return first // or the event would be rejected as future
	}
	return last
}
