// Package attention defines the list of deliveries that need attention: the stuck, overdue and at-risk ones, and their orders.
package attention

import "deliverystat/codecs"

// These values extend a [codecs.LiveQuery] between api and views. All need its Margins and Now.
const (
	// Any, as its Promise, selects the deliveries that are at risk, overdue, or stuck by its Stuck.
	Any codecs.Punctuality = 255
	// ByUrgency, as its Order, starts with the deliveries whose promise can still be kept.
	ByUrgency codecs.ListOrder = 255
	// ByPriority, as its Order, ends with the deliveries that are only near their promise, because most of them arrive on time.
	ByPriority codecs.ListOrder = 254
)

// Ranks reports whether order sorts by [Key].
func Ranks(order codecs.ListOrder) bool { return order == ByUrgency || order == ByPriority }

// band is the range of the keys of one kind of delivery, in nanoseconds: 36 years.
const band = 1 << 60

// bands has the first key of each kind of delivery. Those that are both at risk and stuck start at 0 in
// both orders: they will not keep their promise by themselves, and acting can still save it.
type bands struct{ atRisk, overdue, stuck int64 }

func bandsOf(order codecs.ListOrder) bands {
	if order == ByPriority {
		return bands{overdue: band, stuck: 2 * band, atRisk: 3 * band}
	}
	return bands{atRisk: band, overdue: 2 * band, stuck: 3 * band}
}

// Key returns the sort key of a delivery at the time now, which is from 0 to 1<<62. The deadline is its promise or, if
// that is not judged, when it became stuck.
//
// Among each kind the nearest deadline is first, so that the leftovers of earlier days hide nothing.
func Key(order codecs.ListOrder, stuck bool, promise codecs.Punctuality, deadline, now int64) int64 {
	left := min(max(deadline, now-band+1), now+band-1) - now
	first := bandsOf(order)
	switch {
	case promise == codecs.AtRisk && stuck:
		return left
	case promise == codecs.AtRisk:
		return first.atRisk + left
	case promise == codecs.Overdue:
		return first.overdue - left
	}
	return first.stuck - left
}

// StuckFrom is the inverse of Key for deliveries that are only stuck: those that became stuck before the result sort after key.
// It returns false if none of them does.
func StuckFrom(order codecs.ListOrder, key, now int64) (int64, bool) {
	age := max(0, key-bandsOf(order).stuck)
	return now - age, age < band
}
