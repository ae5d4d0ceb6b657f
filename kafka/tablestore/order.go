package tablestore

import (
	"encoding/binary"
	"iter"
	"math/bits"
	"slices"
	"strings"
)

// sortByKey sorts rows by their keys.
//
// The keys of a large batch are spread over memory, so comparing them mostly waits for cache misses.
// Instead, each key is read once for an integer that holds its first distinctive bytes and its
// index. Rows whose integers do not decide are sorted again, by the bytes that follow.
func sortByKey(rows []Change) {
	const few = 32
	if len(rows) <= few {
		slices.SortFunc(rows, compareKeys)
		return
	}
	common := rows[0].Key
	for _, row := range rows {
		for !strings.HasPrefix(row.Key, common) {
			common = common[:len(common)-1]
		}
	}
	index := uint64(1)<<bits.Len(uint(len(rows))) - 1 // mask
	order := make([]uint64, len(rows))
	for i, row := range rows {
		var head [8]byte
		copy(head[:], row.Key[len(common):])
		order[i] = binary.BigEndian.Uint64(head[:])&^index | uint64(i)
	}
	slices.Sort(order)
	if order[0]|index == order[len(order)-1]|index { // trailing zero bytes cannot be distinguished from padding
		slices.SortFunc(rows, compareKeys)
		return
	}
	unsorted := slices.Clone(rows)
	for i, o := range order {
		rows[i] = unsorted[o&index]
	}
	for from, to := 0, 1; to <= len(rows); to++ {
		if to == len(rows) || order[to]|index != order[from]|index {
			sortByKey(rows[from:to])
			from = to
		}
	}
}

func compareKeys(a, b Change) int { return strings.Compare(a.Key, b.Key) }

// overlay merges newer rows into rows that are sorted by key, and omits tombstones.
// Looking up each key in newer would cost a cache miss per row.
func overlay(newer map[string][]byte, rows iter.Seq2[string, []byte]) iter.Seq2[string, []byte] {
	return func(yield func(string, []byte) bool) {
		rest := changes(newer)
		sortByKey(rest)
		for key, value := range rows {
			replaced := false
			for ; len(rest) > 0 && rest[0].Key <= key; rest = rest[1:] {
				if rest[0].Value != nil && !yield(rest[0].Key, rest[0].Value) {
					return
				}
				replaced = rest[0].Key == key
			}
			if !replaced && !yield(key, value) {
				return
			}
		}
		for _, row := range rest {
			if row.Value != nil && !yield(row.Key, row.Value) {
				return
			}
		}
	}
}
