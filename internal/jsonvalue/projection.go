package jsonvalue

import (
	"slices"

	"github.com/tidwall/gjson"
)

// Projection is a tree of member names whose leaves receive the values of one document. It is faster than an
// [Index], because it records nothing about other members and needs no lookups, but the names must be known in advance.
type Projection struct {
	Value Value // of a leaf; a null has the note SentNull
	// Rejects, if not nil, reports whether an object with this member, which is not in the tree, cannot be projected.
	Rejects func(name string) bool

	name    string
	members []*Projection
}

// Add returns the member with this name, which it creates if needed.
func (p *Projection) Add(name string) *Projection {
	m := p.Member(name)
	if m == nil {
		m = &Projection{name: name}
		p.members = append(p.members, m)
	}
	return m
}

// Member returns the member with this name, or nil.
func (p *Projection) Member(name string) *Projection {
	if i := p.indexOf(name); i >= 0 {
		return p.members[i]
	}
	return nil
}

func (p *Projection) indexOf(name string) int {
	return slices.IndexFunc(p.members, func(m *Projection) bool { return m.name == name })
}

// IsLeaf reports whether p receives a value.
func (p *Projection) IsLeaf() bool { return p.members == nil }

// SetString sets the value to a string, which must be valid UTF-8.
func (p *Projection) SetString(s string) { p.Value = Value{Kind: gjson.String, Text: s} }

// setNull notes in each leaf from p on that the document has a null there, or above.
func (p *Projection) setNull() {
	p.Value = Value{Note: SentNull}
	for _, m := range p.members {
		m.setNull()
	}
}

// SetJSON sets the value to that of valid JSON without surrounding white space. Only null may be set above the leaves.
func (p *Projection) SetJSON(text string) {
	if text == "null" {
		p.setNull()
		return
	}
	var end int
	if p.Value, end = ScanValue(text, 0); end < 0 {
		p.Value = Of(gjson.Parse(text))
	}
}
