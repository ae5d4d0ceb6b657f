package jsonvalue

import (
	"slices"
	"sync"
	"unsafe"

	"github.com/tidwall/gjson"
)

// Index remembers where the members of objects are while their text is validated, so that any
// number of lookups cost one pass over a record. It is only a cache: for a nil Index, and for
// objects that it does not hold, its methods scan the text and return the same results.
//
// gjson, which rescans for each path (BenchmarkDecodeWithProfile), and fastjson are slower.
// jsonparser needs all paths in advance, which envelopes rule out; jsontext is still experimental.
type Index struct {
	texts     []string // that were found valid
	objects   []object
	members   []member
	unescaped []string
	newest    [1 << 8]int16 // 1 + the last member with each hash, or 0
}

type object struct {
	text       string // the whole text, to which the offsets of its members refer
	start      *byte
	first, end int32 // its members are in this range, among those of its inner objects
	self       int32 // its own index
}

type member struct {
	key, keyEnd     int32 // without the quotes
	value, valueEnd int32
	owner           int32 // the object that it belongs to
	sameHash        int16 // 1 + the member before it with the same hash, or 0
	hash            uint8
	object          int32 // that is its value, or none
	unescaped       int32 // index of the content of a string with escapes, or none, or pending
}

const (
	none    = -1
	pending = -2 // the string has escapes, and was not looked up yet
)

// Larger texts are scanned for each lookup, so that an Index stays small.
const (
	maxIndexedMembers = 4096
	maxIndexedDepth   = 64
	maxIndexedBytes   = 1 << 30
)

var indexes = sync.Pool{New: func() any { return new(Index) }} //nolint:gochecknoglobals // a pool is shared

// NewIndex returns an empty Index, which the caller releases.
func NewIndex() *Index { return indexes.Get().(*Index) }

// Release ends the use of x. Values that it returned stay valid.
func (x *Index) Release() {
	if x == nil {
		return
	}
	clear(x.texts)
	clear(x.objects)
	clear(x.unescaped)
	clear(x.newest[:])
	x.texts, x.objects, x.members, x.unescaped = x.texts[:0], x.objects[:0], x.members[:0], x.unescaped[:0]
	indexes.Put(x)
}

// Validate is [Validate], and adds text to x in the same pass.
func (x *Index) Validate(text string) string {
	if x.Add(text) {
		return ""
	}
	return Validate(text)
}

// Add indexes the objects of text that are not inside an array. It returns false if text is not
// valid JSON or exceeds the limits.
func (x *Index) Add(text string) bool {
	if x == nil || len(text) > maxIndexedBytes {
		return false
	}
	for _, known := range x.texts {
		if unsafe.StringData(known) == unsafe.StringData(text) && len(known) == len(text) { //nolint:gosec // only compared
			return true
		}
	}
	objects, members := len(x.objects), len(x.members)
	if end := x.scanValue(text, SkipSpace(text, 0), 0); end >= 0 && SkipSpace(text, end) == len(text) {
		x.texts = append(x.texts, text)
		return true
	}
	for _, m := range slices.Backward(x.members[members:]) {
		x.newest[m.hash] = m.sameHash
	}
	clear(x.objects[objects:])
	x.objects, x.members = x.objects[:objects], x.members[:members]
	return false
}

// Member returns the last member of object with this name.
func (x *Index) Member(object gjson.Result, name string) (found gjson.Result) {
	o := x.find(object)
	if o == nil {
		object.ForEach(func(key, value gjson.Result) bool {
			if key.Str == name {
				found = value
			}
			return true
		})
		return found
	}
	if m := x.member(o, name); m != nil {
		return x.valueOf(o.text, m)
	}
	return found
}

// member returns the last member of o with this name, or nil.
func (x *Index) member(o *object, name string) *member {
	for i := x.newest[hashOf(o.self, name)]; i != 0; {
		m := &x.members[i-1]
		if m.owner == o.self && o.text[m.key:m.keyEnd] == name {
			return m
		}
		i = m.sameHash
	}
	return nil
}

