package proposal

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

// The keys of the section event on which all other decisions depend.
const (
	keyID     = "delivery_id"
	keyStatus = "status"
	keyTime   = "occurred_at"
)

// Given is the profile that the user passes with --profile, usually an earlier proposal with answers. The zero value
// is no profile.
type Given struct {
	section // event

	top      section          // the top-level keys
	lines    []string         // of the file, for its comments
	statuses *model.Lifecycle // its own or the inherited ones, without the key final
	proposed bool             // it is an earlier proposal that was not in doubt
	stopped  bool             // it is one that was in doubt, so only its paths are answers
}

// ParseGiven reads a profile, which may be incomplete.
func ParseGiven(profile []byte) (*Given, error) {
	profile, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), profile) // PowerShell redirects to UTF-16
	if err != nil {
		return nil, fmt.Errorf("decoding the profile: %w", err)
	}
	if len(strings.TrimSpace(string(profile))) == 0 {
		return nil, errors.New("the profile is empty; write the new proposal to another file")
	}
	if err := yaml.Unmarshal(profile, new(yaml.Node)); err != nil {
		_, explained := input.ParseProfile(profile) // names an invisible cause, such as a tab
		return nil, cmp.Or(explained, err)
	}
	g := &Given{lines: strings.Split(string(profile), "\n")}
	var sections struct{ Event section }
	for _, to := range []any{new(any), &g.top, &sections} { // the first rejects an anchor that contains itself
		if err := yaml.Unmarshal(profile, to); err != nil {
			return nil, errors.New(oneLine(err.Error()))
		}
	}
	g.section = sections.Event
	g.stopped = g.hasLine(doubtHeading)
	g.proposed = !g.stopped && (g.hasLine(proposalHeading) || g.top.value("name") == defaultName)
	if g.stopped {
		g.top.remove("lifecycle", "aliases", "final", "successful", "returns", "failed_attempts", "protect", "dimension_labels")
		g.remove("only", "except", "deleted", "removed", "unix_times")
	}
	if err := g.parseStatuses(); err != nil {
		return nil, firstFault(err)
	}
	return g, nil
}

// parseStatuses sets g.statuses, and validates the keys that other decisions depend on. It skips a reference to a status
// that the profile lacks, because a user may have removed the lifecycle to have it derived again.
func (g *Given) parseStatuses() error {
	settings := append([]string{"delivery_id: i", "status: s", "occurred_at: t"}, g.entries("zone", "dates", "only", "except")...)
	text := fmt.Sprintf("name: %s\nevent: {%s}\n%s\n", g.name(), strings.Join(settings, ", "),
		strings.Join(g.top.entries("extends", "lifecycle", "dimension_labels"), "\n"))
	p, err := input.ParseProfile([]byte(text))
	if err != nil {
		return err
	}
	var aliases []string
	for sent, name := range g.top.members("aliases") {
		if _, ok := p.Lifecycle().Lookup(name.Value); ok {
			aliases = append(aliases, flow(sent)+": "+flow(name))
		}
	}
	text += "aliases: {" + strings.Join(aliases, ", ") + "}\n"
	for _, key := range []string{"successful", "returns"} {
		var listed []string
		for _, name := range g.top.paths(key) {
			if _, ok := p.Lifecycle().Lookup(name); ok {
				listed = append(listed, scalar(name))
			}
		}
		if len(listed) > 0 {
			text += key + ": [" + strings.Join(listed, ", ") + "]\n"
		}
	}
	if p, err = input.ParseProfile([]byte(text)); err == nil {
		g.statuses = p.Lifecycle()
	}
	return err
}

// firstFault returns the first error of a generated profile, without a line number that the user's file does not have.
func firstFault(err error) error {
	if invalid, ok := errors.AsType[*input.ProfileError](err); ok {
		return errors.New(invalid.Faults[0].Text)
	}
	return err
}

func (g *Given) name() string { return scalar(cmp.Or(g.top.value("name"), defaultName)) }

// isComplete reports whether the profile is more than a hint at some paths, so that a missing filter is an answer.
func (g *Given) isComplete() bool { return g.proposed || g.top.sets("lifecycle") }

// hasLine reports whether one line of the file has all these texts.
func (g *Given) hasLine(texts ...string) bool {
	return slices.ContainsFunc(g.lines, func(line string) bool {
		return !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(line, text) })
	})
}

// commentAbove returns the comment that stands directly above a key with the same indentation, or "".
func (g *Given) commentAbove(key *yaml.Node) string {
	if key.Line < 2 || key.Line > len(g.lines) { // YAML has more kinds of line breaks
		return ""
	}
	if comment, ok := strings.CutPrefix(g.lines[key.Line-2], strings.Repeat(" ", key.Column-1)+"#"); ok {
		return strings.TrimSpace(comment)
	}
	return ""
}

// settings returns t with the zone and the order of dates of the given profile in place of the inferred settings. The
// given zone applies only to times that need a zone. If the sample has proved an offset, only a zone name such as
// Europe/Berlin replaces that offset, because only a name covers daylight saving time. The given order of dates applies
// only if the sample fits both orders.
func (g *Given) settings(t timeFormat) timeFormat {
	zone := g.value("zone")
	givenIsBetter := !t.proven || strings.Contains(zone, "/")
	if zone != "" && t.zone != "" && givenIsBetter {
		t.zone, t.answered = zone, zone != t.zone
	}
	if t.ambiguous && g.value("dates") == "month-first" {
		t.dates, t.ambiguous = "month-first", false
	}
	return t
}
