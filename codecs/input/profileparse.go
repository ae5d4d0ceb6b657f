package input

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"deliverystat/model"
)

// ProfileFault is one error in a profile.
type ProfileFault struct {
	Line int // starting at 1; 0 if no single line applies
	Text string
}

// ProfileError lists all errors of a profile, in line order.
type ProfileError struct{ Faults []ProfileFault }

// Error returns one line per error.
func (e *ProfileError) Error() string {
	lines := make([]string, 0, len(e.Faults))
	for _, f := range e.Faults {
		if f.Line > 0 {
			f.Text = fmt.Sprintf("line %d: %s", f.Line, f.Text)
		}
		lines = append(lines, f.Text)
	}
	return strings.Join(lines, "\n")
}

// ParseProfile reads a profile from YAML:
//
//	name: acme            # [a-z][a-z0-9-]*
//	extends: korean       # a built-in profile that supplies the defaults
//	lifecycle:            # in rank order; without it, the built-in lifecycle
//	  - {name: NEW, labels: {ko: 접수, en: New}}
//	  - {name: GONE, terminal: true}
//	aliases:              # other names that producers send
//	  배달완료: GONE
//	final: [GONE]         # terminal statuses that no later event replaces
//	protect: {DONE: 6h}   # for so long after such an outcome, a live event changes nothing
//	failed_attempts: []   # the outcomes that a second attempt may follow; by default, their names decide
//	successful: [GONE]    # the statuses in which a delivery has arrived; by default, the names of the outcomes decide
//	returns: [BACK]       # the statuses of the way back to the sender; by default, their names decide
//	dimension_labels:
//	  store_id: {en: Warehouse}
//	delivery_url: https://ops.example.com/parcels/{delivery_id}
//	attributes:           # up to eight further fields of a source, which are shown but not counted
//	  courier: data.rider.name
//	attribute_labels:
//	  courier: {en: Rider}
//	event:                # without it, events are native ones
//	  delivery_id: data.id              # or $key, $header.id, {join: [carrier, data.id]}
//	  status: [data.state, state]       # the first that is present
//	  occurred_at: data.at              # or {date: data.day, time: data.clock}; $record is the record timestamp
//	  sequence: data.version            # this and the following keys are optional
//	  event_id: id
//	  order_id: data.order
//	  store_id: data.shop
//	  region: data.area
//	  service: carrier
//	  promised_by: data.due             # a time, or a date that means its end
//	  starts_at: {slot: data.window}    # or {date: PATH}, where midnight stands for its day
//	  closed_at: {GONE: data.gone_at}   # where occurred_at is the time of a later report
//	  zone: Asia/Seoul                  # or "+09:00" or $event, for times without a zone
//	  dates: day-first                  # or month-first, of dates such as 01/02/2026
//	  unix_times: utc                   # or local, as Debezium sends DATETIME
//	  events: items                     # a record holds a list of events
//	  deleted: GONE                     # the status for a deleted row
//	  only: {type: [delivery.changed]}  # other records are ignored
//	  except: {data.state: [ping, null]}
//
// All errors are reported together, as a [ProfileError].
func ParseProfile(text []byte) (*Profile, error) {
	return (&profileReader{}).parse(text)
}

func (r *profileReader) parse(text []byte) (*Profile, error) {
	root := r.document(text)
	p := &Profile{}
	if root != nil {
		r.profile(root, p)
	}
	if root != nil && len(r.problems) > 0 {
		r.noBreakSpaces(text)
	}
	if len(r.problems) > 0 {
		slices.SortStableFunc(r.problems, func(a, b ProfileFault) int { return cmp.Compare(a.Line, b.Line) })
		return nil, &ProfileError{r.problems}
	}
	p.warnings = strings.Join(slices.Compact(r.warnings), "\n")
	return p, nil
}

// profileReader parses the YAML nodes of a profile and collects its errors.
type profileReader struct {
	problems []ProfileFault
	warnings []string
	builtin  bool // the profile is embedded

	deployment *model.Lifecycle // nil unless the profile is that of a source

	unsuccessful []string // the statuses with successful: false
}

