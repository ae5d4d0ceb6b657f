// Package plaintext makes strings of bytes, and single lines of what a person or a producer has written.
package plaintext

import (
	"strings"
	"unsafe"

	"golang.org/x/text/unicode/norm"
)

// Of returns b as a string without copying. b must not change afterwards, and any substring
// keeps all of b in memory.
func Of(b []byte) string {
	return unsafe.String(unsafe.SliceData(b), len(b)) //nolint:gosec // a copy of each value would cost more than reading it
}

// Printable returns text as one line: white space of any kind becomes single spaces, and control
// characters and invalid UTF-8 are removed.
func Printable(text string) string {
	text = strings.Map(func(r rune) rune {
		switch {
		case r == '\t' || r == '\n' || r == '\r' || r == '\u0085' || r == '\u2028' || r == '\u2029':
			return ' '
		case r < ' ' || 0x7f <= r && r <= 0x9f:
			return -1
		}
		return r
	}, strings.ToValidUTF8(text, ""))
	return strings.Join(strings.Fields(norm.NFC.String(text)), " ")
}
