package counting

import (
	"fmt"
	"time"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

// Verdict is the result of a record with its reason, if the record was rejected or was
// late and applied nevertheless.
type Verdict struct {
	Result Result
	Reason model.Reason // of the dead letter; "" unless Late or Refused
	Detail string       // one sentence for people
}

// ValidateEvent decides whether a decoded record is a plausible event. timestamp is that of
// the record; misplaced means that its key belongs to another partition. The result depends
// on the record alone, not on what came before it.
func (s *Settings) ValidateEvent(d *input.Decoded, timestamp int64, misplaced bool) Verdict {
	switch d.Outcome {
	case input.IsIgnored:
		return Verdict{Result: Ignored}
	case input.IsRejected:
		return Verdict{Rejected, d.Reason, d.Detail}
	case input.IsEvent:
	}
	e := &d.Event
	if misplaced {
		return Verdict{Rejected, model.WrongPartition, "the record key hashes to a different partition"}
	}
	if v := s.ValidateTime(e, timestamp); v.Reason != "" {
		return v
	}
	if s.OrderBy == BySequence && !e.Sequenced {
		return Verdict{Rejected, model.NoSequence, "events are ordered by sequence, but this event has none"}
	}
	return Verdict{}
}

// ValidateTime is the part of [Settings.ValidateEvent] that protects stream time.
func (s *Settings) ValidateTime(e *model.Event, timestamp int64) Verdict {
	switch {
	case e.OccurredAt < input.MinEventTime:
		return Verdict{Rejected, model.InvalidTime, fmt.Sprintf("the event time %s is before 2015", FormatTime(e.OccurredAt))}
	case e.OccurredAt > AddDuration(timestamp, s.MaxFuture):
		return Verdict{Rejected, model.Future, fmt.Sprintf("the event time %s is later than the record's timestamp %s + %s", FormatTime(e.OccurredAt), FormatTime(timestamp), s.MaxFuture)}
	}
	return Verdict{}
}

// FormatTime formats a time, which may be model.None, for people.
func FormatTime(t int64) string {
	if t == model.None {
		return "none"
	}
	return time.Unix(0, t).UTC().Format(time.RFC3339Nano)
}