func (r *profileReader) errorf(line int, format string, args ...any) {
	r.problems = append(r.problems, ProfileFault{line, fmt.Sprintf(format, args...)})
}

// document returns the one document of text, nil if there is none.
func (r *profileReader) document(text []byte) *yaml.Node {
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	var document, more yaml.Node
	switch err := decoder.Decode(&document); {
	case errors.Is(err, io.EOF):
		r.errorf(0, "profile is empty")
		return nil
	case err != nil:
		r.syntax(err, text)
		return nil
	}
	if err := decoder.Decode(&more); err == nil {
		r.errorf(more.Line, "a second YAML document begins here; a profile must be a single document")
	} else if !errors.Is(err, io.EOF) {
		r.syntax(err, text)
	}
	return document.Content[0]
}

var yamlLine = regexp.MustCompile(`^yaml: (?:line (\d+): )?`)

// syntax records a YAML syntax error. It looks for invisible causes, which the library does not
// name.
func (r *profileReader) syntax(err error, file []byte) {
	for i, line := range strings.Split(string(file), "\n") {
		indent := line[:len(line)-len(strings.TrimLeft(line, " \t"))]
		switch {
		case strings.Contains(indent, "\t"):
			r.errorf(i+1, "invalid YAML: the line is indented with a tab; use spaces")
		case strings.Contains(line, "\u00a0"):
			r.errorf(i+1, "invalid YAML: the line contains a no-break space (U+00A0); replace it with a regular space")
		case strings.HasPrefix(line, "```"):
			r.errorf(i+1, "invalid YAML: the line is a Markdown code fence; remove it")
		case !utf8.ValidString(line) && !bytes.ContainsRune(file, 0): // UTF-16 has zeros
			r.errorf(i+1, "invalid YAML: the line is not UTF-8; save the file as UTF-8")
		default:
			continue
		}
		return
	}
	text, line := err.Error(), 0
	if m := yamlLine.FindStringSubmatch(text); m != nil {
		line, _ = strconv.Atoi(m[1]) // 0 if the message has no line
		text = text[len(m[0]):]
	}
	r.errorf(line, "invalid YAML: %s", text)
}

// noBreakSpaces names the likely cause of errors in a document that is valid YAML: a no-break space
// has become part of a key or a value.
func (r *profileReader) noBreakSpaces(file []byte) {
	for i, line := range strings.Split(string(file), "\n") {
		if setting, _, _ := strings.Cut(" "+line, " #"); strings.Contains(setting, "\u00a0") {
			r.errorf(i+1, "the line contains a no-break space (U+00A0); replace it with a regular space")
			return
		}
	}
}

func (r *profileReader) profile(root *yaml.Node, p *Profile) {
	sections := map[string]*yaml.Node{} // read afterwards, because they depend on each other
	base := &Profile{}
	for _, m := range r.members(root, "the profile") {
		switch m.key {
		case "name":
			p.name = r.name(m.value)
		case "extends":
			base = r.extends(m)
			p.builtin = base.builtin
		case "lifecycle", "aliases", "final", "protect", "failed_attempts", "successful", "returns":
			sections[m.key] = m.value
		case "dimension_labels":
			p.dimensionLabels = r.dimensionLabels(m.value)
		case "delivery_url":
			p.deliveryURL = r.deliveryURL(m)
		case "event", "attributes", "attribute_labels":
			if m.value.Tag != "!!null" { // a section may have only comments
				sections[m.key] = m.value
			}
		default:
			if m.key == "synonyms" && r.builtin {
				sections[m.key] = m.value
				continue
			}
			r.errorf(m.line, "unknown key %q; a profile has name, extends, lifecycle, aliases, final, protect, failed_attempts, successful, returns, dimension_labels, delivery_url, attributes, attribute_labels and event", m.key)
		}
	}
	if root.Kind == yaml.MappingNode && p.name == "" {
		r.errorf(root.Line, "name is missing")
	}
	displays := p.dimensionLabels != nil || p.deliveryURL != ""
	if root.Kind == yaml.MappingNode && base.lifecycle == nil && len(sections) == 0 && !displays {
		r.errorf(root.Line, "profile defines nothing: add lifecycle, aliases or event")
	}
	p.lifecycle = r.lifecycle(base.lifecycle, sections)
	if p.lifecycle != nil && base.lifecycle != nil {
		p.lifecycle = p.lifecycle.WithSynonyms(base.lifecycle.Synonyms())
	}
	if synonyms := sections["synonyms"]; p.lifecycle != nil && synonyms != nil {
		all := map[string][]string{}
		for _, m := range r.members(synonyms, "synonyms") {
			all[m.key] = r.texts(m.value, m.key)
		}
		p.lifecycle = p.lifecycle.WithSynonyms(all)
	}
	p.attributes = r.attributeSections(sections["attributes"], sections["attribute_labels"])
	p.mapping = base.mapping
	event := sections["event"]
	event, p.ignoresDeletes = withoutIgnoredDeletes(event, p.lifecycle)
	if event != nil {
		p.mapping = r.mapping(event, base.mapping, p.lifecycle)
	}
}

