package input

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/input/internal/jsonpath"
	"deliverystat/internal/jsonvalue"
	"deliverystat/model"
)

// mappingFilter is one entry of only, except or removed.
type mappingFilter struct {
	path     jsonpath.Path
	values   []string
	null     bool            // it lists null, which matches an absent field too
	except   bool            // a record that matches is ignored, instead of one that does not
	statuses map[string]bool // if path is that of the status: the spellings of values and their aliases
}

func (filter *mappingFilter) matches(v jsonvalue.Value) bool {
	if v.Absent() || v.Text == "" {
		return filter.null
	}
	if v.Text == "t" && slices.Contains(filter.values, "true") || v.Text == "f" && slices.Contains(filter.values, "false") {
		return true // as psql writes a boolean
	}
	return slices.Contains(filter.values, v.Text) ||
		filter.statuses != nil && len(v.Text) <= model.MaxText && filter.statuses[model.Spelling(v.Text)]
}

// matchSpellings makes filter match every name of the statuses that it lists.
func (filter *mappingFilter) matchSpellings(l *model.Lifecycle) {
	filter.statuses = map[string]bool{}
	known := l.SynonymsIn(l)
	maps.Copy(known, model.NewSpellings(l))
	for _, value := range filter.values {
		listed, ok := known[model.Spelling(value)]
		if _, exact := l.Parse(value); exact && !ok {
			continue // another status is spelled the same
		}
		filter.statuses[model.Spelling(value)] = true
		// An alias matches only itself, so that one name of a status can be excluded.
		if ok && model.Spelling(l.Name(listed)) == model.Spelling(value) {
			for name, status := range known {
				filter.statuses[name] = filter.statuses[name] || status == listed
			}
		}
	}
}

// String describes the filter. The text is part of the hash of a mapping.
func (filter *mappingFilter) String() string {
	if filter.except {
		return "except " + filter.condition()
	}
	return "only " + filter.condition()
}

func (filter *mappingFilter) condition() string {
	var values []string
	for _, value := range filter.values {
		values = append(values, strconv.Quote(value))
	}
	if filter.null {
		values = append(values, "null")
	}
	return "with " + strings.Join(values, " or ") + " at " + filter.path.String()
}

// unwanted reports whether object has a value that an "only" filter does not list.
func (m *mapping) unwanted(object gjson.Result, f *fields) bool {
	return slices.ContainsFunc(m.filters, func(filter mappingFilter) bool {
		if filter.except {
			return false
		}
		v := f.find(filter.path, &object)
		return !v.Absent() && !filter.matches(v)
	})
}

// excludesRecord reports whether a filter on the key, a header or the topic excludes r.
func (d *Decoder) excludesRecord(r *Record, f *fields) bool {
	if d.mapping == nil || d.splitting {
		return false
	}
	s := scope{d: d, f: f, r: r}
	for i := range d.mapping.filters {
		filter := &d.mapping.filters[i]
		root := filter.path.Root()
		if (root == jsonpath.Key || root == jsonpath.Header || root == jsonpath.Topic) && s.excludes(filter, s.find(filter.path)) {
			return true
		}
	}
	return false
}

func (s *scope) excludes(filter *mappingFilter, v jsonvalue.Value) bool {
	if !v.Absent() {
		s.d.usage.noteFilter(filter)
	}
	return filter.matches(v) == filter.except
}

// applyFilters applies the filters to the event and its envelopes. A record is undecided if it
// lacks the field of a plain "only" path. It then counts if it is a complete event, which existing
// profiles rely on; $value.FIELD makes the field mandatory.
func (s *scope) applyFilters() (excluded, undecided bool) {
	for i := 0; s.f.mapping != nil && i < len(s.f.mapping.filters); i++ {
		filter := &s.f.mapping.filters[i]
		plainOnly := !filter.except && !isRooted(filter.path)
		if s.d.splitting && isRooted(filter.path) {
			continue
		}
		v := s.find(filter.path)
		if v.Absent() && filter.statuses != nil && !isRooted(filter.path) && !s.f.deleted {
			v = s.f.status // from another of its paths, or a native name in another spelling
		}
		switch {
		case v.Absent() && filter.statuses != nil && s.f.isDelete(), v.Text == "" && s.f.change != nil && s.f.change.keyOnly: // only the key columns were sent
		case plainOnly && (v.Absent() || v.Kind == gjson.JSON): // such as source, of the envelope
			undecided = undecided || !filter.null
		case s.excludes(filter, v):
			return true, false
		}
	}
	return false, undecided
}

// Filters reports whether the profile of d ignores some records by only or except.
func (d *Decoder) Filters() bool { return d.mapping != nil && len(d.mapping.filters) > 0 }
