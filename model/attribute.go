package model

import "slices"

// Attribute names one of the attributes that events carry and rows keep.
type Attribute uint8

// The attributes of the native event. The set is fixed, because histories, endings and [input.Repairs] have no room
// for a fifth. Further fields are [NamedAttributes].
const (
	OrderID Attribute = iota
	StoreID
	Region
	Service
	NumAttributes
)

var attributeNames = [NumAttributes]string{"order_id", "store_id", "region", "service"} //nolint:gochecknoglobals // a fixed table

// String returns the name used in events and the API: "order_id", "store_id", "region", "service".
func (a Attribute) String() string {
	if a >= NumAttributes {
		return ""
	}
	return attributeNames[a]
}

// ParseAttribute returns the attribute with this name.
func ParseAttribute(name string) (Attribute, bool) {
	i := slices.Index(attributeNames[:], name)
	return Attribute(max(i, 0)), i >= 0
}
