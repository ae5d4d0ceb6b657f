package model

import "deliverystat/model/named"

// NamedAttributes holds the attributes that a user names, such as a courier. No count depends on them. The method
// Get(name) returns one value, and Map() returns all. The zero value has none.
type NamedAttributes = named.Values

// CurrentNamed returns the named attributes of the current delivery, without those of earlier deliveries of the ID.
func (r *Row) CurrentNamed() NamedAttributes {
	if r.Named == "" {
		return ""
	}
	return r.Named.Since(r.OpenedAt())
}
