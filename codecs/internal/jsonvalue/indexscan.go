package jsonvalue

import (
	"math/bits"
	"strings"
	"unsafe"
)

// These functions return the offset after the value that begins at i, or -1 if it is not valid
// JSON or exceeds the limits of an Index. They do not check UTF-8.

// scanValue scans any value. With keep, it indexes an object.
func (x *Index) scanValue(text string, i, depth int, keep bool) int {
	if i == len(text) || depth > maxIndexedDepth {
		return -1
	}
	switch text[i] {
	case '"':
		end, _ := skipString(text, i)
		return end
	case '{':
		return x.scanObject(text, i, depth, keep)
	case '[':
		return x.scanArray(text, i, depth)
	}
	_, end := ScanValue(text, i)
	return end
}

func (x *Index) scanObject(text string, i, depth int, keep bool) int {
	self, last := len(x.objects), none
	if keep {
		x.objects = append(x.objects, object{text: text, start: unsafe.StringData(text[i:]), first: none, self: int32(self)}) //nolint:gosec // only compared
	}
	if i = SkipSpace(text, i+1); i < len(text) && text[i] == '}' {
		return i + 1
	}
	for i < len(text) && text[i] == '"' {
		keyEnd, escaped := skipString(text, i)
		if keyEnd < 0 {
			return -1
		}
		if keep && escaped {
			x.objects[self].start = nil // never found, so its names are unescaped by a scan
		}
		colon := SkipSpace(text, keyEnd)
		if colon == len(text) || text[colon] != ':' {
			return -1
		}
		value := SkipSpace(text, colon+1)
		var end int
		inner, unescaped := int32(none), int32(none)
		switch {
		case value < len(text) && text[value] == '"':
			if end, escaped = skipString(text, value); escaped {
				unescaped = pending
			}
		case value < len(text) && text[value] == '{':
			inner = int32(len(x.objects))
			fallthrough
		default:
			end = x.scanValue(text, value, depth+1, keep)
		}
		if end < 0 || keep && len(x.members) >= maxIndexedMembers {
			return -1
		}
		if keep {
			if last == none {
				x.objects[self].first = int32(len(x.members))
			} else {
				x.members[last].next = int32(len(x.members))
			}
			last = len(x.members)
			x.members = append(x.members, member{})
			m := &x.members[last] // a literal would be built on the stack and copied, which stalls the CPU
			m.key, m.keyEnd, m.value, m.valueEnd = int32(i+1), int32(keyEnd-1), int32(value), int32(end)
			m.owner, m.next, m.object, m.unescaped = int32(self), none, inner, unescaped
			m.hash = hashOf(m.owner, text[i+1:keyEnd-1])
			m.sameHash, x.newest[m.hash] = x.newest[m.hash], int16(len(x.members))
		}
		switch i = SkipSpace(text, end); {
		case i < len(text) && text[i] == '}':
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

// skipString also reports whether the string has escapes.
func skipString(text string, i int) (end int, escaped bool) {
	for i++; i < len(text); i++ {
		for ; i+8 <= len(text); i += 8 {
			if stops := stopBytes(word(text[i : i+8])); stops != 0 {
				i += bits.TrailingZeros64(stops) >> 3
				break
			}
		}
		switch {
		case i == len(text) || text[i] < ' ':
			return -1, false
		case text[i] == '"':
			return i + 1, escaped
		case text[i] == '\\':
			n := escapeLength(text[i+1:])
			if n == 0 {
				return -1, false
			}
			i, escaped = i+n, true
		}
	}
	return -1, false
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

// stopBytes sets the highest bit of the first quote, backslash or control character in a word, and
// maybe of later bytes. See plainBytes.
func stopBytes(x uint64) uint64 {
	quote, escape := x^'"'*ones, x^'\\'*ones
	return ((x - ' '*ones) | (quote - ones) | (escape - ones)) &^ x & highs
}
