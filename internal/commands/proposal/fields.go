package proposal

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/tidwall/gjson"

	"deliverystat/codecs"
	"deliverystat/internal/domain/samples"
)

// Limits of a sample. Further fields and values are ignored: an object with IDs as keys has unboundedly many
// fields.
const (
	maxRecords = 1_000_000
	maxRows    = 10_000   // beyond, only rows with a new value of a field that may be the status
	maxKept    = 32 << 20 // bytes of the records of rows, and valueSize for each of their values
	valueSize  = 32
	maxFields  = 1_000
	maxValues  = 5_000 // of one field
	fewValues  = 60    // of a status
	maxValue   = 256   // bytes
	maxNesting = 8
)

// value is the value of a field in one record.
type value struct {
	field *field
	text  string // the content of a string, otherwise the raw JSON
	kind  gjson.Type
}

// field is a path in the events, with statistics of its values.
type field struct {
	index  int // in the sample
	path   string
	name   string // last names of the path, as words
	parent string // the name before it, as words
	inList bool
	outer  bool // it is not in the event, but in its envelope or record

	n       int            // records that have it
	values  map[string]int // frequencies, of up to maxValues values
	order   []string       // the values in order of first appearance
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

// Sample collects the fields and values of sample events. The zero value is ready to use.
type Sample struct {
	records     int // all, with or without an event
	skipped     int // events that were not kept
	rows        []row
	kept        int // see maxKept
	fields      []*field
	byPath      map[string]*field
	lists       map[string]*list // by path
	timeDecoder *codecs.Decoder  // reads the times in lists
	deleted     int              // rows that were deleted
}

// list counts the records in which the newest element of a list was not at one of its ends.
type list struct{ timed, notFirst, notLast int }

// Add adds a record to the sample.
func (s *Sample) Add(record *samples.Record) {
	if s.records++; s.byPath == nil {
		s.byPath, s.lists = map[string]*field{}, map[string]*list{}
		s.timeDecoder, _ = timeFormat{zone: "Z", dates: "day-first"}.decoder() // a valid profile
	}
	r := row{record: *record}
	object := s.unwrap(record.Value, &r)
	if object.IsObject() {
		s.collect(object, place{}, &r.values)
		s.collectRecord(&r)
	} else {
		r.values = nil
	}
	if len(s.rows) >= maxRows || s.kept >= maxKept {
		isNew := func(v value) bool { return len(v.field.values) < fewValues && v.field.values[v.text] == 0 }
		if s.kept >= 2*maxKept || !slices.ContainsFunc(r.values, isNew) {
			s.skipped++
			return
		}
	}
	slices.SortStableFunc(r.values, func(a, b value) int { return byField(a, b.field) })
	for i := range r.values {
		r.values[i].field.add(&r.values[i])
	}
	s.kept += len(record.Value) + len(record.Key) + valueSize*(len(r.values)+len(record.Headers))
	s.rows = append(s.rows, r)
}

// Records returns how many records were added.
func (s *Sample) Records() int { return s.records }

// Full reports whether further records should not be read.
func (s *Sample) Full() bool { return s.records >= maxRecords }

// without returns the sample of the rows that are not dropped.
func (s *Sample) without(dropped func(*row) bool) *Sample {
	rest := &Sample{}
	for i := range s.rows {
		if !dropped(&s.rows[i]) {
			rest.Add(&s.rows[i].record)
		}
	}
	return rest
}

// derive adds a field that is computed from other fields. of returns "" for no value.
func (s *Sample) derive(of func(*row) string) *field {
	f := &field{index: maxFields + len(s.byPath), values: map[string]int{}}
	s.byPath[strconv.Itoa(f.index)+"$"] = f // no real path ends in "$"
	for i := range s.rows {
		if r := &s.rows[i]; of(r) != "" {
			r.values = append(r.values, value{f, of(r), gjson.String})
			f.add(&r.values[len(r.values)-1])
		}
	}
	return f
}

// place is the location of a value in a record.
type place struct {
	root   string // such as $header, "" in the event
	names  []string
	inList bool
	outer  bool
}

func (p place) to(name string) place {
	p.names = append(slices.Clip(p.names), name)
	return p
}

func (p place) path() string {
	if p.root == "" || len(p.names) == 0 {
		return p.root + codecs.JoinPath(p.names...)
	}
	return p.root + "." + codecs.JoinPath(p.names...)
}

// collect appends the scalar values in v to a row's values.
func (s *Sample) collect(v gjson.Result, at place, to *[]value) {
	switch v = unquoted(v); {
	case v.Type == gjson.Null:
	case v.Type == gjson.String:
		s.note(at, v.Str, v.Type, to)
	case v.Type != gjson.JSON, v.IsArray() && isNumbers(v): // a time may be an array of numbers
		s.note(at, v.Raw, v.Type, to)
	case len(at.names) >= maxNesting:
	case v.IsArray():
		newest := s.newest(v, at.path())
		at.inList = true
		s.collect(newest, at.to("-1"), to)
	default:
		v.ForEach(func(key, member gjson.Result) bool {
			s.collect(member, at.to(key.Str), to)
			return true
		})
	}
}

// unquoted returns the JSON that v holds if it is such a string, and else v.
func unquoted(v gjson.Result) gjson.Result {
	if v.Type == gjson.String && strings.IndexAny(v.Str, "{[") == 0 && json.Valid([]byte(v.Str)) {
		return gjson.Parse(v.Str)
	}
	return v
}

// newest returns the element of a list with the latest time, or the last one if they have no times.
func (s *Sample) newest(elements gjson.Result, path string) (newest gjson.Result) {
	var first, last, latest int64
	elements.ForEach(func(_, element gjson.Result) bool {
		last = s.timeIn(element)
		if !newest.Exists() {
			first = last
		}
		if last >= latest {
			newest, latest = element, last
		}
		return true
	})
	if s.lists[path] == nil && len(s.lists) < maxFields {
		s.lists[path] = &list{}
	}
	if l := s.lists[path]; l != nil && (first < latest || last < latest) {
		l.timed++
		if first < latest {
			l.notFirst++
		}
		if last < latest {
			l.notLast++
		}
	}
	return newest
}

// timeIn returns the time of an element of a list, or 0.
func (s *Sample) timeIn(element gjson.Result) (at int64) {
	score := 0.0
	if !element.IsObject() {
		return 0
	}
	element.ForEach(func(key, v gjson.Result) bool {
		if named := best(vocabulary().time, words(key.Str)) + 0.1; named > score && (named > 0.1 || v.Type == gjson.String) {
			if t, ok := timeOf(s.timeDecoder, v.Raw, false); ok {
				at, score = t, named
			}
		}
		return true
	})
	return at
}

// collectRecord collects the key, the headers and the topic of r.
func (s *Sample) collectRecord(r *row) {
	text := func(b []byte, at place) {
		v := gjson.Result{Type: gjson.String, Str: string(b)}
		if bytes.IndexAny(b, `{"`) == 0 && json.Valid(b) { // as a converter writes it
			if v = gjson.ParseBytes(b); v.Get("payload").Exists() {
				v = v.Get("payload")
			}
		}
		if at.outer = true; len(b) > 0 && utf8.Valid(b) && b[0] >= ' ' {
			s.collect(v, at, &r.values)
		}
	}
	text(r.record.Key, place{root: "$key"})
	text([]byte(r.record.Topic), place{root: "$topic"})
	for _, h := range r.record.Headers {
		if name, ok := strings.CutPrefix(h.Key, "ce_"); ok {
			text(h.Value, place{root: "$cloudevent"}.to(name))
		} else {
			text(h.Value, place{root: "$header"}.to(h.Key))
		}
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

func (s *Sample) note(at place, text string, kind gjson.Type, to *[]value) {
	path := at.path()
	f := s.byPath[path]
	if f == nil {
		if len(s.fields) == maxFields || slices.Contains(at.names, "") || len(path) > maxValue || strings.ContainsFunc(path, isUnwritable) {
			return
		}
		names := append([]string{"", at.root}, at.names...)
		f = &field{index: len(s.fields), path: path, inList: at.inList, outer: at.outer, name: words(names[len(names)-1]), values: map[string]int{}}
		if len(at.names) > 1 {
			f.parent = words(names[len(names)-2])
		}
		s.fields, s.byPath[path] = append(s.fields, f), f
	}
	*to = append(*to, value{f, text, kind})
}

// isUnwritable reports whether a path cannot have r.
func isUnwritable(r rune) bool { return unicode.IsControl(r) || r == utf8.RuneError || r == '\u00a0' }

// unwrap removes the envelopes that the decoder removes before it applies a profile: JSON in a string,
// Connect, CloudEvents and change events. It collects their fields in r.
func (s *Sample) unwrap(text []byte, r *row) gjson.Result {
	if len(text) > 5 && text[0] == 0 { // the frame of a schema registry
		text = text[5:]
	}
	if !json.Valid(text) {
		return gjson.Result{}
	}
	v, at := gjson.ParseBytes(text), place{root: "$value", outer: true}
	beside := func(at place, inner ...string) {
		v.ForEach(func(key, member gjson.Result) bool {
			if !slices.Contains(inner, key.Str) {
				s.collect(member, at.to(key.Str), &r.values)
			}
			return true
		})
	}
	updated := false
	for range 5 {
		v = unquoted(v)
		inner, op := "payload", v.Get("op")
		switch payload := unquoted(v.Get(inner)); {
		case v.Get("specversion").Exists() && v.Get("data").Exists():
			inner = "data"
			beside(place{root: "$cloudevent", outer: true}, inner)
		case op.Type == gjson.String && v.Get("source").IsObject() && v.Get("after").Type != gjson.Null:
			inner, updated = "after", op.Str == "u"
			s.collect(v.Get("source.table"), place{outer: true}.to("source").to("table"), &r.values)
		case op.Str == "d" && v.Get("source").IsObject(),
			v.Get("data").Exists() && strings.EqualFold(cmp.Or(v.Get("metadata.operation").Str, v.Get("type").Str), "delete"):
			s.deleted++
			return gjson.Result{}
		case updated && isOutbox(v): // marking a row as published is not an event
			return gjson.Result{}
		case v.Get("schema").Exists() && payload.Exists():
		case isOutbox(v) && payload.Exists():
			beside(at, inner)
		default:
			return v
		}
		v, at = v.Get(inner), at.to(inner)
	}
	return v
}

func isOutbox(v gjson.Result) bool {
	return v.Get("aggregateid").Exists() || v.Get("aggregate_id").Exists() || v.Get("aggregateId").Exists()
}