func (r *profileReader) extends(m yamlMember) *Profile {
	if name, ok := r.text(m.value, "extends"); ok {
		if base, ok := BuiltinProfile(name); ok {
			return base
		}
		r.errorf(m.line, "extends %q, which is not one of the built-in profiles %s", name, strings.Join(BuiltinProfiles(), ", "))
	}
	return &Profile{}
}

var profileName = regexp.MustCompile(`^[a-z][a-z0-9-]{0,63}$`)

func (r *profileReader) name(n *yaml.Node) string {
	name, ok := r.text(n, "name")
	if ok && !profileName.MatchString(name) {
		r.errorf(n.Line, "name %q is not 1 to 64 characters of [a-z][a-z0-9-]*", name)
	}
	return cmp.Or(name, "?") // avoids the further error that the name is missing
}

type yamlMember struct {
	key   string
	line  int
	value *yaml.Node
}

// members returns the members of n, without those that repeat a key.
func (r *profileReader) members(n *yaml.Node, what string) []yamlMember {
	n = resolve(n)
	if n.Kind != yaml.MappingNode {
		r.errorf(n.Line, "%s is %s, not a mapping", what, kindOf(n))
		return nil
	}
	var all []yamlMember
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, value := n.Content[i], resolve(n.Content[i+1])
		if key.Kind != yaml.ScalarNode {
			r.errorf(key.Line, "a key of %s is %s, not a scalar", what, kindOf(key))
			continue
		}
		if j := slices.IndexFunc(all, func(k yamlMember) bool { return k.key == key.Value }); j >= 0 {
			r.errorf(key.Line, "%s of %s is already defined on line %d", key.Value, what, all[j].line)
			continue
		}
		all = append(all, yamlMember{key.Value, key.Line, value})
	}
	return all
}

// texts returns the items of a list, or a scalar as one item.
func (r *profileReader) texts(n *yaml.Node, what string) []string {
	items := []*yaml.Node{n}
	if n.Kind == yaml.SequenceNode {
		items = n.Content
	}
	if len(items) == 0 {
		r.errorf(n.Line, "%s is an empty list", what)
	}
	var all []string
	for _, item := range items {
		if text, ok := r.text(item, what); ok {
			all = append(all, text)
		}
	}
	return all
}

// text returns a non-empty scalar as written.
func (r *profileReader) text(n *yaml.Node, what string) (string, bool) {
	n = resolve(n)
	if n.Kind != yaml.ScalarNode || n.Tag == "!!null" || n.Value == "" {
		r.errorf(n.Line, "%s is %s, not a string", what, kindOf(n))
		return "", false
	}
	return n.Value, true
}

// resolve follows a YAML alias.
func resolve(n *yaml.Node) *yaml.Node {
	if n != nil && n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}

func kindOf(n *yaml.Node) string {
	switch {
	case n.Kind == yaml.MappingNode:
		return "a mapping"
	case n.Kind == yaml.SequenceNode:
		return "a list"
	case n.Tag == "!!null" || n.Value == "":
		return "empty"
	default:
		return "a scalar"
	}
}
