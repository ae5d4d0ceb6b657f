package reread

import (
	"cmp"
	"math"
	"slices"

	"deliverystat/counting"
	"deliverystat/counting/replacement"
	"deliverystat/model"
	"deliverystat/model/attr"
)

// span is a range of event times, with both ends.
type span struct{ from, to int64 }

func allTimes() span { return span{math.MinInt64, math.MaxInt64} }

// spanOf returns the range that includes all events of some deliveries.
func spanOf(deliveries ...*model.Row) span {
	s := span{math.MaxInt64, math.MinInt64}
	for _, row := range deliveries {
		s = span{min(s.from, row.OpenedAt()), max(s.to, counting.MaxEventTime(row))}
	}
	return s
}

func (s span) has(at int64) bool { return s.from <= at && at <= s.to }

// deliveryAt returns the delivery that includes an event time, or nil.
func deliveryAt(deliveries []*model.Row, at int64) *model.Row {
	if i := slices.IndexFunc(deliveries, func(row *model.Row) bool { return spanOf(row).has(at) }); i >= 0 {
		return deliveries[i]
	}
	return nil
}

// successorOf returns the delivery that a replacement has made of a known one, or nil.
func successorOf(known *model.Row, deliveries []*model.Row) *model.Row {
	return cmp.Or(deliveryAt(deliveries, counting.MaxEventTime(known)), deliveryAt(deliveries, known.OpenedAt()))
}

// opensWith reports whether a status is the first of a delivery that the lifecycle lists.
func opensWith(row *model.Row, status model.Status) bool {
	first := model.StatusTimes{First: math.MaxInt64}
	for _, t := range row.Timeline {
		if t.Status != model.Unknown && t.First < first.First {
			first = t
		}
	}
	return first.Status == status
}

func (x *decision) addsWithin(s span) bool {
	return slices.ContainsFunc(x.Add, func(e model.Event) bool { return s.has(e.OccurredAt) })
}

// drop removes all that r retracts or adds within a span, and reports whether there was anything.
func drop(r *replacement.Record, s span) (dropped bool) {
	size := func() int { return len(r.Add) + len(r.Retract) + len(r.RetractAttributes) + len(r.AddAttributes) }
	before := size()
	dropAdded(r, s)
	r.Retract = slices.DeleteFunc(r.Retract, s.has)
	for _, values := range []*attr.Values{&r.RetractAttributes, &r.AddAttributes} {
		*values = attr.Of(slices.DeleteFunc(slices.Collect(attr.Stored(*values)), func(v attr.Value) bool { return s.has(v.At) })...)
	}
	return size() < before
}

// dropAdded removes the events that r adds within a span, and reports whether there were any.
func dropAdded(r *replacement.Record, s span) (dropped bool) {
	for i, e := range slices.Backward(r.Add) {
		if s.has(e.OccurredAt) {
			r.Add, r.Origins, dropped = slices.Delete(r.Add, i, i+1), slices.Delete(r.Origins, i, i+1), true
		}
	}
	return dropped
}
