package schemas

import (
	"encoding/binary"
	"slices"
	"unicode/utf8"

	"deliverystat/codecs"
)

// A profile reads few fields of a company's event, and writing the others as JSON costs more than all
// other work for it. So they are only validated: a selective transcoder accepts a payload only if the
// complete one does.

// maxSelectedDepth keeps omitted fields far from the depth at which JSON is rejected.
const maxSelectedDepth = 100

// selecting returns a transcoder that omits the fields outside of s. It may be nil.
func (t *avroType) selecting(s *codecs.Selection) transcoder {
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

// skip validates a value without writing it, and adds an upper bound of its JSON to c.omitted.
func (c *conversion) skip(t *avroType) {
	c.omitted += maxNumberText
	switch t.kind {
	case stringKind:
		c.skipString()
	case longKind:
		c.long()
	case doubleKind:
		c.take(8)
	case unionKind:
		if i := c.branch(t.parts); i >= 0 {
			c.skip(t.parts[i])
		}
	case recordKind:
		if c.omitted += t.namesText; c.fits() {
			for _, field := range t.parts {
				c.skip(field)
			}
		}
	case arrayKind:
		c.blocks(func() { c.skip(t.parts[0]) })
	case mapKind:
		c.blocks(func() {
			c.skipString()
			c.skip(t.parts[0])
		})
	case otherKind:
		start := len(c.out)
		t.write(c)
		c.out, c.omitted = c.out[:start], c.omitted+len(c.out)-start
	}
}

func (c *conversion) skipString() {
	b := c.take(c.long())
	c.omitted += maxByteText * min(len(b), maxTranscoded)
	// Most strings are short and ASCII. Whole words may reach into the next field, and are masked.
	var bits uint64
	rest, n := c.in[c.at-len(b):], len(b)
	for ; n >= 8; rest, n = rest[8:], n-8 {
		bits |= binary.LittleEndian.Uint64(rest)
	}
	if len(rest) < 8 || (bits|binary.LittleEndian.Uint64(rest)&(1<<(8*n)-1))&0x8080808080808080 != 0 {
		c.require(utf8.Valid(b))
	}
}
