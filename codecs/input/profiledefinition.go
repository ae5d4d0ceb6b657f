package input

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cespare/xxhash/v2"
	"go.yaml.in/yaml/v3"

	"deliverystat/model"
)

// definition is the JSON form of what a decoder takes from a profile. Checkpoint rows store it, so that a
// replica can process a table with the table's profile when it was started with another one.
type definition struct {
	Format string `json:"format,omitempty"` // "" is FormatAuto

	Builtin  string              `json:"lifecycle,omitempty"` // the built-in profile that has this lifecycle, or else:
	Statuses []definedStatus     `json:"statuses,omitempty"`
	Synonyms map[string][]string `json:"synonyms,omitempty"`

	Extends string `json:"extends,omitempty"` // the built-in profile with the mapping, or with the defaults of Event
	Event   string `json:"event,omitempty"`   // that section of the profile, as YAML
}

type definedStatus struct {
	Name     string   `json:"name"`
	Terminal bool     `json:"terminal,omitempty"`
	Final    bool     `json:"final,omitempty"`
	Aliases  []string `json:"aliases,omitempty"`
}

// Definition returns the format, lifecycle and mapping of d as JSON, without labels and comments.
func (d *Decoder) Definition() json.RawMessage {
	var out definition
	if d.format != FormatAuto {
		out.Format = d.format
	}
	l := d.lifecycle
	if p := builtinWithLifecycle(l.Version()); p != nil && maps.EqualFunc(p.lifecycle.Synonyms(), l.Synonyms(), slices.Equal) {
		out.Builtin = p.name
	} else {
		for _, s := range l.Defined() {
			out.Statuses = append(out.Statuses, definedStatus{s.Name, s.Terminal, s.Final, s.Aliases})
		}
		out.Synonyms = l.Synonyms()
	}
	if d.mapping != nil {
		out.Extends, out.Event = d.mapping.extends, d.mapping.source
	}
	text, _ := json.Marshal(&out) //nolint:errchkjson // it has only strings and booleans
	return text
}

// builtinWithLifecycle returns the built-in profile by whose name a definition stores a lifecycle, or nil. The
// lifecycles of the profiles whose names have a version, such as -v2, are stored in full.
func builtinWithLifecycle(version string) *Profile {
	for _, name := range ReleasedProfiles() {
		if p, _ := BuiltinProfile(name); p.lifecycle.Version() == version && !strings.Contains(name, "-v") {
			return p
		}
	}
	return nil
}

// ParseDefinition returns the decoder whose [Decoder.Definition] is text.
func ParseDefinition(text json.RawMessage) (*Decoder, error) {
	in := definition{Format: FormatAuto}
	if err := json.Unmarshal(text, &in); err != nil {
		return nil, fmt.Errorf("decoding a stored profile: %w", err)
	}
	p, err := in.profile()
	if err != nil {
		return nil, fmt.Errorf("decoding a stored profile: %w", err)
	}
	return p.NewDecoder(in.Format)
}

func (in *definition) profile() (p *Profile, err error) {
	p = &Profile{}
	if p.lifecycle, err = in.lifecycle(); err != nil {
		return nil, err
	}
	if in.Extends != "" {
		base, ok := BuiltinProfile(in.Extends)
		if !ok {
			return nil, fmt.Errorf("this release has no built-in profile %q", in.Extends)
		}
		p.mapping = base.mapping
	}
	if in.Event == "" {
		return p, nil
	}
	r := &profileReader{}
	if event := r.document([]byte(in.Event)); event != nil {
		p.mapping = r.mapping(event, p.mapping, p.lifecycle)
	}
	if len(r.problems) > 0 {
		return nil, &ProfileError{r.problems}
	}
	return p, nil
}

func (in *definition) lifecycle() (*model.Lifecycle, error) {
	if in.Builtin != "" {
		p, ok := BuiltinProfile(in.Builtin)
		if !ok {
			return nil, fmt.Errorf("this release has no built-in profile %q", in.Builtin)
		}
		return p.lifecycle, nil
	}
	var statuses []model.StatusInfo
	for _, s := range in.Statuses {
		statuses = append(statuses, model.StatusInfo{Name: s.Name, Terminal: s.Terminal, Final: s.Final, Aliases: s.Aliases})
	}
	l, err := model.NewLifecycle(statuses)
	if err != nil {
		return nil, err
	}
	return l.WithSynonyms(in.Synonyms), nil
}

// sourceOf returns a valid section of a profile as YAML that stands alone.
func sourceOf(section *yaml.Node) string {
	text, _ := yaml.Marshal(standalone(section)) // it was parsed, so it can be written
	return string(text)
}

// standalone returns a copy of n without comments, anchors and aliases.
func standalone(n *yaml.Node) *yaml.Node {
	n = resolve(n)
	out := &yaml.Node{Kind: n.Kind, Tag: n.Tag, Value: n.Value}
	if n.Tag == "!!str" {
		out.Style = yaml.DoubleQuotedStyle // the other styles do not preserve every string
	}
	for _, child := range n.Content {
		out.Content = append(out.Content, standalone(child))
	}
	return out
}

// Lifecycle returns the lifecycle in which d resolves statuses.
func (d *Decoder) Lifecycle() *model.Lifecycle { return d.lifecycle }

// Describe returns a line for each path and setting of the mapping of d, and none for native events. The
// wording is stable: the line of a field has the form "FIELD at PATH", which the command reread parses.
func (d *Decoder) Describe() []string { return d.mapping.lines() }

// Reading returns a short hash of how d turns a record into a native event: its format, its mapping, and the statuses
// that a source's own profile translates. The lifecycle is no part of it, because native events keep the name that was sent.
func (d *Decoder) Reading() string {
	return fmt.Sprintf("%08x", xxhash.Sum64String(fmt.Sprintln(d.format, d.Mapping(), d.statuses))>>32)
}

// RemovesDeleted reports whether d, which then has no mapping, removes the delivery of a row that Debezium reports as deleted.
func (d *Decoder) RemovesDeleted() bool {
	return d.mapping == nil && !d.ignoresDeletes && !d.keepsDeleted
}

// Rules names rules for change streams that a table can lack, so that its input must be read without them.
type Rules struct {
	DatedDeletes      bool // a delete without a profile has its commit time
	ReplacedDocuments bool // a field that a MongoDB replacement lacks is null
}

// ForTable returns d with the stored settings that a definition lacks. l must have the statuses of d.
func (d *Decoder) ForTable(l *model.Lifecycle, removesDeleted bool, lacks Rules) *Decoder {
	other := *d
	other.lifecycle, other.keepsDeleted, other.lacks = l, !removesDeleted, lacks
	other.ignoresDeletes = d.ignoresDeletes && !removesDeleted
	return &other
}
