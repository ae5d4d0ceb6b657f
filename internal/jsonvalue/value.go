package jsonvalue

import (
	"strings"

	"github.com/tidwall/gjson"
)

// Value is one value of a JSON object: absent and null are the zero Value. It has so few
// members that the compiler keeps them in registers.
type Value struct {
	Kind gjson.Type
	Note Note
	Text string // the content of a string; otherwise the raw JSON
}

// Note is an additional property of a value.
type Note uint8

// Notes that a value can have.
const (
	PrintableASCII Note = 1 + iota // a string of printable ASCII only
	LoneSurrogate                  // a string with a lone surrogate; all of them decode to U+FFFD
	BinaryDecimal                  // a string that is a base64-encoded decimal
	WallClock                      // a numeric time that is local time, encoded as if it were UTC
	Escaped                        // a string whose first character is an escaped ASCII letter or digit
	SentNull                       // a null that is not a missing member; only the lookups for clearing set it
)

// Of converts a gjson result.
func Of(v gjson.Result) Value {
	switch v.Type {
	case gjson.Null:
		return Value{}
	case gjson.String:
		f := Value{Kind: gjson.String, Text: v.Str}
		switch {
		case len(v.Raw) <= len(v.Str)+2:
		case HasLoneSurrogate(v.Raw):
			f.Note = LoneSurrogate
		case strings.HasPrefix(v.Raw, `"\u00`) && (IsDigit(v.Str[0]) || v.Str[0]|0x20 >= 'a' && v.Str[0]|0x20 <= 'z'):
			f.Note = Escaped
		}
		return f
	default:
		return Value{Kind: v.Type, Text: v.Raw}
	}
}

// Absent reports whether f is missing or null.
func (f Value) Absent() bool { return f.Kind == gjson.Null }

// KindName names the type of f for a dead letter.
func (f Value) KindName() string {
	switch f.Kind {
	case gjson.True, gjson.False:
		return "a boolean"
	case gjson.Number:
		return "a number"
	case gjson.String:
		return "a string"
	case gjson.JSON:
		if strings.HasPrefix(f.Text, "[") {
			return "an array"
		}
		return "an object"
	case gjson.Null:
	}
	return "null"
}

// IsInteger reports whether f is a number written without fraction or exponent.
func (f Value) IsInteger() bool {
	return f.Kind == gjson.Number && !strings.ContainsAny(f.Text, ".eE")
}

// IsObject reports whether f is a JSON object.
func (f Value) IsObject() bool { return f.Kind == gjson.JSON && f.Text[0] == '{' }

// IntegerAsText converts an integer to a string, and returns other values unchanged.
func (f Value) IntegerAsText() Value {
	if f.IsInteger() {
		return Value{Kind: gjson.String, Text: f.Text}
	}
	return f
}

// HasLoneSurrogate reports whether a JSON string has an unpaired surrogate such as "\ud83d", which
// producers write when they truncate text.
func HasLoneSurrogate(raw string) bool {
	for i := 0; i+6 <= len(raw); i++ {
		if raw[i] != '\\' {
			continue
		}
		switch surrogate(raw[i:]) {
		case 1:
			if surrogate(raw[i+6:]) != 2 {
				return true
			}
			i += 11
		case 2:
			return true
		default:
			i++ // skip the escaped character
		}
	}
	return false
}

// surrogate returns 1 if s begins with an escaped high surrogate, 2 for a low one, and otherwise 0.
func surrogate(s string) int {
	if len(s) < 6 || s[:2] != `\u` || s[2]|0x20 != 'd' {
		return 0
	}
	switch s[3] | 0x20 {
	case '8', '9', 'a', 'b':
		return 1
	case 'c', 'd', 'e', 'f':
		return 2
	}
	return 0
}

// IsText reports whether f is a string or absent.
func (f *Value) IsText() bool { return f.Kind == gjson.Null || f.Kind == gjson.String }
