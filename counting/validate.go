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
//
// A closing that is dated up to [ClosingTolerance] beyond MaxFuture is valid. ValidateEvent moves it in d to the
// timestamp plus MaxFuture, so the caller must use the event only afterwards.
func (s *Settings) ValidateEvent(d *input.Decoded, timestamp int64, misplaced bool) Verdict {
	verdict := s.ValidateAsStated(d, timestamp, misplaced)
	if verdict.Reason != model.Future {
		return verdict
	}
	// The plain timestamp would put the closing before those events of the same clock that were accepted.
	limit := AddDuration(timestamp, s.MaxFuture)
	if !s.countsAtLimit(&d.Event, limit) {
		return verdict
	}
	moved := *d
	e := &moved.Event
	moved.StatedAt, e.OccurredAt = e.OccurredAt, limit
	e.StartsAt = min(e.StartsAt, AddDuration(limit, model.MaxStartAhead))
	e.Hash = s.Lifecycle.HashEvent(e)
	if verdict = s.ValidateAsStated(&moved, timestamp, misplaced); verdict.Result == Applied {
		*d = moved
	}
	return verdict
}

// ClosingTolerance is how far beyond MaxFuture a closing may be dated. One that is further ahead may be only planned.
const ClosingTolerance = time.Hour

// countsAtLimit reports whether an event that is dated beyond a limit counts at that limit. A live event never does,
// because it could then follow a closing from a right clock, and reopen the delivery.
func (s *Settings) countsAtLimit(e *model.Event, limit int64) bool {
	isClosing := s.Lifecycle.Terminal(e.Status) && e.Correction == nil
	return s.Has(FutureClosings) && isClosing && e.OccurredAt <= AddDuration(limit, ClosingTolerance)
}

// ValidateAsStated is [Settings.ValidateEvent] without the tolerance for closings. It is for rows of exports and for
// checks of a zone, where a time in the future is a mistake that the user can correct first.
func (s *Settings) ValidateAsStated(d *input.Decoded, timestamp int64, misplaced bool) Verdict {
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
