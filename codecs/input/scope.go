package input

import (
	"cmp"
	"slices"
	"strings"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/changeevent"
	"deliverystat/codecs/input/internal/jsonpath"
	"deliverystat/internal/jsonvalue"
	"deliverystat/internal/plaintext"
	"deliverystat/model"
)

// Plain paths are evaluated while a value is unwrapped. Paths with a root, joined fields and
// filters depend on more than one object, so they are evaluated afterwards, in a scope.

// layer is one of the objects on the way from the value to the event.
type layer struct {
	raw  string
	kind layerKind
	// found holds the values by path if the layer is around a list, whose elements share it.
	found map[string]jsonvalue.Value
}

func (l layer) find(x *jsonvalue.Index, p jsonpath.Path) jsonvalue.Value {
	if l.found == nil {
		return p.FindInStrings(x, gjson.Parse(l.raw))
	}
	path := p.String()
	v, ok := l.found[path]
	if !ok {
		v = p.FindInStrings(x, gjson.Parse(l.raw))
		l.found[path] = v
	}
	return v
}

type layerKind uint8

const (
	wholeValue layerKind = iota // for $value only
	cloudLayer                  // for $cloudevent only: its id and type are not the event's
	plainLayer
)

func (f *fields) addLayer(raw string, kind layerKind) {
	if f.mapsAttributes || f.mapping != nil && f.mapping.needsScope {
		f.layers = append(f.layers, layer{raw: raw, kind: kind})
	}
}

// scope holds everything that a path can refer to.
type scope struct {
	d       *Decoder
	f       *fields
	r       *Record
	headers []Header // loaded on first use
}

// checkMapped is check for a decoder with a mapping or for samples. It first applies filters and
// rooted paths.
func (d *Decoder) checkMapped(r *Record, f *fields, out *Decoded) {
	s := scope{d: d, f: f, r: r}
	if f.mapping.hasMarks() && s.checkMarked(out) {
		return
	}
	excluded, undecided := s.applyFilters()
	if !excluded {
		s.resolve()
		excluded = f.isDelete() && !f.deleted && !d.applyDeleteOfData(r, f)
	}
	if excluded {
		*out = Decoded{Outcome: IsIgnored}
		return
	}
	s.check(undecided, out)
}

// check validates the resolved fields. undecided is the result of [scope.applyFilters].
func (s *scope) check(undecided bool, out *Decoded) {
	d, f := s.d, s.f
	if d.sampled {
		s.useKeyAsID()
	}
	d.usage.note(f)
	d.check(s.r, f, out)
	if undecided && !d.strict && out.Outcome == IsRejected && !f.isStatusChange(s.r) {
		*out = Decoded{Outcome: IsIgnored}
	}
}

func (f *fields) isDelete() bool { return f.change != nil && f.change.Op == changeevent.Delete }

// isStatusChange distinguishes an invalid event, which becomes a dead letter, from other records.
func (f *fields) isStatusChange(r *Record) bool {
	hasID := !f.deliveryID.Absent() || f.keyIsID(r.Key)
	hasStatus := f.status.Kind == gjson.Number || f.status.Kind == gjson.String && f.status.Text != ""
	return f.deleted || hasID && hasStatus
}

// resolve sets the fields that are joined, or have a path with a root.
func (s *scope) resolve() {
	if s.f.mapping == nil || !s.f.mapping.needsScope {
		return
	}
	for i := range s.f.mapping.rules {
		rule := &s.f.mapping.rules[i]
		to := s.f.named(rule.field)
		switch {
		case s.f.deleted && slices.Contains([]string{"status", "occurred_at", "sequence", "event_id"}, rule.field):
			// A deletion has a status, a time and a sequence of its own.
		case isScheduleField(rule.field):
			if s.f.mapping.native || !rule.isInside() {
				*to = s.firstSchedule(rule)
			}
		case rule.parts != nil && rule.field == "status":
			*to = s.joinStatus(rule)
		case rule.parts != nil:
			*to = s.join(rule)
		case s.f.mapping.native && !rule.isOutside():
			*to = s.firstDimension(rule)
		case slices.ContainsFunc(rule.paths, isRooted):
			*to = s.first(rule, *to)
		}
	}
}

// first returns the first value found at the paths of rule. plain is the value of its plain paths.
func (s *scope) first(rule *mappingRule, plain jsonvalue.Value) jsonvalue.Value {
	for _, p := range rule.paths {
		v := s.find(p)
		switch {
		case v.Absent():
		case !isRooted(p) && !plain.Absent():
			return plain
		case rule.asText:
			return v.AsText()
		default:
			s.f.timeAsText = s.f.timeAsText || rule.field == "occurred_at"
			return v
		}
	}
	if s.f.mapping.native {
		return jsonvalue.Value{}
	}
	return plain
}

// firstDimension is first for the paths of a dimension that a native event has under another name.
func (s *scope) firstDimension(rule *mappingRule) jsonvalue.Value {
	for _, p := range rule.paths {
		if v := s.part(p, false); !v.Absent() && !s.f.isDefault(v) {
			return v
		}
	}
	return jsonvalue.Value{}
}

