package feed_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/internal/health/feed"
)

func TestABacklogIsAwaitedBeyondTheUsualClosing(t *testing.T) {
	counts, closing := newTable(), time.Date(2026, 12, 16, 22, 0, 0, 0, time.UTC)
	for at := closing.Add(-9 * day); at.Before(closing.Add(-20 * time.Minute)); at = at.Add(4 * time.Minute) {
		if 8 <= at.Hour() && at.Hour() < closing.Hour() {
			counts.send(at, 0, 1)
		}
	}
	require.False(t, feed.Judge(counts.commit(), closing, nil).Awaited, "a lull")

	counts.send(closing.Add(-time.Second), 20*time.Minute, 1)

	require.True(t, feed.Judge(counts.commit(), closing, nil).Awaited, "the first event of a backlog")
}
