package feed

import (
	"time"

	"deliverystat/model"
)

// A feed of polls or batches is never busy, so [Judge] does not await it. But its events are known to be missing between
// two batches, and so the deliveries that depend on it must wait.

const (
	// A feed sends batches if more than a third of its events are late, on most days. One backlog is no rhythm.
	batchesOf = 3
	// An hour is usually empty if it had late events on less than a quarter of the comparable days.
	emptyOf = 4
)

// BatchesUntil returns the time up to which a feed has sent its events, or false if it does not send polls or batches.
// The time and the calendar are as for [Judge].
//
// The result is the newest event. Through the following hours that usually have no events, it follows an hour behind the
// present. Otherwise the last order of the night would wait for the morning.
func BatchesUntil(f *model.Feed, at time.Time, calendar *model.Calendar) (until time.Time, found bool) {
	s := newStretch(f, f.Last, at, calendar)
	if !s.sendsBatches() {
		return time.Time{}, false
	}
	newest, limit := f.Newest-f.Unproved, s.now-hour
	next := (newest/hour + 1) * hour
	sent := newest
	for ; next < s.now && s.isUsuallyEmpty(next, newest); next += hour {
		sent = next + hour
		if next-newest > week { // so are all further hours
			return time.UnixMilli(limit), true
		}
	}
	return time.UnixMilli(max(newest, min(sent, limit))), true
}

func (b *baseline) sendsBatches() bool {
	balance := 0
	for end := b.end; end > b.first; end -= day {
		var events, late int64
		for at := end; at > end-day; at -= hour {
			h := b.hourOf(at)
			events, late = events+h.events, late+h.late
		}
		switch {
		case events == 0:
		case batchesOf*late > events:
			balance++
		default:
			balance--
		}
	}
	return len(b.periods) > 0 && balance > 0
}

// isUsuallyEmpty reports whether the hour that starts at a time usually has no late events, by their event times. It is
// compared with the same local time on the days up to the newest event: those of the same kind, or else all.
func (s *stretch) isUsuallyEmpty(start, newest int64) bool {
	type tally struct{ days, withEvents int }
	var all, sameKind tally
	local, isRestDay := time.UnixMilli(start).In(s.zone), s.isRestDay(start)
	for daysAgo := 1; ; daysAgo++ {
		then := local.AddDate(0, 0, -daysAgo).UnixMilli()
		if then < s.first {
			break
		}
		if then > newest {
			continue
		}
		had := int(min(1, s.hourOf(then).late))
		all = tally{all.days + 1, all.withEvents + had}
		if s.isRestDay(then) == isRestDay {
			sameKind = tally{sameKind.days + 1, sameKind.withEvents + had}
		}
	}
	if sameKind.days == 0 {
		sameKind = all
	}
	return emptyOf*sameKind.withEvents < sameKind.days
}
