package model

import "slices"

// Dimension names a fixed field that events carry and rows keep.
type Dimension uint8

// The three dimensions, and the order ID. No count is by order ID, but rows keep and merge it in the same way, so
// NumDimensions includes it. The set is fixed, because histories, endings and [input.Repairs] have no room for a fifth.
// Further fields are [Attributes].
const (
	OrderID Dimension = iota
	StoreID
	Region
	Service
	NumDimensions
)

var dimensionNames = [NumDimensions]string{"order_id", "store_id", "region", "service"} //nolint:gochecknoglobals // a fixed table

// String returns the name used in events and the API: "order_id", "store_id", "region", "service".
func (a Dimension) String() string {
	if a >= NumDimensions {
		return ""
	}
	return dimensionNames[a]
}

// ParseDimension returns the dimension with this name.
func ParseDimension(name string) (Dimension, bool) {
	i := slices.Index(dimensionNames[:], name)
	return Dimension(max(i, 0)), i >= 0
}
