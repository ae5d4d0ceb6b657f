package index

import (
	"bytes"
	"strings"
	"unicode"
	"unicode/utf8"
)

// pattern is a case-insensitive substring search.
type pattern struct {
	folded       []byte
	lower, upper byte // its first byte
	ascii        bool
}

func newPattern(s string) *pattern {
	p := &pattern{folded: []byte(fold(s))}
	p.ascii = isASCII(p.folded)
	p.lower, p.upper = p.folded[0], p.folded[0]
	if 'a' <= p.lower && p.lower <= 'z' {
		p.upper -= 'a' - 'A'
	}
	return p
}

// in reports whether text contains the pattern. One search calls it millions of times.
func (p *pattern) in(text []byte) bool {
	all := byte(0) // bits of all bytes
	if p.ascii {
		for i, c := range text {
			if (c == p.lower || c == p.upper) && len(p.folded) <= len(text)-i && p.begins(text[i:]) {
				return true
			}
			all |= c
		}
		if all < utf8.RuneSelf {
			return false
		}
	}
	return !isASCII(text) && bytes.Contains([]byte(fold(string(text))), p.folded)
}

// begins reports whether text starts with the pattern, which must be ASCII and not longer than text.
func (p *pattern) begins(text []byte) bool {
	for i, c := range p.folded {
		d := text[i]
		if 'A' <= d && d <= 'Z' {
			d += 'a' - 'A'
		}
		if c != d {
			return false
		}
	}
	return true
}

func isASCII(b []byte) bool {
	for _, c := range b {
		if c >= utf8.RuneSelf {
			return false
		}
	}
	return true
}

func fold(s string) string {
	return strings.Map(func(r rune) rune { return unicode.ToLower(unicode.ToUpper(r)) }, s)
}
