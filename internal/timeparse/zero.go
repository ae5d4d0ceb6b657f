package timeparse

import (
	"strings"

	"github.com/tidwall/gjson"

	"deliverystat/internal/jsonvalue"
)

// IsZero reports whether v is how a producer writes a time that is not set: null, an empty string, 0,
// the first day of 1970 or of the year 1, MySQL's zero date, or an object or array of nothing else.
func IsZero(v jsonvalue.Value) bool { return isZero(v, 0) }

func isZero(v jsonvalue.Value, depth int) bool {
	if v.Kind != gjson.JSON {
		return isZeroTime(strings.TrimSpace(v.Text))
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

// IsUnset reports whether text is what a flag or a time holds until it is set: false, or an empty, zero or endless
// time. The meaning of stored events depends on the result. Events and exports share this rule, so a column means
// the same on both sides of a comparison.
func IsUnset(text string) bool {
	const zeroBit = "aa=="             // MySQL's BIT(1), in base64
	if strings.HasPrefix(text, "20") { // nearly every time
		return false
	}
	switch strings.ToLower(text) {
	case "false", "f", "n", "no", "null", zeroBit:
		return true
	}
	return isZeroTime(strings.TrimSpace(text)) || strings.HasPrefix(text, "9999-")
}

// isZeroTime reports whether text is empty, 0, the first day of 1970 or of the year 1, or MySQL's zero date.
func isZeroTime(text string) bool {
	if strings.HasPrefix(text, "20") { // nearly every time
		return false
	}
	if rest, ok := strings.CutPrefix(text, "/Date("); ok {
		text = strings.TrimSuffix(rest, ")/")
	}
	// The numbers are the year 1 in Unix time of any unit, and in days.
	for _, prefix := range [...]string{"0000-", "0001-01-01", "1970-01-01", "-62135", "-719162"} {
		if strings.HasPrefix(text, prefix) {
			return true
		}
	}
	return strings.Trim(text, "0.") == ""
}
