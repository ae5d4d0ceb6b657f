package proposal

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/tidwall/gjson"
	"go.yaml.in/yaml/v3"
)

func (w *writer) line(format string, args ...any) { _, _ = fmt.Fprintf(w, format+"\n", args...) }

func (w *writer) ask(format string, args ...any) {
	w.line("  # ? %s", oneLine(fmt.Sprintf(format, args...)))
}

// askLast asks a question whose answer changes no count of a status. Such questions end the proposal.
func (w *writer) askLast(question string) { w.last += "# ? " + oneLine(question) + "\n" }

// oneLine replaces unprintable characters by spaces, so that a line break in a sample value cannot end a YAML comment.
func oneLine(text string) string {
	return strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return ' '
		}
		return r
	}, text)
}

// path converts the path of a field to the form in the profile. In a field's path, the index -1 stands for the newest
// element of a list. If the list has its newest element first, scans.-1.status becomes scans.0.status.
func (w *writer) path(path string) string {
	own := w.inEvent(path)
	prefix := strings.TrimSuffix(path, own)
	for i := strings.LastIndex(own, ".-1"); i >= 0; i = strings.LastIndex(own[:i], ".-1") {
		if l := w.sample.lists[prefix+own[:i]]; l != nil && l.notLast > 0 && l.notFirst == 0 {
			own = own[:i] + ".0" + own[i+len(".-1"):]
		}
	}
	return own
}

// inEvent returns the path of a field within its event. If the elements of a history are the events (events: scans),
// scans.-1.status becomes status. The paths of a batch already start at the event.
func (w *writer) inEvent(path string) string {
	if w.list == "" || w.sample.batch != "" {
		return path
	}
	return strings.TrimPrefix(path, w.list+".-1.")
}

// paths returns one path as a YAML scalar, or several paths as a YAML list. The decoder uses the first path of a list
// that a record has.
func (w *writer) paths(all ...string) string {
	for i, path := range all {
		all[i] = scalar(w.path(path))
	}
	if len(all) == 1 {
		return all[0]
	}
	return "[" + strings.Join(all, ", ") + "]"
}

// join returns the YAML that joins the fields a and b, or "" if either is nil.
func (w *writer) join(a, b *field) string {
	if a == nil || b == nil {
		return ""
	}
	return "{join: " + w.paths(a.path, b.path) + "}"
}

// writeRest writes sections to w.rest, so that the section event stays open for more keys.
func (w *writer) writeRest(sections ...func()) {
	event := w.String()
	w.Reset()
	for _, write := range sections {
		write()
	}
	w.rest += w.String()
	w.replace(event)
}

// replace discards what w has written so far, and writes text instead.
func (w *writer) replace(text string) {
	w.Reset()
	_, _ = w.WriteString(text) // a strings.Builder does not fail
}

// scalarsIn returns the scalars in a value, without the keys of mappings.
func scalarsIn(n *yaml.Node) (all []string) {
	n = resolved(n)
	if n.Kind == yaml.ScalarNode && n.Value != "" {
		return []string{n.Value}
	}
	for i, child := range n.Content {
		if n.Kind != yaml.MappingNode || i%2 == 1 {
			all = append(all, scalarsIn(child)...)
		}
	}
	return all
}

// flow returns a value on one line, without comments.
func flow(n *yaml.Node) string {
	var items []string
	switch n = resolved(n); n.Kind {
	case yaml.SequenceNode:
		for _, item := range n.Content {
			items = append(items, flow(item))
		}
		return "[" + strings.Join(items, ", ") + "]"
	case yaml.MappingNode:
		for pair := range slices.Chunk(n.Content, 2) {
			items = append(items, flow(pair[0])+": "+flow(pair[1]))
		}
		return "{" + strings.Join(items, ", ") + "}"
	default:
		if slices.Contains([]string{"!!null", "!!bool", "!!int"}, n.Tag) && n.Style == 0 {
			return cmp.Or(n.Value, "null")
		}
		return scalar(n.Value)
	}
}

func quoted(text string) []byte { return gjson.AppendJSONString(nil, text) }

// scalar returns text as a single-line YAML scalar.
func scalar(text string) string {
	out, err := yaml.Marshal(text)
	if plain := strings.TrimSpace(string(out)); err == nil && !strings.ContainsAny(plain, "\n,[]{}#") {
		return plain
	}
	return string(quoted(text)) // JSON is YAML
}
