package feed_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/health/feed"
)

func TestAPauseThatRepeatsIsNoSilenceButLeavesEventsInDoubt(t *testing.T) {
	counts, first := nineDays(0)
	second := first.Add(day)
	counts.steady(first.Add(3*time.Hour), second, 0)

	status := feed.Judge(counts.commit(), second.Add(2*time.Hour), nil)
	require.Equal(t, feed.Normal, status.State)
	require.False(t, status.Awaited)
	require.True(t, status.Missing, "it may be a second outage")
	require.True(t, feed.Judge(counts.commit(), second.Add(10*time.Minute), nil).Awaited, "the wait covers its first minutes")

	counts.steady(second.Add(3*time.Hour), second.Add(4*time.Hour), 0)
	gaps := feed.Gaps(counts.commit(), time.UTC, nil)
	require.Len(t, gaps, 2)
	require.True(t, gaps[0].Silent)
	require.False(t, gaps[1].Silent, "new opening hours warn once")
}
