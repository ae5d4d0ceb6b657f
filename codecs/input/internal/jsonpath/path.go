// Package jsonpath parses and evaluates the paths by which a profile locates fields in JSON.
package jsonpath

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/tidwall/gjson"

	"deliverystat/internal/jsonvalue"
)

// Path locates a JSON value, as in "data.courier.id". A number selects an array element, counted
// from the end if negative, and a backslash escapes the next character. The queries of gjson and
// JSONPath are rejected, because they can return several results. gjson.Get is not used, because it
// picks the first duplicate key instead of the last.
type Path []Step

// Step is one member name or array index of a path.
type Step struct {
	name    string
	Index   int // if IsIndex
	IsIndex bool
	isRoot  bool
}

// The roots of paths that start outside of the event.
const (
	Key        = "$key"
	Header     = "$header"
	Topic      = "$topic"
	CloudEvent = "$cloudevent"
	Value      = "$value"
)

// Root returns the root of p, or "" if p starts in the event.
func (p Path) Root() string {
	if len(p) > 0 && p[0].isRoot {
		return p[0].name
	}
	return ""
}

// Name returns the names of the steps of p with dots between them, without escapes.
func (p Path) Name() string {
	if len(p) == 1 {
		return p[0].name
	}
	names := make([]string, len(p))
	for i := range p {
		names[i] = p[i].name
	}
	return strings.Join(names, ".")
}

// parseRooted reads a path that starts with a dollar sign.
func parseRooted(s string) (Path, error) {
	root, rest, more := strings.Cut(s, ".")
	switch {
	case !slices.Contains([]string{Key, Header, Topic, CloudEvent, Value}, root):
		return nil, fmt.Errorf("path %q starts with %q, which is not $key, $header, $topic, $cloudevent or $value: "+
			"a path is a dot-separated list of names, as in data.items.0.id; escape a dollar sign with a backslash to use it in a name", s, root)
	case root == Topic && more:
		return nil, fmt.Errorf("path %q continues after $topic, which has no fields", s)
	case root != Topic && root != Key && !more:
		return nil, fmt.Errorf("path %q needs a name after it, as in %s.type", s, root)
	}
	p := Path{{name: root, isRoot: true}}
	if !more {
		return p, nil
	}
	steps, err := parse(rest)
	return append(p, steps...), err
}

// notInPaths are the characters that mean something in gjson's paths, in
// JSONPath or in JSON Pointer.
const notInPaths = `*?#|@!{}[]()<>=%~^$&,;:/"'` + "`"

// Parse reads a path.
func Parse(s string) (Path, error) {
	if strings.HasPrefix(s, "$") {
		return parseRooted(s)
	}
	return parse(s)
}

func parse(s string) (Path, error) {
	if s == "" {
		return nil, errors.New("path is empty")
	}
	if !utf8.ValidString(s) || strings.ContainsFunc(s, unicode.IsControl) {
		return nil, fmt.Errorf("path %q has control characters", s)
	}
	var p Path
	var name strings.Builder
	end := func() error {
		if name.Len() == 0 {
			return fmt.Errorf("path %q has an empty segment", s)
		}
		if strings.Trim(name.String(), "\u00a0") != name.String() {
			return fmt.Errorf("path %q has a name that begins or ends with a no-break space", s)
		}
		p = append(p, newStep(name.String()))
		name.Reset()
		return nil
	}
	for i := 0; i < len(s); i++ {
		switch c := s[i]; {
		case c == '.':
			if err := end(); err != nil {
				return nil, err
			}
		case c == '\\' && i+1 == len(s):
			return nil, fmt.Errorf("path %q ends in a backslash", s)
		case c == '\\':
			i++
			name.WriteByte(s[i])
		case strings.IndexByte(notInPaths, c) >= 0:
			return nil, fmt.Errorf("path %q contains %q: a path is a dot-separated list of names, as in data.items.0.id; escape the character with a backslash to use it in a name", s, c)
		default:
			name.WriteByte(c)
		}
	}
	if err := end(); err != nil {
		return nil, err
	}
	return p, nil
}

