package countingtest

import (
	"slices"

	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/model"
)

// Reduced returns a stored ending with the values that release 0.12.0 keeps: the dimensions, but neither the order ID nor
// the attributes.
func Reduced(s *counting.Settings, ending []byte) []byte {
	var h model.History
	generation, encoded, err := stored.ReadEnding(ending)
	if err == nil {
		err = s.Lifecycle.ReadHistory(encoded, &h)
	}
	if err != nil {
		panic(err)
	}
	h.Complete, h.Attributes = false, ""
	h.Dimensions = slices.DeleteFunc(h.Dimensions, func(d model.CarriedDimension) bool { return !slices.Contains(s.Dimensions, d.Dimension) })
	return stored.AppendEnding(nil, generation, s.Lifecycle.AppendHistory(nil, &h))
}
