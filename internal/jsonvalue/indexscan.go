package jsonvalue

import (
	"slices"
	"unsafe"
)

// scanValue is skipValue, and indexes an object.
func (x *Index) scanValue(text string, i, depth int) int {
	if i < len(text) && text[i] == '{' && depth <= maxIndexedDepth {
		return x.scanObject(text, i, depth)
	}
	return skipValue(text, i, depth)
}

func (x *Index) scanObject(text string, i, depth int) int {
	self := int32(len(x.objects))
	x.objects = append(x.objects, object{})
	o := &x.objects[self]                                                                             // a literal would be built on the stack and copied, which stalls the CPU
	o.text, o.start, o.first, o.self = text, unsafe.StringData(text[i:]), int32(len(x.members)), self //nolint:gosec // only compared
	if i = SkipSpace(text, i+1); i < len(text) && text[i] == '}' {
		return i + 1
	}
	for i < len(text) && text[i] == '"' {
		key := i + 1
		keyEnd := skipPlain(text, key)
		if i = keyEnd + 2; !endsCompactKey(text, keyEnd) {
			var escaped bool
			if keyEnd, i, escaped = skipKey(text, keyEnd); i < 0 {
				return -1
			}
			if escaped {
				x.objects[self].start = nil // never found, so its names are unescaped by a scan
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
			end = x.scanValue(text, i, depth+1)
		default:
			end = skipValue(text, i, depth+1)
		}
		n := len(x.members)
		if end < 0 || n >= maxIndexedMembers {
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
		if hasCompactComma(text, end) {
			i = end + 1
			continue
		}
		var closed bool
		if i, closed = skipSeparator(text, end, '}'); closed {
			x.objects[self].end = int32(len(x.members))
			return i
		}
	}
	return -1
}