func newStep(name string) Step {
	n, err := strconv.ParseInt(name, 10, 32)
	return Step{name: name, Index: int(n), IsIndex: err == nil && name[0] != '+'}
}

// Find returns the value at p in v, or null. The last duplicate key counts. A rooted path finds
// nothing. x may be nil.
func (p Path) Find(x *jsonvalue.Index, v gjson.Result) jsonvalue.Value { return p.find(x, v, false) }

// FindInStrings is Find, but it continues inside a string that holds JSON.
func (p Path) FindInStrings(x *jsonvalue.Index, v gjson.Result) jsonvalue.Value {
	return p.find(x, v, true)
}

// FindIndexed is a faster Find for a path through indexed objects only. For others, ok is false.
func (p Path) FindIndexed(x *jsonvalue.Index, o jsonvalue.Object) (v jsonvalue.Value, ok bool) {
	for i := range p {
		if p[i].isRoot || !o.Indexed() {
			return jsonvalue.Value{}, false
		}
		if v, o = x.Get(o, p[i].name); v.Absent() {
			break
		}
	}
	return v, len(p) > 0
}

// Exists reports whether v has a member at p, even if that is null.
func (p Path) Exists(x *jsonvalue.Index, v gjson.Result) bool { return p.walk(x, v, true).Exists() }

// Reach returns the last value that v has on the way to p: the value at p, or else its innermost parent. A null has the
// note [jsonvalue.SentNull]. The result is zero if v lacks even the first member.
func (p Path) Reach(x *jsonvalue.Index, v gjson.Result) (last jsonvalue.Value) {
	for i := range p {
		v = p[i:i+1].walk(x, v, true)
		switch {
		case !v.Exists():
			return last
		case v.Type == gjson.Null:
			return jsonvalue.Value{Note: jsonvalue.SentNull}
		}
		last = jsonvalue.Of(v)
	}
	return last
}

func (p Path) find(x *jsonvalue.Index, v gjson.Result, inStrings bool) jsonvalue.Value {
	return jsonvalue.Of(p.walk(x, v, inStrings))
}

func (p Path) walk(x *jsonvalue.Index, v gjson.Result, inStrings bool) gjson.Result {
	for i := range p {
		if inStrings && v.Type == gjson.String && x.Validate(v.Str) == "" {
			v = gjson.Parse(v.Str)
		}
		switch s := &p[i]; {
		case s.isRoot:
			return gjson.Result{}
		case v.IsObject():
			v = x.Member(v, s.name)
		case v.IsArray() && s.IsIndex:
			v = element(v, s.Index)
		default:
			return gjson.Result{}
		}
	}
	return v
}

// element returns one element of array without collecting them: there may be millions.
func element(array gjson.Result, index int) (found gjson.Result) {
	if index < 0 {
		array.ForEach(func(_, _ gjson.Result) bool {
			index++
			return true
		})
	}
	array.ForEach(func(_, value gjson.Result) bool {
		if index == 0 {
			found = value
		}
		index--
		return index >= 0
	})
	return found
}

// String returns p as it is written.
func (p Path) String() string {
	names := make([]string, len(p))
	for i, s := range p {
		var b strings.Builder
		for _, c := range []byte(s.name) {
			if !s.isRoot && (c == '.' || c == '\\' || strings.IndexByte(notInPaths, c) >= 0) {
				b.WriteByte('\\')
			}
			b.WriteByte(c)
		}
		names[i] = b.String()
	}
	return strings.Join(names, ".")
}

// Strings returns each path as it is written.
func Strings(paths []Path) []string {
	all := make([]string, 0, len(paths))
	for _, p := range paths {
		all = append(all, p.String())
	}
	return all
}

// Of returns the path of nested object members with these names.
func Of(names ...string) Path {
	p := make(Path, 0, len(names))
	for _, name := range names {
		p = append(p, Step{name: name})
	}
	return p
}
