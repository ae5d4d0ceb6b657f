package model

import "deliverystat/model/attr"

// Attributes holds the attributes that a user names, such as a courier. No count depends on them. The method
// Get(name) returns one value, and Map() returns all. The zero value has none.
type Attributes = attr.Values

// CurrentAttributes returns the attributes of the current delivery, without those of earlier deliveries of the ID.
func (r *Row) CurrentAttributes() Attributes {
	if r.Attributes == "" {
		return ""
	}
	return r.Attributes.Since(r.OpenedAt())
}
