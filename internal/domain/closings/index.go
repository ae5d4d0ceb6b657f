package closings

import (
	"cmp"
	"hash/fnv"
	"maps"
	"slices"
	"strconv"
	"strings"

	"deliverystat/codecs"
)

// shards is the number of parts of an index. A snapshot shares the unchanged ones.
const shards = 256

// Index holds the buckets of all partitions by scope. The zero value is empty. It is not safe
// for concurrent use, but its snapshots are immutable.
type Index struct {
	shards     [shards]shard
	generation int // data of earlier generations is shared with a snapshot, and copied on write
}

type shard struct {
	generation int
	scopes     map[string]scopeRows
}

type scopeRows struct {
	generation int
	rows       []row // by id
}

type row struct {
	id      int64 // partition<<32 | row number
	entries []entry
}

func (x *Index) shard(scope string) *shard {
	h := fnv.New32a()
	_, _ = h.Write([]byte(scope)) // never fails
	return &x.shards[h.Sum32()%shards]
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

	s := x.shard(scope)
	if s.scopes == nil {
		*s = shard{x.generation, map[string]scopeRows{}}
	} else if s.generation != x.generation {
		*s = shard{x.generation, maps.Clone(s.scopes)}
	}
	of := s.scopes[scope]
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
		delete(s.scopes, scope)
	} else {
		s.scopes[scope] = of
	}
	return scope, true
}

// Snapshot returns the index as it is now, for reading only.
func (x *Index) Snapshot() *Index {
	snapshot := *x
	x.generation++
	return &snapshot
}

// Narrow returns the counts of a scope with only the closings from since on, which must be the
// start of a bucket within the window.
func (x *Index) Narrow(l *Layout, sc codecs.ScopeCounts, since int64) codecs.ScopeCounts {
	closed, first := make([]int64, len(l.statuses)), l.Bucket(since)
	for _, r := range x.shard(sc.Scope).scopes[sc.Scope].rows {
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
