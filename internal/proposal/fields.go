package proposal

import (
	"slices"
	"strings"

	"github.com/tidwall/gjson"

	"deliverystat/codecs"
	"deliverystat/internal/samples"
)

// What is kept of a sample. Fields and values beyond are not looked at: an object whose
// names are IDs has no end of them.
const (
	maxRows    = 10_000
	maxKept    = 64 << 20 // bytes of the records of rows
	maxFields  = 1_000
	maxValues  = 5_000 // of one field
	maxValue   = 256   // bytes
	maxNesting = 8
)

// value is what a field has in one record.
type value struct {
	field *field
	text  string // of a text its content, else as written
	kind  gjson.Type
}

// field is a place in the events where values stand.
type field struct {
	index  int // in the sample
	path   string
	name   string // last names of the path, as words
	parent string // the name before it, as words
	inList bool

	n       int            // records that have it
	values  map[string]int // how often each was, up to maxValues
	order   []string       // the values as they came
	numbers int            // values that are numbers
	texts   int
}

func (f *field) add(v *value) {
	f.n++
	switch v.kind {
	case gjson.Number:
		f.numbers++
	case gjson.String:
		f.texts++
	default:
	}
	text := v.text[:min(len(v.text), maxValue)]
	if _, known := f.values[text]; !known {
		if len(f.values) == maxValues {
			return
		}
		text = strings.Clone(text)
		f.order = append(f.order, text)
	}
	f.values[text]++
}

// row is one event of the sample.
type row struct {
	values []value // in the order of the fields
	record samples.Record
}

func (r *row) at(f *field) (*value, bool) {
	i, ok := slices.BinarySearchFunc(r.values, f, byField)
	if !ok {
		return nil, false
	}
	return &r.values[i], true
}

func byField(v value, f *field) int { return v.field.index - f.index }

// text returns the value of f, "" if there is none.
func (r *row) text(f *field) string {
	if v, ok := r.at(f); ok {
		return v.text
	}
	return ""
}

// Sample is what was seen of some events.
type Sample struct {
	records int // all, with or without an event
	rows    []row
	kept    int // bytes of the records of rows
	fields  []*field
	byPath  map[string]*field
	list    map[string]int // paths of lists with several objects, by how many records have one
	deleted int            // rows that were deleted
}

// Add takes one record into the sample.
func (s *Sample) Add(record *samples.Record) {
	s.records++
	object, deleted := inside(record.Value)
	if deleted {
		s.deleted++
	}
	if !object.IsObject() {
		return
	}
	if s.byPath == nil {
		s.byPath, s.list = map[string]*field{}, map[string]int{}
	}
	r := row{record: *record}
	s.collect(object, nil, false, &r.values)
	slices.SortStableFunc(r.values, func(a, b value) int { return byField(a, b.field) })
	for i := range r.values {
		r.values[i].field.add(&r.values[i])
	}
	if len(s.rows) < maxRows && s.kept < maxKept {
		s.kept += len(record.Value)
		s.rows = append(s.rows, r)
	}
}

// Records returns how many records were added.
func (s *Sample) Records() int { return s.records }

// collect notes the values in object, whose path is names.
func (s *Sample) collect(object gjson.Result, names []string, inList bool, to *[]value) {
	object.ForEach(func(key, v gjson.Result) bool {
		path := append(slices.Clip(names), key.Str)
		switch {
		case v.Type == gjson.Null:
		case v.IsObject() && len(path) < maxNesting:
			s.collect(v, path, inList, to)
		case v.IsArray() && isNumbers(v): // what a time may be
			s.note(path, inList, v.Raw, gjson.JSON, to)
		case v.IsArray() && len(path) < maxNesting:
			s.collectList(v, path, to)
		case v.Type == gjson.String:
			s.note(path, inList, v.Str, v.Type, to)
		case !v.IsObject() && !v.IsArray():
			s.note(path, inList, v.Raw, v.Type, to)
		}
		return true
	})
}

// collectList notes what the last element of a list has.
func (s *Sample) collectList(list gjson.Result, path []string, to *[]value) {
	n := 0
	var last gjson.Result
	list.ForEach(func(_, element gjson.Result) bool {
		n++
		last = element
		return true
	})
	path = append(path, "-1")
	switch {
	case last.IsObject():
		if s.list[codecs.JoinPath(path[:len(path)-1]...)]++; len(path) < maxNesting {
			s.collect(last, path, true, to)
		}
	case last.Type == gjson.String:
		s.note(path, true, last.Str, last.Type, to)
	}
}

func isNumbers(list gjson.Result) bool {
	n, all := 0, true
	list.ForEach(func(_, element gjson.Result) bool {
		n++
		all = element.Type == gjson.Number && n <= 7
		return all
	})
	return all && n >= 3
}

func (s *Sample) note(names []string, inList bool, text string, kind gjson.Type, to *[]value) {
	path := codecs.JoinPath(names...)
	f := s.byPath[path]
	if f == nil {
		if len(s.fields) == maxFields {
			return
		}
		f = &field{index: len(s.fields), path: path, inList: inList, name: words(names[len(names)-1]), values: map[string]int{}}
		if len(names) > 1 {
			f.parent = words(names[len(names)-2])
		}
		s.fields, s.byPath[path] = append(s.fields, f), f
	}
	*to = append(*to, value{f, text, kind})
}

// inside takes off what the decoder takes off before it looks for the fields of a profile:
// text around JSON, the envelopes of Connect, CloudEvents and change events.
func inside(text []byte) (object gjson.Result, deleted bool) {
	if len(text) > 5 && text[0] == 0 { // the frame of a schema registry
		text = text[5:]
	}
	if !gjson.ValidBytes(text) {
		return gjson.Result{}, false
	}
	v := gjson.ParseBytes(text)
	for range 5 {
		if v.Type == gjson.String && gjson.Valid(v.Str) {
			v = gjson.Parse(v.Str)
			continue
		}
		if !v.IsObject() {
			return v, false
		}
		payload, op := v.Get("payload"), v.Get("op")
		switch {
		case v.Get("specversion").Exists() && v.Get("data").Exists():
			v = v.Get("data")
		case op.Type == gjson.String && v.Get("source").IsObject() && v.Get("after").IsObject():
			v = v.Get("after")
		case op.Str == "d" && v.Get("source").IsObject():
			return gjson.Result{}, true
		case payload.IsObject() && (v.Get("schema").Exists() || isOutbox(v)), payload.Type == gjson.String && gjson.Valid(payload.Str):
			v = payload
		default:
			return v, false
		}
	}
	return v, false
}

func isOutbox(v gjson.Result) bool {
	for _, name := range []string{"aggregateid", "aggregate_id", "aggregateId"} {
		if v.Get(name).Exists() {
			return true
		}
	}
	return false
}
