package backoff_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/internal/backoff"
)

func TestDelaysDoubleUpToTheMaximum(t *testing.T) {
	b := backoff.Exponential{Min: time.Second, Max: 5 * time.Second}
	for _, want := range []float64{1, 2, 4, 5, 5} {
		require.Equal(t, want, b.Next().Seconds())
	}
	for retry := 3; retry < 200; retry++ {
		require.Equal(t, b.Max, b.Delay(retry), "no overflow")
	}
	b.Reset()
	require.Equal(t, time.Second, b.Next())

	b.Min = time.Minute
	require.Equal(t, b.Max, b.Delay(0))
}
