package feed

import (
	"iter"
	"slices"
	"time"
)

// A stop of a quarter of an hour is no interruption, and warns of nothing. But if a feed that fills every slot resumes
// without the events of such a stop, the deliveries that have ended meanwhile look stuck. So that stop is a gap too.
const (
	// minShortStop is the distance between two slots with two empty ones in between. Each stop of 15 minutes has those.
	// The events of a single empty slot would not count as late, so its backlog could not be recognized.
	minShortStop = 3 * slot

	// A feed must have been busy for steadyAround before the stop, and usually fills every slot from then until
	// steadyAround after it. Without a baseline, it must have filled them for minBusy, or since it began.
	steadyAround = youngWait
)

// stop is a pause in which a feed should have had events. The slots between from and to are empty.
type stop struct{ from, to int64 }

// isShortStop reports whether a pause of less than minSilence within s has interrupted a steady feed. The earlier
// stops do not count against the feed, or the first of two losses would hide the second. It moves pause to that time.
func (s *stretch) isShortStop(pause *stretch, this stop, earlier []stop) bool {
	var events float64
	for at := range s.slotsBefore(this.from-slot, steadyAround, earlier) { // the last slot is incomplete
		events += s.eventsAt(at)
	}
	if !isEnough(events * float64(this.to+slot/2-this.from) / float64(steadyAround)) {
		return false
	}
	if pause.moveTo(this.from, this.to); len(pause.periods) > 0 {
		return pause.isUsuallySteady()
	}
	for at := range pause.slotsBefore(this.from, minBusy, earlier) {
		if pause.eventsAt(at) == 0 {
			return false
		}
	}
	return this.from-steadyAround+slot >= pause.first
}

// slotsBefore yields a time in each slot from that of last backwards, for a length or until the feed began. It skips
// the empty slots of stops.
func (b *baseline) slotsBefore(last, length int64, stops []stop) iter.Seq[int64] {
	return func(yield func(int64) bool) {
		for at := last; length > 0 && at >= b.first; at -= slot {
			if slices.ContainsFunc(stops, func(s stop) bool { return s.from/slot < at/slot && at < s.to }) {
				continue
			}
			if length -= slot; !yield(at) {
				return
			}
		}
	}
}

// shortGap returns the gap that a short stop within s has left, if it has left one. pause must be at that stop.
func (s *stretch) shortGap(pause *stretch, this stop) (Gap, bool) {
	if s.windsDownAfter(this.to) || !s.countsLateEvents(this.to) {
		return Gap{}, false
	}
	unfilled, found := firstUnfilled(s.partsOf(pause, this.to))
	return Gap{From: time.UnixMilli(unfilled), To: time.UnixMilli(this.to), Began: this.from, Live: s.hourOf(this.from).live}, found
}

// isUsuallySteady reports whether the feed usually fills every slot of the stretch and around it, with missedEvents
// or more in the stretch.
func (s *stretch) isUsuallySteady() bool {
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
