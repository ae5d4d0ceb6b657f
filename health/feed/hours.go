package feed

import "time"

// The baseline needs two weeks to learn new opening hours. Until then, the first pause under the new hours serves as
// their pattern: a pause that was unusual, and that no backlog followed. When the feed stops at about the same time
// again, no events are expected during the hours of that pause. There is no warning and no alert then. But an outage
// can repeat too, so the feed is awaited for the first 25 minutes, and afterwards its events count as possibly
// missing. Both precautions end once the pattern is established (repeats.go).

const (
	// sameTime includes the hour by which daylight saving time moves a closing.
	sameTime = 90 * minute
	// minClosed keeps a short outage from being taken for opening hours.
	minClosed = hour
)

// closedHours is a pause that is taken to repeat with a period.
type closedHours struct {
	from, to, period int64
	resumed          int64 // the end of the whole pause
}

func (c closedHours) contains(at int64) bool {
	return at >= c.from && (at-c.from)%c.period < c.to-c.from
}

// judgeByRecentHours is [stretch.judge], and allows for the hours in which the feed has begun to close.
func (s *stretch) judgeByRecentHours(stop int64) Status {
	status := s.judge(stop)
	if !status.Awaited && !status.Missing {
		return status
	}
	s.closed = s.recentlyClosed(stop)
	if len(s.closed) == 0 {
		return status
	}
	allowing := s.judge(stop)
	waitCoversPause := allowing.Awaited && !status.Missing
	if waitCoversPause || s.closesAsBefore() {
		return allowing
	}
	if !status.Missing && s.now-stop < minSilence {
		// A doubt would begin anew after each single event, and so keep all notifications of the evening unsafe.
		// The wait is short, because it delays notifications.
		status.Lull = !status.Limited
		return status
	}
	allowing.Missing = true
	return allowing
}

// recentlyClosed returns the hours of those gaps of the last week that began at about the same time of day as stop.
// A gap is taken to repeat daily, without its whole days, unless the feed has had events in those hours since.
// A gap from the same weekday is also taken to repeat weekly, at its full length.
func (s *stretch) recentlyClosed(stop int64) (all []closedHours) {
	for from, to := range s.pauses(stop-week-2*sameTime, minSilence) {
		sinceThen := stop - from + sameTime
		if to-from < minClosed || sinceThen < day || sinceThen%day > 2*sameTime {
			continue
		}
		gap, unusual := s.gapOf(s.pause(from, to), to)
		if !unusual || gap.outage {
			continue
		}
		daily := closedHours{from, from + (to-from)%day, day, to}
		if !s.reopened(daily, stop) {
			all = append(all, daily)
		}
		if sinceThen >= week {
			all = append(all, closedHours{from, to, week, to})
		}
	}
	return all
}

// reopened reports whether the feed has had events in the middle of the closed hours on a later day. Only the days
// of the same kind as the day of stop count: rest days, or working days.
func (s *stretch) reopened(hours closedHours, stop int64) bool {
	for began := hours.from + day; began < stop-sameTime; began += day {
		middle := began + (hours.to-hours.from)/2
		for at := middle - 2*slot; at <= middle+2*slot; at += slot {
			if s.eventsAt(at) > 0 && s.isRestDay(began) == s.isRestDay(stop) {
				return true
			}
		}
	}
	return false
}

// isRestDay reports whether a time is on a day off or a weekend. Weekends often have other opening hours, even if the
// calendar does not list them.
func (s *stretch) isRestDay(at int64) bool {
	weekday := time.UnixMilli(at).In(s.zone).Weekday()
	return weekday == time.Saturday || weekday == time.Sunday || isDayOff(s.calendar, nanos(at))
}

// isClosed reports whether a time is within the hours in which the feed has begun to close.
func (s *stretch) isClosed(at int64) bool {
	for _, hours := range s.closed {
		if hours.contains(at) {
			return true
		}
	}
	return false
}
