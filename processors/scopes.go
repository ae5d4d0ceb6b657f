package processors

import (
	"encoding/binary"
	"slices"
	"strings"

	"deliverystat/internal/intern"
	"deliverystat/model"
	"deliverystat/model/packed"
)

// scopeSet identifies the scopes for one combination of dimension values, or is 0 for a removed delivery. It
// has the scope of the finest dimension, and an ID in tally.sets, whose key is the IDs of the other scopes. So
// there are few sets, even with many stores.
type scopeSet uint64

func (s scopeSet) finest() intern.ID { return intern.ID(s >> 32) }
func (s scopeSet) others() intern.ID { return intern.ID(s) }

// finestFirst sorts dimensions by their usual number of values, which is the order of their constants.
func finestFirst(dimensions []model.Dimension) []model.Dimension {
	return slices.Sorted(slices.Values(dimensions))
}

// setUse says when an entry of tally.sets can be removed.
type setUse struct {
	rows    int32
	emptied bool // since the last flush
}

// setOf returns the scopes of a delivery, which are valid until the next flush, and while a row is
// counted in them. near is the set that it had before. That is checked first, because dimensions rarely change.
func (t *tally) setOf(of *delivery, near scopeSet) scopeSet {
	if of.Removed {
		return 0
	}
	if near != 0 && t.matches(near, of.row) {
		return near
	}
	key, set := make([]byte, 0, 32), scopeSet(0)
	for i, d := range t.dimensions {
		t.name = append(append(append(t.name[:0], d.String()...), '='), of.row.Dimensions[d].Value...)
		if id := t.scopes.AddBytes(t.name); i == 0 {
			set = scopeSet(id) << 32
		} else {
			key = binary.AppendUvarint(key, uint64(id))
		}
	}
	return set | scopeSet(t.sets.AddBytes(key))
}

func (t *tally) matches(set scopeSet, row *model.Row) bool {
	for i, id := range t.scopesOf(make([]intern.ID, 0, model.NumDimensions), set) {
		if _, value, _ := strings.Cut(t.scopes.Key(id), "="); value != row.Dimensions[t.dimensions[i]].Value {
			return false
		}
	}
	return true
}

// scopesOf appends the scope that a set has in each of t.dimensions.
func (t *tally) scopesOf(ids []intern.ID, set scopeSet) []intern.ID {
	if len(t.dimensions) > 0 {
		ids = append(ids, set.finest())
	}
	for key := t.sets.Key(set.others()); key != ""; {
		var id uint64
		id, key = packed.CutNumber(key)
		ids = append(ids, intern.ID(id))
	}
	return ids
}

// use counts n more rows in a set. An empty set stays until the next flush, because a retraction is
// usually followed by an addition.
func (t *tally) use(set intern.ID, n int32) {
	u := t.sets.Value(set)
	if u.rows += n; u.rows == 0 && !u.emptied {
		u.emptied, t.emptied = true, append(t.emptied, set)
	}
}

func (t *tally) removeEmptySets() {
	for _, set := range t.emptied {
		u := t.sets.Value(set)
		if u.emptied = false; u.rows == 0 {
			t.sets.Remove(set)
		}
	}
	t.emptied = nil
}
