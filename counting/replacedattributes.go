package counting

import (
	"cmp"
	"slices"

	"deliverystat/model"
	"deliverystat/model/attr"
)

// A row shows one value of each attribute. It also keeps the last value before each possible end of a delivery, because
// the summary of that delivery may have to be written again. It keeps the value of an overruled event too, which counts once
// that event is no longer overruled. candidates.go does the same for the dimensions.
//
// Example, with an allowed lateness of one hour: FAILED at 10:00 has the courier Kim, and ASSIGNED at 13:00 has Lee. The
// row shows Lee. After a late CREATED at 12:00, the failed delivery is one of its own, and its summary has Kim.

// replacedAttributes returns those of the candidates that row must keep beside its latest values. order is that of row.
func (s *Settings) replacedAttributes(row *model.Row, order attributeOrder, latest attr.Values, candidates ...attr.Values) attr.Values {
	if row.History == "" || len(order) == 0 && !s.mayEndAmong(row, candidates) {
		return ""
	}
	h := &history{settings: s}
	h.addRow(row)
	oldest := slices.MinFunc(h.events, compareEventTimes).OccurredAt
	events, _ := h.counted()
	starts := h.laterStarts(events)
	for _, start := range starts { // a value has its event time, and a delivery that begins with its closing starts later by the skew
		starts = append(starts, AddDuration(start, -s.TerminalSkew))
	}
	ends := h.possibleEnds(starts)
	all := sortedValues(append(candidates, latest)...)
	var kept []attr.Value
	for i, v := range all {
		replaces := func(later attr.Value) bool {
			return later.Name == v.Name && !ends.lieBetween(v.At, later.At) && !order.yields(&later, &v)
		}
		shown, found := attr.Find(latest, v.Name)
		if slices.ContainsFunc(all[i+1:], replaces) || v.Compare(shown.Stamp) > 0 && order.eventOf(&v) == nil {
			continue
		}
		// A name that the row has dropped is not kept either, so that the row stays bounded.
		if found && shown != v && v.At >= oldest {
			kept = append(kept, v)
		}
	}
	return attr.Of(kept...)
}

// withKnownEvents returns those of the values whose events row still has. A dropped event may have been overruled.
func (s *Settings) withKnownEvents(row *model.Row, values attr.Values) attr.Values {
	h := &history{settings: s}
	h.addRow(row)
	return attr.Of(slices.DeleteFunc(slices.Collect(attr.Stored(values)), func(v attr.Value) bool {
		return !slices.ContainsFunc(h.events, func(e model.OrderKey) bool { return e.OccurredAt == v.At && uint8(e.Status) == v.Rank })
	})...)
}

// replacesOnlyLiveValues saves the decoding of the history for most events of a reused ID. It reports whether e and the
// stored values that it could replace belong to the current delivery of row, and that has had no closing.
func (s *Settings) replacesOnlyLiveValues(e *model.Event, stored attr.Values, row *model.Row) bool {
	openedAt := row.OpenedAt()
	if e.OccurredAt < openedAt || s.firstPossibleEnd(row) != never {
		return false
	}
	for v := range attr.Stored(e.Attributes) {
		if known, found := attr.Find(stored, v.Name); !found || known.At < openedAt {
			return false
		}
	}
	return true
}

// mayEndAmong saves the decoding of the history for the usual row, all of whose values belong to its only delivery.
func (s *Settings) mayEndAmong(row *model.Row, candidates []attr.Values) bool {
	openedAt, firstEnd := row.OpenedAt(), s.firstPossibleEnd(row)
	for _, values := range candidates {
		for v := range attr.Stored(values) {
			if v.At < openedAt || v.At > firstEnd {
				return true
			}
		}
	}
	return false
}

// firstPossibleEnd returns a time up to which the events of the current delivery of row stay in one delivery, as far as its
// known closings go. A correction can hide a closing from the timeline, as a removal hides a later delete.
func (s *Settings) firstPossibleEnd(row *model.Row) int64 {
	if row.Corrections != "" {
		return row.OpenedAt()
	}
	end := int64(never)
	for _, t := range row.Timeline {
		if s.Lifecycle.Terminal(t.Status) {
			end = min(end, AddDuration(t.First, s.Lateness))
		}
	}
	return end
}

// sortedValues returns the distinct values of some lists, by name and then by stamp.
func sortedValues(lists ...attr.Values) (all []attr.Value) {
	for _, values := range lists {
		all = slices.AppendSeq(all, attr.Stored(values))
	}
	slices.SortFunc(all, func(a, b attr.Value) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), a.Compare(b.Stamp), cmp.Compare(a.Text, b.Text))
	})
	return slices.Compact(all)
}

// replacedAttributesAfter returns the replaced attributes of next, which r has made of row. row may be nil. The events
// that r retracts or reads again lose their former values.
func (r *Replacement) replacedAttributesAfter(s *Settings, row, next *model.Row) attr.Values {
	if next.History == "" {
		return ""
	}
	candidates := []attr.Values{r.AddAttributes}
	for i := range r.Add {
		candidates = append(candidates, stampedAttributes(&r.Add[i]))
	}
	if row != nil {
		isFormer := func(v attr.Value) bool {
			_, retracted := slices.BinarySearch(r.Retract, v.At)
			return retracted || r.retractsValue(&v) || r.adds(&model.OrderKey{OccurredAt: v.At, Status: model.Status(v.Rank)})
		}
		candidates = append(candidates, attr.Of(slices.DeleteFunc(sortedValues(row.Attributes, row.ReplacedAttributes), isFormer)...))
	}
	return s.replacedAttributes(next, s.attributeOrderOf(next), next.Attributes, candidates...)
}

// keepsReplacedTexts reports whether next has all replaced attributes of row. The ranks in their stamps may have changed.
func keepsReplacedTexts(row, next *model.Row) bool {
	kept := sortedValues(next.ReplacedAttributes)
	for v := range attr.Stored(row.ReplacedAttributes) {
		if !slices.ContainsFunc(kept, func(other attr.Value) bool { return other.Name == v.Name && other.Text == v.Text }) {
			return false
		}
	}
	return true
}

// attributesOfEarlier returns the attributes of an earlier delivery of row.
func (s *Settings) attributesOfEarlier(earlier, row *model.Row) (values attr.Values) {
	if row.Attributes == "" {
		return ""
	}
	order, openedAt, last := s.attributeOrderOf(earlier), earlier.OpenedAt(), MaxEventTime(earlier)
	for _, v := range sortedValues(row.Attributes, row.ReplacedAttributes) {
		if openedAt <= v.At && v.At <= last {
			values = order.merge(values, attr.Of(v))
		}
	}
	return values
}
