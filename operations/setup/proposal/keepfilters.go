package proposal

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"deliverystat/model"
)

// givenFilters returns the entries of only and except in the given profile that no changed path has outdated. Each has
// the comment that stood above it, so an open question is repeated.
func (s *Sample) givenFilters(r *roles) (all []filter) {
	for _, key := range []string{"only", "except"} {
		for path, values := range s.given.members(key) {
			f := s.givenFilter(r, path, values)
			f.except = key == "except"
			f.why, f.unsure = strings.CutPrefix(cmp.Or(s.given.commentAbove(path), "From the given profile."), "? ")
			if !r.found() || f.field == nil {
				all = append(all, f)
				continue
			}
			if because := s.whyOutdated(r, &f); because != "" {
				s.noteDropped(key+": {"+f.given+"}", because)
				continue
			}
			if s.statusChanged && f.field == r.status.field {
				f.why, f.unsure = f.path+" is now the status. Does the filter on that field ignore steps of a delivery? If so, remove the filter.", true
			}
			s.doubtIgnoredKinds(r, &f)
			f.promise, f.courier = s.lostPromise(r, &f), s.lostCourier(r, &f)
			if len(f.listed) > 0 {
				all = append(all, f)
			}
		}
	}
	return all
}

// givenFilter returns an entry of the given profile. Its field is nil if the sample lacks the path.
func (s *Sample) givenFilter(r *roles, path, values *yaml.Node) filter {
	f := filter{field: cmp.Or(s.fieldAt(path.Value), s.byPath[path.Value], s.byPath["$value."+path.Value])}
	f.given = flow(path) + ": " + flow(values)
	for _, item := range append([]*yaml.Node{values}, values.Content...) {
		if item.Tag == "!!null" {
			f.listed = append(f.listed, "")
		} else if item.Kind == yaml.ScalarNode {
			f.listed = append(f.listed, item.Value)
		}
	}
	if r.found() && f.field == r.status.field {
		f.listed = append(f.listed, otherSpellings(f.listed, f.order, s.given.statuses)...)
	}
	return f
}

// otherSpellings returns the sent statuses that a filter matches although they are not listed.
func otherSpellings(listed, sent []string, l *model.Lifecycle) []string {
	return slices.DeleteFunc(slices.Clone(sent), func(text string) bool {
		return slices.Contains(listed, text) || !slices.ContainsFunc(listed, func(name string) bool {
			return name != "" && (spellingOf(name) == spellingOf(text) || spellingOf(name) == spellingOf(resolve(l, text)))
		})
	})
}

// whyOutdated returns why a filter of the given profile no longer fits the paths, or "". Only its comment tells a
// filter that an earlier proposal has written from a filter of the user.
func (s *Sample) whyOutdated(r *roles, f *filter) string {
	switch {
	case f.field == s.formerStatus:
		return "that field is no longer the status"
	case s.statusChanged && f.field == r.status.field && strings.Contains(strings.ToLower(f.why), kindWords):
		return "that field is now the status"
	case f.why == withoutIDQuestion && (f.field != r.delivery.field || len(f.also) > 0):
		return "the delivery ID has another path"
	}
	return ""
}

// doubtIgnoredKinds asks about a filter that an earlier proposal has written without a question, if the filter now
// ignores events that are not named like noise. A later sample may have new kinds.
func (s *Sample) doubtIgnoredKinds(r *roles, f *filter) {
	if !strings.HasSuffix(f.why, idleKindsEvidence) {
		return
	}
	counts := r.countKinds(s, f.field)
	hidden := slices.DeleteFunc(slices.Clone(f.order), func(kind string) bool {
		isIdle := isNoise(kind) || isUpdate(kind) && counts[kind].changed == 0
		return slices.Contains(f.listed, kind) != f.except || counts[kind].stated == 0 || isIdle
	})
	if len(hidden) > 0 {
		f.unsure = true
		f.why = fmt.Sprintf("The kinds %.60q have an ID and a status. Is it right to ignore them? If not, change this filter.", hidden)
	}
}

// dropByGiven drops the rows that filters of the given profile ignore, and returns the roles in the remaining rows.
func (s *Sample) dropByGiven(r *roles, filters []filter) *roles {
	dropped := func(one *row) bool {
		return slices.ContainsFunc(filters, func(f filter) bool {
			if r.found() && f.field != nil && one.text(f.field) == "" && slices.Contains(r.status.also, f.path) {
				f.field = r.status.field // into which the value was merged
			}
			return f.field != nil && f.ignores(one)
		})
	}
	if n := s.rowsWhere(dropped); n == 0 || n == len(s.rows) { // Sample.replay reports that no record is counted
		return r
	}
	s.drop(dropped)
	return s.findRoles()
}

// givenRemovals returns the entries of removed in the given profile as filters, because such records have no step.
func (s *Sample) givenRemovals(r *roles) (all []filter) {
	for path, values := range s.given.members("removed") {
		f := s.givenFilter(r, path, values)
		f.except = true
		all = append(all, f)
	}
	return all
}
