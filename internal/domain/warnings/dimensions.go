package warnings

import (
	"fmt"

	"deliverystat/codecs"
)

// TooManyValues is the type of the warning about a dimension with more than [codecs.MaxDimensionValues] values.
// All counts stay exact, so it is not among [Types], and [Of] never returns it.
const TooManyValues = "too_many_values"

// OfDimension returns the warning about a dimension, or nil if it has none.
func OfDimension(counts *codecs.Counts, dimension string) *codecs.Warning {
	values := counts.Values(dimension)
	if values <= codecs.MaxDimensionValues {
		return nil
	}
	return &codecs.Warning{Type: TooManyValues, Reason: dimension, Count: int64(values), Detail: fmt.Sprintf(
		"the dimension %s has more than %d values, so it probably holds an ID; the counts are exact, but each value needs memory: "+
			"correct the field that fills %[1]s in the profile or the producer, or restart the replicas without %[1]s in --dimensions",
		dimension, codecs.MaxDimensionValues)}
}
