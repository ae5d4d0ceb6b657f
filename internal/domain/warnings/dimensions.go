package warnings

import (
	"fmt"
	"slices"
	"strings"

	"deliverystat/codecs"
)

// TooManyValues is the type of the warning about a dimension with more than [codecs.MaxDimensionValues] values.
// All counts stay exact, so it is not among [Types], and [Of] never returns it.
const TooManyValues = "too_many_values"

// OfDimension returns the warning about one of the counted dimensions, or nil if it has none.
func OfDimension(counts *codecs.Counts, dimension string, counted []string) *codecs.Warning {
	values := counts.Values(dimension)
	if values <= codecs.MaxDimensionValues {
		return nil
	}
	others := slices.DeleteFunc(slices.Clone(counted), func(d string) bool { return d == dimension })
	return &codecs.Warning{Type: TooManyValues, Reason: dimension, Count: int64(values), Detail: fmt.Sprintf(
		"the dimension %s has more than %d values, so it probably holds an ID; the counts are exact, but each value needs memory: "+
			"correct its field in the profile or the producer, or restart the replicas with --dimensions=%s --accept-new-meaning",
		dimension, codecs.MaxDimensionValues, strings.Join(others, ","))}
}
