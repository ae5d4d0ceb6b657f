package proposal

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"

	"deliverystat/codecs"
)

// The keys of the section event on which all other decisions depend.
const (
	keyID     = "delivery_id"
	keyStatus = "status"
	keyTime   = "occurred_at"
)

// rerun ends each question whose answer changes other decisions.
const rerun = "Then run profile propose again, with --profile and this file."

// Given holds the section event of the given profile, by key. The given profile is the file that the user passes with
// --profile, usually an earlier proposal with corrected paths. The new proposal keeps those paths.
type Given map[string]yaml.Node

// ParseGiven reads the section event of a profile, which may be incomplete.
func ParseGiven(profile []byte) (Given, error) {
	var sections struct{ Event Given }
	if err := yaml.Unmarshal(profile, &sections); err != nil {
		return nil, errors.New(oneLine(err.Error()))
	}
	if len(strings.TrimSpace(string(profile))) == 0 {
		return nil, errors.New("the profile is empty; write the new proposal to another file")
	}
	settings := timeFormat{zone: sections.Event["zone"].Value, dates: sections.Event["dates"].Value}
	_, err := settings.decoder("p")
	if invalid, ok := errors.AsType[*codecs.ProfileError](err); ok {
		return nil, errors.New(invalid.Faults[0].Text)
	}
	return sections.Event, err
}

// paths returns the paths of fields in the value of a key. $commit and $record name no field.
func (g Given) paths(key string) []string {
	return slices.DeleteFunc(scalarsIn(new(g[key])), func(path string) bool {
		return path == "$commit" || path == "$record"
	})
}

func (g Given) has(key string) bool { return len(g.paths(key)) > 0 }

// hasParts reports whether the value of a key joins several fields.
func (g Given) hasParts(key string) bool { return g[key].Kind == yaml.MappingNode }

// text returns the value of a key on one line.
func (g Given) text(key string) string { return flow(new(g[key])) }

// settings returns t with the zone and the order of dates of the given profile in place of the inferred settings. The
// given zone applies only to times that need a zone. If the sample has proved an offset, only a zone name such as
// Europe/Berlin replaces that offset, because only a name covers daylight saving time. The given order of dates applies
// only if the sample fits both orders.
func (g Given) settings(t timeFormat) timeFormat {
	zone := g["zone"].Value
	givenIsBetter := !t.proven || strings.Contains(zone, "/")
	if zone != "" && t.zone != "" && givenIsBetter {
		t.zone = zone
	}
	if t.ambiguous && g["dates"].Value == "month-first" {
		t.dates, t.ambiguous = "month-first", false
	}
	return t
}

var listIndex = regexp.MustCompile(`\.0(\.|$)`)

// givenFields returns the fields of the sample that the value of a key names.
func (s *Sample) givenFields(key string) (fields []*field) {
	for _, path := range s.given.paths(key) {
		newest := listIndex.ReplaceAllString(path, ".-1$1")
		for _, at := range []string{s.given["events"].Value + ".-1." + newest, path, newest, newest + ".-1"} {
			if f := s.byPath[at]; f != nil && f.n > 0 {
				fields = append(fields, f)
				break
			}
		}
	}
	return fields
}

// givenField returns one field with the values that the given profile reads for a key, or nil if the sample has no such
// values. Alternative paths are merged into the first field, and the parts of a join are concatenated. For a joined
// status, givenField returns only the first part, because the other parts only change the meaning of some statuses.
func (s *Sample) givenField(key string) *field {
	fields := s.givenFields(key)
	switch {
	case len(fields) == 0:
		return nil
	case !s.given.hasParts(key):
		for _, other := range fields[1:] {
			if other.path == topicPath {
				s.fallBackToTopic(fields[0])
			} else {
				s.merge(fields[0], other)
			}
		}
	case key != keyStatus:
		return s.concatenate(fields)
	}
	return fields[0]
}

// concatenate derives a field that joins the values of the parts, and has the path and the name of the last part. It
// returns nil if no row has all parts.
func (s *Sample) concatenate(parts []*field) *field {
	f := s.derive(func(one *row) string {
		var texts []string
		for _, part := range parts {
			if one.text(part) == "" {
				return ""
			}
			texts = append(texts, one.text(part))
		}
		return strings.Join(texts, " ")
	})
	if f.n == 0 {
		return nil
	}
	last := parts[len(parts)-1]
	f.path, f.name, f.parent = last.path, last.name, last.parent
	return f
}

// checkGiven returns an error if the given profile names a path for the ID, the status or the event time that the
// sample lacks. Of alternative paths, one is enough. Of a join, all parts are needed.
func (s *Sample) checkGiven() error {
	for _, key := range []string{keyID, keyStatus, keyTime} {
		found := len(s.givenFields(key))
		lacksField := s.given.has(key) && found == 0
		lacksPart := s.given.hasParts(key) && found < len(s.given.paths(key))
		if lacksField || lacksPart {
			return fmt.Errorf("the profile has %s: %s, but no record has a value there; the fields are %s", key, s.given.text(key), s.names())
		}
	}
	return nil
}

// keep writes an optional key. It first calls derive, which writes the inferred value with its evidence and questions.
// That text stays if the given profile lacks the key or has the same value. A different given value replaces the text.
// If the given value is invalid in the new profile, the inferred text stays, and a question says so.
func (w *writer) keep(key string, derive func()) {
	s, before, format := w.sample, w.String(), w.format
	w.written = append(w.written, key)
	derive()
	var derived Given
	_ = yaml.Unmarshal([]byte(w.String()[len(before):]), &derived) // writer.finish reports invalid YAML
	if !s.given.has(key) || derived.text(key) == s.given.text(key) {
		return
	}
	entry := fmt.Sprintf("  # From the given profile.\n  %s: %s\n", key, s.given.text(key))
	proposed := w.String()
	w.replace(before)
	if _, err := codecs.ParseProfile([]byte(w.profile(entry))); err != nil {
		w.replace(proposed)
		w.ask("The given %s: %s was not kept, because it is invalid in this profile. Do you still need it? Then correct it.", key, s.given.text(key))
		return
	}
	w.replace(before + entry)
	w.format = format
	for _, f := range s.givenFields(key) {
		if !slices.Contains(otherTimeKeys(), key) || !w.roles.found() {
			break
		}
		if x := s.readingOf(w.roles, f); x != nil {
			w.needs(x.format)
		}
	}
}

func otherTimeKeys() []string { return []string{"closed_at", "promised_by", "starts_at"} }

// keepRest copies the optional keys of the given profile for which keep has not been called. That happens if the
// proposal extends a built-in profile, whose paths would otherwise replace the user's paths.
func (w *writer) keepRest() {
	for _, key := range append([]string{"event_id", "sequence", "order_id", "store_id", "region", "service"}, otherTimeKeys()...) {
		if !slices.Contains(w.written, key) {
			w.keep(key, func() {})
		}
	}
}
