package processors

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strings"

	"deliverystat/codecs"
	"deliverystat/internal/base/intern"
	"deliverystat/internal/domain/packed"
)

// AllScope is the scope of all deliveries.
const AllScope = ""

// DimensionScope returns the scope of the deliveries with a value in a dimension. The value ""
// stands for deliveries without one.
func DimensionScope(dimension codecs.Attribute, value string) string {
	return dimension.String() + "=" + value
}

// Scopes returns the scopes in which a row is counted: AllScope, and one per dimension.
func (s *Settings) Scopes(row *codecs.Row) []string {
	scopes := make([]string, 0, 1+len(s.Dimensions))
	scopes = append(scopes, AllScope)
	for _, d := range s.Dimensions {
		scopes = append(scopes, DimensionScope(d, row.Attributes[d].Value))
	}
	return scopes
}

// scopeSet identifies the scopes for one combination of dimension values, or is 0 for a removed delivery.
// Its key in tally.sets is the IDs of these scopes.
type scopeSet = intern.ID

// setUse says when a scopeSet can be removed.
type setUse struct {
	rows    int32
	emptied bool // since the last flush
}

// setOf returns the scopes of a delivery, which are valid until the next flush, and while a row is
// counted in them. near is the set that it had before. That is checked first, because attributes rarely change.
func (t *tally) setOf(of *delivery, near scopeSet) scopeSet {
	if of.Removed {
		return 0
	}
	if near != 0 && t.matches(near, of.row) {
		return near
	}
	key := make([]byte, 0, 32)
	for _, d := range t.settings.Dimensions {
		t.name = append(append(append(t.name[:0], d.String()...), '='), of.row.Attributes[d].Value...)
		key = binary.AppendUvarint(key, uint64(t.scopes.AddBytes(t.name)))
	}
	return t.sets.AddBytes(key)
}

func (t *tally) matches(set scopeSet, row *codecs.Row) bool {
	key := t.sets.Key(set)
	for _, d := range t.settings.Dimensions {
		var id uint64
		id, key = packed.CutNumber(key)
		if _, value, _ := strings.Cut(t.scopes.Key(intern.ID(id)), "="); value != row.Attributes[d].Value {
			return false
		}
	}
	return true
}

// scopesOf appends the scopes of a set, AllScope included.
func (t *tally) scopesOf(ids []intern.ID, set scopeSet) []intern.ID {
	ids = append(ids, t.all)
	for key := t.sets.Key(set); key != ""; {
		var id uint64
		id, key = packed.CutNumber(key)
		ids = append(ids, intern.ID(id))
	}
	return ids
}

// use counts n more rows in a set. An empty set stays until the next flush, because a retraction is
// usually followed by an addition.
func (t *tally) use(set scopeSet, n int32) {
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

// sparseCounts has the counts of a scope that are not 0, by the rank of the status. A store has few
// deliveries in one partition, so most statuses have none.
type sparseCounts []sparseCount

type sparseCount struct {
	live, closed int32
	status       codecs.Status
}

func (s *sparseCounts) add(status codecs.Status, closed bool, n int32) {
	i, found := slices.BinarySearchFunc(*s, status, func(c sparseCount, status codecs.Status) int { return cmp.Compare(c.status, status) })
	if !found {
		*s = slices.Insert(*s, i, sparseCount{status: status})
	}
	c := &(*s)[i]
	if closed {
		c.closed += n
	} else {
		c.live += n
	}
	if c.live == 0 && c.closed == 0 {
		*s = slices.Delete(*s, i, i+1)
	}
}
