package referencemodel

import (
	"cmp"
	"slices"

	"deliverystat/model"
	"deliverystat/model/attr"
)

// Attributes returns the attributes of an ID's current delivery.
func (u *Unbounded) Attributes(id string) model.Attributes {
	start := u.Rules.start(u.Events(id))
	return u.Rules.attributes(u.Rules.from(start, u.Events(id)), u.Rules.from(start, u.ids[id].all))
}

// attributes returns the attributes of one delivery. Each comes from the latest event by event time that has it and is not
// overruled, or else from the first overruled one. counted are those of all events that do not yield.
func (r *Rules) attributes(counted, all []model.Event) model.Attributes {
	type carried struct {
		attr.Value
		by *model.Event
	}
	var values []carried
	for i := range all {
		for v := range attr.Stored(all[i].Attributes) {
			values = append(values, carried{attr.Value{Name: v.Name, Text: v.Text}, &all[i]})
		}
	}
	slices.SortFunc(values, func(a, b carried) int {
		return cmp.Or(
			cmp.Compare(a.Name, b.Name), cmp.Compare(a.by.OccurredAt, b.by.OccurredAt),
			cmp.Compare(a.by.Sequence, b.by.Sequence), cmp.Compare(a.by.Status, b.by.Status), cmp.Compare(a.Text, b.Text),
		)
	})
	keys := keysOf(counted)
	ties := func(a, b *model.Event) bool {
		return a.OccurredAt == b.OccurredAt && a.Sequence == b.Sequence && a.Status == b.Status
	}
	var result []attr.Value
	var taken *model.Event
	for _, v := range values {
		switch last := len(result) - 1; {
		case last < 0 || result[last].Name != v.Name:
			result, taken = append(result, v.Value), v.by
		case !r.onlySupplies(keys, new(keyOf(v.by))), ties(taken, v.by):
			result[last], taken = v.Value, v.by
		}
	}
	return attr.Of(result...)
}
