package jsonvalue

import (
	"encoding/binary"
	"math/bits"
	"strings"
	"unsafe"

	"github.com/tidwall/gjson"
)

// ScanValue scans a string without escapes, a number, true, false or null at start. end is the
// offset after it, or -1 for anything else.
func ScanValue(text string, start int) (v Value, end int) {
	if start == len(text) {
		return Value{}, -1
	}
	switch c := text[start]; {
	case c == '"':
		s, end, plain := ScanString(text, start)
		v = Value{Kind: gjson.String, Text: s}
		if plain {
			v.Note = PrintableASCII
		}
		return v, end
	case c == '-' || IsDigit(c):
		end := flatNumber(text, start)
		if end < 0 {
			return Value{}, -1
		}
		return Value{Kind: gjson.Number, Text: text[start:end]}, end
	case c == 't' && strings.HasPrefix(text[start:], "true"):
		return Value{Kind: gjson.True, Text: "true"}, start + len("true")
	case c == 'f' && strings.HasPrefix(text[start:], "false"):
		return Value{Kind: gjson.False, Text: "false"}, start + len("false")
	case c == 'n' && strings.HasPrefix(text[start:], "null"):
		return Value{}, start + len("null")
	}
	return Value{}, -1
}

// ScanString scans a string without escapes whose opening quote is at start. end is the offset
// after it, or -1. plain reports that it is printable ASCII.
func ScanString(text string, start int) (s string, end int, plain bool) {
	if start >= len(text) || text[start] != '"' {
		return "", -1, false
	}
	plain = true
	for i := start + 1; i < len(text); i++ {
		for i+8 <= len(text) {
			if n := plainBytes(text[i : i+8]); n < 8 {
				i += n
				break
			}
			i += 8 // not n: the next bytes can be read before that is known
		}
		if i == len(text) {
			break
		}
		switch c := text[i]; {
		case c == '"':
			return text[start+1 : i], i + 1, plain
		case c == '\\' || c < ' ':
			return "", -1, false
		case c >= 0x7f:
			plain = false
		}
	}
	return "", -1, false
}

// plainBytes returns how many of the 8 bytes of s precede the first quote, backslash or byte that
// is not printable ASCII. It tests all bytes at once: odd has the high bit set for each such byte,
// and a borrow can only set bits after the first.
func plainBytes(s string) int {
	x := word(s)
	quote, escape := x^'"'*ones, x^'\\'*ones
	odd := (x | (x - ' '*ones) | (x + ones) | (quote - ones) | (escape - ones)) & highs
	return bits.TrailingZeros64(odd) / 8
}

// The lowest and the highest bit of each byte of a word.
const ones, highs = 0x0101010101010101, 0x8080808080808080

// word returns the first 8 bytes of s, in little-endian order.
func word(s string) uint64 {
	return binary.LittleEndian.Uint64(unsafe.Slice(unsafe.StringData(s), len(s))) //nolint:gosec // only read
}

// flatNumber returns the offset after the RFC 8259 number at start, or -1.
func flatNumber(text string, start int) int {
	i := start
	if text[i] == '-' {
		i++
	}
	digits := SkipDigits(text, i)
	if digits == i || text[i] == '0' && digits > i+1 {
		return -1
	}
	i = digits
	if i < len(text) && text[i] == '.' {
		if digits = SkipDigits(text, i+1); digits == i+1 {
			return -1
		}
		i = digits
	}
	if i < len(text) && (text[i] == 'e' || text[i] == 'E') {
		i++
		if i < len(text) && (text[i] == '+' || text[i] == '-') {
			i++
		}
		if digits = SkipDigits(text, i); digits == i {
			return -1
		}
		i = digits
	}
	return i
}

// SkipDigits returns the index of the first non-digit at or after i.
func SkipDigits(text string, i int) int {
	for i < len(text) && IsDigit(text[i]) {
		i++
	}
	return i
}

// IsDigit reports whether c is an ASCII digit.
func IsDigit(c byte) bool { return c >= '0' && c <= '9' }

// SkipSpace returns the index of the first byte at or after i that is not JSON white space.
func SkipSpace(text string, i int) int {
	for i < len(text) && text[i] <= ' ' && (text[i] == ' ' || text[i] == '\n' || text[i] == '\t' || text[i] == '\r') {
		i++
	}
	return i
}

// unescaped has the bytes that every JSON encoder writes as they are, also for HTML.
var unescaped = func() (set [256]bool) { //nolint:gochecknoglobals // a constant table
	for c := ' '; c <= '~'; c++ {
		set[c] = !strings.ContainsRune(`"\<>&`, c)
	}
	return set
}()

// NeedsNoEscapes reports whether s is ASCII that can be put between quotes as it is.
func NeedsNoEscapes(s string) bool {
	if len(s) < 8 {
		for i := range len(s) {
			if !unescaped[s[i]] {
				return false
			}
		}
		return true
	}
	odd := needEscapes(word(s[len(s)-8:])) // it overlaps the word before
	for ; len(s) > 8; s = s[8:] {
		odd |= needEscapes(word(s))
	}
	return odd == 0
}

// needEscapes is not 0 if a byte of x is not in unescaped. One bit distinguishes " from &, and < from >.
func needEscapes(x uint64) uint64 {
	quote, angle, escape := (x|4*ones)^'&'*ones, (x|2*ones)^'>'*ones, x^'\\'*ones
	return (x | (x - ' '*ones) | (x + ones) | (quote - ones) | (angle - ones) | (escape - ones)) & highs
}

// SkipPrintable returns the length of a prefix of s that is printable ASCII: all of s if it has at
// least 8 bytes and nothing else.
func SkipPrintable(s string) int {
	for i := 0; len(s) >= 8; i += 8 {
		at := min(i, len(s)-8) // the last word overlaps the one before
		if x := word(s[at : at+8]); (x|(x-' '*ones)|(x+ones))&highs != 0 {
			return i
		}
		if at == len(s)-8 {
			return len(s)
		}
	}
	return 0
}
