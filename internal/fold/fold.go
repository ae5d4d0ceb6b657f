// Package fold compares texts without their letter case, spaces, punctuation, invisible characters and the width of their
// characters. A person who reads a number aloud conveys none of them.
package fold

import (
	"cmp"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/width"
)

// bufferSize is the length up to which a text is folded on the stack.
const bufferSize = 64

// appendFolded appends a text in lower case, without the characters that are ignored.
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
		if r = cmp.Or(width.LookupRune(r).Folded(), r); !isIgnored(r) {
			b = utf8.AppendRune(b, unicode.ToLower(unicode.ToUpper(r)))
		}
	}
	return b
}

// isIgnored includes the spaces and dashes that word processors substitute, and the marks that copying adds.
func isIgnored(r rune) bool {
	return unicode.IsSpace(r) || unicode.In(r, unicode.Punct, unicode.Dash,
		unicode.Cc, unicode.Cf, unicode.Variation_Selector, unicode.Other_Default_Ignorable_Code_Point)
}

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
