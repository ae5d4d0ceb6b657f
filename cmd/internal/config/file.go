package config

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// file holds the settings of a config file by flag name.
type file struct {
	path   string
	values map[string]string
	lines  map[string]int

	warnings []string // about the documents after the first
}

func newFile(path string) *file {
	return &file{path: path, values: map[string]string{}, lines: map[string]int{}}
}

// readFile reads the YAML file at path. known are the settings of all commands.
func readFile(path string, known []string, problems *Problems) *file {
	f := newFile(path)
	text, err := readSmall(path)
	if err != nil {
		problems.Add("config", "reading config file: %v", err)
		return f
	}
	if line := noBreakSpace(text); line > 0 {
		problems.AddLine("%s:%d: the line contains a no-break space (U+00A0); replace it with a regular space, or quote the value if it belongs there", path, line)
		return f
	}
	var root yaml.Node
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	switch err := decoder.Decode(&root); {
	case errors.Is(err, io.EOF): // an empty file
		return f
	case err != nil:
		problems.Add("config", "reading config file %s: %v", path, err)
		return f
	}
	f.collect("", root.Content[0], problems)
	for _, key := range f.keys() {
		if !slices.Contains(known, key) {
			problems.AddLine("%s:%d: %s", path, f.lines[key], unknownSetting(key, known))
		}
	}
	f.warnings = ignoredDocuments(path, decoder)
	return f
}

// keys returns the names of the settings in the order of the file.
func (f *file) keys() []string {
	byLine := func(a, b string) int { return cmp.Compare(f.lines[a], f.lines[b]) }
	return slices.SortedFunc(maps.Keys(f.values), byLine)
}

// ignoredDocuments returns a warning for each remaining document that has settings or is invalid. Reading or refusing
// those documents would change or stop a deployment that runs with such a file.
func ignoredDocuments(path string, decoder *yaml.Decoder) (warnings []string) {
	for {
		var document yaml.Node
		switch err := decoder.Decode(&document); {
		case errors.Is(err, io.EOF):
			return warnings
		case err != nil:
			return append(warnings, fmt.Sprintf("%s: all text after the first YAML document is ignored: %v", path, err))
		}
		ignored := newFile(path)
		ignored.collect("", document.Content[0], &Problems{})
		if len(ignored.values) > 0 {
			warnings = append(warnings, fmt.Sprintf(
				"%s:%d: another YAML document begins here, whose settings are ignored: %s; to use them, remove the ---",
				path, document.Line, strings.Join(ignored.keys(), ", ")))
		}
	}
}

// maxFile is the size limit of a config file or a profile.
const maxFile = 1 << 20

// readSmall reads a file that people write by hand.
func readSmall(path string) ([]byte, error) {
	r, err := os.Open(path) //nolint:gosec // G304: the operator names the file
	if err != nil {
		return nil, err
	}
	defer func() { _ = r.Close() }() // only read from
	text, err := io.ReadAll(io.LimitReader(r, maxFile+1))
	if len(text) > maxFile {
		return nil, fmt.Errorf("%s is larger than %d MiB", path, maxFile>>20)
	}
	return text, err
}

// opaque matches the parts of a line in which YAML gives spaces no meaning: quoted strings,
// comments, and the inside of a value.
var opaque = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|'[^']*'|(?:^|\s)#.*|[\pL\pN]\x{a0}[\pL\pN]`)

// noBreakSpace returns the first line in which a no-break space stands for a regular one, or 0.
// Web pages and chat programs insert them, and YAML reads them as part of a name or value.
func noBreakSpace(text []byte) int {
	for i, line := range bytes.Split(text, []byte("\n")) {
		if bytes.Contains(opaque.ReplaceAll(line, nil), []byte("\u00a0")) {
			return i + 1
		}
	}
	return 0
}

// collect flattens node: nested keys are joined by hyphens, lists by commas.
func (f *file) collect(prefix string, node *yaml.Node, problems *Problems) {
	if node.Kind == yaml.AliasNode {
		node = node.Alias
	}
	switch {
	case node.Kind == yaml.MappingNode:
		for i := 0; i < len(node.Content); i += 2 {
			key, value := node.Content[i], node.Content[i+1]
			f.collect(strings.TrimPrefix(prefix+"-"+key.Value, "-"), value, problems)
		}
	case prefix == "":
		problems.AddLine("%s: want settings as \"name: value\"; for Kafka client properties, use --kafka-config-file", f.path)
	case f.lines[prefix] != 0:
		problems.AddLine("%s:%d: setting %q is already set on line %d", f.path, node.Line, prefix, f.lines[prefix])
	default:
		value, err := scalar(node)
		if err != nil {
			problems.AddLine("%s:%d: setting %q: %v", f.path, node.Line, prefix, err)
		}
		f.values[prefix], f.lines[prefix] = value, node.Line
	}
}

func scalar(node *yaml.Node) (string, error) {
	switch node.Kind {
	case yaml.ScalarNode:
		if node.Tag == "!!null" {
			return "", nil
		}
		return node.Value, nil
	case yaml.SequenceNode:
		items := make([]string, 0, len(node.Content))
		for _, item := range node.Content {
			if item.Kind != yaml.ScalarNode {
				return "", fmt.Errorf("want a list of plain values")
			}
			items = append(items, item.Value)
		}
		return strings.Join(items, ","), nil
	default:
		return "", fmt.Errorf("want a plain value or a list")
	}
}
