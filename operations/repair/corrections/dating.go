package corrections

import (
	"time"

	"deliverystat/counting"
	"deliverystat/model"
)

// Supersede moves e just far enough in the event order to follow latest, so that every real event
// that is newer than both still wins; dated to the present, e would beat a real event in flight.
// It reports false if no event of that status can follow latest.
func Supersede(s *counting.Settings, e *model.Event, latest *model.OrderKey) bool {
	follows := func() bool {
		key := counting.KeyOf(e)
		key.EventID, key.Hash = latest.EventID, latest.Hash // a tie must not be left to these
		return s.Compare(&key, latest) > 0
	}
	if follows() {
		return true
	}
	e.OccurredAt = max(e.OccurredAt, latest.OccurredAt)
	if latest.Sequenced() && (!e.Sequenced || e.Sequence < latest.Sequence) {
		e.Sequence, e.Sequenced = latest.Sequence, true
	}
	if !follows() {
		e.OccurredAt += max(0, s.OrderTime(latest.OccurredAt, latest.Status)-s.OrderTime(e.OccurredAt, e.Status)+1)
	}
	return follows()
}

// RecordTime returns the record timestamp for a correction with that event time which must not
// affect other deliveries of its partition. That is now, unless now would end the period in which
// the partition evicts nothing (see [counting.Settings.CanEvict]). Then it is the end of that
// period, and no earlier, because brokers limit and expire records by their timestamps.
//
// If the topic has message.timestamp.type=LogAppendTime, the broker replaces this timestamp. Eviction then starts as it
// would with the next real event.
func RecordTime(s *counting.Settings, at counting.StreamTime, occurredAt int64, now time.Time) time.Time {
	after := at
	after.LastRecord = max(at.LastRecord, now.UnixNano())
	if s.CanEvict(at) || !s.CanEvict(after) {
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
