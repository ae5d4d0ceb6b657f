package packed_test

import (
	"math"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/internal/domain/packed"
)

func FuzzRoundTrip(f *testing.F) {
	f.Add("PICKED_UP", int64(1), int64(0))
	f.Add("", int64(-1), int64(128))
	f.Add(strings.Repeat("배달", 100), int64(math.MinInt64), int64(math.MaxInt64))
	f.Fuzz(func(t *testing.T, status string, live, closed int64) {
		counts := []codecs.StatusCount{{Status: status, Live: live, Closed: closed}, {Status: "DELIVERED", Closed: live}}
		require.Equal(t, counts, packed.Pack(counts).Unpack())
		require.Nil(t, packed.Pack(counts[:0]).Unpack())
	})
}
