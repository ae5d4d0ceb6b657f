package proposal

import (
	"bytes"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/tidwall/gjson"

	"deliverystat/cmd/internal/samples"
	"deliverystat/codecs"
	"deliverystat/internal/changeevent"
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
	also   []string // the paths at which other records have it
	name   string   // last name of the path, as words
	parent string   // the name before it, as words
	inList bool
	outer  bool // it is not in the event, but in its envelope or record

	previous bool // it is in the previous row of an unknown envelope

	fallback *field // the last of also, if the records with this field have that one too

	n       int            // records that have it
	values  map[string]int // frequencies, of up to maxValues values
	order   []string       // the values in order of first appearance
	numbers int            // values that are numbers
	texts   int
}

// words returns the names of f and of its parent as one name.
func (f *field) words() string { return f.parent + f.name[1:] }

// score returns the score of the name of f. A name such as id or no is qualified by its parent.
func (f *field) score(hints []hint) float64 {
	plain := best(hints, f.name)
	if qualified := best(hints, strings.TrimSuffix(f.parent, "_")+f.name); vocabulary().generic.MatchString(f.name) && (qualified < 0 || qualified > plain) {
		return qualified
	}
	return plain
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
	values []value        // in the order of the fields
	sent   int64          // the commit time, or else the record timestamp; 0 if there is none
	op     changeevent.Op // Invalid unless it is the change of a row that is not in an outbox
	sparse bool           // a change that has only some columns
	blind  bool           // an update that has the whole row, but not the previous one

	key       string // of the record
	before    string // the previous row of an update, if the tool may invent its values
	published int64  // if sent is a commit time: the record timestamp, or else the connector's time
	afterGap  bool   // records before it may not have been examined
}

