package jsonvalue

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"strings"
	"unicode/utf8"
	"unsafe"
)

// These functions return the offset after the value that begins at i, or -1 if it is not valid
// JSON or exceeds the limits of an Index.

// scanValue scans any value. With keep, it indexes an object.
func (x *Index) scanValue(text string, i, depth int, keep bool) int {
	if i == len(text) || depth > maxIndexedDepth {
		return -1
	}
	switch c := text[i]; {
	case c == '-' || IsDigit(c):
		return flatNumber(text, i)
	case c == '"':
		end, _ := skipString(text, i+1)
		return end
	case c == '{':
		return x.scanObject(text, i, depth, keep)
	case c == '[':
		return x.scanArray(text, i, depth)
	}
	_, end := ScanValue(text, i)
	return end
}

// scanObject expects compact JSON and plain strings, and makes a call only for anything else.
func (x *Index) scanObject(text string, i, depth int, keep bool) int {
	self := int32(len(x.objects))
	if keep {
		x.objects = append(x.objects, object{})
		o := &x.objects[self]                                                                             // a literal would be built on the stack and copied, which stalls the CPU
		o.text, o.start, o.first, o.self = text, unsafe.StringData(text[i:]), int32(len(x.members)), self //nolint:gosec // only compared
	}
	if i = SkipSpace(text, i+1); i < len(text) && text[i] == '}' {
		return i + 1
	}
	for i < len(text) && text[i] == '"' {
		key := i + 1
		keyEnd := skipPlain(text, key)
		if keyEnd+2 < len(text) && text[keyEnd] == '"' && text[keyEnd+1] == ':' && text[keyEnd+2] > ' ' {
			i = keyEnd + 2
		} else {
			end, escaped := skipString(text, keyEnd)
			if end < 0 {
				return -1
			}
			if keep && escaped {
				x.objects[self].start = nil // never found, so its names are unescaped by a scan
			}
			if keyEnd, i = end-1, SkipSpace(text, end); i == len(text) || text[i] != ':' {
				return -1
			}
			if i = SkipSpace(text, i+1); i == len(text) {
				return -1
			}
		}
		var end int
		inner, unescaped := int32(none), int32(none)
		switch text[i] {
		case '"':
			if end = skipPlain(text, i+1); end < len(text) && text[end] == '"' {
				end++
				break
			}
			var escaped bool
			if end, escaped = skipString(text, end); escaped {
				unescaped = pending
			}
		case '{':
			inner = int32(len(x.objects))
			fallthrough
		default:
			end = x.scanValue(text, i, depth+1, keep)
		}
		if end < 0 {
			return -1
		}
		if keep {
			n := len(x.members)
			if n >= maxIndexedMembers {
				return -1
			}
			if n == cap(x.members) {
				x.members = slices.Grow(x.members, 1)
			}
			x.members = x.members[:n+1]
			m := &x.members[n]
			m.key, m.keyEnd, m.value, m.valueEnd = int32(key), int32(keyEnd), int32(i), int32(end)
			m.owner, m.object, m.unescaped = self, inner, unescaped
			m.hash = hashOf(self, text[key:keyEnd])
			m.sameHash, x.newest[m.hash] = x.newest[m.hash], int16(n+1)
		}
		if end+1 < len(text) && text[end] == ',' && text[end+1] == '"' {
			i = end + 1
			continue
		}
		switch i = SkipSpace(text, end); {
		case i < len(text) && text[i] == '}':
			if keep {
				x.objects[self].end = int32(len(x.members))
			}
			return i + 1
		case i == len(text) || text[i] != ',':
			return -1
		}
		i = SkipSpace(text, i+1)
	}
	return -1
}

func (x *Index) scanArray(text string, i, depth int) int {
	if i = SkipSpace(text, i+1); i < len(text) && text[i] == ']' {
		return i + 1
	}
	for {
		if i = x.scanValue(text, i, depth+1, false); i < 0 {
			return -1
		}
		switch i = SkipSpace(text, i); {
		case i < len(text) && text[i] == ']':
			return i + 1
		case i == len(text) || text[i] != ',':
			return -1
		}
		i = SkipSpace(text, i+1)
	}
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
