package counting_test

import (
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/counting"
	"deliverystat/model"
)

func TestUnixNanoOfAnyTimestamp(t *testing.T) {
	require.Equal(t, int64(model.None), counting.RecordTime(time.Time{}))
	require.Equal(t, int64(model.None), counting.RecordTime(time.UnixMilli(-1)))
	require.Equal(t, int64(0), counting.RecordTime(time.UnixMilli(0)))
	require.Equal(t, int64(1_700_000_000_123_000_000), counting.RecordTime(time.UnixMilli(1_700_000_000_123)))
	require.Equal(t, int64(math.MaxInt64), counting.RecordTime(time.UnixMilli(1_700_000_000_123_456)), "microseconds read as milliseconds")
}
