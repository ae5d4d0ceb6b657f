package counting

import (
	"maps"
	"slices"

	"deliverystat/model"
	"deliverystat/model/attr"
)

// Attributes are merged beside the counting: [Settings.MergeInto] and the histories never see them. So no
// verdict or count can depend on them.

// WithAttributesOf returns next, which e has made of row, with the attributes of both. It changes next, unless that is row
// itself. row may be nil.
func (s *Settings) WithAttributesOf(e *model.Event, row, next *model.Row) *model.Row {
	var values, replaced attr.Values
	if row != nil {
		values, replaced = row.Attributes, row.ReplacedAttributes
	}
	switch {
	case s.isForgotten(row, e):
	case next != row && hasValueSince(replaced, next.OpenedAt()): // e may have ended the overruling of one of them
		order := s.attributeOrderOf(next)
		latest := order.withEvent(order.merge(values, s.withKnownEvents(next, replaced)), e)
		values, replaced = latest, s.replacedAttributes(next, order, latest, values, replaced, stampedAttributes(e))
	case e.Attributes == "":
	case next.History == "": // the usual case
		values, replaced = values.With(e.Attributes, StampOf(e)), ""
	case s.replacesOnlyLiveValues(e, values, next):
		values = values.With(e.Attributes, StampOf(e))
	default:
		order := s.attributeOrderOf(next)
		latest := order.withEvent(values, e)
		values, replaced = latest, s.replacedAttributes(next, order, latest, values, replaced, stampedAttributes(e))
	}
	if values == next.Attributes && replaced == next.ReplacedAttributes {
		return next
	}
	if next == row {
		next = new(*row)
	}
	next.Attributes, next.ReplacedAttributes = values, replaced
	return next
}

func hasValueSince(values attr.Values, at int64) bool {
	for v := range attr.Stored(values) {
		if v.At >= at {
			return true
		}
	}
	return false
}

// AttributesAfterRepair returns the attributes of row after the stamped values of a repair, and the replaced ones.
func (s *Settings) AttributesAfterRepair(row *model.Row, repaired attr.Values) (values, replaced attr.Values) {
	values = attr.Merge(row.Attributes, repaired)
	return values, s.replacedAttributes(row, s.attributeOrderOf(row), values, row.Attributes, row.ReplacedAttributes, repaired)
}

// AttributesOf returns the attributes that some events of row give it. row may be nil.
func (s *Settings) AttributesOf(row *model.Row, events []model.Event) (values attr.Values) {
	order := s.attributeOrderOf(row)
	for i := range events {
		values = order.withEvent(values, &events[i])
	}
	return values
}

// attributeOrder decides between two values of an attribute. The later stamp wins, unless it is that of one of these
// overruled events.
//
// Example: DELIVERED at 10:00 is protected, and has the courier Kim. A scan at 11:00 has the courier Lee and the depot
// North. The delivery has Kim and North.
type attributeOrder []overruledEvent

func (s *Settings) attributeOrderOf(row *model.Row) attributeOrder {
	if row == nil || row.History == "" { // a simple row has no overruled event
		return nil
	}
	h := &history{settings: s}
	h.addRow(row)
	events, _ := h.counted()
	return h.overruledEvents(events)
}

func (o attributeOrder) withEvent(values attr.Values, e *model.Event) attr.Values {
	switch {
	case e.Attributes == "":
		return values
	case len(o) == 0:
		return values.With(e.Attributes, StampOf(e))
	}
	return o.merge(values, stampedAttributes(e))
}

func stampedAttributes(e *model.Event) attr.Values {
	return attr.Values("").With(e.Attributes, StampOf(e))
}

// merge is [attr.Merge] in this order.
func (o attributeOrder) merge(values, stamped attr.Values) attr.Values {
	for v := range attr.Stored(stamped) {
		stored, found := attr.Find(values, v.Name)
		switch {
		case found && o.yields(&v, &stored):
			continue
		case found && o.yields(&stored, &v):
			isStored := func(other attr.Value) bool { return other.Name == v.Name }
			values = attr.Of(slices.DeleteFunc(slices.Collect(attr.Stored(values)), isStored)...)
		}
		values = attr.Merge(values, attr.Of(v))
	}
	return values
}

