package input

import (
	"embed"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"deliverystat/codecs/input/internal/jsonpath"
	"deliverystat/model"
)

// BuiltinProfileName names the default profile: the built-in lifecycle and the native event.
const BuiltinProfileName = "built-in"

// Profile describes the events of a deployment or a source: a field mapping, by default that of the
// native event, and a lifecycle, by default the built-in one. It is immutable.
type Profile struct {
	name      string
	builtin   string // the built-in profile that it is or extends; may be ""
	lifecycle *model.Lifecycle
	mapping   *mapping
	warnings  string // found while parsing, one per line; a slice would make Profile incomparable

	// ignoresDeletes is no part of the mapping, because it changes no count and needs no reread.
	ignoresDeletes bool

	dimensionLabels *dimensionLabels // nil if there are none
	deliveryURL     string
	attributes      *attributeSections // nil if it has neither
}

// profiles holds one file per built-in profile.
//
//go:embed profiles/*.yaml
var profiles embed.FS

// ReleasedProfiles returns the names of all built-in profiles that a table can have, also the [Outdated] ones.
func ReleasedProfiles() []string {
	names := []string{BuiltinProfileName}
	files, _ := fs.Glob(profiles, "profiles/*.yaml") // embedded, so it cannot fail
	for _, file := range files {
		names = append(names, strings.TrimSuffix(strings.TrimPrefix(file, "profiles/"), ".yaml"))
	}
	slices.Sort(names[1:]) // by name, and not by file name
	return names
}

// BuiltinProfile returns a built-in profile, false if there is none of that name.
func BuiltinProfile(name string) (*Profile, bool) {
	if name == BuiltinProfileName {
		return &Profile{name: name, lifecycle: model.BuiltinLifecycle()}, true
	}
	if !slices.Contains(ReleasedProfiles(), name) {
		return nil, false
	}
	p := embeddedProfile("profiles/" + name + ".yaml")
	p.builtin = name
	if p.mapping != nil {
		p.mapping.extends, p.mapping.source = name, ""
	}
	return p, true
}

// embeddedProfile parses an embedded file, and panics if it is invalid.
func embeddedProfile(file string) *Profile {
	text, err := profiles.ReadFile(file)
	if err != nil {
		panic(err)
	}
	p, err := (&profileReader{builtin: true}).parse(text)
	if err != nil {
		panic(fmt.Errorf("built-in profile %s: %w", file, err))
	}
	return p
}

// Name returns the name of the profile.
func (p *Profile) Name() string { return p.name }

// Lifecycle returns the lifecycle that the profile gives, or the built-in one.
func (p *Profile) Lifecycle() *model.Lifecycle { return p.lifecycle }

// Several reports whether a record holds a list of events, which only a source can have.
func (p *Profile) Several() bool { return p.mapping != nil && p.mapping.events != nil }

// Maps reports whether the profile has a field mapping. Without one, events are native.
func (p *Profile) Maps() bool { return p.mapping != nil }

// NewDecoder returns a decoder for the profile. format, one of Formats, selects the envelopes.
//
// With a mapping, integer IDs, dimensions and statuses are converted to text. Validation is
// otherwise the same as for native events.
func (p *Profile) NewDecoder(format string) (*Decoder, error) {
	d, err := NewDecoder(format, p.lifecycle)
	if err != nil {
		return nil, err
	}
	d.mapping, d.ignoresDeletes = p.mapping, p.ignoresDeletes
	d.sampleAttributes = p.attributeRules()
	return d, nil
}

// NewSourceDecoder returns a decoder for a source. A deployment has one lifecycle, so the source's
// profile only maps fields and names. A status name is resolved in the deployment's lifecycle, then
// through the profile's own to a status that the deployment also has, and is otherwise UNKNOWN.
func (p *Profile) NewSourceDecoder(format string, deployment *model.Lifecycle) (*Decoder, error) {
	d, err := NewDecoder(format, deployment)
	if err != nil {
		return nil, err
	}
	d.mapping, d.ignoresDeletes = p.mapping, p.ignoresDeletes
	d.attributes, d.sampleAttributes = p.attributeRules(), p.attributeRules()
	d.statuses = map[string]string{}
	maps.Copy(d.synonyms, p.lifecycle.SynonymsIn(deployment))
	for sent, status := range p.lifecycle.SentNames() {
		name := p.lifecycle.Name(status)
		_, known := deployment.Parse(sent)
		if _, counted := deployment.Parse(name); !known && counted {
			d.statuses[sent] = name
		}
	}
	for spelled, status := range model.NewSpellings(p.lifecycle) {
		counted, ok := deployment.Parse(p.lifecycle.Name(status))
		if _, known := d.spellings[spelled]; ok && !known {
			d.spellings[spelled] = counted
		}
	}
	return d, nil
}

// DescribeSource is Describe for the profile of a source: it lists the statuses of the deployment, with the aliases of p.
func (p *Profile) DescribeSource(deployment *model.Lifecycle) []string {
	statuses := deployment.Defined()
	for _, own := range p.lifecycle.Defined() {
		counted, ok := deployment.Parse(own.Name)
		for _, alias := range own.Aliases {
			if _, known := deployment.Parse(alias); ok && !known {
				s := &statuses[slices.IndexFunc(statuses, hasName(deployment.Name(counted)))]
				s.Aliases = append(slices.Clip(s.Aliases), alias)
			}
		}
	}
	source := *p
	source.lifecycle = model.LifecycleOf(statuses)
	return source.Describe()
}

// Describe returns lines that list the statuses in rank order, their aliases, and the mapped paths.
func (p *Profile) Describe() []string {
	lines := []string{"profile " + p.name + ", lifecycle " + p.lifecycle.Version()}
	for s := range p.lifecycle.Len() {
		info := p.lifecycle.Info(model.Status(s))
		line := fmt.Sprintf("  status %d %s", s, info.Name)
		if info.Terminal {
			line += ", terminal"
		}
		if info.Final {
			line += ", final"
		}
		if info.Protection > 0 {
			line += ", protected for " + info.Protection.String()
		}
		if info.FailedAttempt {
			line += ", a failed attempt"
		}
		if info.Successful {
			line += ", successful"
		}
		if info.Return {
			line += ", a return"
		}
		if names := slices.Concat(info.Aliases, p.lifecycle.Synonyms()[info.Name]); len(names) > 0 {
			line += ", also " + strings.Join(names, ", ")
		}
		lines = append(lines, line)
	}
	lines = append(lines, p.describeDisplay()...)
	if !p.mapping.hasPaths() {
		lines = append(lines, "  events use the native format")
	}
	for _, line := range p.mapping.lines() {
		lines = append(lines, "  "+line)
	}
	lines = append(lines, p.describeAttributes()...)
	if p.ignoresDeletes {
		lines = append(lines, "  a deleted row changes nothing, and raises no warning")
	}
	if list := p.mapping.truncatedList(); list != nil {
		lines = append(lines, fmt.Sprintf("  only the first event of the list at %s is read: to read all, set \"events: %s\" and make the paths relative to it", list, list))
	}
	return lines
}

// JoinPath returns the profile path of nested members with these names. The name of an array
// element is its index.
func JoinPath(names ...string) string {
	return jsonpath.Of(names...).String()
}
