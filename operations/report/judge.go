package report

import (
	"cmp"
	"slices"
	"time"

	"deliverystat/codecs"
	"deliverystat/model"
)

// Times are compared in microseconds, because the archive stores no more.

// verdict is what a summary adds to the figures, besides its outcome.
type verdict struct {
	arrived        bool
	onTime, late   bool
	onTimeByLatest bool
	failed         bool // an attempt has failed, before any arrival
}

func (q *Query) judge(s *codecs.Summary) (v verdict) {
	arrival := arrivalOf(s, q.Settings.Lifecycle)
	v.arrived = !arrival.IsZero()
	v.failed = slices.ContainsFunc(s.Timeline, func(stay codecs.Stay) bool {
		return slices.Contains(q.Failed, stay.Status) && (!v.arrived || stay.First.UnixMicro() < arrival.UnixMicro())
	})
	if v.arrived && s.DelaySeconds != nil {
		v.late = *s.DelaySeconds > 0
		v.onTime = !v.late
		v.onTimeByLatest = arrival.UnixMicro() <= cmp.Or(s.PromisedBy, s.FirstPromisedBy).UnixMicro()
	}
	return v
}

// arrivalOf returns the arrival of a summary, or zero. The summaries of release 0.11.0 and earlier do not state it, so a
// successful outcome stands for it. That does not hold after a return, which is delivered to the sender.
func arrivalOf(s *codecs.Summary, l *model.Lifecycle) time.Time {
	if !s.ArrivedAt.IsZero() {
		return s.ArrivedAt
	}
	isReturn := func(stay codecs.Stay) bool {
		status, known := l.Lookup(stay.Status)
		return known && l.Return(status)
	}
	outcome, known := l.Lookup(s.Outcome)
	if known && l.SuccessfulOutcome(outcome) && !slices.ContainsFunc(s.Timeline, isReturn) {
		return s.ClosedAt
	}
	return time.Time{}
}
