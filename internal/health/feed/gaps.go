package feed

import (
	"iter"
	"time"

	"deliverystat/codecs"
)

// Gap is an interruption or a silence that has ended without its backlog.
type Gap struct {
	From, To time.Time // the events between these times are missing
	Began    int64     // as [codecs.Feed.Current] was during the silence; before From if a part of the backlog has arrived
	Silent   bool      // the feed was silent, and not only interrupted
	Live     int64     // the live deliveries when it began, or 0 if that is unknown
}

// Gaps returns the gaps in the past of f, the oldest first. They are derived anew at each call, so they do not depend on the
// order in which the partitions of a backlog are read. The zone and the calendar are as for [Judge].
func Gaps(f *codecs.Feed, zone *time.Location, calendar *codecs.Calendar) (all []Gap) {
	whole := newStretch(f, f.Last, time.UnixMilli(f.Last).In(zone), calendar)
	for from, to := range whole.pauses(whole.first) {
		gap, found := whole.gapOf(from, to, (*stretch).judgeByRecentHours)
		if found {
			all = append(all, gap)
		}
	}
	return all
}

// Digest returns a number that changes when the result of [Gaps] may.
func Digest(f *codecs.Feed) (sum int64) {
	for _, list := range [...][]codecs.Arrivals{f.Past, f.Recent} {
		for i := range list {
			a := &list[i]
			for _, n := range [...]int64{a.Hour, a.Slots, a.Late, a.Live} {
				sum = sum*1_000_003 + n
			}
		}
	}
	return sum
}

// pauses yields the start and the end of each time without records that may have been an interruption, from a time on. Within
// a slot, only the time of the last record of an hour is known.
func (w *window) pauses(since int64) iter.Seq2[int64, int64] {
	return func(yield func(from, to int64) bool) {
		var previous int64
		for at := max(since, w.first) / slot * slot; at <= w.end; at += slot {
			if w.hourOf(at).slots&slotBit(at) == 0 {
				continue
			}
			from := previous + slot/2
			if last := w.hourOf(previous).last; last/slot == previous/slot {
				from = last
			}
			if previous != 0 && at-previous >= minSilence && !yield(from, at) {
				return
			}
			previous = at
		}
	}
}

// gapOf returns the gap that a pause within s has left, if it has left one.
func (s *stretch) gapOf(from, to int64, judge func(s *stretch, stop int64) Status) (Gap, bool) {
	if s.hourOf(to).last == 0 { // release 0.5.0 has not recorded whether a backlog came
		return Gap{}, false
	}
	pause := newStretch(s.feed, from, time.UnixMilli(to+slot/2).In(s.zone), s.calendar)
	status := judge(pause, from)
	if !status.Missing {
		return Gap{}, false
	}
	unfilled, found := pause.firstUnfilled(&s.window)
	if !found {
		return Gap{}, false
	}
	return Gap{From: time.UnixMilli(unfilled), To: time.UnixMilli(to), Began: from, Silent: status.State == Silent, Live: s.hourOf(from).live}, true
}

// A backlog has arrived for a part of a pause if late events make up a third of what that part usually has. Ordinary late
// events stay below that share. A part is whole hours with at least minPart events, because fewer vary too much.
const backlogOf, minPart = 3, 75

// firstUnfilled returns the start of the first part of a pause that has had no backlog. later includes the hours since.
func (s *stretch) firstUnfilled(later *window) (from int64, found bool) {
	var expected []float64 // for each hour
	var remaining float64
	for at := s.end; at < s.now; at = (at/hour + 1) * hour {
		n := usual(s.periods, func(period int64) (sum float64) {
			for t := at; t < min(s.now, (at/hour+1)*hour); t += slot {
				sum += s.expected(t, period)
			}
			return sum
		})
		expected, remaining = append(expected, n), remaining+n
	}
	if remaining == 0 { // the past has no such day, so the first hour is expected to be like the one before
		for at := s.end; at > s.end-min(hour, s.now-s.end); at -= slot {
			expected[0] += s.eventsAt(at)
		}
		remaining = expected[0]
	}
	var part, late float64
	from = s.end
	for i, n := range expected {
		start := (s.end/hour + int64(i)) * hour
		part, late, remaining = part+n, late+float64(later.hourOf(start).late), remaining-n
		if i < len(expected)-1 && (part < minPart || remaining < minPart) {
			continue
		}
		if backlogOf*late < part {
			return from, true
		}
		from, part, late = start+hour, 0, 0
	}
	return 0, false
}
