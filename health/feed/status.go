package feed

import (
	"time"

	"deliverystat/model"
)

// State says whether a feed sends as usual.
type State uint8

// The states.
const (
	Normal      State = iota // it sends, or is usually quiet now
	Interrupted              // it was busy, or is usually busy now, and lacks the events of 25 minutes or more; see lull.go
	Silent                   // it has had no recent event for longer than its baseline explains
)

// Status is the judgment of a feed at one time.
type Status struct {
	State State
	// Until is the time up to which the events of the feed are presumably complete.
	Until time.Time
	// Awaited means that the events after Until are expected soon. A sparse feed or a batch is never awaited.
	Awaited bool
	// Limited means that only the hours before the stop expect those events, so the wait ends by itself.
	Limited bool
	// Missing means that events after Until may be missing. It lasts when a limited wait has ended.
	Missing bool
	// Lull means that the baseline expects those events, but that too few events are due to suspect an outage.
	Lull bool
	// Ordinary means that the next event is awaited, but that a healthy feed of this rate often takes as long.
	Ordinary bool
}

// MayBeHarmless reports whether a pause may be a lull or an early closing, and not an outage.
func (s Status) MayBeHarmless() bool { return s.Lull || s.Limited }

const (
	// A feed that stops after minBusy is interrupted, unless it usually closes within closingMargin.
	minBusy, closingMargin = hour, 35 * minute

	// maxInterruption limits the wait if the baseline does not confirm the outage. It may be an early closing, and the
	// wait delays notifications.
	maxInterruption = 4 * hour

	// youngWait is the wait for a feed without a baseline that has been busy only briefly. It covers the restart of a
	// connector.
	youngWait = 20 * minute
)

// MayHaveStopped is the part of [Judge] that needs no baseline. If it is false, the state is Normal.
func MayHaveStopped(f *model.Feed, at time.Time) bool {
	return f.Last != 0 && at.UnixMilli()-(f.Newest-f.Unproved) >= minSilence
}

// Judge returns the status of f at a time, which may be zero. The zone of the time is that of the opening hours. A time
// is only compared with one that is the same kind of day in the calendar, which may be nil.
func Judge(f *model.Feed, at time.Time, calendar *model.Calendar) Status {
	if f.Last == 0 || at.IsZero() {
		return Status{}
	}
	s := newStretch(f, silentSince(f), at, calendar)
	until := s.completeUntil(f)
	stop := max(s.end-f.Unproved, until)
	if stop > s.end { // without a usable baseline, silentSince knows no usual age
		s.fill(f, stop)
	}
	s.behind = f.Last-until > minute
	status := s.judgeByRecentHours(stop)
	status.Until = time.UnixMilli(until)
	status.Ordinary = status.Awaited && !status.Limited && !status.Missing && s.isOrdinary(stop)
	return status
}

// judge returns the status of a feed whose accepted events end at stop, without Until.
func (s *stretch) judge(stop int64) Status {
	if s.silent() {
		return Status{State: Silent, Awaited: s.regularlyBusy(), Missing: true}
	}
	elapsed, busyFor := s.now-stop, s.busyUntil(stop)
	stopped := busyFor >= minBusy && !s.usuallyCloses(stop)
	status := Status{Missing: stopped && elapsed >= minSilence}
	hasNoBaseline := len(s.periods) == 0
	busyOrJustBegun := busyFor >= youngWait || stop-s.first < youngWait
	switch {
	case s.usuallyBusy(s.now) && !s.hasClosedAsUsual(stop):
		recent := min(elapsed, hour) // before the opening, the time since the last event is no interruption
		status.Awaited = true
		status.Missing = status.Missing || s.usuallyFilled(s.now-recent+slot, recent-slot) >= minSilence
	case stopped:
		status.Awaited, status.Limited = elapsed < maxInterruption, true
	case hasNoBaseline && busyOrJustBegun && !s.isClosed(s.now):
		status.Awaited, status.Limited = elapsed < youngWait, true
	}
	status.Missing = status.Missing && s.lacksEnough(stop, s.now, stopped)
	status.Lull = status.Awaited && !status.Limited && s.isLull(stop, stopped)
	if status.Awaited && status.Missing {
		status.State = Interrupted
	}
	return status
}

// busyUntil returns for how long the feed had been busy when its events end. An outage has no records, so a feed that
// is sending the backlog counts as busy as it was before the outage.
func (s *stretch) busyUntil(stop int64) int64 {
	busyFor := s.busyBefore(stop)
	if busyFor >= minBusy || !s.behind {
		return busyFor
	}
	var empty int64
	for at := stop; at >= s.first; at -= slot {
		switch {
		case s.eventsAt(at) == 0:
			empty += slot
		case empty < minSilence:
			empty = 0
		case s.usuallyCloses(at):
			return busyFor
		default:
			return max(busyFor, s.busyBefore(at))
		}
	}
	return busyFor
}

// usuallyCloses reports whether the baseline explains that a busy feed stops at a time. The calendar is no such
// explanation: a feed that was busy on a holiday is open on that day.
func (s *stretch) usuallyCloses(at int64) bool {
	if len(s.periods) == 0 {
		return s.isClosed(at + closingMargin)
	}
	if !isDayOff(s.calendar, nanos(at)) {
		return !s.usuallyBusy(at + closingMargin)
	}
	everyDay := *s
	everyDay.calendar = nil
	return !everyDay.usuallyBusy(at + closingMargin)
}
