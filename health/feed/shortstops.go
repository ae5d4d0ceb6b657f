package feed

import "time"

// A stop of a quarter of an hour is no interruption, and warns of nothing. But if a feed that fills every slot resumes
// without the events of such a stop, the deliveries that have ended meanwhile look stuck. So that stop is a gap too.
const (
	// minShortStop is the distance between two slots with two empty ones in between. Each stop of 15 minutes has those.
	// The events of a single empty slot would not count as late, so its backlog could not be recognized.
	minShortStop = 3 * slot

	// A feed must have filled every slot for steadyAround before the stop, and usually fills them until steadyAround
	// after it. Without a baseline, it must have filled them for minBusy, or since it began.
	steadyAround = youngWait
)

// shortGap returns the gap that a pause of less than minSilence within s has left, if it has left one. It moves pause
// to that time.
func (s *stretch) shortGap(pause *stretch, from, to int64) (Gap, bool) {
	length := to + slot/2 - from
	if !s.isFilled(from-steadyAround, from) || !isEnough(s.eventsBefore(from, steadyAround)*float64(length)/float64(steadyAround)) {
		return Gap{}, false
	}
	if s.windsDownAfter(to) {
		return Gap{}, false
	}
	pause.moveTo(from, to)
	if !pause.isUsuallySteady() || !s.countsLateEvents(to) {
		return Gap{}, false
	}
	unfilled, found := firstUnfilled(s.partsOf(pause, to))
	return Gap{From: time.UnixMilli(unfilled), To: time.UnixMilli(to), Began: from, Live: s.hourOf(from).live}, found
}

// isUsuallySteady reports whether the feed usually fills every slot of the stretch and around it, with missedEvents
// or more in the stretch.
func (s *stretch) isUsuallySteady() bool {
	if len(s.periods) == 0 {
		return s.isFilled(max(s.first, s.end-minBusy), s.end)
	}
	length := (s.now-s.end)/slot*slot + 2*steadyAround
	return s.usuallyFilled(s.end-steadyAround, length) == length && isEnough(s.usualBetween(s.end, s.now))
}

// windsDownAfter reports whether most slots in the hour after a pause are empty, as far as they have passed. The pause
// then belongs to an early closing, whose last events are far apart.
func (b *baseline) windsDownAfter(to int64) bool {
	balance := 0
	for at := to; at < to+hour && at <= b.end; at += slot {
		if b.eventsAt(at) > 0 || b.backlogAt(at) > 0 {
			balance++
		} else {
			balance--
		}
	}
	return balance < 0
}

// isFilled reports whether each slot from one time to another has events.
func (b *baseline) isFilled(from, to int64) bool {
	for at := to; at > from; at -= slot {
		if b.eventsAt(at) == 0 {
			return false
		}
	}
	return true
}
