// Package attention defines the list of deliveries that need attention: the stuck, overdue and at-risk ones, by urgency.
package attention

import "deliverystat/codecs"

// These values extend a [codecs.LiveQuery] between api and views. Both need its Margins and Now.
const (
	// Any, as its Promise, selects the deliveries that are at risk, overdue, or stuck by its Stuck.
	Any codecs.Punctuality = 255
	// ByUrgency, as its Order, sorts them by [Key].
	ByUrgency codecs.ListOrder = 255
)

// band is the range of the keys of one kind of delivery, in nanoseconds: 36 years.
const band = 1 << 60

// Key returns the sort key of a delivery at the time now, which is from 0 to 1<<62. The deadline is its promise or, if
// that is not judged, when it became stuck.
//
// The most urgent delivery is the one for which acting now changes the most. So those whose promise can still be kept come
// first, led by the stuck ones, which will not keep it by themselves. The overdue ones follow, and then those that are only
// stuck. Among each kind the nearest deadline is first, so that the leftovers of earlier days hide nothing.
func Key(stuck bool, promise codecs.Punctuality, deadline, now int64) int64 {
	left := min(max(deadline, now-band+1), now+band-1) - now
	switch {
	case promise == codecs.AtRisk && stuck:
		return left
	case promise == codecs.AtRisk:
		return band + left
	case promise == codecs.Overdue:
		return 2*band - left
	}
	return 3*band - left
}

// StuckFrom is the inverse of Key for deliveries that are only stuck: those that became stuck before the result sort after key.
func StuckFrom(key, now int64) int64 { return now - max(0, key-3*band) }
