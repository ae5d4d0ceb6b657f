package timeparse

import (
	"strings"

	"github.com/tidwall/gjson"

	"deliverystat/internal/formats/novalue"
	"deliverystat/internal/jsonvalue"
)

// IsZero reports whether v is how a producer writes a time that is not set: null, an empty string, 0,
// the first day of 1970 or of the year 1, MySQL's zero date, or an object or array of nothing else.
func IsZero(v jsonvalue.Value) bool { return isZero(v, 0) }

func isZero(v jsonvalue.Value, depth int) bool {
	if v.Kind != gjson.JSON {
		return novalue.IsZeroTime(strings.TrimSpace(v.Text))
	}
	value := gjson.Parse(v.Text)
	year := value.Get("year")
	if value.IsArray() {
		year = value.Get("0")
	}
	if year.Raw == "1" || year.Raw == "1970" {
		return true
	}
	zero := depth < 3
	value.ForEach(func(_, member gjson.Result) bool {
		zero = zero && isZero(jsonvalue.Of(member), depth+1)
		return zero
	})
	return zero
}
