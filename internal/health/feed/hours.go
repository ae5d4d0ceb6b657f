package feed

// The past needs two weeks to learn new opening hours. Until then, the first pause with the new hours stands for them: it was
// unusual, and no backlog followed it. When the feed stops at about the same time again, it is not expected during those hours.

const (
	// sameTime includes the hour by which daylight saving time moves a closing.
	sameTime = 90 * minute
	// minClosed keeps a short outage from being taken for opening hours.
	minClosed = hour
)

// closedHours is a pause that is taken to repeat with a period.
type closedHours struct{ from, to, period int64 }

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
	return s.judge(stop)
}

// recentlyClosed returns the hours of the gaps of the last week that began at about the time of day of stop. The whole days of a
// gap count only for the same weekday.
func (s *stretch) recentlyClosed(stop int64) (all []closedHours) {
	for from, to := range s.pauses(stop - week - 2*sameTime) {
		sinceThen := stop - from + sameTime
		if to-from < minClosed || sinceThen < day || sinceThen%day > 2*sameTime {
			continue
		}
		_, unusual := s.gapOf(from, to, (*stretch).judge)
		if !unusual {
			continue
		}
		all = append(all, closedHours{from, from + (to-from)%day, day})
		if sinceThen >= week {
			all = append(all, closedHours{from, to, week})
		}
	}
	return all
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
