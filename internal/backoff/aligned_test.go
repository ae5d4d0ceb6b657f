package backoff_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/internal/backoff"
)

func TestAligned(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) { // begins at midnight
		const ms = time.Millisecond
		<-time.After(1250 * ms)
		now := time.Now()
		require.Equal(t, 150*ms, backoff.Aligned(now, 200*ms))
		require.Equal(t, 750*ms, backoff.Aligned(now, time.Second))
		require.Negative(t, backoff.Aligned(now.Add(-100*ms), 200*ms), "work that ran past its next turn does not wait")
		require.Equal(t, 200*ms, backoff.Aligned(now.Add(time.Hour), 200*ms), "the clock was set back")
	})
}
