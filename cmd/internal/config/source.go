package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cespare/xxhash/v2"

	"deliverystat/codecs/input"
	"deliverystat/health/warnings"
	"deliverystat/model"
)

// Source is a topic whose events are republished to the input.
type Source struct {
	Topic   string
	Profile string // "" for that of the deployment
}

// Sourcing names the topics that a deployment republishes to its input.
type Sourcing struct {
	Sources []string `help:"Your topics of events, comma-separated, with any key or partitioner. deliverystat copies the events to the input topic." placeholder:"TOPIC[=PROFILE]" group:"Topics"`
}

// SourceList returns the sources in the order given.
func (s *Sourcing) SourceList() []Source {
	var list []Source
	for _, item := range s.Sources {
		topic, profile, _ := strings.Cut(strings.TrimSpace(item), "=")
		list = append(list, Source{topic, profile})
	}
	return list
}

// Names returns the topics of the sources.
func (s *Sourcing) Names() []string {
	var names []string
	for _, source := range s.SourceList() {
		names = append(names, source.Topic)
	}
	return names
}

// CheckSources reports sources that a deployment with these topics cannot have.
func (s *Sourcing) CheckSources(topics model.Topics, problems *Problems) {
	names := s.Names()
	for i, name := range names {
		switch {
		case !IsTopicName(name):
			problems.Add("sources", "want TOPIC or TOPIC=PROFILE, got topic %q", name)
		case slices.Contains(topics.Outputs(), name):
			problems.Add("sources", "%s is written by this deployment: its rejected records would loop forever", name)
		case name == topics.Events:
			problems.Add("sources", "%s is the input itself: remove it from %s; or, %s", name, flagsWithInput(topics), warnings.AdviceStartOver(name))
		case slices.Contains(names[:i], name):
			problems.Add("sources", "%s is listed twice", name)
		}
	}
}

// flagsWithInput returns the flags that name an input which is also listed as a source.
func flagsWithInput(topics model.Topics) string {
	defaults := model.NewTopics("", "")
	prefix := strings.TrimSuffix(topics.DeliveryTable, defaults.DeliveryTable)
	if topics.Events == prefix+defaults.Events {
		return "--sources"
	}
	return "--sources or from --events-topic (and DELIVERYSTAT_EVENTS_TOPIC)"
}

// CheckSourceProfiles reports a source whose profile is unreadable or invalid.
func (s *Serve) CheckSourceProfiles(problems *Problems) {
	if _, err := s.SourceDecoders(); err != nil {
		problems.Add("sources", "%s", strings.TrimPrefix(err.Error(), "--sources: "))
	}
}

// CheckDirect reports a problem if the profile reads several events per record of the input. An input
// record is keyed by one delivery, so only a source can have several.
func (s *Serve) CheckDirect(problems *Problems) {
	if s.ReadsLists() && len(s.Sources) == 0 {
		problems.Add("profile", "%s reads several events per record, which only a source supports: list the topic in --sources instead of --events-topic", s.Profile)
	}
}

// ProfileWarnings returns a line for each setting of a profile that has no effect. That is not an
// error, because the deployment may count correctly and must start. Call it after Check.
func (s *Serve) ProfileWarnings() (lines []string) {
	add := func(name string, warnings []string) {
		for _, w := range warnings {
			lines = append(lines, "profile "+name+": "+w)
		}
	}
	add(s.Profile, s.checked().Warnings())
	for _, source := range s.SourceList() {
		if p, err := s.ProfileNamed(source.Profile); err == nil && source.Profile != "" {
			add(source.Profile, p.SourceWarnings(s.Lifecycle()))
		}
	}
	return lines
}

// AttributesNeedSource is the limit of a profile's key attributes.
const AttributesNeedSource = "attributes has no effect on a direct input (--events-topic), because only --sources map attributes; " +
	"native events can carry them as deliverystat_attr_NAME"

// IgnoresAttributes reports whether the profile has attributes, but no source maps them. Call it after Check.
func (s *Serve) IgnoresAttributes() bool {
	return len(s.Sources) == 0 && len(s.checked().Attributes()) > 0
}

// UnmappedDimensions returns a line for each dimension that no source maps, so that all deliveries would be in one
// group without a name. Call it after Check.
func (s *Serve) UnmappedDimensions() (lines []string) {
	var profiles []*input.Profile
	for _, source := range s.SourceList() {
		p, err := s.ProfileNamed(source.Profile)
		if err != nil {
			return nil // the unreadable profile may map any dimension
		}
		profiles = append(profiles, p)
	}
	if len(profiles) == 0 {
		profiles = append(profiles, s.checked())
	}
	for _, name := range s.Dimensions {
		if !slices.ContainsFunc(profiles, func(p *input.Profile) bool { return p.Reads(name) }) {
			lines = append(lines, fmt.Sprintf("--dimensions has %s, which no profile maps: "+
				"map %[1]s under event in the profile, or remove it from --dimensions", name))
		}
	}
	return lines
}

// Decoder returns a decoder of the input. With sources, the input holds their republished events in the
// native format, and the profile and format flags describe the sources.
func (s *Serve) Decoder() (*input.Decoder, error) {
	if len(s.Sources) == 0 {
		return s.Format.Decoder()
	}
	format := s.EventsFormat
	if format == input.FormatChange || format == input.FormatCloudEvents {
		format = input.FormatAuto // those two reject events without an envelope
	}
	d, err := input.NewDecoder(format, s.Lifecycle())
	if err != nil {
		return nil, fmt.Errorf("choosing decoder: %w", err)
	}
	return d, nil
}

// SourceDecoder returns a decoder of a source, with its own profile or else the deployment's.
func (s *Serve) SourceDecoder(source Source) (*input.Decoder, error) {
	p, err := s.ProfileNamed(source.Profile)
	if err != nil {
		return nil, err
	}
	d, err := p.NewSourceDecoder(s.EventsFormat, s.Lifecycle())
	if err != nil {
		return nil, fmt.Errorf("choosing decoder: %w", err)
	}
	return d.AnyKey(), nil
}

// SourceDecoders returns the decoder of each source, by topic.
func (s *Serve) SourceDecoders() (all map[string]*input.Decoder, err error) {
	all = map[string]*input.Decoder{}
	for _, source := range s.SourceList() {
		if all[source.Topic], err = s.SourceDecoder(source); err != nil {
			return nil, fmt.Errorf("--sources: %s: %w", source.Topic, err)
		}
	}
	return all, nil
}

// SourcesHash identifies the sources, in any order, and how each is read. The names of the profile
// files do not matter.
func (s *Serve) SourcesHash() (uint64, error) {
	var lines []string
	for _, source := range s.SourceList() {
		p, err := s.ProfileNamed(source.Profile)
		if err != nil {
			return 0, err
		}
		d, err := s.SourceDecoder(source)
		if err != nil {
			return 0, err
		}
		lines = append(lines, strings.Join([]string{source.Topic, d.Format(), d.Mapping(), p.Lifecycle().Version()}, " "))
	}
	slices.Sort(lines)
	return xxhash.Sum64String(strings.Join(lines, "\n")), nil
}
