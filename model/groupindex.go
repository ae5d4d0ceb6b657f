package model

import (
	"iter"
	"slices"
	"strings"
)

// MaxDimensionValues is the number of values above which a dimension probably holds an ID. Counts stay
// exact and complete beyond it.
const MaxDimensionValues = 100_000

// GroupIndex holds the counts of all dimension scopes of one snapshot. Unlike a map, it shares
// the unchanged ones with other snapshots. It is immutable.
type GroupIndex interface {
	// Get returns the counts of a scope, or false if it has none.
	Get(scope string) (ScopeCounts, bool)
	// WithPrefix returns the non-empty scopes that begin with prefix, in order. With liveOnly, their
	// closed counts are 0, which is faster.
	WithPrefix(prefix string, liveOnly bool) iter.Seq[ScopeCounts]
	// Values returns the number of values of a dimension.
	Values(dimension string) int
}

// Group returns the counts of a dimension scope, or false if it has none.
func (c *Counts) Group(scope string) (ScopeCounts, bool) { return c.groups().Get(scope) }

// GroupsOf returns the non-empty scopes of a dimension, ordered by scope.
func (c *Counts) GroupsOf(dimension string) iter.Seq[ScopeCounts] {
	return c.groups().WithPrefix(dimension+"=", false)
}

// LiveGroupsOf returns the scopes of GroupsOf with all closed counts set to 0, which is faster.
func (c *Counts) LiveGroupsOf(dimension string) iter.Seq[ScopeCounts] {
	return c.groups().WithPrefix(dimension+"=", true)
}

// Values returns the number of values of a dimension. It may include values whose only deliveries
// closed before the window and are not evicted yet.
func (c *Counts) Values(dimension string) int { return c.groups().Values(dimension) }

func (c *Counts) groups() GroupIndex {
	if c.Groups == nil && c.Index != nil {
		return c.Index
	}
	return groupMap(c.Groups)
}

// groupMap is the GroupIndex of [Counts.Groups].
type groupMap map[string]ScopeCounts

func (m groupMap) Get(scope string) (ScopeCounts, bool) {
	counts, ok := m[scope]
	return counts, ok
}

func (m groupMap) WithPrefix(prefix string, liveOnly bool) iter.Seq[ScopeCounts] {
	return func(yield func(ScopeCounts) bool) {
		scopes := m.scopes(prefix)
		slices.Sort(scopes)
		for _, scope := range scopes {
			counts := m[scope].Counts
			if liveOnly {
				counts = slices.Clone(counts)
				for i := range counts {
					counts[i].Closed = 0
				}
			}
			if !yield(ScopeCounts{Scope: scope, Counts: counts}) {
				return
			}
		}
	}
}

func (m groupMap) Values(dimension string) int { return len(m.scopes(dimension + "=")) }

func (m groupMap) scopes(prefix string) (scopes []string) {
	for scope := range m {
		if strings.HasPrefix(scope, prefix) {
			scopes = append(scopes, scope)
		}
	}
	return scopes
}
