package closings

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/tidwall/btree"

	"deliverystat/codecs"
)

// Index holds the buckets of all partitions by scope. The zero value is empty. It is not safe
// for concurrent use, but its snapshots are immutable.
type Index struct {
	scopes     btree.Map[string, scopeRows] // a snapshot shares the unchanged nodes
	generation int                          // rows of earlier generations are shared with a snapshot, and copied on write
}

type scopeRows struct {
	generation int
	rows       []row // by id
}

type row struct {
	id      int64 // partition<<32 | row number
	entries []entry
}

// Set replaces a partition's contribution to the reserved scope name. It returns the scope that the
// closings belong to, or false if name is not a row of buckets.
func (x *Index) Set(partition int32, name string, counts []codecs.StatusCount) (scope string, ok bool) {
	name, reserved := strings.CutPrefix(name, Marker)
	digits, scope, found := strings.Cut(name, "/")
	number, err := strconv.ParseUint(digits, 10, 32)
	if !reserved || !found || err != nil {
		return "", false
	}
	next := row{int64(partition)<<32 | int64(number), make([]entry, len(counts))}
	for i, c := range counts {
		next.entries[i] = entry{c.Live, c.Closed}
	}

	of, _ := x.scopes.Get(scope)
	if of.generation != x.generation {
		of = scopeRows{x.generation, slices.Clone(of.rows)}
	}
	i, found := slices.BinarySearchFunc(of.rows, next.id, func(r row, id int64) int { return cmp.Compare(r.id, id) })
	switch {
	case found && len(counts) == 0:
		of.rows = slices.Delete(of.rows, i, i+1)
	case found:
		of.rows[i] = next
	case len(counts) > 0:
		of.rows = slices.Insert(of.rows, i, next)
	}
	if len(of.rows) == 0 {
		x.scopes.Delete(scope)
	} else {
		x.scopes.Set(scope, of)
	}
	return scope, true
}

// Snapshot returns the index as it is now, for reading only.
func (x *Index) Snapshot() *Index {
	x.generation++
	return &Index{scopes: *x.scopes.Copy()}
}

// Narrow returns the counts of a scope with only the closings from since on, which must be the
// start of a bucket within the window.
func (x *Index) Narrow(l *Layout, sc codecs.ScopeCounts, since int64) codecs.ScopeCounts {
	if !slices.ContainsFunc(sc.Counts, func(c codecs.StatusCount) bool { return c.Closed != 0 }) {
		return sc
	}
	closed, first := make([]int64, len(l.statuses)), l.Bucket(since)
	of, _ := x.scopes.Get(sc.Scope)
	for _, r := range of.rows {
		for _, e := range r.entries {
			if e.bucket() >= first && e.status() < len(closed) {
				closed[e.status()] += e.n
			}
		}
	}
	counts := slices.Clone(sc.Counts)
	for i := range counts {
		if status := slices.Index(l.statuses, counts[i].Status); status >= 0 {
			counts[i].Closed = closed[status]
		}
	}
	sc.Counts = slices.DeleteFunc(counts, func(c codecs.StatusCount) bool { return c.Live == 0 && c.Closed == 0 })
	return sc
}
