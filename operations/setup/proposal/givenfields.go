package proposal

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// listIndexes returns the indexes that the paths of the given profile name, by the path of their list. The sample
// otherwise has only the newest element of a list.
func (g *Given) listIndexes() map[string][]int {
	indexes := map[string][]int{}
	for key := range g.section {
		for _, path := range g.paths(key) {
			names := strings.Split(path, ".")
			for i, name := range names {
				list := strings.Join(names[:i], ".")
				if index, err := strconv.Atoi(name); err == nil && index != -1 && !slices.Contains(indexes[list], index) {
					indexes[list] = slices.Sorted(slices.Values(append(indexes[list], index)))
					indexes[g.value("events")+".-1."+list] = indexes[list]
				}
			}
		}
	}
	return indexes
}

// fieldAt returns the field of the sample that a path of the given profile names, or nil.
func (s *Sample) fieldAt(path string) *field {
	for _, at := range []string{s.given.value("events") + ".-1." + path, path, path + ".-1", s.withinElement(path)} {
		if f := s.byPath[at]; f != nil && f.n > 0 {
			return f
		}
	}
	return nil
}

// givenFields returns the fields of the sample that the value of a key names.
func (s *Sample) givenFields(key string) (fields []*field) {
	for _, path := range s.given.paths(key) {
		if f := s.fieldAt(path); f != nil {
			fields = append(fields, f)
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
			if other == fields[0] { // as id and scans.-1.id are in a batch
				continue
			}
			if other.path == topicPath {
				s.fallBackToTopic(fields[0])
			} else {
				s.merge(fields[0], other)
			}
			if key == keyStatus && other.n > 0 && other.score(vocabulary().status) >= 1 { // some records have both
				fields[0].fallback = other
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
