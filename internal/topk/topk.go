// Package topk selects the first few of many items without holding or sorting them all.
package topk

import "slices"

// Selection keeps the first K of the items that are added, in the order of Compare.
type Selection[T any] struct {
	K       int // at least 1
	Compare func(a, b T) int

	items   []T
	trimmed bool // the first K items are sorted
}

// Add offers an item.
func (s *Selection[T]) Add(item T) {
	if s.trimmed && s.Compare(item, s.items[s.K-1]) >= 0 {
		return
	}
	if s.items = append(s.items, item); len(s.items) >= 2*s.K {
		s.Sorted()
	}
}

// Sorted returns the selected items in order. They are valid until the next call of Add.
func (s *Selection[T]) Sorted() []T {
	slices.SortFunc(s.items, s.Compare)
	if s.trimmed = len(s.items) >= s.K; s.trimmed {
		s.items = s.items[:s.K]
	}
	return s.items
}
