package counting

import (
	"slices"

	"deliverystat/model"
)

// sameStoredRow reports whether two rows agree in all that [history.row] derives.
func sameStoredRow(a, b *model.Row) bool {
	if a.History != b.History || a.Latest != b.Latest {
		return false
	}
	if a.ThinnedUntil != b.ThinnedUntil || a.PartialUntil != b.PartialUntil || a.ForgottenUntil != b.ForgottenUntil {
		return false
	}
	return sameDelivery(a, b) && sameKeys(a, b) && slices.Equal(a.Schedule, b.Schedule)
}

// sameSummary reports whether two rows with the same closing have the same summary.
func (s *Settings) sameSummary(a, b *model.Row, closing model.Closing) bool {
	if !sameDelivery(a, b) || !SameAttributes(a, b) {
		return false
	}
	if a.Schedule.Times() != b.Schedule.Times() || a.Partial() != b.Partial() {
		return false
	}
	sameStays := slices.Equal(s.Lifecycle.Stays(nil, a, closing), s.Lifecycle.Stays(nil, b, closing))
	return sameStays && s.sameArrival(a, b)
}

// sameDelivery reports whether two rows have the same latest event, timeline, dimensions and corrections.
func sameDelivery(a, b *model.Row) bool {
	if !sameTimeAndStatus(&a.Latest, &b.Latest) || a.RawStatus != b.RawStatus || !slices.Equal(a.Timeline, b.Timeline) {
		return false
	}
	// The hash of the latest event tells whether that event is one of the corrections.
	sameAuthor := a.Corrections == "" || a.Latest.Hash == b.Latest.Hash || a.Correction() == nil && b.Correction() == nil
	return a.Corrections == b.Corrections && sameAuthor && SameValues(a, b)
}

// sameDimensions reports whether two rows agree in the fields of --dimensions.
func (s *Settings) sameDimensions(a, b *model.Row) bool {
	return !slices.ContainsFunc(s.Dimensions, func(d model.Dimension) bool { return a.Dimensions[d].Value != b.Dimensions[d].Value })
}

// SameValues reports whether two rows agree in the order ID, and in all fields that can be dimensions.
func SameValues(a, b *model.Row) bool {
	return slices.EqualFunc(a.Dimensions[:], b.Dimensions[:], func(x, y model.RowDimension) bool { return x.Value == y.Value })
}

// sameKeys reports whether each dimension comes from the same event in both rows.
func sameKeys(a, b *model.Row) bool {
	return slices.EqualFunc(a.Dimensions[:], b.Dimensions[:], func(x, y model.RowDimension) bool {
		if x.Key == nil || y.Key == nil {
			return x.Key == y.Key
		}
		return *x.Key == *y.Key
	})
}

func sameTimeAndStatus(a, b *model.OrderKey) bool {
	return a.OccurredAt == b.OccurredAt && a.Status == b.Status
}
