package jsonvalue

import (
	"iter"
	"strings"
	"unicode/utf8"

	"github.com/tidwall/gjson"
)

// maxDepth is the deepest nesting of arrays and objects that is read. The JSON
// scanner recurses, so this also bounds its stack.
const maxDepth = 1000

// Validate returns the reason why text is not acceptable JSON, or "".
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

// tooDeep reports whether nesting exceeds maxDepth. Counting brackets first is fast and settles
// nearly every value. For invalid JSON, the result is correct up to the first syntax error, where a
// scanner stops.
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

// Strings yields the start and the end of each string in JSON text, with its quotes.
func Strings(text string) iter.Seq2[int, int] {
	return func(yield func(start, end int) bool) {
		for i := 0; i < len(text); i++ {
			if text[i] != '"' {
				continue
			}
			start := i
			if i = endOfString(text, i); i >= len(text) || !yield(start, i+1) {
				return
			}
		}
	}
}

// endOfString returns the index of the closing quote of the string at start, or len(text).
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
