package counting

import (
	"maps"
	"slices"

	"deliverystat/model"
	"deliverystat/model/named"
)

// Named attributes are merged beside the counting: [Settings.MergeInto], histories and endings never see them. So no
// verdict or count can depend on them.

// NamedAfter returns the named attributes after e, which has turned row into next. row may be nil.
func (s *Settings) NamedAfter(row, next *model.Row, e *model.Event) named.Values {
	var values named.Values
	if row != nil {
		values = row.Named
	}
	if e.Named == "" {
		return values
	}
	return s.namedOrderOf(next).withEvent(values, e)
}

// NamedOf returns the named attributes that some events of row give it. row may be nil.
func (s *Settings) NamedOf(row *model.Row, events []model.Event) (values named.Values) {
	order := s.namedOrderOf(row)
	for i := range events {
		values = order.withEvent(values, &events[i])
	}
	return values
}

// namedOrder decides between two values of a named attribute. The later stamp wins, unless it is that of one of these
// overruled events.
//
// Example: DELIVERED at 10:00 is protected, and has the courier Kim. A scan at 11:00 has the courier Lee and the depot
// North. The delivery has Kim and North.
type namedOrder []overruledEvent

func (s *Settings) namedOrderOf(row *model.Row) namedOrder {
	if !s.ProtectsValues() || row == nil || row.History == "" { // a simple row has no overruled event
		return nil
	}
	h := &history{settings: s}
	h.addRow(row)
	events, _ := h.counted()
	return h.overruledEvents(events)
}

func (o namedOrder) withEvent(values named.Values, e *model.Event) named.Values {
	switch {
	case e.Named == "":
		return values
	case len(o) == 0:
		return values.With(e.Named, StampOf(e))
	}
	return o.merge(values, named.Values("").With(e.Named, StampOf(e)))
}

// merge is [named.Merge] in this order.
func (o namedOrder) merge(values, stamped named.Values) named.Values {
	for v := range named.Stored(stamped) {
		stored, found := named.Find(values, v.Name)
		switch {
		case found && o.yields(&v, &stored):
			continue
		case found && o.yields(&stored, &v):
			isStored := func(other named.Value) bool { return other.Name == v.Name }
			values = named.Of(slices.DeleteFunc(slices.Collect(named.Stored(values)), isStored)...)
		}
		values = named.Merge(values, named.Of(v))
	}
	return values
}

// yields reports whether a value leaves an earlier one of its delivery in place. An overruled event clears nothing, so
// such a cleared attribute is no value.
func (o namedOrder) yields(later, earlier *named.Value) bool {
	overruled := o.eventOf(later)
	if overruled == nil || later.Compare(earlier.Stamp) <= 0 || earlier.At < overruled.openedAt {
		return false
	}
	return earlier.Text != "" || o.eventOf(earlier) == nil
}

// eventOf returns the overruled event that has carried a value, or nil.
func (o namedOrder) eventOf(v *named.Value) *overruledEvent {
	for i := range o {
		if o[i].OccurredAt == v.At && uint8(o[i].Status) == v.Rank {
			return &o[i]
		}
	}
	return nil
}

// StampOf returns the stamp of the named attributes of e.
func StampOf(e *model.Event) named.Stamp {
	return named.Stamp{At: e.OccurredAt, Sequence: e.Sequence, Rank: uint8(e.Status)}
}

// SameNamed reports whether the current deliveries of two rows have the same texts in their named attributes.
func SameNamed(a, b *model.Row) bool {
	return maps.Equal(a.CurrentNamed().Map(), b.CurrentNamed().Map())
}

// IsFromExport reports whether reconcile has written a value of row, by a repair or with a correction. Any other value
// has the time and the status of an event, and a repair is stamped above those.
func IsFromExport(l *model.Lifecycle, row *model.Row, v *named.Value) bool {
	stamp := model.OrderKey{OccurredAt: v.At, Status: model.Status(v.Rank)}
	isCorrection := func(c model.CorrectedEvent) bool {
		return c.Kind == model.CorrectionReconcile && IsAt(l, &c, &stamp)
	}
	hasEvent := func(t model.StatusTimes) bool { return t.Status == stamp.Status && t.First <= v.At && v.At <= t.Last }
	return !slices.ContainsFunc(row.Timeline, hasEvent) || slices.ContainsFunc(row.Corrections.All(), isCorrection)
}

// changeOnlyNamed returns the result of a replacement that changes no event of known, which is row together with its ending.
// Both may be nil. An ending has no named attributes to change.
func (r *Replacement) changeOnlyNamed(s *Settings, row, known *model.Row) (next *model.Row, changed bool) {
	if row == nil {
		return known, false
	}
	values := r.namedAfter(s, row, known)
	if values == known.Named {
		return known, false
	}
	next = new(*known)
	next.Named = values
	if SameNamed(known, next) {
		return known, false
	}
	return next, true
}

// retractsValue reports whether r names a stored value. The rest of the stamp depends on the lifecycle, which may have changed.
func (r *Replacement) retractsValue(v *named.Value) bool {
	retracted, found := named.Find(r.RetractNamed, v.Name)
	return found && retracted.Text == v.Text && retracted.At == v.At
}

// namedAfter returns the named attributes of next, which r has made of row. row may be nil.
//
// The value of a retracted event stays, unless r retracts the value too, or an added event has that attribute. If no
// added event has the value's time, the time moves into the span of next. An earlier time would hide the value, and a
// later time would outrank the values of new events.
//
// Example: a wrong zone has dated a courier at 19:00. The replacement moves all events to between 09:00 and 10:00,
// and has no courier. The courier stays, with the time 10:00.
func (r *Replacement) namedAfter(s *Settings, row, next *model.Row) named.Values {
	var kept []named.Value
	if row != nil {
		for v := range named.Stored(row.Named) {
			_, retracted := slices.BinarySearch(r.Retract, v.At)
			hasName := func(e model.Event) bool {
				_, found := named.Find(e.Named, v.Name)
				return found
			}
			hasTime := func(e model.Event) bool { return e.OccurredAt == v.At }
			switch {
			case r.retractsValue(&v), retracted && slices.ContainsFunc(r.Add, hasName):
			case !retracted || slices.ContainsFunc(r.Add, hasTime):
				kept = append(kept, v)
			case v.At >= row.OpenedAt():
				v.At = min(max(v.At, next.OpenedAt()), MaxEventTime(next))
				kept = append(kept, v)
			}
		}
	}
	values, order := named.Of(kept...), s.namedOrderOf(next)
	for i := range r.Add {
		values = order.withEvent(values, &r.Add[i])
	}
	return order.merge(values, r.AddNamed)
}
