package jsonvalue

import (
	"encoding/binary"
	"math/bits"
	"strings"
	"unicode/utf8"
	"unsafe"
)

// The scanners expect compact JSON and plain strings, and make a call only for anything else. They return the
// offset after the value that begins at i, or -1 if it is not valid JSON or exceeds the limits of an Index.

// skipValue validates any value.
func skipValue(text string, i, depth int) (end int) {
	if i == len(text) || depth > maxIndexedDepth {
		return -1
	}
	switch c := text[i]; {
	case c == '"':
		if end = skipPlain(text, i+1); end < len(text) && text[end] == '"' {
			return end + 1
		}
		end, _ = skipString(text, end)
	case c == '-' || IsDigit(c):
		end = flatNumber(text, i)
	case c == '{':
		end = skipObject(text, i, depth)
	case c == '[':
		end = skipArray(text, i, depth)
	default:
		_, end = ScanValue(text, i)
	}
	return end
}

func skipObject(text string, i, depth int) int {
	if i = SkipSpace(text, i+1); i < len(text) && text[i] == '}' {
		return i + 1
	}
	for i < len(text) && text[i] == '"' {
		keyEnd := skipPlain(text, i+1)
		if i = keyEnd + 2; !endsCompactKey(text, keyEnd) {
			if _, i, _ = skipKey(text, keyEnd); i < 0 {
				return -1
			}
		}
		if i = skipValue(text, i, depth+1); i < 0 {
			return -1
		}
		if hasCompactComma(text, i) {
			i++
			continue
		}
		var closed bool
		if i, closed = skipSeparator(text, i, '}'); closed {
			return i
		}
	}
	return -1
}

func skipArray(text string, i, depth int) int {
	if i = SkipSpace(text, i+1); i < len(text) && text[i] == ']' {
		return i + 1
	}
	for closed := false; !closed; i, closed = skipSeparator(text, i, ']') {
		if i = skipValue(text, i, depth+1); i < 0 {
			return -1
		}
	}
	return i
}

// endsCompactKey reports whether a key ends at i, and its value begins at i+2.
func endsCompactKey(text string, i int) bool {
	return i+2 < len(text) && text[i:i+2] == `":` && text[i+2] > ' '
}

// hasCompactComma reports whether the next key begins at i+1.
func hasCompactComma(text string, i int) bool { return i+1 < len(text) && text[i:i+2] == `,"` }

// skipKey scans the rest of a key from i. It returns the offsets of its closing quote and of its value, or -1.
func skipKey(text string, i int) (quote, value int, escaped bool) {
	end, escaped := skipString(text, i)
	if end < 0 {
		return -1, -1, false
	}
	if i = SkipSpace(text, end); i == len(text) || text[i] != ':' {
		return -1, -1, false
	}
	if i = SkipSpace(text, i+1); i == len(text) {
		return -1, -1, false
	}
	return end - 1, i, escaped
}

// skipSeparator returns the offset after a closing bracket, or that of the item after a comma. For anything else
// it returns len(text), where no item can begin.
func skipSeparator(text string, i int, bracket byte) (next int, closed bool) {
	switch i = SkipSpace(text, i); {
	case i < len(text) && text[i] == bracket:
		return i + 1, true
	case i < len(text) && text[i] == ',':
		return SkipSpace(text, i+1), false
	}
	return len(text), false
}

// skipString scans the rest of a string from i, and also reports whether that has escapes.
func skipString(text string, i int) (end int, escaped bool) {
	for i < len(text) {
		switch c := text[i]; {
		case c == '"':
			return i + 1, escaped
		case c < ' ':
			return -1, false
		case c == '\\':
			n := escapeLength(text[i+1:])
			if n == 0 {
				return -1, false
			}
			i, escaped = i+1+n, true
		case c >= utf8.RuneSelf:
			_, n := utf8.DecodeRuneInString(text[i:])
			if n == 1 {
				return -1, false
			}
			i += n
		default:
			i = skipPlain(text, i+1)
		}
	}
	return -1, false
}

// skipPlain returns the offset of the first quote, backslash, control character or byte that is not
// ASCII, or an earlier one in the last 8 bytes of text. It works like plainBytes; flipping bit 1
// puts the quote next to the control characters.
func skipPlain(text string, i int) int {
	for ; i+8 <= len(text); i += 8 {
		x := binary.LittleEndian.Uint64((*[8]byte)(unsafe.Add(unsafe.Pointer(unsafe.StringData(text)), i))[:]) //nolint:gosec // within text; a bounds check would prevent inlining
		if x = (x | ((x ^ 2*ones) - '!'*ones) | ((x ^ '\\'*ones) - ones)) & highs; x != 0 {
			return i + bits.TrailingZeros64(x)>>3
		}
	}
	return i
}

// escapeLength returns how many bytes of s belong to the backslash before it, 0 if that is invalid.
func escapeLength(s string) int {
	switch {
	case s != "" && strings.IndexByte(`"\/bfnrt`, s[0]) >= 0:
		return 1
	case len(s) >= 5 && s[0] == 'u' && strings.TrimLeft(s[1:5], "0123456789abcdefABCDEF") == "":
		return 5
	}
	return 0
}
