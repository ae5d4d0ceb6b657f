package named_test

import (
	"encoding/hex"
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/model/named"
)

func TestTheStoredFormIsFrozen(t *testing.T) {
	stamp := named.Stamp{At: 1, Sequence: 2, Rank: 3}
	values := []named.Value{{Name: "a", Text: "xy", Stamp: stamp}, {Name: "b", Text: "z", Stamp: stamp}}
	stored := named.Of(values...)
	require.Equal(t, "810200617879"+"0100000000000000"+"0200000000000000"+"03"+"010100627a", hex.EncodeToString([]byte(stored)))
	require.Equal(t, values, slices.Collect(stored.All()))
}

func TestANinthNameDisplacesTheOldest(t *testing.T) {
	var row named.Values
	for i, at := range []int64{5, 6, 1, 7, 8, 9, 10, 11, 12} {
		row = row.With(named.Of(named.Value{Name: fmt.Sprint("n", i), Text: "x"}), named.Stamp{At: at})
	}
	require.Len(t, row.Map(), 8)
	require.Empty(t, row.Get("n2"))
}

func TestAClearOfAnEarlierDeliveryIsLeftOut(t *testing.T) {
	reason := named.Value{Name: "reason", Text: "rain", Stamp: named.Stamp{At: 5}}
	row := named.Of(named.Value{Name: "courier", Stamp: named.Stamp{At: 1}}, reason)

	require.Equal(t, named.Of(reason), row.Since(5))
}

// Whatever is read from damaged bytes can be stored again.
func FuzzValues(f *testing.F) {
	stored := string(named.Of(named.Value{Name: "courier", Text: "Kim", Stamp: named.Stamp{At: 1}}))
	f.Add(stored)
	f.Add(stored[:len(stored)-1])
	f.Fuzz(func(t *testing.T, bytes string) {
		values := slices.Collect(named.Values(bytes).All())
		require.Equal(t, values, slices.Collect(named.Of(values...).All()))
	})
}
