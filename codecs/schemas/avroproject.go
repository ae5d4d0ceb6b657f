package schemas

import (
	"slices"
	"unsafe"

	"deliverystat/codecs/input"
)

// projecting returns a transcoder that sets the leaves of p instead of writing the JSON of a record, and
// validates the other fields. It is nil if no value of t can be projected.
func (t *avroType) projecting(p *input.Projection) transcoder {
	if t == nil || t.kind != recordKind || t.depth > maxSelectedDepth {
		return nil
	}
	type step struct {
		skipped []*avroType
		project transcoder // the field after them
	}
	var steps []step
	next := 0
	for i, name := range t.names {
		if member := p.Member(name); member != nil {
			steps, next = append(steps, step{t.parts[next:i], t.parts[i].projectingField(member)}), i+1
		} else if p.Rejects != nil && p.Rejects(name) {
			return nil
		}
	}
	if slices.ContainsFunc(steps, func(s step) bool { return s.project == nil }) {
		return nil
	}
	return func(c *conversion) {
		c.omitted += t.namesText + maxNumberText*(1+len(steps))
		for _, s := range steps {
			c.skip(s.skipped)
			s.project(c)
		}
		c.skip(t.parts[next:])
	}
}

// projectingField is projecting for a field of any type.
func (t *avroType) projectingField(p *input.Projection) transcoder {
	switch {
	case t == nil:
		return nil
	case t.kind == nullKind:
		return func(*conversion) { p.SetJSON("null") }
	case t.kind == unionKind:
		return transcodeUnion(t.parts, func(branch *avroType) transcoder { return branch.projectingField(p) })
	case !p.IsLeaf():
		return t.projecting(p)
	case t.kind == stringKind:
		return func(c *conversion) { p.SetString(stringOf(c.skipString())) }
	}
	return func(c *conversion) {
		start := len(c.out)
		if t.write(c); !c.failed {
			p.SetJSON(stringOf(c.out[start:]))
		}
	}
}

// stringOf returns b without a copy. b must not change while the string is in use.
func stringOf(b []byte) string {
	return unsafe.String(unsafe.SliceData(b), len(b)) //nolint:gosec // a value is valid only until the next record
}
