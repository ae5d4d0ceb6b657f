package input

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cespare/xxhash/v2"
	"go.yaml.in/yaml/v3"

	"deliverystat/codecs/input/internal/jsonpath"
	"deliverystat/model/attr"
)

// settingNullClears is the key by which a profile lets a null clear an attribute.
const settingNullClears = "null_clears"

// attributeSections holds the sections attributes and attribute_labels. They are no part of the table's settings.
type attributeSections struct {
	rules  []mappingRule                // ordered by name
	labels map[string]map[string]string // by name and language
}

func (p *Profile) attributeRules() []mappingRule {
	if p.attributes == nil {
		return nil
	}
	return p.attributes.rules
}

// Attributes returns the names of the attributes that the profile maps, in alphabetical order. Only the decoders of
// [Profile.NewSourceDecoder] and [Decoder.ForSamples] map them.
func (p *Profile) Attributes() (names []string) {
	for _, rule := range p.attributeRules() {
		names = append(names, rule.field)
	}
	return names
}

// NullClears reports whether the profile lets a null clear an attribute.
func (p *Profile) NullClears(attribute string) bool {
	return slices.ContainsFunc(p.attributeRules(), func(r mappingRule) bool { return r.field == attribute && r.nullClears })
}

// AttributeLabels returns the display names by attribute and language. The map is empty if the profile has none.
func (p *Profile) AttributeLabels() map[string]map[string]string {
	all := map[string]map[string]string{}
	if p.attributes != nil {
		for name, labels := range p.attributes.labels {
			all[name] = maps.Clone(labels)
		}
	}
	return all
}

func (p *Profile) describeAttributes() (lines []string) {
	for _, rule := range p.attributeRules() {
		line := "  attribute " + rule.field + " at " + strings.Join(rule.describePaths(), ", else ")
		if rule.nullClears {
			line += ", cleared by null"
		}
		lines = append(lines, line)
	}
	return lines
}

// AttributeReading returns a short hash of how d maps attributes. Like [Decoder.Reading], it must not change
// between releases.
func (d *Decoder) AttributeReading() string {
	var text []byte
	for _, rule := range d.attributes {
		text = fmt.Appendf(text, "%q %q %q %t\n", rule.field, jsonpath.Strings(rule.paths), jsonpath.Strings(rule.parts), rule.nullClears)
	}
	return fmt.Sprintf("%08x", xxhash.Sum64(text)>>32)
}

// attributeSections parses both sections, either of which may be nil. A label needs no path, because native events and
// the profiles of other sources have attributes too.
func (r *profileReader) attributeSections(attributes, labels *yaml.Node) *attributeSections {
	if attributes == nil && labels == nil {
		return nil
	}
	s := &attributeSections{labels: map[string]map[string]string{}}
	for _, m := range r.attributeMembers(attributes, "attributes") {
		s.rules = append(s.rules, r.attributeRule(m))
	}
	slices.SortFunc(s.rules, func(a, b mappingRule) int { return strings.Compare(a.field, b.field) })
	for _, m := range r.attributeMembers(labels, "attribute_labels") {
		s.labels[m.key] = r.labelsOf(m)
	}
	return s
}

// attributeRule parses one attribute, which is a path, a list of paths, or a mapping with path or join.
func (r *profileReader) attributeRule(attribute yamlMember) mappingRule {
	rule := mappingRule{field: attribute.key}
	if attribute.value.Kind != yaml.MappingNode {
		rule.paths = r.paths(attribute.value, attribute.key)
		return rule
	}
	sources := 0
	for _, m := range r.members(attribute.value, attribute.key) {
		switch m.key {
		case "path":
			rule.paths = r.paths(m.value, attribute.key)
			sources++
		case "join":
			rule.parts = r.joinedParts(m.value, attribute)
			sources++
		case settingNullClears:
			rule.nullClears = r.boolean(m.value, m.key)
		default:
			r.errorf(m.line, "unknown key %q; %s is a path, a list of paths, {join: [PATH, PATH]} or {path: PATH, %s: true}",
				m.key, attribute.key, settingNullClears)
			return rule
		}
	}
	if sources != 1 {
		r.errorf(attribute.line, "%s needs either path or join, as in {path: rider.name, %s: true}", attribute.key, settingNullClears)
	}
	return rule
}

// attributeMembers returns the members of a section whose keys are the names of attributes.
func (r *profileReader) attributeMembers(n *yaml.Node, section string) []yamlMember {
	if n == nil {
		return nil
	}
	all := r.members(n, section)
	for i, m := range all {
		switch {
		case i == attr.Max:
			r.errorf(m.line, "%s has %d names, and the limit is %d: remove %d", section, len(all), attr.Max, len(all)-attr.Max)
		case !attr.ValidName(m.key):
			r.errorf(m.line, "%s has the name %q, which is not %s, such as tracking_number", section, m.key, attr.NameRule)
		case slices.Contains(mappedFields(), m.key):
			r.errorf(m.line, "%s has the name %s, which is a field of event: choose another name", section, m.key)
		}
	}
	return all
}
