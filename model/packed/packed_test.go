package packed_test

import (
	"math"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
	"deliverystat/model/packed"
)

func FuzzRoundTrip(f *testing.F) {
	f.Add("PICKED_UP", int64(1), int64(0))
	f.Add("", int64(-1), int64(128))
	f.Add(strings.Repeat("배달", 100), int64(math.MinInt64), int64(math.MaxInt64))
	f.Fuzz(func(t *testing.T, status string, live, closed int64) {
		counts := []model.StatusCount{{Status: status, Live: live, Closed: closed}, {Status: "DELIVERED", Closed: live}}
		var names packed.Names
		first := names.Pack(counts[1:])
		snapshot := names
		require.Equal(t, counts, names.Unpack(names.Pack(counts)))
		require.Equal(t, counts[1:], snapshot.Unpack(first))
		require.Nil(t, names.Unpack(names.Pack(counts[:0])))
	})
}
