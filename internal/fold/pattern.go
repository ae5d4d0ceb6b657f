package fold

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"unicode/utf8"
)

// minEnding is the number of characters from which the end of a text identifies it well enough.
const minEnding = 4

// Pattern is the text of a search. If nothing remains of that text, the pattern matches nothing.
type Pattern struct {
	folded []byte
	ascii  bool
	whole  bool // it matches only whole texts
	short  bool // it has less than minEnding characters
}

// NewPattern returns the pattern of a text. With whole, the pattern matches no part of a text.
func NewPattern(s string, whole bool) *Pattern {
	p := &Pattern{folded: appendFolded(nil, s), whole: whole}
	p.ascii, p.short = isASCII(p.folded), utf8.RuneCount(p.folded) < minEnding
	return p
}

// In reports whether text contains the pattern. One search calls it millions of times.
func (p *Pattern) In(text []byte) bool {
	if p.whole || len(p.folded) == 0 {
		return Ends(p, text)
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

// Ends reports whether p is the whole text, or at least its last four characters. One search calls it millions of times.
func Ends[T string | []byte](p *Pattern, text T) bool {
	if len(p.folded) == 0 {
		return false
	}
	for i, n := len(text)-1, len(p.folded)-1; i >= 0 && n >= 0; i-- { // most texts differ in their last characters
		folded := foldedBytes[text[i]]
		if folded >= utf8.RuneSelf {
			break
		}
		if folded == int16(p.folded[n]) {
			n--
		} else if folded != ignoredByte {
			return false
		}
	}
	var buffer [bufferSize]byte
	rest, found := bytes.CutSuffix(appendFolded(buffer[:0], text), p.folded)
	return found && (len(rest) == 0 || !p.whole && !p.short)
}

func isASCII(b []byte) bool {
	for _, c := range b {
		if c >= utf8.RuneSelf {
			return false
		}
	}
	return true
}
