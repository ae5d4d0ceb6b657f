package codecs

import (
	"embed"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
)

// BuiltinProfileName names the profile in force unless another is given: the
// built-in lifecycle, and the native event.
const BuiltinProfileName = "built-in"

// Profile says what the events of one deployment, or of one of its sources, look
// like: where their fields are, and which statuses there are. Either part may be
// missing: without a mapping, events are native ones; without a lifecycle, the
// built-in one is meant. It is immutable.
type Profile struct {
	name      string
	lifecycle *Lifecycle
	mapping   *mapping
	warnings  string // found while parsing, one per line; a slice would make Profile incomparable
}

// profiles are the built-in profiles, each in a file of its name. Tables of Rules1 keep
// the mapping that a profile had then: where it has changed, the folder rules1 has it.
//
//go:embed profiles/*.yaml profiles/rules1/*.yaml
var profiles embed.FS

// BuiltinProfiles returns the names of the built-in profiles.
func BuiltinProfiles() []string {
	names := []string{BuiltinProfileName}
	files, _ := profiles.ReadDir("profiles") // it is part of the program
	for _, f := range files {
		if !f.IsDir() {
			names = append(names, strings.TrimSuffix(f.Name(), ".yaml"))
		}
	}
	return names
}

// BuiltinProfile returns a built-in profile, false if there is none of that name.
func BuiltinProfile(name string) (*Profile, bool) {
	if name == BuiltinProfileName {
		return &Profile{name: name, lifecycle: BuiltinLifecycle()}, true
	}
	if !slices.Contains(BuiltinProfiles(), name) {
		return nil, false
	}
	p := embeddedProfile("profiles/" + name + ".yaml")
	if former := "profiles/rules1/" + name + ".yaml"; exists(former) {
		p.mapping.former = embeddedProfile(former).mapping
	}
	return p, true
}

func exists(file string) bool {
	_, err := fs.Stat(profiles, file)
	return err == nil
}

// embeddedProfile reads a file that is part of the program, so that no error is possible.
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
func (p *Profile) Lifecycle() *Lifecycle { return p.lifecycle }

// Several reports whether a record holds several events. Only a source can have such
// records.
func (p *Profile) Several() bool { return p.mapping != nil && p.mapping.events != nil }

// Maps reports whether the profile says where the fields of an event are, or how their
// values are to be read. If not, events are native ones.
func (p *Profile) Maps() bool { return p.mapping != nil }

// NewDecoder returns a decoder of events as the profile describes them. The
// format, one of Formats, says what is around them.
//
// If the profile maps, an integer where it looks for an ID, an attribute or a
// status is taken as its digits; all else is as strict as for native events.
func (p *Profile) NewDecoder(format string) (*Decoder, error) {
	d, err := NewDecoder(format, p.lifecycle)
	if err != nil {
		return nil, err
	}
	d.profile, d.mapping = p.mapping, p.mapping
	return d, nil
}

// NewSourceDecoder returns a decoder of one source among several, whose statuses
// are counted in the lifecycle of the deployment. The profile of a source only
// maps: a name that the source sends is what the deployment's lifecycle takes it
// for; if that does not know it, the status that the profile's own lifecycle
// gives, if the deployment has a status of that name; else UNKNOWN.
func (p *Profile) NewSourceDecoder(format string, deployment *Lifecycle) (*Decoder, error) {
	d, err := NewDecoder(format, deployment)
	if err != nil {
		return nil, err
	}
	d.profile, d.mapping = p.mapping, p.mapping
	d.statuses = map[string]string{}
	maps.Copy(d.synonyms, p.lifecycle.synonymsIn(deployment))
	for sent, status := range p.lifecycle.meaning {
		name := p.lifecycle.Name(status)
		_, known := deployment.Parse(sent)
		if _, counted := deployment.Parse(name); !known && counted {
			d.statuses[sent] = name
		}
	}
	for spelled, status := range newSpellings(p.lifecycle) {
		counted, ok := deployment.Parse(p.lifecycle.Name(status))
		if _, known := d.spellings[spelled]; ok && !known {
			d.spellings[spelled] = counted
		}
	}
	return d, nil
}

// Describe returns the profile in a few lines: its statuses in rank order with
// the other names that are taken for them, and the paths of its mapping.
func (p *Profile) Describe() []string {
	lines := []string{"profile " + p.name + ", lifecycle " + p.lifecycle.Version()}
	for s := range p.lifecycle.statuses {
		info := p.lifecycle.Info(Status(s))
		line := fmt.Sprintf("  status %d %s", s, info.Name)
		if info.Terminal {
			line += ", terminal"
		}
		if info.Final {
			line += ", final"
		}
		if names := slices.Concat(info.Aliases, p.lifecycle.synonyms[info.Name]); len(names) > 0 {
			line += ", also " + strings.Join(names, ", ")
		}
		lines = append(lines, line)
	}
	if !p.mapping.places() {
		lines = append(lines, "  events use the native format")
	}
	if p.mapping == nil {
		return lines
	}
	for _, line := range p.mapping.lines() {
		lines = append(lines, "  "+line)
	}
	if list := p.mapping.firstOf(); list != nil {
		lines = append(lines, fmt.Sprintf("  only the first event of the list at %s is read: to read all, set \"events: %s\" and make the paths relative to it", list, list))
	}
	return lines
}
