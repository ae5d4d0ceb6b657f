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

	"deliverystat/codecs/input"
	"deliverystat/codecs/samples"
)

// place is the location of a value in a record.
type place struct {
	root   string // such as $header; "" for a value in the event
	names  []string
	inList bool
	lists  []*list // as in field
	outer  bool
	around bool   // beside the list of a batch
	batch  string // the name of the list of a batch, for a value in one of its events
}

func (p place) to(name string) place {
	p.names = append(slices.Clip(p.names), name)
	return p
}

func (p place) path() string {
	if p.root == "" || len(p.names) == 0 {
		return p.root + input.JoinPath(p.names...)
	}
	return p.root + "." + input.JoinPath(p.names...)
}

// collect appends the scalar values in v to a row's values. Of a list, only one element is collected (see
// [Sample.newest]), and its path has the index -1: scans.-1.status. The given profile may name further elements.
func (s *Sample) collect(v gjson.Result, at place, to *[]value) {
	v = unquoted(v)
	switch {
	case v.Type == gjson.Null:
		s.noteNull(at)
	case v.Type == gjson.String:
		s.note(at, v.Str, v.Type, to)
	case v.Type != gjson.JSON, v.IsArray() && isCalendar(v):
		s.note(at, v.Raw, v.Type, to)
	case len(at.names) >= maxNesting:
	case v.IsArray() && at.around && at.path() == s.batch:
		s.elements = v
	case v.IsArray():
		for _, index := range s.indexes[at.path()] {
			if all := v.Array(); -len(all) <= index && index < len(all) {
				s.collect(all[(index+len(all))%len(all)], at.to(strconv.Itoa(index)), to)
			}
		}
		newest := s.newest(v, at.path())
		at.inList, at.lists = true, append(slices.Clip(at.lists), s.lists[at.path()])
		s.collect(newest, at.to("-1"), to)
	default:
		for key, member := range v.ForEach {
			s.collect(member, at.to(key.Str), to)
		}
	}
}

// unquoted returns the parsed content of v if v is a string that holds a JSON object or array. Otherwise it returns v.
func unquoted(v gjson.Result) gjson.Result {
	if v.Type == gjson.String && strings.IndexAny(v.Str, "{[") == 0 && json.Valid([]byte(v.Str)) {
		return gjson.Parse(v.Str)
	}
	return v
}

// newest returns the element of a list that has the latest time, or the last element if no element has a time. It
// counts in s.lists at which end of the list that element was. The list at the path s.each is an exception: each
// element becomes a row, so newest returns the element s.nth.
func (s *Sample) newest(elements gjson.Result, path string) (newest gjson.Result) {
	if all := elements.Array(); path == s.each && len(all) > 0 {
		s.size = len(all)
		return all[min(s.nth, len(all)-1)]
	}
	var first, last, latest int64
	for i, element := range elements.Array() {
		last = s.timeIn(element)
		if i == 0 {
			first = last
		}
		if last >= latest {
			newest, latest = element, last
		}
	}
	if s.lists[path] == nil && len(s.lists) < maxFields {
		s.lists[path] = &list{}
	}
	if l := s.lists[path]; l != nil && elements.Get("1").Exists() {
		l.several = true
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
		if bytes.IndexAny(b, `{"`) == 0 && json.Valid(b) { // as Kafka Connect's JSON converter writes it
			v = gjson.ParseBytes(b)
			if v.Get("payload").Exists() {
				v = v.Get("payload")
			}
		}
		at.outer = true
		if len(b) > 0 && utf8.Valid(b) && b[0] >= ' ' {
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
	isYear := year.Num >= 2015 && year.Num < 2100
	isMonth := month.Num >= 1 && month.Num <= 12
	return isYear && isMonth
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
	f.around = f.around && at.around // one path reads a name that both an event and its batch have
	*to = append(*to, value{field: f, text: text, kind: kind})
}

// noteNull remembers a null field whose name suggests a soft delete, such as deleted_at. Such a column may be null in
// every row of the sample, and would otherwise be unknown.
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
	// List indexes and the type tags of MongoDB and DynamoDB, such as $oid and S, say nothing about the meaning of a
	// field. The name of the field is therefore taken from the rest of the path.
	names := slices.DeleteFunc(slices.Clone(at.names), func(name string) bool { return name == "-1" || name[0] == '$' })
	if isTypeTag(at.path()) && len(names) > 0 {
		names = names[:len(names)-1]
	}
	names = append([]string{"", cmp.Or(at.root, at.batch)}, names...)
	f := &field{index: index, path: at.path(), inList: at.inList, lists: at.lists, outer: at.outer, around: at.around, values: map[string]int{}}
	f.name, f.parent = words(names[len(names)-1]), words(names[len(names)-2])
	f.previous = slices.ContainsFunc(names[:len(names)-1], func(name string) bool {
		return vocabulary().oldRow.MatchString(words(name))
	})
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

// isUnwritable reports whether the character r is not allowed in a path of a profile.
func isUnwritable(r rune) bool { return unicode.IsControl(r) || r == utf8.RuneError || r == '\u00a0' }
