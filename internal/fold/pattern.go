package fold

import (
	"bytes"
	"encoding/binary"
	"math/bits"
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
		if found, isCertain := p.scan(text); isCertain {
			return found
		}
	}
	var buffer [bufferSize]byte
	return !isASCII(text) && bytes.Contains(appendFolded(buffer[:0], text), p.folded)
}

// Masks for the eight bytes of a word.
const (
	wordSize = 8
	lowBits  = 0x0101010101010101
	caseBits = 0x2020202020202020
	highBits = 0x8080808080808080
)

// scan looks for the pattern, which must be ASCII and not empty, without folding the text. A miss is certain only in
// an ASCII text. Most bytes cannot start a match, so it tests eight of them at once.
func (p *Pattern) scan(text []byte) (found, isCertain bool) {
	firsts := uint64(p.folded[0])*lowBits | caseBits
	var all uint64 // the bits of all bytes
	at := 0
	for ; at+wordSize <= len(text); at += wordSize {
		word := binary.LittleEndian.Uint64(text[at:])
		all |= word
		differences := (word | caseBits) ^ firsts
		// This marks each byte without a difference, and a few others.
		for starts := (differences - lowBits) &^ differences & highBits; starts != 0; starts &= starts - 1 {
			if rest := text[at+bits.TrailingZeros64(starts)/wordSize:]; len(rest) >= len(p.folded) && p.begins(rest) {
				return true, true
			}
		}
	}
	for ; at < len(text); at++ {
		all |= uint64(text[at])
		if len(text)-at >= len(p.folded) && p.begins(text[at:]) {
			return true, true
		}
	}
	return false, all&highBits == 0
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
