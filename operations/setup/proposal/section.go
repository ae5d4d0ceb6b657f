package proposal

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// section holds the values of a mapping in a profile, by key.
type section map[string]yaml.Node

func (s section) node(key string) *yaml.Node { return resolved(new(s[key])) }

// resolved follows a YAML alias.
func resolved(n *yaml.Node) *yaml.Node { return cmp.Or(n.Alias, n) }

// sets reports whether a key has a value.
func (s section) sets(key string) bool { return s.node(key).ShortTag() != "!!null" }

// value returns the value of a key if that is a scalar, and otherwise "".
func (s section) value(key string) string { return s.node(key).Value }

// paths returns the paths of fields in the value of a key.
func (s section) paths(key string) []string {
	return slices.DeleteFunc(scalarsIn(s.node(key)), isTimeOfRecord)
}

// isTimeOfRecord reports whether a path is $commit or $record, which name no field.
func isTimeOfRecord(path string) bool { return path == "$commit" || path == "$record" }

func (s section) has(key string) bool { return len(s.paths(key)) > 0 }

// hasParts reports whether the value of a key is a mapping, such as one that joins several fields.
func (s section) hasParts(key string) bool { return s.node(key).Kind == yaml.MappingNode }

// members yields the keys and values of the mapping at a key.
func (s section) members(key string) iter.Seq2[*yaml.Node, *yaml.Node] {
	return func(yield func(_, _ *yaml.Node) bool) {
		for pair := range slices.Chunk(s.node(key).Content, 2) {
			if !s.hasParts(key) || !yield(pair[0], resolved(pair[1])) {
				return
			}
		}
	}
}

func (s section) remove(keys ...string) {
	for _, key := range keys {
		delete(s, key)
	}
}

// text returns the value of a key on one line.
func (s section) text(key string) string { return flow(s.node(key)) }

// entry returns a key and its value on one line.
func (s section) entry(key string) string { return scalar(key) + ": " + s.text(key) }

// entries returns the entry of each of the keys that has a value.
func (s section) entries(keys ...string) (all []string) {
	for _, key := range keys {
		if s.sets(key) {
			all = append(all, s.entry(key))
		}
	}
	return all
}

// block returns a top-level key and its value, with a line for each member of a mapping.
func (s section) block(key string) string {
	var lines []string
	for name, value := range s.members(key) {
		lines = append(lines, "  "+flow(name)+": "+flow(value)+"\n")
	}
	if len(lines) == 0 {
		return s.entry(key) + "\n"
	}
	return scalar(key) + ":\n" + strings.Join(lines, "")
}