// part returns one part of a joined field: a string, null, or a value of the wrong type.
func (s *scope) part(p jsonpath.Path, ofID bool) jsonvalue.Value {
	v := s.find(p)
	if ofID {
		v = s.f.onlyID(v)
	}
	if v.Absent() && s.f.deleted && !isRooted(p) {
		v = p.Find(s.f.index, s.f.keyColumns(s.key())) // a deleted row may be known only by its key
	}
	if s.f.seen&changes != 0 {
		v = s.f.column(v)
	}
	switch v = v.AsText(); {
	case v.Kind == gjson.True, v.Kind == gjson.False:
		v.Kind = gjson.String
	case v.Text == "", isUnavailable(v):
		return jsonvalue.Value{}
	}
	return v
}

// join returns all parts of rule as one value, or null if one is missing. Separators are escaped
// in all parts but the last, so that different parts never give the same value.
func (s *scope) join(rule *mappingRule) jsonvalue.Value {
	var b strings.Builder
	for i, p := range rule.parts {
		v := s.part(p, rule.field == "delivery_id")
		if v.Kind != gjson.String || v.Note == jsonvalue.LoneSurrogate || v.Note == jsonvalue.BinaryDecimal {
			return v
		}
		if i == len(rule.parts)-1 {
			b.WriteString(v.Text)
			break
		}
		b.WriteString(strings.ReplaceAll(strings.ReplaceAll(v.Text, `\`, `\\`), joinSeparator, `\`+joinSeparator))
		b.WriteString(joinSeparator)
	}
	return jsonvalue.Value{Kind: gjson.String, Text: b.String()}
}

// joinStatus returns the longest run of leading parts that names a status, or else all that are
// present. So only the statuses that a further part qualifies need an alias with it.
func (s *scope) joinStatus(rule *mappingRule) jsonvalue.Value {
	var all, known jsonvalue.Value
	for i, p := range rule.parts {
		v := s.part(p, false)
		if i == 0 && v.Kind != gjson.String {
			return v
		}
		if v.Kind != gjson.String {
			break
		}
		if i > 0 {
			v = jsonvalue.Value{Kind: gjson.String, Text: all.Text + joinSeparator + v.Text}
		}
		if all = v; len(v.Text) <= model.MaxText {
			if status, _ := s.d.resolveStatus(v.Text); status != model.Unknown {
				known = v
			}
		}
	}
	return cmp.Or(known, all)
}

// find returns the value at p. A plain path is looked up in the event and then in the objects
// around it.
func (s *scope) find(p jsonpath.Path) jsonvalue.Value {
	switch p.Root() {
	case jsonpath.Topic:
		return textValue(s.original(HeaderSampleTopic, s.r.Topic))
	case jsonpath.Key:
		return s.inText(s.key(), p[1:])
	case jsonpath.Header:
		return s.inHeader("", p[1:])
	case jsonpath.Value:
		return s.inLayers(p[1:], wholeValue)
	case jsonpath.CloudEvent:
		if v := s.inLayers(p[1:], cloudLayer); !v.Absent() {
			return v
		}
		return s.inHeader(cloudHeader, p[1:])
	}
	return s.inLayers(p, plainLayer)
}

func (s *scope) inLayers(p jsonpath.Path, kind layerKind) jsonvalue.Value {
	if s.f.projector != nil && kind != cloudLayer {
		return s.f.projector.find(p)
	}
	for _, l := range slices.Backward(s.f.layers) {
		if l.kind == kind {
			if v := l.find(s.f.index, p); !v.Absent() {
				return v
			}
		}
	}
	return jsonvalue.Value{}
}

// inHeader returns the value at p, whose leading names are those of a header: many have dots.
func (s *scope) inHeader(prefix string, p jsonpath.Path) jsonvalue.Value {
	for n := len(p); n > 0; n-- {
		if value, ok := s.header(prefix + p[:n].Name()); ok {
			return s.inText(value, p[n:])
		}
	}
	return jsonvalue.Value{}
}

// header returns the last header with this name.
func (s *scope) header(name string) (string, bool) {
	if s.headers == nil && s.r.Headers != nil {
		s.headers = s.r.Headers()
	}
	for _, h := range slices.Backward(s.headers) {
		if h.Key == name {
			return plaintext.Of(h.Value), true
		}
	}
	return "", false
}

func (s *scope) key() string {
	if s.f.otherKey != "" {
		return s.f.otherKey
	}
	return unframed(s.original(HeaderSampleKey, s.r.Key), true)
}

// inText returns the value at p in a key or a header, which is plain text or the JSON of a converter.
func (s *scope) inText(text string, p jsonpath.Path) jsonvalue.Value {
	plain := unwrapText(text)
	switch columns := s.f.keyColumns(plain); {
	case len(p) > 0 && columns.IsObject():
		return p.FindInStrings(s.f.index, columns)
	case len(p) > 0:
		return p.FindInStrings(s.f.index, gjson.Result{Type: gjson.String, Str: plain})
	case columns.IsObject():
		return jsonvalue.Of(columns)
	}
	v := textValue(plain)
	if plain != text {
		v.Note = noteOfKey(text)
	}
	return v
}

// textValue returns text as a string, or null if it is empty.
func textValue(text string) jsonvalue.Value {
	if text == "" {
		return jsonvalue.Value{}
	}
	return jsonvalue.Value{Kind: gjson.String, Text: text}
}

func isRooted(p jsonpath.Path) bool { return p.Root() != "" }
