package warnings

import (
	"slices"
	"strconv"
	"strings"

	"deliverystat/codecs"
)

// OfDimension returns the warning about one of the counted dimensions, or nil if it has none. All counts stay
// exact, so [Of] never returns it.
func OfDimension(counts *codecs.Counts, dimension string, counted []string) *codecs.Warning {
	values := counts.Values(dimension)
	if values <= codecs.MaxDimensionValues {
		return nil
	}
	others := slices.DeleteFunc(slices.Clone(counted), func(d string) bool { return d == dimension })
	return new(Described(codecs.Warning{Type: TooManyValues, Reason: dimension, Count: int64(values)},
		map[string]string{"limit": strconv.Itoa(codecs.MaxDimensionValues), "others": strings.Join(others, ",")}))
}