// yields reports whether a value leaves an earlier one of its delivery in place. An overruled event clears nothing, so
// such a cleared attribute is no value.
func (o attributeOrder) yields(later, earlier *attr.Value) bool {
	overruled := o.eventOf(later)
	if overruled == nil || later.Compare(earlier.Stamp) <= 0 || earlier.At < overruled.openedAt {
		return false
	}
	return earlier.Text != "" || o.eventOf(earlier) == nil
}

// eventOf returns the overruled event that has carried a value, or nil.
func (o attributeOrder) eventOf(v *attr.Value) *overruledEvent {
	for i := range o {
		if o[i].is(v.At, model.Status(v.Rank), v.Sequence) {
			return &o[i]
		}
	}
	return nil
}

// StampOf returns the stamp of the attributes of e.
func StampOf(e *model.Event) attr.Stamp {
	return attr.Stamp{At: e.OccurredAt, Sequence: e.Sequence, Rank: uint8(e.Status)}
}

// SameAttributes reports whether the current deliveries of two rows have the same texts in their attributes.
func SameAttributes(a, b *model.Row) bool {
	return maps.Equal(a.CurrentAttributes().Map(), b.CurrentAttributes().Map())
}

// IsFromExport reports whether reconcile has written a value of row, by a repair or with a correction. Any other value
// has the time and the status of an event, and a repair is stamped above those.
func IsFromExport(l *model.Lifecycle, row *model.Row, v *attr.Value) bool {
	stamp := model.OrderKey{OccurredAt: v.At, Status: model.Status(v.Rank)}
	isCorrection := func(c model.CorrectedEvent) bool {
		return c.Kind == model.CorrectionReconcile && IsAt(l, &c, &stamp)
	}
	hasEvent := func(t model.StatusTimes) bool { return t.Status == stamp.Status && t.First <= v.At && v.At <= t.Last }
	return !slices.ContainsFunc(row.Timeline, hasEvent) || slices.ContainsFunc(row.Corrections.All(), isCorrection)
}

// changeOnlyAttributes returns the result of a replacement that changes no event of known, which may be nil.
func (r *Replacement) changeOnlyAttributes(s *Settings, known *model.Row) (next *model.Row, changed bool) {
	if known == nil {
		return nil, false
	}
	next = new(*known)
	next.Attributes = r.attributesAfter(s, known, known)
	next.ReplacedAttributes = r.replacedAttributesAfter(s, known, next)
	if next.Attributes == known.Attributes && next.ReplacedAttributes == known.ReplacedAttributes {
		return known, false
	}
	if SameAttributes(known, next) && keepsReplacedTexts(known, next) && s.earlierSummariesStand(known, next, NewStreamTime()) {
		return known, false
	}
	return next, true
}

// retractsValue reports whether r names a stored value. The rest of the stamp depends on the lifecycle, which may have changed.
func (r *Replacement) retractsValue(v *attr.Value) bool {
	for retracted := range attr.Stored(r.RetractAttributes) {
		if retracted.Name == v.Name && retracted.Text == v.Text && retracted.At == v.At {
			return true
		}
	}
	return false
}

// attributesAfter returns the attributes of next, which r has made of row. row may be nil.
//
// The value of a retracted event stays, unless r retracts the value too, or an added event has that attribute. If no
// added event has the value's time, the time moves into the span of next. An earlier time would hide the value, and a
// later time would outrank the values of new events.
//
// Example: a wrong zone has dated a courier at 19:00. The replacement moves all events to between 09:00 and 10:00,
// and has no courier. The courier stays, with the time 10:00.
func (r *Replacement) attributesAfter(s *Settings, row, next *model.Row) attr.Values {
	var kept []attr.Value
	if row != nil {
		for v := range attr.Stored(row.Attributes) {
			_, retracted := slices.BinarySearch(r.Retract, v.At)
			hasName := func(e model.Event) bool {
				_, found := attr.Find(e.Attributes, v.Name)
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
	values, order := attr.Of(kept...), s.attributeOrderOf(next)
	for i := range r.Add {
		values = order.withEvent(values, &r.Add[i])
	}
	return order.merge(values, r.AddAttributes)
}
