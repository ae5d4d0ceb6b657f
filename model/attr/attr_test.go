package attr_test

import (
	"encoding/hex"
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/model/attr"
)

func TestTheStoredFormIsFrozen(t *testing.T) {
	stamp := attr.Stamp{At: 1, Sequence: 2, Rank: 3}
	values := []attr.Value{{Name: "a", Text: "xy", Stamp: stamp}, {Name: "b", Text: "z", Stamp: stamp}}
	stored := attr.Of(values...)
	require.Equal(t, "810200617879"+"0100000000000000"+"0200000000000000"+"03"+"010100627a", hex.EncodeToString([]byte(stored)))
	require.Equal(t, values, slices.Collect(stored.All()))
}

func TestANinthNameDisplacesTheOldest(t *testing.T) {
	var row attr.Values
	for i, at := range []int64{5, 6, 1, 7, 8, 9, 10, 11, 12} {
		row = row.With(attr.Of(attr.Value{Name: fmt.Sprint("n", i), Text: "x"}), attr.Stamp{At: at})
	}
	require.Len(t, row.Map(), 8)
	require.Empty(t, row.Get("n2"))
}

func TestAClearOfAnEarlierDeliveryIsLeftOut(t *testing.T) {
	reason := attr.Value{Name: "reason", Text: "rain", Stamp: attr.Stamp{At: 5}}
	row := attr.Of(attr.Value{Name: "courier", Stamp: attr.Stamp{At: 1}}, reason)

	require.Equal(t, attr.Of(reason), row.Since(5))
}

// Whatever is read from damaged bytes can be stored again.
func FuzzValues(f *testing.F) {
	stored := string(attr.Of(attr.Value{Name: "courier", Text: "Kim", Stamp: attr.Stamp{At: 1}}))
	f.Add(stored)
	f.Add(stored[:len(stored)-1])
	f.Fuzz(func(t *testing.T, bytes string) {
		values := slices.Collect(attr.Values(bytes).All())
		require.Equal(t, values, slices.Collect(attr.Of(values...).All()))
	})
}
