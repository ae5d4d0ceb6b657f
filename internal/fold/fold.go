// Package fold compares texts without their letter case, spaces and hyphens. A person who reads a number aloud
// conveys none of them.
package fold

import (
	"hash/maphash"
	"unicode"
	"unicode/utf8"
)

// bufferSize is the length up to which a text is folded on the stack.
const bufferSize = 64

// Hash returns the same hash for all texts that differ only in letter case, spaces and hyphens.
func Hash(seed maphash.Seed, text string) uint64 {
	var buffer [bufferSize]byte
	return maphash.Bytes(seed, appendFolded(buffer[:0], text))
}

// appendFolded appends a text in lower case, without its spaces and hyphens.
func appendFolded[T string | []byte](b []byte, text T) []byte {
	for i := range len(text) {
		switch folded := foldedBytes[text[i]]; {
		case folded >= utf8.RuneSelf:
			return appendFoldedRunes(b, string(text[i:]))
		case folded != ignoredByte:
			b = append(b, byte(folded))
		}
	}
	return b
}

func appendFoldedRunes(b []byte, text string) []byte {
	for _, r := range text {
		if !isIgnored(r) {
			b = utf8.AppendRune(b, unicode.ToLower(unicode.ToUpper(r)))
		}
	}
	return b
}

// isIgnored includes the spaces and dashes that word processors and mail programs substitute.
func isIgnored(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Dash, r) }

const ignoredByte = -1

// foldedBytes has the lower case of each ASCII byte, or ignoredByte. Other bytes stand for themselves.
//
//nolint:gochecknoglobals // a fixed table
var foldedBytes = func() (table [256]int16) {
	for c := range rune(len(table)) {
		switch {
		case c >= utf8.RuneSelf:
			table[c] = int16(c)
		case isIgnored(c):
			table[c] = ignoredByte
		default:
			table[c] = int16(unicode.ToLower(c))
		}
	}
	return table
}()
