package schemas

import (
	"cmp"
	"encoding/base64"
	"encoding/binary"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/tidwall/gjson"
	"github.com/twmb/avro"
)

// The Avro library decodes into maps, which costs more than all other work for an event. A
// transcoder writes the same JSON directly, and leaves unusual types and invalid records to the
// library, which is also the reference of FuzzTranscode.

// transcoder converts the Avro value at c.at.
type transcoder func(c *conversion)

type conversion struct {
	in, out []byte
	at      int // in in; its end after a failure
	failed  bool
	omitted int    // an upper bound of the JSON that was skipped
	spans   []span // a stack of the fields of the records being written
}

type span struct{ start, end int }

// maxTranscoded bounds the JSON of a record. The library has the limit that users see.
const maxTranscoded = 1 << 20

// transcode returns the JSON of payload, or false if the library has to read it.
func (t transcoder) transcode(payload []byte) ([]byte, bool) {
	if t == nil {
		return nil, false
	}
	c := conversion{out: make([]byte, 0, min(5*len(payload), maxTranscoded)), spans: make([]span, 0, 32)}
	ok := c.run(t, payload)
	return c.out, ok
}

// run replaces c.out by the JSON of payload, and returns false if t is nil or has failed.
func (c *conversion) run(t transcoder, payload []byte) bool {
	if t == nil {
		return false
	}
	*c = conversion{in: payload, out: c.out[:0], spans: c.spans[:0]}
	t(c)
	complete := c.left() == 0
	c.in = nil // or it would keep the fetched batch in memory
	return complete && c.fits()
}

// fits fails the conversion if it exceeds maxTranscoded.
func (c *conversion) fits() bool { return c.require(len(c.out)+c.omitted <= maxTranscoded) }

func (c *conversion) require(ok bool) bool {
	if c.failed = c.failed || !ok; c.failed {
		c.at = len(c.in)
	}
	return !c.failed
}

func (c *conversion) left() int { return len(c.in) - c.at }

func (c *conversion) long() int64 {
	if c.at < len(c.in) && c.in[c.at] < 0x80 { // most are lengths and indexes
		b := int64(c.in[c.at])
		c.at++
		return b>>1 ^ -(b & 1)
	}
	v, n := binary.Varint(c.in[c.at:])
	if !c.require(n > 0) {
		return 0
	}
	c.at += n
	return v
}

func (c *conversion) int() int64 {
	before := c.at
	v := c.long()
	c.require(c.at-before <= binary.MaxVarintLen32 && v == int64(int32(v)))
	return v
}

// take consumes the next n bytes, or returns nil.
func (c *conversion) take(n int64) []byte {
	if uint64(n) > uint64(c.left()) {
		c.failed, c.at = true, len(c.in)
		return nil
	}
	c.at += int(n)
	return c.in[c.at-int(n) : c.at]
}

// escaped is 1 for the bytes that gjson may escape or replace.
var escaped = func() (set [256]byte) { //nolint:gochecknoglobals // a constant table
	for c := range set {
		if c < ' ' || c > '~' || strings.ContainsRune(`"\<>&`, rune(c)) {
			set[c] = 1
		}
	}
	return set
}()

func (c *conversion) text(b []byte) {
	var odd byte
	for _, char := range b {
		odd |= escaped[char]
	}
	if odd != 0 {
		c.require(utf8.Valid(b))
		c.out = gjson.AppendJSONString(c.out, string(b))
		return
	}
	c.out = append(append(append(c.out, '"'), b...), '"')
}

// blocks calls item for each item of an array or a map.
func (c *conversion) blocks(item func()) {
	// A negative count, which few writers use, is left to the library.
	for n := c.long(); n != 0 && c.require(n > 0 && n <= int64(c.left())); n = c.long() {
		for ; n > 0 && c.fits(); n-- {
			item()
		}
	}
}

// end replaces the last comma by a closing bracket, or adds it.
func (c *conversion) end(bracket byte) {
	if last := len(c.out) - 1; c.out[last] == ',' {
		c.out = c.out[:last]
	}
	c.out = append(c.out, bracket)
}

// avroType is a compiled schema. nil is one that is recursive, or has a type that is left to the library.
type avroType struct {
	kind      kind
	write     transcoder
	parts     []*avroType // the fields of a record, the branches of a union, or the items of an array or a map
	names     []string    // of the fields
	namesText int         // an upper bound of their JSON
	depth     int         // of its parts
}

// kind distinguishes the types that can be skipped without writing them.
type kind uint8

const (
	otherKind kind = iota
	nullKind
	stringKind
	longKind
	doubleKind
	recordKind
	unionKind
	arrayKind
	mapKind
)

