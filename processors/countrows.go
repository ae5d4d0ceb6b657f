package processors

import (
	"encoding/binary"
	"iter"

	"deliverystat/internal/intern"
	"deliverystat/model"
	"deliverystat/model/packed"
)

// totalRow takes the place of the partition in the row of a total.
const totalRow int32 = -1

// countRows holds the rows of count-per-status. All rows of a scope share one string, because most are
// smaller than the entry of a map.
type countRows struct {
	scopes *intern.Table[scopeRows]
	names  packed.Names
	counts []int64 // of rows, by partition + 1
}

func newCountRows(partitions int32) countRows {
	return countRows{scopes: intern.New[scopeRows](), counts: make([]int64, partitions+1)}
}

// scopeRows has the partition + 1 and the packed counts of each row.
type scopeRows string

func (s scopeRows) all() iter.Seq2[int32, packed.Counts] {
	return func(yield func(int32, packed.Counts) bool) {
		for rest := string(s); rest != ""; {
			var partition uint64
			var counts string
			partition, rest = packed.CutNumber(rest)
			if counts, rest = packed.CutText(rest); !yield(int32(partition)-1, packed.Counts(counts)) {
				return
			}
		}
	}
}

func (s scopeRows) get(partition int32) (counts packed.Counts, exists bool) {
	for p, counts := range s.all() {
		if p == partition {
			return counts, true
		}
	}
	return "", false
}

func appendScopeRow(b []byte, partition int32, counts packed.Counts) []byte {
	return packed.AppendText(binary.AppendUvarint(b, uint64(partition+1)), string(counts))
}

// get returns a row, or false if it does not exist.
func (r *countRows) get(partition int32, scope string) ([]model.StatusCount, bool) {
	counts, exists := r.scopes.Value(r.scopes.Find(scope)).get(partition)
	return r.names.Unpack(counts), exists
}

// set writes a row, or deletes it unless it exists.
func (r *countRows) set(partition int32, scope string, counts []model.StatusCount, exists bool) {
	id, next := r.scopes.Add(scope), make([]byte, 0, 512)
	for p, other := range r.scopes.Value(id).all() {
		if p == partition {
			r.counts[partition+1]--
		} else {
			next = appendScopeRow(next, p, other)
		}
	}
	if exists {
		next = appendScopeRow(next, partition, r.names.Pack(counts))
		r.counts[partition+1]++
	}
	if *r.scopes.Value(id) = scopeRows(next); len(next) == 0 {
		r.scopes.Remove(id)
	}
}

// total returns the number of rows.
func (r *countRows) total() (n int64) {
	for _, count := range r.counts {
		n += count
	}
	return n
}

// changes compares all scopes of a partition with its rows. It returns those that differ, as they are in
// scopes and in the rows. A scope that only one side has is empty in the other.
func (r *countRows) changes(partition int32, scopes []model.ScopeCounts) (next, stored []model.ScopeCounts) {
	seen, unseen := make([]bool, r.scopes.End()), r.counts[partition+1]
	for _, sc := range scopes {
		id := r.scopes.Find(sc.Scope)
		counts, exists := r.scopes.Value(id).get(partition)
		if exists && !seen[id] {
			seen[id], unseen = true, unseen-1
		}
		if counts != r.names.Pack(normalCounts(sc.Counts)) {
			next, stored = append(next, sc), append(stored, model.ScopeCounts{Scope: sc.Scope, Counts: r.names.Unpack(counts)})
		}
	}
	for id := range r.scopes.All() {
		if unseen == 0 {
			break
		}
		if counts, exists := r.scopes.Value(id).get(partition); exists && !seen[id] {
			scope := r.scopes.Key(id)
			next, stored = append(next, model.ScopeCounts{Scope: scope}), append(stored, model.ScopeCounts{Scope: scope, Counts: r.names.Unpack(counts)})
			unseen--
		}
	}
	return next, stored
}
