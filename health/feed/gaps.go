package feed

import (
	"iter"
	"time"

	"deliverystat/model"
)

// Gap is an interruption, a silence or a short stop of a steady feed that has ended without its backlog.
type Gap struct {
	From, To time.Time // the events between these times are missing
	Began    int64     // as [model.Feed.Current] was during the silence; before From if a part of the backlog has arrived
	Silent   bool      // the feed was silent, and not only interrupted
	Live     int64     // the live deliveries when it began, or 0 if that is unknown
	Repeats  bool      // the feed has paused like this on other days too, so it was presumably closed

	outage bool // a part of a backlog shows that the feed was not closed
}

// Gaps returns the gaps in the baseline of f, the oldest first. They are derived anew at each call, so they do not
// depend on the order in which the partitions of a backlog are read. The zone and the calendar are as for [Judge].
func Gaps(f *model.Feed, zone *time.Location, calendar *model.Calendar) (all []Gap) {
	whole := newStretch(f, f.Last, time.UnixMilli(f.Last).In(zone), calendar)
	pause := new(*whole) // reused, because it is large
	var began, resumed int64
	var stops []stop
	for from, to := range whole.pauses(whole.first, minShortStop) {
		if to-from/slot*slot < minSilence {
			if this := (stop{from, to}); whole.isShortStop(pause, this, stops) {
				stops = append(stops, this)
				if gap, found := whole.shortGap(pause, this); found {
					all = append(all, gap)
				}
			}
			continue
		}
		// Records with only old events divide a pause, but do not end its silence.
		newest := whole.hourOf(from).newest
		if newest == 0 || newest > resumed-minSilence {
			began = from
		}
		resumed = to
		pause.moveTo(from, to)
		status := pause.judge(from)
		if status.Missing {
			stops = append(stops, stop{from, to})
		}
		gap, found := whole.gapOfJudged(pause, &status, to)
		if !found {
			continue
		}
		gap.Began = began
		gap.Repeats = !gap.outage && whole.repeats(pause, to)
		if gap.Silent {
			gap.Silent = !whole.isNewClosing(pause, to)
		}
		all = append(all, gap)
	}
	return all
}

// Digest returns a number that changes when the result of [Gaps] may.
func Digest(f *model.Feed) (sum int64) {
	sum = (f.Newest - f.Unproved) / slot
	for _, list := range [...][]model.Traffic{f.Past, f.Recent} {
		for i := range list {
			a := &list[i]
			for _, n := range [...]int64{a.Hour, a.Slots, a.Late, a.Live} {
				sum = sum*1_000_003 + n
			}
		}
	}
	return sum
}

// pauses yields the start and the end of each pause after since that has at least a length. The times
// are only as exact as slots, except for the last record of each hour, whose time is stored.
func (b *baseline) pauses(since, length int64) iter.Seq2[int64, int64] {
	return func(yield func(from, to int64) bool) {
		var previous int64
		for at := max(since, b.first) / slot * slot; at <= b.end; at += slot {
			if b.hourOf(at).slots&slotBit(at) == 0 {
				continue
			}
			from, last := MiddleOfSlot(previous), b.hourOf(previous).last
			if last/slot == previous/slot {
				from = last
			}
			if previous != 0 && at-previous >= length {
				if !yield(from, at) {
					return
				}
			}
			previous = at
		}
	}
}

// pause returns a pause within s as it looked when the feed resumed, in the slot that starts at to.
func (s *stretch) pause(from, to int64) *stretch {
	pause := &stretch{feed: s.feed, zone: s.zone, calendar: s.calendar}
	pause.moveTo(from, to)
	return pause
}

// moveTo turns s into another pause of its feed.
func (s *stretch) moveTo(from, to int64) {
	s.now = to + slot/2
	s.closed = nil
	s.fill(s.feed, from)
}

// isNewClosing reports whether new opening hours explain the silence of a pause. Such a pause is still a gap, but
// causes no further warning. isNewClosing also sets pause.closed to those hours.
func (s *stretch) isNewClosing(pause *stretch, to int64) bool {
	pause.closed = pause.recentlyClosed(pause.end)
	if len(pause.closed) == 0 {
		return false
	}
	remainder, found := s.gapOf(pause, to)
	return !found || !remainder.Silent
}

// gapOf returns the gap that a pause within s has left, if it has left one.
func (s *stretch) gapOf(pause *stretch, to int64) (Gap, bool) {
	return s.gapOfJudged(pause, new(pause.judge(pause.end)), to)
}

// gapOfJudged is gapOf for a pause that has been judged already.
func (s *stretch) gapOfJudged(pause *stretch, status *Status, to int64) (Gap, bool) {
	from := pause.end
	if !status.Missing || !s.countsLateEvents(to) {
		return Gap{}, false
	}
	parts := s.partsOf(pause, to)
	unfilled, found := firstUnfilled(parts)
	if !found {
		return Gap{}, false
	}
	return Gap{
		From: time.UnixMilli(unfilled), To: time.UnixMilli(to), Silent: status.State == Silent, Live: s.hourOf(from).live,
		outage: showsOutage(parts),
	}, true
}

// partsOf returns those parts of a pause within s whose backlog would be known by now. The events of the last slot are
// not late. A backlog that is still arriving is judged as far as it has come.
func (s *stretch) partsOf(pause *stretch, to int64) []pausePart {
	age := pause.usualAge()
	due := min(to-slot, s.feed.Newest-s.feed.Unproved+age)
	return pause.parts(&s.baseline, due, age)
}

// countsLateEvents reports whether the late events of a pause were counted. A stored hour may lack that count.
// If a backlog was read in such an hour, the only sign is the high age of the events
// after the pause. One old event can cause that age too, and then counts as late in an hour before the pause.
func (b *baseline) countsLateEvents(to int64) bool {
	resumed := b.hourOf(to)
	if resumed.last == 0 {
		return false
	}
	counted := resumed.age*second < resumed.events*slot
	for at := to; !counted && at/hour >= b.base; at -= hour {
		counted = b.hourOf(at).late > 0
	}
	return counted
}

// MiddleOfSlot returns the time that stands for a record in [Gap.Began], unless that is the last record of its hour.
func MiddleOfSlot(at int64) int64 { return at/slot*slot + slot/2 }
