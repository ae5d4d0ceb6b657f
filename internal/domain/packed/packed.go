// Package packed holds the counts of a scope in one string, in about a third of the memory of a slice of
// codecs.StatusCount. The format is never stored.
package packed

import (
	"encoding/binary"

	"deliverystat/codecs"
)

// Counts are the counts of one scope. The zero value has none.
type Counts string

// Pack returns counts in packed form.
func Pack(counts []codecs.StatusCount) Counts {
	if len(counts) == 0 {
		return ""
	}
	b := binary.AppendUvarint(make([]byte, 0, 256), uint64(len(counts)))
	for _, c := range counts {
		b = AppendText(b, c.Status)
		b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(c.Live)), uint64(c.Closed))
	}
	return Counts(b)
}

// Unpack returns a new slice with the counts, or nil if there are none.
func (p Counts) Unpack() []codecs.StatusCount {
	if p == "" {
		return nil
	}
	n, rest := CutNumber(string(p))
	counts := make([]codecs.StatusCount, n)
	for i := range counts {
		var live, closed uint64
		counts[i].Status, rest = CutText(rest)
		live, rest = CutNumber(rest)
		closed, rest = CutNumber(rest)
		counts[i].Live, counts[i].Closed = int64(live), int64(closed)
	}
	return counts
}

// AppendText appends text with its length.
func AppendText(b []byte, text string) []byte {
	return append(binary.AppendUvarint(b, uint64(len(text))), text...)
}

// CutText returns the text that AppendText wrote at the start of s, and what follows it.
func CutText(s string) (text, rest string) {
	n, rest := CutNumber(s)
	return rest[:n], rest[n:]
}

// CutNumber returns the unsigned varint at the start of s, and what follows it. For "" it returns 0.
func CutNumber(s string) (n uint64, rest string) {
	for i := range len(s) {
		if n |= uint64(s[i]&0x7f) << (7 * i); s[i] < 0x80 {
			return n, s[i+1:]
		}
	}
	return n, ""
}

// CutSigned is CutNumber for a number that binary.AppendVarint wrote.
func CutSigned(s string) (n int64, rest string) {
	u, rest := CutNumber(s)
	return int64(u>>1) ^ -int64(u&1), rest
}