func newType(k kind, write transcoder, parts ...*avroType) *avroType {
	if write == nil {
		return nil
	}
	t := &avroType{kind: k, write: write, parts: parts}
	for _, part := range parts {
		if part != nil {
			t.depth = max(t.depth, part.depth+1)
		}
	}
	return t
}

func (t *avroType) transcoder() transcoder {
	if t == nil {
		return nil
	}
	return t.write
}

// namedTypes compiles schemas. It holds the named types that were compiled, by full name.
type namedTypes struct {
	types    map[string]*avroType
	branches branchNames
}

func (known namedTypes) compile(s *avro.SchemaNode, namespace string) *avroType {
	// A named type may be called "record" or "map", and a reference to it has that as its type.
	switch {
	case s.Name != "" && (s.Type == "record" || s.Type == "enum"):
		name := fullName(s.Name, s.Namespace)
		switch {
		case s.LogicalType != "" || strings.HasSuffix(name, "VariableScaleDecimal"):
		case s.Type == "enum":
			known.types[name] = newType(otherKind, transcodeEnum(s.Symbols))
		default:
			known.types[name] = known.record(s, namespaceOf(s))
		}
		return known.types[name]
	case s.Type == "union" && s.Branches != nil:
		branches := make([]*avroType, len(s.Branches))
		for i := range branches {
			branches[i] = known.compile(&s.Branches[i], namespace)
		}
		return newType(unionKind, transcodeUnion(branches, (*avroType).transcoder), branches...)
	case s.Type == "array" && s.Items != nil:
		item := known.compile(s.Items, namespace)
		return newType(arrayKind, transcodeArray(item.transcoder()), item)
	case s.Type == "map" && s.Values != nil:
		value := known.compile(s.Values, namespace)
		return newType(mapKind, transcodeMap(value.transcoder()), value)
	case slices.Contains(typeNames(), s.Type):
		return newType(map[string]kind{"null": nullKind, "string": stringKind, "long": longKind, "double": doubleKind}[s.Type], transcodePrimitive(s))
	}
	return known.types[fullName(s.Type, namespace)]
}

func typeNames() []string {
	return strings.Fields("null boolean int long float double bytes string record error enum fixed array map union")
}

func fullName(name, namespace string) string {
	if namespace == "" || strings.Contains(name, ".") {
		return name
	}
	return namespace + "." + name
}

func namespaceOf(named *avro.SchemaNode) string {
	name := fullName(named.Name, named.Namespace)
	return name[:max(0, strings.LastIndexByte(name, '.'))]
}

func transcodePrimitive(s *avro.SchemaNode) transcoder {
	switch s.Type + " " + s.LogicalType {
	case "null ":
		return func(c *conversion) { c.out = append(c.out, "null"...) }
	case "boolean ":
		return func(c *conversion) {
			if b := c.take(1); c.require(b != nil && b[0] <= 1) {
				c.out = strconv.AppendBool(c.out, b[0] == 1)
			}
		}
	case "int ":
		return func(c *conversion) { c.out = strconv.AppendInt(c.out, c.int(), 10) }
	case "long ", "long timestamp-millis", "long timestamp-micros", "long timestamp-nanos":
		return func(c *conversion) { c.out = strconv.AppendInt(c.out, c.long(), 10) }
	case "float ":
		return func(c *conversion) {
			if b := c.take(4); b != nil {
				c.out = appendFloat(c.out, float64(math.Float32frombits(binary.LittleEndian.Uint32(b))), 32)
			}
		}
	case "double ":
		return func(c *conversion) {
			if b := c.take(8); b != nil {
				c.out = appendFloat(c.out, math.Float64frombits(binary.LittleEndian.Uint64(b)), 64)
			}
		}
	case "string ", "string uuid":
		return func(c *conversion) { c.text(c.take(c.long())) }
	case "bytes ":
		return func(c *conversion) {
			c.out = append(base64.StdEncoding.AppendEncode(append(c.out, '"'), c.take(c.long())), '"')
		}
	case "bytes decimal":
		return func(c *conversion) {
			digits, err := decimal(c.take(c.long()), s.Scale)
			if digits, _ := digits.(text); c.require(err == nil) {
				c.out = append(c.out, digits...)
			}
		}
	case "int date":
		return func(c *conversion) {
			c.out = append(dateOf(c.int()).UTC().AppendFormat(append(c.out, '"'), time.DateOnly), '"')
		}
	}
	return nil
}

