package input

import (
	"cmp"
	"strings"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/changeevent"
	"deliverystat/codecs/input/internal/jsonpath"
)

// isDropped reports whether the record replaces a MongoDB document with one that has no value at p. That is a null,
// because drivers omit null fields. If the previous document lacked the field too, the field may be another source's.
func (s *scope) isDropped(p jsonpath.Path) bool {
	c := s.f.anyChange()
	if c == nil || s.d.lacks.ReplacedDocuments || !c.Replaces() {
		return false
	}
	if root := p.Root(); root != "" && root != jsonpath.Value || !s.find(p).Absent() {
		return false
	}
	if c.Previous() == "" {
		return true
	}
	previous := s.f.version(c.Previous(), nil)
	return (&scope{d: s.d, f: &previous, r: &Record{}}).has(p)
}

// anyChange returns the change that the record is, or nil. Unlike f.change, that includes a flattened row which the flat
// scan has read as an ordinary event.
func (f *fields) anyChange() *changeevent.Change {
	if c := cmp.Or(f.change, f.logged); c != nil {
		return &c.Change
	}
	if len(f.layers) == 0 || !f.mapping.isFlat() {
		return nil
	}
	row := f.layers[len(f.layers)-1].raw
	if !strings.Contains(row, `"__op"`) {
		return nil
	}
	if c, ok := changeevent.Of(gjson.Parse(row)); ok && c.Tool == changeevent.Flattened {
		return &c
	}
	return nil
}
