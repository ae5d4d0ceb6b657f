package jsonvalue

import "strings"

// ProjectionScanner fills a projection from JSON. Most records of a topic come from one serializer, and differ only
// in their values. So it remembers the layout of the last document, and compares the text between the values
// instead of parsing it. It is not safe for concurrent use.
type ProjectionScanner struct {
	Root Projection

	last  []byte        // a copy of the last parsed document; empty if there is none
	holes []hole        // its values, in their order
	nulls []*Projection // its nulls above the leaves
}

// hole is a value that any other can replace without changing the structure: a leaf, an array or a scalar.
type hole struct {
	start, end, depth int
	leaf              *Projection // nil if it is only validated
}

// maxProjectedBytes bounds the memory of a scanner.
const maxProjectedBytes = 32 << 10

// Scan validates text, and sets the leaves that it has. It returns false if text is not a valid JSON object, is
// large, or needs the rules of an Index: it repeats a projected name, escapes a name beside one, or has neither
// an object nor null where the tree continues.
func (s *ProjectionScanner) Scan(text string) bool {
	if len(text) > maxProjectedBytes {
		return false
	}
	if s.match(text) {
		for _, p := range s.nulls {
			p.setNull()
		}
		return true
	}
	// The leaves that match has set precede the first difference, so they get the same values again.
	s.last, s.holes, s.nulls = s.last[:0], s.holes[:0], s.nulls[:0]
	i := SkipSpace(text, 0)
	if i == len(text) || text[i] != '{' {
		return false
	}
	if i = s.parseObject(&s.Root, text, i, 0); i < 0 || SkipSpace(text, i) != len(text) {
		return false
	}
	s.last = append(s.last, text...)
	return true
}

// match is Scan for a text that has the layout of the last one.
func (s *ProjectionScanner) match(text string) bool {
	if len(s.last) == 0 {
		return false
	}
	i, previous := 0, 0
	for n := range s.holes {
		h := &s.holes[n]
		start := i + h.start - previous
		if start >= len(text) || text[i:start] != string(s.last[previous:h.start]) {
			return false
		}
		if h.leaf == nil {
			i = skipValue(text, start, h.depth)
		} else {
			i = h.leaf.scanLeaf(text, start, h.depth)
		}
		if previous = h.end; i < 0 {
			return false
		}
	}
	return text[i:] == string(s.last[previous:])
}

// parseObject is skipObject, and also sets the leaves below p and adds the holes. p is nil outside of the tree.
func (s *ProjectionScanner) parseObject(p *Projection, text string, i, depth int) int {
	if i = SkipSpace(text, i+1); i < len(text) && text[i] == '}' {
		return i + 1
	}
	var seen uint64
	for i < len(text) && text[i] == '"' {
		key := i + 1
		keyEnd := skipPlain(text, key)
		if i = keyEnd + 2; !endsCompactKey(text, keyEnd) {
			var escaped bool
			if keyEnd, i, escaped = skipKey(text, keyEnd); i < 0 || escaped && p != nil {
				return -1
			}
		}
		var member *Projection
		if p != nil {
			switch n := p.indexOf(text[key:keyEnd]); {
			case n >= 0 && n < 64 && seen&(1<<n) == 0:
				member, seen = p.members[n], seen|1<<n
			case n >= 0, p.Rejects != nil && p.Rejects(text[key:keyEnd]):
				return -1
			}
		}
		if i = s.parseValue(member, text, i, depth+1); i < 0 {
			return -1
		}
		if hasCompactComma(text, i) {
			i++
			continue
		}
		var closed bool
		if i, closed = skipSeparator(text, i, '}'); closed {
			return i
		}
	}
	return -1
}

func (s *ProjectionScanner) parseValue(p *Projection, text string, i, depth int) (end int) {
	switch {
	case p != nil && p.IsLeaf():
		end = p.scanLeaf(text, i, depth)
	case text[i] == '{' && depth <= maxIndexedDepth:
		return s.parseObject(p, text, i, depth)
	case p == nil:
		end = skipValue(text, i, depth)
	case strings.HasPrefix(text[i:], "null"): // no hole, because an object here has leaves
		p.setNull()
		s.nulls = append(s.nulls, p)
		return i + len("null")
	default:
		return -1
	}
	s.holes = append(s.holes, hole{i, end, depth, p})
	return end
}

func (p *Projection) scanLeaf(text string, i, depth int) (end int) {
	if p.Value, end = ScanValue(text, i); end >= 0 && (p.Value.Note == PrintableASCII || text[i] != '"') {
		if p.Value.Absent() {
			p.Value.Note = SentNull
		}
		return end
	}
	if end = skipValue(text, i, depth); end >= 0 {
		p.SetJSON(text[i:end])
	}
	return end
}
