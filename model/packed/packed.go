// Package packed holds the counts of a scope in one string, because most fields of a
// model.StatusCount are small or zero. The format is never stored.
package packed

import (
	"encoding/binary"
	"strings"

	"deliverystat/model"
)

// Counts are the counts of one scope. The zero value has none.
type Counts string

// Names numbers the statuses in Counts, of which there are few. The zero value is empty. Names are only appended,
// so a copy can unpack the counts that were packed before it, concurrently with further calls of Pack. A copy must not pack.
type Names struct {
	names   []string
	numbers map[string]uint64
}

func (n *Names) number(name string) uint64 {
	number, known := n.numbers[name]
	if !known {
		if n.numbers == nil {
			n.numbers = map[string]uint64{}
		}
		number, name = uint64(len(n.names)), strings.Clone(name)
		n.names, n.numbers[name] = append(n.names, name), number
	}
	return number
}

// Pack returns counts in packed form.
func (n *Names) Pack(counts []model.StatusCount) Counts {
	if len(counts) == 0 {
		return ""
	}
	b := binary.AppendUvarint(make([]byte, 0, 256), uint64(len(counts)))
	for _, c := range counts {
		b = binary.AppendUvarint(b, n.number(c.Status))
		b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(c.Live)), uint64(c.Closed))
	}
	return Counts(b)
}

// Unpack returns a new slice with the counts, or nil if there are none.
func (n *Names) Unpack(p Counts) []model.StatusCount {
	if p == "" {
		return nil
	}
	length, rest := CutNumber(string(p))
	counts := make([]model.StatusCount, length)
	for i := range counts {
		var status, live, closed uint64
		status, rest = CutNumber(rest)
		live, rest = CutNumber(rest)
		closed, rest = CutNumber(rest)
		counts[i] = model.StatusCount{Status: n.names[status], Live: int64(live), Closed: int64(closed)}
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
