package index

import "deliverystat/model"

// attentionBand is the range of the keys of one kind of delivery, in nanoseconds: 36 years.
const attentionBand = 1 << 60

// attentionBands has the first key of each kind of delivery. Those that are both at risk and stuck start at 0 in
// both orders: they will not keep their promise by themselves, and acting can still save it.
type attentionBands struct{ atRisk, overdue, stuck int64 }

func bandsOf(order model.ListOrder) attentionBands {
	if order == model.ByPriority {
		return attentionBands{overdue: attentionBand, stuck: 2 * attentionBand, atRisk: 3 * attentionBand}
	}
	return attentionBands{atRisk: attentionBand, overdue: 2 * attentionBand, stuck: 3 * attentionBand}
}

// AttentionKey returns the sort key of a delivery at the time now, which is from 0 to 1<<62. The deadline is its promise or, if
// that is not judged, when it became stuck.
//
// Among each kind the nearest deadline is first, so that the leftovers of earlier days hide nothing.
func AttentionKey(order model.ListOrder, stuck bool, promise model.Punctuality, deadline, now int64) int64 {
	left := min(max(deadline, now-attentionBand+1), now+attentionBand-1) - now
	first := bandsOf(order)
	switch {
	case promise == model.AtRisk && stuck:
		return left
	case promise == model.AtRisk:
		return first.atRisk + left
	case promise == model.Overdue:
		return first.overdue - left
	}
	return first.stuck - left
}

// stuckFrom is the inverse of AttentionKey for deliveries that are only stuck: those that became stuck before the result sort after key.
// It returns false if none of them does.
func stuckFrom(order model.ListOrder, key, now int64) (int64, bool) {
	age := max(0, key-bandsOf(order).stuck)
	return now - age, age < attentionBand
}
