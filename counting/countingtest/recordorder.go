package countingtest

import (
	"slices"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"deliverystat/model"
)

// IgnoreRecordOrder ignores what a row may have or lack, depending on the order of arrival:
// what its history does not keep of an event. Equal times whose sequences
// contradict the ranks give it a history only if both arrive before a later event.
func IgnoreRecordOrder() cmp.Options {
	return cmp.Options{
		cmpopts.IgnoreFields(model.Row{}, "History"),
		cmp.FilterValues(func(a, b model.Row) bool { return (a.History == "") != (b.History == "") }, cmp.Transformer("withoutHistory", func(r model.Row) model.Row {
			r.Since, r.History = r.StatusSince(), ""
			r.Repeats = nil // a row with a history has those times there
			return r
		})),
		cmp.FilterValues(func(a, b model.Row) bool { return a.History != "" && b.History != "" }, cmp.Comparer(func(a, b model.Row) bool {
			return a.Latest.Status == b.Latest.Status && a.Latest.OccurredAt == b.Latest.OccurredAt && a.Since == b.Since &&
				a.Summarized == b.Summarized && slices.Equal(a.Timeline, b.Timeline) &&
				slices.EqualFunc(a.Dimensions[:], b.Dimensions[:], func(x, y model.RowDimension) bool { return x.Value == y.Value })
		})),
	}
}
