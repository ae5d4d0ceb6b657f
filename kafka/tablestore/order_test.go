package tablestore

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestKeysOfAnyShapeAreSorted(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	text := func(alphabet string, most int) string {
		b := make([]byte, random.IntN(most+1))
		for i := range b {
			b[i] = alphabet[random.IntN(len(alphabet))]
		}
		return string(b)
	}
	for name, key := range map[string]func(i int) string{
		"numbered by day":   func(i int) string { return fmt.Sprintf("D-2026113%d-%06d", i%2, i) },
		"random":            func(int) string { return text("0123456789abcdef\xff", 32) },
		"long and alike":    func(int) string { return text("aaaaaaaaaaaaaaaaaaab", 100) },
		"ending with zeros": func(int) string { return "a" + text("\x00", 60) + text("\x00\x01", 2) },
		"only zeros":        func(int) string { return text("\x00", 100) },
	} {
		for _, n := range []int{0, 1, 33, 64, 5000} {
			var rows []Change
			for _, i := range random.Perm(n) {
				rows = append(rows, Change{key(i), fmt.Append(nil, i)})
			}
			want := slices.Clone(rows)
			slices.SortFunc(want, compareKeys)

			sortByKey(rows)

			require.True(t, slices.IsSortedFunc(rows, compareKeys), "%s, %d rows", name, n)
			require.Equal(t, byValue(want), byValue(rows), "%s, %d rows", name, n)
		}
	}
}

func byValue(rows []Change) map[string]string {
	keys := map[string]string{}
	for _, row := range rows {
		keys[string(row.Value)] = row.Key
	}
	return keys
}

// A state store merges its unpublished rows into the stored ones, which requires key order.
func TestRowsAreScannedInKeyOrder(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	s, want := newTestStore(t), map[string]string{}
	require.NoError(t, s.start(always))
	for offset := range int64(300) {
		row := Change{Key: fmt.Sprint(random.IntN(60))}
		if delete(want, row.Key); random.IntN(3) > 0 {
			row.Value, want[row.Key] = fmt.Append(nil, offset), fmt.Sprint(offset)
		}
		if s.put(offset, row); random.IntN(40) == 0 {
			require.NoError(t, s.flush())
		}

		var keys []string
		_, rows, _ := s.Rows()
		for key := range rows {
			keys = append(keys, key)
		}
		require.Equal(t, slices.Sorted(maps.Keys(want)), keys)
		require.Equal(t, want, contents(t, s))
	}
}
