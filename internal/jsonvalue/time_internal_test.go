package jsonvalue

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/internal/testtier"
)

// One writer writes many times, of one day and of others.
func TestPropertyTimesAreWrittenAsPackageTimeWritesThem(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		var w TimeWriter
		for _, start := range rapid.SliceOfN(rapid.Int64(), 1, 4).Draw(t, "starts") {
			for _, unit := range []time.Duration{1, time.Millisecond, time.Second, time.Hour, 24 * time.Hour} {
				at := start - start%int64(unit)
				require.Equal(t, time.Unix(0, at).UTC().Format(time.RFC3339Nano), string(w.Append(nil, at)))
			}
		}
	})
}