func transcodeEnum(symbols []string) transcoder {
	return func(c *conversion) {
		if i := c.int(); c.require(i >= 0 && i < int64(len(symbols))) {
			c.out = gjson.AppendJSONString(c.out, symbols[i])
		}
	}
}

// transcodeUnion gives up only on the records that have an unsupported branch.
func transcodeUnion(branches []*avroType, transcoderOf func(*avroType) transcoder) transcoder {
	values := make([]transcoder, len(branches))
	for i, branch := range branches {
		values[i] = transcoderOf(branch)
	}
	return func(c *conversion) {
		if i := c.branch(branches); i >= 0 && c.require(values[i] != nil) {
			values[i](c)
		}
	}
}

// branch reads the index of a union's branch, or fails and returns -1.
func (c *conversion) branch(branches []*avroType) int {
	before := c.at
	if i := c.long(); c.require(i >= 0 && i < int64(len(branches)) && branches[i] != nil && c.at-before == 1) {
		return int(i)
	}
	return -1
}

func transcodeArray(item transcoder) transcoder {
	if item == nil {
		return nil
	}
	return func(c *conversion) {
		c.out = append(c.out, '[')
		c.blocks(func() {
			item(c)
			c.out = append(c.out, ',')
		})
		c.end(']')
	}
}

func transcodeMap(value transcoder) transcoder {
	if value == nil {
		return nil
	}
	return func(c *conversion) {
		start, entries := len(c.out), map[string]span{}
		var keys []string
		c.blocks(func() {
			key, from := c.take(c.long()), len(c.out)
			c.text(key)
			c.out = append(c.out, ':')
			value(c)
			keys, entries[string(key)] = append(keys, string(key)), span{from, len(c.out)}
		})
		slices.Sort(keys)
		keys = slices.Compact(keys)
		c.reorder(start, len(keys), func(i int) span { return entries[keys[i]] })
	}
}

func (known namedTypes) record(s *avro.SchemaNode, namespace string) *avroType {
	t := &avroType{kind: recordKind}
	var values []transcoder
	add := func(name string, field *avroType) {
		t.parts, t.names, values = append(t.parts, field), append(t.names, name), append(values, field.write)
		t.namesText, t.depth = t.namesText+maxByteText*len(name)+len(`"":,`), max(t.depth, field.depth+1)
	}
	if name := known.branches.typeOf(s); name != "" { // as a field without bytes, it can be selected like any other
		add(typeMember, newType(otherKind, func(c *conversion) { c.out = append(c.out, name...) }))
	}
	for i := range s.Fields {
		f := &s.Fields[i]
		field := known.compile(&f.Type, namespace)
		if field == nil {
			return nil
		}
		add(f.Name, field)
	}
	t.write = t.transcodeRecord(values, true)
	return t
}

// transcodeRecord writes the fields of t that have a transcoder among values, and skips the others.
func (t *avroType) transcodeRecord(values []transcoder, sort bool) transcoder {
	keys := make([][]byte, len(values))
	var written []string
	omitted := 0
	for i, name := range t.names {
		if keys[i] = append(gjson.AppendJSONString(nil, name), ':'); values[i] != nil {
			written = append(written, name)
		} else {
			omitted += len(keys[i])
		}
	}
	sorted := make([]int, len(written))
	for i := range sorted {
		sorted[i] = i
	}
	slices.SortFunc(sorted, func(a, b int) int { return cmp.Compare(written[a], written[b]) })
	sort = sort && !slices.IsSorted(sorted)
	return func(c *conversion) {
		start, first := len(c.out), len(c.spans)
		c.out, c.omitted = append(c.out, '{'), c.omitted+omitted
		for i, value := range values {
			if value == nil {
				c.skip(t.parts[i : i+1])
				continue
			}
			if !c.fits() {
				return
			}
			from := len(c.out)
			c.out = append(c.out, keys[i]...)
			value(c)
			if sort {
				c.spans = append(c.spans, span{from, len(c.out)})
			}
			c.out = append(c.out, ',')
		}
		if !sort {
			c.end('}')
			return
		}
		c.reorder(start, len(sorted), func(i int) span { return c.spans[first+sorted[i]] })
		c.spans = c.spans[:first]
	}
}

// reorder replaces the members that were written from start on by an object of n of them. Members
// are sorted by name, because the last one counts where two names mean the same field.
func (c *conversion) reorder(start, n int, member func(i int) span) {
	if c.failed {
		return
	}
	object := len(c.out)
	c.out = append(c.out, '{')
	for i := range n {
		m := member(i)
		c.out = append(append(c.out, c.out[m.start:m.end]...), ',')
	}
	c.end('}')
	c.out = append(c.out[:start], c.out[object:]...)
}
