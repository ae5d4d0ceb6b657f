package topk_test

import (
	"cmp"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/internal/testtier"
	"deliverystat/internal/topk"
)

func TestASelectionEqualsTheStartOfTheSortedItems(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		items := rapid.SliceOfN(rapid.IntRange(0, 50), 1, 200).Draw(t, "items")
		s := topk.Selection[int]{K: rapid.IntRange(1, 10).Draw(t, "k"), Compare: cmp.Compare[int]}
		for _, item := range items {
			s.Add(item)
		}
		slices.Sort(items)
		require.Equal(t, items[:min(s.K, len(items))], s.Sorted())
	})
}