// count sorts the values, and adds them to their fields. Of a repeated member, the last counts, as in the decoder.
func (r *row) count() {
	slices.Reverse(r.values)
	slices.SortStableFunc(r.values, func(a, b value) int { return byField(a, b.field) })
	r.values = slices.CompactFunc(r.values, func(a, b value) bool { return a.field == b.field })
	for i := range r.values {
		r.values[i].field.add(&r.values[i])
	}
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

// firstText returns the value of the first of the fields that has one, or "".
func (r *row) firstText(fields []*field) string {
	for _, f := range fields {
		if r.text(f) != "" {
			return r.text(f)
		}
	}
	return ""
}

// json returns the value of f, which may be nil, as JSON.
func (r *row) json(f *field) []byte {
	if f != nil {
		if v, ok := r.at(f); ok && v.kind == gjson.String {
			return quoted(v.text)
		} else if ok {
			return []byte(v.text)
		}
	}
	return []byte("null")
}

// Sample collects the fields and values of sample events. The zero value is ready to use.
type Sample struct {
	records     int              // all, with or without an event
	examined    []samples.Record // those that have rows
	rows        []row
	kept        int // see maxKept
	fields      []*field
	byPath      map[string]*field
	lists       map[string]*list           // by path
	timeDecoder *codecs.Decoder            // reads the times in lists
	decoders    map[string]*codecs.Decoder // of probes, by their settings
	nulls       []*field                   // that were null, and are named like the mark of a deleted row
	seenNull    map[string]bool            // by path
	given       given

	unread      int // records that have a value, and no event
	firstUnread samples.Record

	stream
	removals []*removal
	invented invention

	each      string // the path of the list that gives a row for each element
	nth, size int    // the element that is being collected, and the length of that list
}

// list counts the records in which the newest element of a list was not at one of its ends.
type list struct{ timed, notFirst, notLast int }

// Add adds a record to the sample.
func (s *Sample) Add(record *samples.Record) {
	if s.records++; s.byPath == nil {
		s.byPath, s.lists, s.decoders = map[string]*field{}, map[string]*list{}, map[string]*codecs.Decoder{}
		s.seenNull = map[string]bool{}
		s.timeDecoder, _ = timeFormat{zone: "Z", dates: "day-first"}.decoder("p") // a valid profile
	}
	rows := s.rowsOf(record)
	s.noteUnread(record, rows)
	isNew := func(r row) bool {
		return slices.ContainsFunc(r.values, func(v value) bool { return len(v.field.values) < fewValues && v.field.values[v.text] == 0 })
	}
	if (len(s.rows) >= maxRows || s.kept >= maxKept) && (s.kept >= 2*maxKept || !slices.ContainsFunc(rows, isNew)) {
		return
	}
	for i := range rows {
		rows[i].afterGap = len(s.examined) < s.records-1
		rows[i].count()
		s.kept += valueSize * len(rows[i].values)
	}
	s.kept += len(record.Value) + len(record.Key) + valueSize*len(record.Headers)
	s.rows, s.examined = append(s.rows, rows...), append(s.examined, *record)
}

// rowsOf returns a row for each event of a record.
func (s *Sample) rowsOf(record *samples.Record) (rows []row) {
	around := row{sent: record.Time, key: string(record.Key)}
	s.collectRecord(record, &around)
	for _, object := range s.unwrap(record.Value, &around) {
		for s.nth, s.size = 0, 1; object.IsObject() && s.nth < s.size && len(rows)*len(record.Value) <= maxKept; s.nth++ {
			r := around
			r.values = slices.Clone(around.values)
			s.collect(object, place{}, &r.values)
			rows = append(rows, r)
		}
	}
	return rows
}

// Records returns how many records were added.
func (s *Sample) Records() int { return s.records }

// Full reports whether further records should not be read.
func (s *Sample) Full() bool { return s.records >= maxRecords }

// drop removes rows, and counts the values of the others again.
func (s *Sample) drop(dropped func(*row) bool) {
	s.rows = slices.DeleteFunc(s.rows, func(r row) bool { return dropped(&r) })
	s.recount()
}

func (s *Sample) recount() {
	for _, f := range s.byPath {
		f.n, f.numbers, f.texts, f.order, f.values = 0, 0, 0, nil, map[string]int{}
	}
	for i := range s.rows {
		s.rows[i].count()
	}
	s.fields = slices.DeleteFunc(s.fields, func(f *field) bool { return f.n == 0 })
}

// widen merges into f each field that fits, and that only the records without f have.
func (s *Sample) widen(f *field, fits func(*field) bool) {
	for _, other := range slices.Clone(s.fields) {
		if other.outer || f.n+other.n > len(s.rows) || !fits(other) || slices.ContainsFunc(s.rows, func(r row) bool { return r.text(f) != "" && r.text(other) != "" }) {
			continue
		}
		s.merge(f, other)
	}
}

// merge gives f the value of other in the rows that have none.
func (s *Sample) merge(f, other *field) {
	if !slices.Contains(f.also, other.path) {
		f.also = append(f.also, other.path)
	}
	for i := range s.rows {
		if v, ok := s.rows[i].at(other); ok && s.rows[i].text(f) == "" {
			v.field = f
		}
	}
	s.recount()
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
		s.noteNull(at)
	case v.Type == gjson.String:
		s.note(at, v.Str, v.Type, to)
	case v.Type != gjson.JSON, v.IsArray() && isCalendar(v):
		s.note(at, v.Raw, v.Type, to)
	case len(at.names) >= maxNesting:
	case v.IsArray():
		newest := s.newest(v, at.path())
		at.inList = true
		s.collect(newest, at.to("-1"), to)
	default:
		for key, member := range v.ForEach {
			s.collect(member, at.to(key.Str), to)
		}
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
	if all := elements.Array(); path == s.each && len(all) > 0 {
		s.size = len(all)
		return all[min(s.nth, len(all)-1)]
	}
	var first, last, latest int64
	for i, element := range elements.Array() {
		if last = s.timeIn(element); i == 0 {
			first = last
		}
		if last >= latest {
			newest, latest = element, last
		}
	}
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
	for key, v := range element.ForEach {
		if named := best(vocabulary().time, words(key.Str)) + 0.1; named > score && (named > 0.1 || v.Type == gjson.String) {
			if t, ok := timeOf(s.timeDecoder, v.Raw, false); ok {
				at, score = t, named
			}
		}
	}
	return at
}

// collectRecord collects the key, the headers and the topic of a record.
func (s *Sample) collectRecord(record *samples.Record, r *row) {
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
	text(record.Key, place{root: "$key"})
	text([]byte(record.Topic), place{root: "$topic"})
	for _, h := range record.Headers {
		if name, ok := strings.CutPrefix(h.Key, "ce_"); ok {
			text(h.Value, place{root: "$cloudevent"}.to(name))
		} else {
			text(h.Value, place{root: "$header"}.to(h.Key))
		}
	}
}

// isCalendar reports whether a list is a time such as [2026,12,24,10,15].
func isCalendar(list gjson.Result) bool {
	year, month := list.Get("0"), list.Get("1")
	return year.Num >= 2015 && year.Num < 2100 && month.Num >= 1 && month.Num <= 12
}

func (s *Sample) note(at place, text string, kind gjson.Type, to *[]value) {
	f := s.byPath[at.path()]
	if f == nil {
		if len(s.fields) == maxFields || !at.isWritable() {
			return
		}
		f = newField(at, len(s.fields))
		s.fields, s.byPath[f.path] = append(s.fields, f), f
	}
	*to = append(*to, value{f, text, kind})
}

// noteNull remembers a column for soft deletes, which may be null in all rows of a sample.
func (s *Sample) noteNull(at place) {
	if len(at.names) == 0 || len(s.seenNull) == maxFields || s.seenNull[at.path()] {
		return
	}
	s.seenNull[at.path()] = true
	if at.isWritable() && best(vocabulary().softDelete, words(at.names[len(at.names)-1])) > 0 {
		s.nulls = append(s.nulls, newField(at, -1))
	}
}

func newField(at place, index int) *field {
	// Indexes and the types of MongoDB and DynamoDB, such as $oid and S, name nothing.
	names := slices.DeleteFunc(slices.Clone(at.names), func(name string) bool { return name == "-1" || name[0] == '$' })
	if isTypeTag(at.path()) && len(names) > 0 {
		names = names[:len(names)-1]
	}
	names = append([]string{"", at.root}, names...)
	f := &field{index: index, path: at.path(), inList: at.inList, outer: at.outer, values: map[string]int{}}
	f.name, f.parent = words(names[len(names)-1]), words(names[len(names)-2])
	f.previous = slices.ContainsFunc(names[:len(names)-1], func(name string) bool { return vocabulary().oldRow.MatchString(words(name)) })
	if strings.HasSuffix(f.path, ".-1") { // the name of a list is in the plural
		f.name = strings.TrimSuffix(strings.TrimSuffix(f.name, "_"), "s") + "_"
	}
	return f
}

// isTypeTag reports whether a path ends in the type of a DynamoDB attribute.
func isTypeTag(path string) bool {
	return strings.HasSuffix(path, ".S") || strings.HasSuffix(path, ".N") || strings.HasSuffix(path, ".BOOL")
}

// isWritable reports whether a profile can have the path of p.
func (p place) isWritable() bool {
	return !slices.Contains(p.names, "") && len(p.path()) <= maxValue && !strings.ContainsFunc(p.path(), isUnwritable)
}

// isUnwritable reports whether a path cannot have r.
func isUnwritable(r rune) bool { return unicode.IsControl(r) || r == utf8.RuneError || r == '\u00a0' }

// unwrap removes the envelopes that the decoder removes before it applies a profile: JSON in a string,
// Connect, CloudEvents and change events. It collects their fields in r, and returns the events.
func (s *Sample) unwrap(text []byte, r *row) (events []gjson.Result) {
	if len(text) > 5 && text[0] == 0 { // the frame of a schema registry
		text = text[5:]
	}
	if !json.Valid(text) {
		return nil
	}
	v, at := gjson.ParseBytes(text), place{root: "$value", outer: true}
	beside := func(at place, inner ...string) {
		for key, member := range v.ForEach {
			if !slices.Contains(inner, key.Str) {
				s.collect(member, at.to(key.Str), &r.values)
			}
		}
	}
	for range 5 {
		v = unquoted(v)
		inner := "payload"
		change, isChange := changeevent.Of(v)
		switch payload := unquoted(v.Get(inner)); {
		case v.Get("specversion").Exists() && v.Get("data").Exists():
			inner = "data"
			beside(place{root: "$cloudevent", outer: true}, inner)
		case isChange && r.op == changeevent.Invalid:
			if events = s.change(&change, v, r); len(events) != 1 {
				return events
			}
			v, at = events[0], at.to(change.Field)
			continue
		case v.Get("schema").Exists() && payload.Exists():
		case isOutbox(v) && r.op == changeevent.Update: // marking a row as published is not an event
			return nil
		case isOutbox(v) && payload.Exists():
			r.op = changeevent.Invalid
			beside(at, inner)
		default:
			return []gjson.Result{v}
		}
		v, at = v.Get(inner), at.to(inner)
	}
	return nil
}

func isOutbox(v gjson.Result) bool {
	return v.Get("aggregateid").Exists() || v.Get("aggregate_id").Exists() || v.Get("aggregateId").Exists()
}
