package model

// These values of a [LiveQuery] select and order the deliveries that need attention. All need its Margins and Now.
const (
	// NeedsAttention, as its Promise, selects the deliveries that are at risk, overdue, or stuck by its Stuck.
	NeedsAttention Punctuality = 255
	// ByUrgency, as its Order, starts with the deliveries whose promise can still be kept.
	ByUrgency ListOrder = 255
	// ByPriority, as its Order, ends with the deliveries that are only near their promise, because most of them arrive on time.
	ByPriority ListOrder = 254
)

// RanksByAttention reports whether order sorts by [AttentionKey].
func RanksByAttention(order ListOrder) bool { return order == ByUrgency || order == ByPriority }

// attentionBand is the range of the keys of one kind of delivery, in nanoseconds: 36 years.
const attentionBand = 1 << 60

// attentionBands has the first key of each kind of delivery. Those that are both at risk and stuck start at 0 in
// both orders: they will not keep their promise by themselves, and acting can still save it.
type attentionBands struct{ atRisk, overdue, stuck int64 }

func bandsOf(order ListOrder) attentionBands {
	if order == ByPriority {
		return attentionBands{overdue: attentionBand, stuck: 2 * attentionBand, atRisk: 3 * attentionBand}
	}
	return attentionBands{atRisk: attentionBand, overdue: 2 * attentionBand, stuck: 3 * attentionBand}
}

// AttentionKey returns the sort key of a delivery at the time now, which is from 0 to 1<<62. The deadline is its promise or, if
// that is not judged, when it became stuck.
//
// Among each kind the nearest deadline is first, so that the leftovers of earlier days hide nothing.
func AttentionKey(order ListOrder, stuck bool, promise Punctuality, deadline, now int64) int64 {
	left := min(max(deadline, now-attentionBand+1), now+attentionBand-1) - now
	first := bandsOf(order)
	switch {
	case promise == AtRisk && stuck:
		return left
	case promise == AtRisk:
		return first.atRisk + left
	case promise == Overdue:
		return first.overdue - left
	}
	return first.stuck - left
}

// StuckFrom is the inverse of Key for deliveries that are only stuck: those that became stuck before the result sort after key.
// It returns false if none of them does.
func StuckFrom(order ListOrder, key, now int64) (int64, bool) {
	age := max(0, key-bandsOf(order).stuck)
	return now - age, age < attentionBand
}
