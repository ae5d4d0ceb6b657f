package audit

import (
	"cmp"
	"maps"
	"slices"

	"deliverystat/counting/closings"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
)

// Count is a number of deliveries in one status.
type Count struct{ Live, Closed int64 }

// Counts are counts by scope and status name. A missing scope or status counts 0.
type Counts map[string]map[string]Count

// Add adds n to the count of a scope and status.
func (c Counts) Add(scope, status string, n Count) {
	if c[scope] == nil {
		c[scope] = map[string]Count{}
	}
	old := c[scope][status]
	c[scope][status] = Count{old.Live + n.Live, old.Closed + n.Closed}
}

// AddAll adds every count of other.
func (c Counts) AddAll(other Counts) {
	for scope, statuses := range other {
		for status, n := range statuses {
			c.Add(scope, status, n)
		}
	}
}

// AddRow adds the counts of one scope from a tally or from a row of the table
// count-per-status.
func (c Counts) AddRow(scope string, counts []model.StatusCount) {
	for _, n := range counts {
		c.Add(scope, n.Status, Count{n.Live, n.Closed})
	}
}

func countsOf(scopes []model.ScopeCounts) Counts {
	c := Counts{}
	for _, scope := range scopes {
		c.AddRow(scope.Scope, scope.Counts)
	}
	return c
}

// Deliveries returns the number of all deliveries, live and closed.
func (c Counts) Deliveries() Count {
	var all Count
	for _, n := range c[""] {
		all.Live += n.Live
		all.Closed += n.Closed
	}
	return all
}

// Difference is a count that differs from the recount.
type Difference struct {
	Scope, Status string
	Got, Want     Count // Want is the recount
}

// Compare returns the differences between got and the recount want, ordered by scope and
// status. The time buckets of closed deliveries are compared only if both have them for the same
// number of partitions: a stored tally may have none.
func Compare(got, want Counts) []Difference {
	var differences []Difference
	buckets := maps.Equal(got[closings.Marker], want[closings.Marker])
	for _, scope := range keys(got, want) {
		if closings.Reserved(scope) && !buckets {
			continue
		}
		for _, status := range keys(got[scope], want[scope]) {
			if g, w := got[scope][status], want[scope][status]; g != w {
				differences = append(differences, Difference{scope, status, g, w})
			}
		}
	}
	return differences
}

// ComparePublished is [Compare] for the counts that the processors have published for some partitions of the table. Up to
// release 0.12.0, they have kept some closed rows beyond their due time. No response counts those, so they are no difference.
func ComparePublished(published, recount Counts, tables ...*table.Snapshot) []Difference {
	differences := Compare(published, recount)
	if slices.ContainsFunc(tables, func(t *table.Snapshot) bool { return t.Checkpoint.Endings.CompleteFrom == 0 }) {
		differences = slices.DeleteFunc(differences, func(d Difference) bool {
			return !closings.Reserved(d.Scope) && d.Got.Live == d.Want.Live && d.Got.Closed > d.Want.Closed
		})
	}
	return differences
}

// keys returns the keys of both maps, sorted.
func keys[K cmp.Ordered, V any](a, b map[K]V) []K {
	all := slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b))
	slices.Sort(all)
	return slices.Compact(all)
}
