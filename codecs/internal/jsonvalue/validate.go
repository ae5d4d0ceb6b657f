package jsonvalue

import (
	"strings"
	"unicode/utf8"

	"github.com/tidwall/gjson"
)

// maxDepth is the deepest nesting of arrays and objects that is read. The JSON
// scanner recurses, so this also bounds its stack.
const maxDepth = 1000

// Validate says why text is not JSON that may be read, or "".
func Validate(text string) string {
	switch {
	case !utf8.ValidString(text):
		return "value is not valid UTF-8"
	case tooDeep(text):
		return "value is nested deeper than 1000 levels"
	case !gjson.Valid(text):
		return "value is not valid JSON"
	}
	return ""
}

// tooDeep reports whether arrays and objects are nested deeper than maxDepth.
// Nearly every value has fewer brackets than that, which counting shows at the
// speed of memory. For text that is not JSON the answer is right for the part
// before the first fault, which is all that a scanner reads.
func tooDeep(text string) bool {
	if len(text) <= maxDepth || strings.Count(text, "{")+strings.Count(text, "[") <= maxDepth {
		return false
	}
	depth := 0
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '{', '[':
			depth++
			if depth > maxDepth {
				return true
			}
		case '}', ']':
			depth--
		case '"':
			i = endOfString(text, i)
		}
	}
	return false
}

// endOfString returns where the string that begins at start ends: the index of
// its closing quote, or the length of text.
func endOfString(text string, start int) int {
	for i := start + 1; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case '"':
			return i
		}
	}
	return len(text)
}
