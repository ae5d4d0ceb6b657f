package intern

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/internal/testtier"
)

func TestATableBehavesLikeAMap(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		table, ids := New[string](), map[string]ID{}
		var returned, want []string
		for range rapid.IntRange(0, 300).Draw(t, "steps") {
			key := strings.Repeat(rapid.SampledFrom([]string{"a", "서울", "\x00"}).Draw(t, "text"), rapid.IntRange(0, 12).Draw(t, "times"))
			id, known := ids[key]
			require.Equal(t, id, table.Find(key))
			switch {
			case !known:
				buffer := []byte(key)
				id = table.AddBytes(buffer)
				clear(buffer)
				require.NotZero(t, id)
				require.Empty(t, *table.Value(id))
				ids[key], *table.Value(id) = id, "of "+key
				returned, want = append(returned, table.Key(id)), append(want, key)
			case rapid.Bool().Draw(t, "remove"):
				table.Remove(id)
				delete(ids, key)
				require.Empty(t, table.Key(id))
			default:
				require.Equal(t, id, table.Add(key))
			}
		}
		require.Equal(t, want, returned, "keys stay valid")
		require.Equal(t, len(ids), table.Len())
		require.Len(t, slices.Collect(table.All()), len(ids))
		for key, id := range ids {
			require.Equal(t, key, table.Key(id))
			require.Equal(t, "of "+key, *table.Value(id))
			require.Less(t, int(id), table.End())
		}
	})
}

func TestMemoryFollowsTheKeysInUse(t *testing.T) {
	const kept = 100
	table := New[int]()
	for i := range 100_000 {
		table.Add("store-" + strconv.Itoa(i))
		if i >= kept {
			table.Remove(table.Find("store-" + strconv.Itoa(i-kept)))
		}
	}
	require.Equal(t, kept+2, table.End())
	require.Less(t, cap(table.text), 4*kept*len("store-99999"))
}