// hashOf is cheap rather than good: at worst, a lookup compares maxIndexedMembers names.
func hashOf(object int32, name string) uint8 {
	if name == "" {
		return 0
	}
	return uint8(object)*37 + uint8(len(name))*11 + name[0]*3 + name[len(name)-1]
}

// Object is an object in an [Index]. It is valid until the next text is added.
type Object struct{ *object }

// Indexed reports whether the Index holds the object.
func (o Object) Indexed() bool { return o.object != nil && o.start != nil }

// Object returns the object with this JSON text, which it identifies by the address of the first byte.
func (x *Index) Object(raw string) Object {
	if x == nil || raw == "" {
		return Object{}
	}
	start := unsafe.StringData(raw) //nolint:gosec // only compared
	for i := range x.objects {
		if x.objects[i].start == start {
			return Object{&x.objects[i]}
		}
	}
	return Object{}
}

// Get is [Index.Member] for an indexed object, without the cost of copying a gjson.Result. If the
// member is an object, it also returns that.
func (x *Index) Get(o Object, name string) (Value, Object) {
	m := x.member(o.object, name)
	switch {
	case m == nil:
		return Value{}, Object{}
	case m.object != none:
		return Value{Kind: gjson.JSON, Text: o.text[m.value:m.valueEnd]}, Object{&x.objects[m.object]}
	case m.unescaped == none && o.text[m.value] == '"':
		return Value{Kind: gjson.String, Text: o.text[m.value+1 : m.valueEnd-1]}, Object{}
	}
	return Of(x.valueOf(o.text, m)), Object{}
}

// ForEach calls visit for each member of object, in their order.
func (x *Index) ForEach(object gjson.Result, visit func(key string, value gjson.Result)) {
	o := x.find(object)
	if o == nil {
		object.ForEach(func(key, value gjson.Result) bool {
			visit(key.Str, value)
			return true
		})
		return
	}
	for text, self, i, end := o.text, o.self, o.first, o.end; i < end; i++ {
		if m := &x.members[i]; m.owner == self {
			visit(text[m.key:m.keyEnd], x.valueOf(text, m))
		}
	}
}

// Lacks reports whether object is indexed and has none of these members.
func (x *Index) Lacks(object gjson.Result, names ...string) bool {
	o := x.find(object)
	if o == nil {
		return false
	}
	for _, name := range names {
		if x.newest[hashOf(o.self, name)] != 0 && x.member(o, name) != nil {
			return false
		}
	}
	return true
}

// MayHave reports whether a member's name matches, without reading the values. It is true for an object that is not indexed.
func (x *Index) MayHave(object gjson.Result, matches func(name string) bool) bool {
	o := x.find(object)
	if o == nil {
		return true
	}
	for i := o.first; i < o.end; i++ {
		if m := &x.members[i]; m.owner == o.self && matches(o.text[m.key:m.keyEnd]) {
			return true
		}
	}
	return false
}

func (x *Index) find(v gjson.Result) *object {
	if v.Type != gjson.JSON {
		return nil
	}
	return x.Object(v.Raw).object
}

// valueOf returns the value of m as gjson does, except that a number is only text.
func (x *Index) valueOf(text string, m *member) gjson.Result {
	raw := text[m.value:m.valueEnd]
	switch raw[0] {
	case '"':
		if m.unescaped == none {
			return gjson.Result{Type: gjson.String, Raw: raw, Str: raw[1 : len(raw)-1]}
		}
		// Unescaped once, so that JSON inside the string is indexed once too.
		if m.unescaped == pending {
			m.unescaped = int32(len(x.unescaped))
			x.unescaped = append(x.unescaped, gjson.Parse(raw).Str)
		}
		return gjson.Result{Type: gjson.String, Raw: raw, Str: x.unescaped[m.unescaped]}
	case '{', '[':
		return gjson.Result{Type: gjson.JSON, Raw: raw}
	case 't':
		return gjson.Result{Type: gjson.True, Raw: raw}
	case 'f':
		return gjson.Result{Type: gjson.False, Raw: raw}
	case 'n':
		return gjson.Result{Type: gjson.Null, Raw: raw}
	}
	return gjson.Result{Type: gjson.Number, Raw: raw}
}
