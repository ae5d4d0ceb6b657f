package counting

import (
	"slices"

	"deliverystat/model"
)

// Three decisions compare rows, and each ignores other differences:
//
//   - sameStoredRow: must the row be written after an event? Any difference counts.
//   - sameVisibleRow: does a replacement change the row? Sequences and hashes that a row may have dropped do not count.
//   - summaryStands: must a summary be published again? Only what the summary shows counts.

// sameStoredRow reports whether two rows agree in all that [history.row] derives.
func sameStoredRow(a, b *model.Row) bool {
	if a.History != b.History || a.Latest != b.Latest {
		return false
	}
	if a.ThinnedUntil != b.ThinnedUntil || a.PartialUntil != b.PartialUntil || a.ForgottenUntil != b.ForgottenUntil {
		return false
	}
	fromSameEvent := func(x, y model.RowDimension) bool {
		if x.Key == nil || y.Key == nil {
			return x.Key == y.Key
		}
		return *x.Key == *y.Key
	}
	return sameTimelineAndValues(a, b) && slices.EqualFunc(a.Dimensions[:], b.Dimensions[:], fromSameEvent) && slices.Equal(a.Schedule, b.Schedule)
}

// sameVisibleRow reports whether the current deliveries of two rows look the same, and have the same latest event.
func (s *Settings) sameVisibleRow(a, b *model.Row) bool {
	// A latest event that was recalled from an ending has lost its hash.
	sameEvent := a.Latest.Hash == b.Latest.Hash || a.Latest.Hash == 0 && a.Latest.Sequence == b.Latest.Sequence
	sameTimes := a.StatusSince() == b.StatusSince() && a.Schedule.Times() == b.Schedule.Times()
	if !sameEvent || !sameTimes || !sameTimelineAndValues(a, b) {
		return false
	}
	if a.History == b.History {
		return true
	}
	// A value of an overruled event would count if the row lacked that event.
	overruledOf := func(row *model.Row) []overruledEvent {
		return slices.DeleteFunc(s.attributeOrderOf(row), func(e overruledEvent) bool { return e.OccurredAt < row.OpenedAt() })
	}
	sameOverruled := slices.EqualFunc(overruledOf(a), overruledOf(b), func(x, y overruledEvent) bool {
		return sameTimeAndStatus(&x.OrderKey, &y.OrderKey)
	})
	return sameOverruled && slices.Equal(s.statusChanges(a), s.statusChanges(b)) && s.CleanedUp(a) == s.CleanedUp(b) && s.sameArrival(a, b)
}

// summaryStands reports whether the summary that was published for was is also right for is.
func (s *Settings) summaryStands(was, is *closedDelivery) bool {
	a, b := was.Row, is.Row
	if was.Closing != is.Closing || a.Schedule.Times() != b.Schedule.Times() {
		return false
	}
	if a.Partial() && !was.current {
		// An earlier delivery from a reduced ending has lost its attributes. It needs a new summary once a replacement
		// has restored it.
		if !b.Partial() {
			return false
		}
	} else if !SameAttributes(a, b) {
		return false
	}
	if was.current && is.current {
		if a.Withheld || a.Partial() != b.Partial() || !sameTimelineAndValues(a, b) {
			return false
		}
		return slices.Equal(s.Lifecycle.Stays(nil, a, is.Closing), s.Lifecycle.Stays(nil, b, is.Closing)) && s.sameArrival(a, b)
	}
	// Only the current delivery of a row has all details of its summary, so the timeline of an earlier one is not compared.
	if s.openingOf(was.Summary) != s.openingOf(is.Summary) || !s.sameArrival(a, b) {
		return false
	}
	if a.Partial() { // a reduced ending has only the fields of --dimensions
		return !slices.ContainsFunc(s.Dimensions, func(d model.Dimension) bool { return a.Dimensions[d].Value != b.Dimensions[d].Value })
	}
	return SameValues(a, b)
}

// sameTimelineAndValues reports whether two rows have the same latest event, timeline, dimensions and corrections.
func sameTimelineAndValues(a, b *model.Row) bool {
	if !sameTimeAndStatus(&a.Latest, &b.Latest) || a.RawStatus != b.RawStatus || !slices.Equal(a.Timeline, b.Timeline) {
		return false
	}
	// The hash of the latest event tells whether that event is one of the corrections.
	sameAuthor := a.Corrections == "" || a.Latest.Hash == b.Latest.Hash || a.Correction() == nil && b.Correction() == nil
	return a.Corrections == b.Corrections && sameAuthor && SameValues(a, b)
}

// SameValues reports whether two rows agree in the order ID, and in all fields that can be dimensions.
func SameValues(a, b *model.Row) bool {
	return slices.EqualFunc(a.Dimensions[:], b.Dimensions[:], func(x, y model.RowDimension) bool { return x.Value == y.Value })
}

func sameTimeAndStatus(a, b *model.OrderKey) bool {
	return a.OccurredAt == b.OccurredAt && a.Status == b.Status
}
