package index

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
)

func TestCodesFindTheGroupsOfMoreValuesThanThereAreCodes(t *testing.T) {
	t.Parallel()
	const stores = 500
	var codes valueCodes
	groups, random := make([]dimensions, 1000), rand.New(rand.NewPCG(1, 2))
	for range 2 * len(groups) { // so that numbers are reused, and some stay without a store
		g := random.IntN(len(groups))
		groups[g][model.StoreID] = fmt.Sprint("S-", random.IntN(stores))
		codes.add(uint32(g), &groups[g])
	}
	want := map[string][]uint32{"unknown": nil}
	for g, values := range groups {
		want[values[model.StoreID]] = append(want[values[model.StoreID]], uint32(g))
	}
	require.Greater(t, len(want), 256)
	for store := range want {
		var got []uint32
		where := []model.DimensionValue{{Dimension: model.StoreID, Value: store}}
		codes.find(where, len(groups), func(g uint32) dimensions { return groups[g] }, func(g uint32) { got = append(got, g) })
		require.Equal(t, want[store], got, store)
	}
}
