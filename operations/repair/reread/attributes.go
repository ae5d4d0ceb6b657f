package reread

import (
	"cmp"
	"slices"

	"deliverystat/counting"
	"deliverystat/model"
	"deliverystat/model/attr"
)

// This file corrects attributes. An event is the same with any attributes, so a replacement retracts no
// event for their sake. It names the wrong values instead, and the values that reconcile has repaired stay.

// dropFormerValues removes the attributes of the earlier readings of the events that a replacement has added.
func (d *delivery) dropFormerValues(earlier, added []tracedEvent) {
	isAdded := make(map[eventKey]bool, len(added))
	for i := range added {
		isAdded[added[i].key()] = true
	}
	for i := range earlier {
		if e := &earlier[i]; e.Attributes != "" && isAdded[e.key()] {
			d.replaced = append(d.replaced, e.Event)
			e.Attributes = ""
		}
	}
}

// readings are the events of a delivery, as one profile has read them.
type readings []model.Event

// carry reports whether one of the events has a value, at the value's time.
func (events readings) carry(v *attr.Value) bool {
	return slices.ContainsFunc(events, func(e model.Event) bool {
		its, found := attr.Find(e.Attributes, v.Name)
		return e.OccurredAt == v.At && found && its.Text == v.Text
	})
}

// readingsOf returns the events with attributes before and after a replacement that adds some events.
func (d *delivery) readingsOf(s *scope, added []model.Event) (old, fresh readings) {
	var superseded map[eventKey]bool
	for i := range d.old {
		e := &d.old[i]
		if e.Attributes == "" {
			continue
		}
		if superseded == nil {
			superseded = d.superseded(s)
		}
		old = append(old, e.Event)
		if !superseded[e.key()] {
			fresh = append(fresh, e.Event)
		}
	}
	for i := range added {
		if added[i].Attributes != "" {
			fresh = append(fresh, added[i])
		}
	}
	return old, fresh
}

// correctValues completes a replacement, so that a row or an ending gets the attributes of the new readings. It retracts the
// values that only an earlier reading has, and keeps the repaired ones.
//
// Example: ASSIGNED at 09:00 has the courier Kim, and PICKED_UP at 10:00 was read with the courier 17. If that event now
// has no courier, 17 is retracted, and Kim returns.
func (x *decision) correctValues(d *delivery, read *scope, s *counting.Settings, row *model.Row) {
	old, fresh := d.readingsOf(read, x.Add)
	isWrong := func(v *attr.Value) bool {
		return !fresh.carry(v) && (old.carry(v) || readings(d.replaced).carry(v) || d.hasOnlyNewReadingOf(v))
	}
	var wrong, repaired []attr.Value
	for v := range attr.Stored(row.Attributes) {
		switch {
		case isWrong(&v):
			wrong = append(wrong, v)
		case !fresh.carry(&v) && counting.IsFromExport(s.Lifecycle, row, &v):
			if x.Retracts(v.At) {
				v.Stamp = stampAmong(x.Add, v.Stamp)
				repaired = append(repaired, v)
			}
		}
	}
	// An overruled event can stop being one while the run lasts, and its value would then take the place of the retracted one.
	for v := range attr.Stored(row.ReplacedAttributes) {
		if shown, _ := attr.Find(row.Attributes, v.Name); v.Compare(shown.Stamp) > 0 && isWrong(&v) {
			wrong = append(wrong, v)
		}
	}
	slices.SortStableFunc(wrong, func(a, b attr.Value) int { return cmp.Compare(a.Name, b.Name) })
	x.RetractAttributes, x.AddAttributes = attr.Of(wrong...), attr.Of(repaired...)
	if len(wrong) > 0 { // with --since, the replacement lacks the events whose values return
		x.AddAttributes = attr.Merge(x.AddAttributes, s.AttributesOf(row, fresh))
	}
	if counting.IsReduced(row) {
		x.AddAttributes = attr.Merge(x.AddAttributes, d.repairs)
	}
}

// hasOnlyNewReadingOf reports whether a source has retained the event of a stored value longer than the input has, and
// that event now has the same attribute.
func (d *delivery) hasOnlyNewReadingOf(v *attr.Value) bool {
	return !slices.ContainsFunc(d.old, occursAt(v.At)) && slices.ContainsFunc(d.fresh, func(e tracedEvent) bool {
		_, found := attr.Find(e.Attributes, v.Name)
		return found && counting.StampOf(&e.Event) == v.Stamp
	})
}

// stampAmong returns the stamp of a repaired value whose time is retracted. The value stays above the events of that
// time. If those events have moved, it stays above all events.
func stampAmong(events []model.Event, repaired attr.Stamp) (stamp attr.Stamp) {
	keepsTime := slices.ContainsFunc(events, func(e model.Event) bool { return e.OccurredAt == repaired.At })
	if keepsTime || len(events) == 0 {
		stamp = repaired
	}
	for i := range events {
		its := counting.StampOf(&events[i])
		if (!keepsTime || its.At == repaired.At) && its.Compare(stamp) >= 0 {
			stamp = attr.Above(its, its)
		}
	}
	return stamp
}

// valuesOfLatest returns the attributes that the latest event of a row has carried, without their stamps.
func valuesOfLatest(row *model.Row) attr.Values {
	var values []attr.Value
	for v := range attr.Stored(row.Attributes) {
		if v.At == row.Latest.OccurredAt && v.Rank == uint8(row.Latest.Status) {
			values = append(values, attr.Value{Name: v.Name, Text: v.Text})
		}
	}
	return attr.Of(values...)
}

// changedNames returns the attributes whose texts differ, in alphabetical order.
func changedNames(a, b attr.Values) (names []string) {
	for _, values := range []attr.Values{a, b} {
		for v := range values.All() {
			if a.Get(v.Name) != b.Get(v.Name) {
				names = append(names, v.Name)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
