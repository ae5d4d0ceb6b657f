package fold

import (
	"bytes"
	"unicode/utf8"
)

// Pattern is the text of a search.
type Pattern struct {
	folded []byte
	ascii  bool
}

// NewPattern returns the pattern of a text. If the text has only spaces and hyphens, it is in every text.
func NewPattern(s string) *Pattern {
	p := &Pattern{folded: appendFolded(nil, s)}
	p.ascii = isASCII(p.folded)
	return p
}

// String returns the folded text.
func (p *Pattern) String() string { return string(p.folded) }

// In reports whether text contains the pattern. One search calls it millions of times.
func (p *Pattern) In(text []byte) bool {
	if len(p.folded) == 0 {
		return true
	}
	if p.ascii {
		first, all := int16(p.folded[0]), byte(0) // all has the bits of all bytes
		for i, c := range text {
			if foldedBytes[c] == first && len(p.folded) <= len(text)-i && p.begins(text[i:]) {
				return true
			}
			all |= c
		}
		if all < utf8.RuneSelf {
			return false
		}
	}
	var buffer [bufferSize]byte
	return !isASCII(text) && bytes.Contains(appendFolded(buffer[:0], text), p.folded)
}

// begins reports whether text starts with the pattern, which must be ASCII and not empty.
func (p *Pattern) begins(text []byte) bool {
	matched := 0
	for _, c := range text {
		switch folded := foldedBytes[c]; folded {
		case int16(p.folded[matched]):
			if matched++; matched == len(p.folded) {
				return true
			}
		case ignoredByte:
		default:
			return false
		}
	}
	return false
}

// Equals reports whether the pattern is the whole text.
func (p *Pattern) Equals(text []byte) bool {
	for i, c := range p.folded[:min(len(p.folded), len(text))] { // most texts differ early
		folded := foldedBytes[text[i]]
		if folded == ignoredByte || folded >= utf8.RuneSelf {
			break
		}
		if folded != int16(c) {
			return false
		}
	}
	var buffer [bufferSize]byte
	return bytes.Equal(appendFolded(buffer[:0], text), p.folded)
}

func isASCII(b []byte) bool {
	for _, c := range b {
		if c >= utf8.RuneSelf {
			return false
		}
	}
	return true
}
