package closings

import (
	"cmp"
	"encoding/binary"
	"iter"
	"slices"
	"strconv"
	"strings"

	"github.com/tidwall/btree"

	"deliverystat/model"
	"deliverystat/model/packed"
)

// Index holds the buckets of all partitions by scope. The zero value is empty. It is not safe
// for concurrent use, but its snapshots are immutable.
type Index struct {
	scopes     btree.Map[string, scopeRows] // a snapshot shares the unchanged nodes
	generation int                          // rows of earlier generations are shared with a snapshot, and copied on write
}

type scopeRows struct {
	generation int
	partitions []partitionRows // by partition
}

// partitionRows is a partition's number, and then the number and the entries of each of its rows, as varints.
// With many stores nearly every closing has an entry of its own, so their size decides the memory of a reader.
type partitionRows string

func (p partitionRows) partition() int32 {
	partition, _ := packed.CutNumber(string(p))
	return int32(partition)
}

// rows returns the number and the packed entries of each row.
func (p partitionRows) rows() iter.Seq2[uint64, string] {
	return func(yield func(uint64, string) bool) {
		for _, rest := packed.CutNumber(string(p)); rest != ""; {
			var number uint64
			var entries string
			number, rest = packed.CutNumber(rest)
			if entries, rest = packed.CutText(rest); !yield(number, entries) {
				return
			}
		}
	}
}

// with returns p with one row replaced, or "" if no row is left.
func (p partitionRows) with(partition int32, number uint64, counts []model.StatusCount) partitionRows {
	b := binary.AppendUvarint(make([]byte, 0, 256), uint64(partition))
	empty := len(b)
	for other, entries := range p.rows() {
		if other != number {
			b = packed.AppendText(binary.AppendUvarint(b, other), entries)
		}
	}
	entries, key := make([]byte, 0, 64), int64(0)
	for _, c := range counts {
		entries, key = appendEntry(entries, entry{c.Live, c.Closed}, key), c.Live
	}
	if len(entries) > 0 {
		b = packed.AppendText(binary.AppendUvarint(b, number), string(entries))
	}
	if len(b) == empty {
		return ""
	}
	return partitionRows(b)
}

// count adds the closings from the bucket first on to closed, by status.
func (p partitionRows) count(closed []int64, first int64) {
	for _, rest := range p.rows() {
		for e := (entry{}); rest != ""; {
			if e, rest = cutEntry(rest, e.key); e.bucket() >= first && e.status() < len(closed) {
				closed[e.status()] += e.n
			}
		}
	}
}

// Set replaces a partition's contribution to the reserved scope name. It returns the scope that the
// closings belong to, or false if name is not a row of buckets.
func (x *Index) Set(partition int32, name string, counts []model.StatusCount) (scope string, ok bool) {
	name, reserved := strings.CutPrefix(name, Marker)
	digits, scope, found := strings.Cut(name, "/")
	number, err := strconv.ParseUint(digits, 10, 32)
	if !reserved || !found || err != nil {
		return "", false
	}
	of, _ := x.scopes.Get(scope)
	if of.generation != x.generation {
		of = scopeRows{x.generation, slices.Clone(of.partitions)}
	}
	i, found := slices.BinarySearchFunc(of.partitions, partition, func(p partitionRows, partition int32) int { return cmp.Compare(p.partition(), partition) })
	if !found {
		of.partitions = slices.Insert(of.partitions, i, "")
	}
	if of.partitions[i] = of.partitions[i].with(partition, number, counts); of.partitions[i] == "" {
		of.partitions = slices.Delete(of.partitions, i, i+1)
	}
	if len(of.partitions) == 0 {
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
func (x *Index) Narrow(l *Layout, sc model.ScopeCounts, since int64) model.ScopeCounts {
	if !slices.ContainsFunc(sc.Counts, func(c model.StatusCount) bool { return c.Closed != 0 }) {
		return sc
	}
	closed, first := make([]int64, len(l.statuses)), l.Bucket(since)
	of, _ := x.scopes.Get(sc.Scope)
	for _, p := range of.partitions {
		p.count(closed, first)
	}
	counts := slices.Clone(sc.Counts)
	for i := range counts {
		if status := slices.Index(l.statuses, counts[i].Status); status >= 0 {
			counts[i].Closed = closed[status]
		}
	}
	sc.Counts = slices.DeleteFunc(counts, func(c model.StatusCount) bool { return c.Live == 0 && c.Closed == 0 })
	return sc
}
