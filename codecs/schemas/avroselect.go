package schemas

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"unicode/utf8"

	"deliverystat/codecs/input"
)

// A profile reads few fields of a company's event, and writing the others as JSON costs more than all
// other work for it. So they are only validated: a selective transcoder accepts a payload only if the
// complete one does.

// maxSelectedDepth keeps omitted fields far from the depth at which JSON is rejected.
const maxSelectedDepth = 100

// selecting returns a transcoder that omits the fields outside of s. It may be nil.
func (t *avroType) selecting(s *input.Selection) transcoder {
	switch {
	case t == nil || t.depth > maxSelectedDepth:
		return nil
	case s == nil:
		return t.write
	case t.kind == unionKind:
		return transcodeUnion(t.parts, func(branch *avroType) transcoder { return branch.selecting(s) })
	case t.kind != recordKind:
		return t.write
	}
	members := s.Members(t.names, func(member, inner string) bool { return t.parts[slices.Index(t.names, member)].mayHave(inner) })
	if members == nil {
		return t.write
	}
	values := make([]transcoder, len(t.names))
	for i, name := range t.names {
		if inner, needed := members[name]; needed {
			values[i] = t.parts[i].selecting(inner)
		}
	}
	return t.transcodeRecord(values, s.DependsOnOrder())
}

// mayHave reports whether a value of t can be an object with this member.
func (t *avroType) mayHave(member string) bool {
	if t == nil {
		return false // such a value is left to the library
	}
	if t.kind == unionKind {
		return slices.ContainsFunc(t.parts, func(branch *avroType) bool { return branch.mayHave(member) })
	}
	return t.kind == mapKind || slices.Contains(t.names, member)
}

// Upper bounds of JSON text.
const (
	maxNumberText = 32 // also covers the quotes of a string, brackets and a comma
	maxByteText   = len(`\u0000`)
)

// skip validates a value of each type without writing it, and adds an upper bound of their JSON to c.omitted.
func (c *conversion) skip(types []*avroType) {
	c.omitted += maxNumberText * len(types)
	for _, t := range types {
		// The cases are tested in order, so the usual types come first.
		switch in := c.in[c.at:]; {
		case t.kind == stringKind:
			c.skipString()
		case t.kind == doubleKind && len(in) >= 8:
			c.at += 8
		case t.kind == longKind && len(in) >= 8 && ^binary.LittleEndian.Uint64(in)&highBits != 0:
			c.at += 1 + bits.TrailingZeros64(^binary.LittleEndian.Uint64(in)&highBits)/8
		case t.kind == recordKind:
			if c.omitted += t.namesText; c.fits() {
				c.skip(t.parts)
			}
		case t.kind == unionKind:
			if i := c.branch(t.parts); i >= 0 {
				c.skip(t.parts[i : i+1])
			}
		case t.kind == arrayKind:
			c.blocks(func() { c.skip(t.parts) })
		case t.kind == mapKind:
			c.blocks(func() {
				c.skipString()
				c.skip(t.parts)
			})
		case t.kind == longKind:
			c.long()
		case t.kind != nullKind:
			start := len(c.out)
			t.write(c)
			c.out, c.omitted = c.out[:start], c.omitted+len(c.out)-start
		}
	}
}

// highBits has the bit of each byte that continues a varint, and that ASCII lacks.
const highBits = 0x8080808080808080

// skipString validates a string, and returns it.
func (c *conversion) skipString() []byte {
	// Most strings have a length of one byte, and are ASCII. The last word reaches into the next field, and is masked.
	if in := c.in[c.at:]; len(in) > 0 && in[0]&0x81 == 0 && int(in[0]>>1)+8 < len(in) {
		length := int(in[0] >> 1)
		all := binary.LittleEndian.Uint64(in[1+length&^7:]) & (1<<(8*(length&7)) - 1)
		for i := 1; i+7 <= length; i += 8 {
			all |= binary.LittleEndian.Uint64(in[i : i+8])
		}
		if all&highBits == 0 {
			c.at, c.omitted = c.at+1+length, c.omitted+maxByteText*length
			return in[1 : 1+length]
		}
	}
	b := c.take(c.long())
	c.omitted += maxByteText * min(len(b), maxTranscoded)
	c.require(utf8.Valid(b))
	return b
}
