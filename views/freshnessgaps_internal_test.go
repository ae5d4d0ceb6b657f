package views

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
)

func TestALongRangeIsCheckedOnlyIfItsPositionOutlastsAnEpoch(t *testing.T) {
	t.Parallel()
	var finder gapFinder
	ends := (&endHistory{}).with(&observation{Probe: &Probe{TopicID: "events", Stable: []int64{12, 50_000}}})
	queriesAfter := func(d time.Duration) []rangeQuery {
		return finder.queries(ends, []codecs.Position{{TopicID: "events", Next: []int64{10, 10}}}, time.Unix(0, 0).Add(d))
	}
	short, long := rangeQuery{0, 10, 12}, rangeQuery{1, 10, 50_000}

	require.Empty(t, queriesAfter(0))
	require.Equal(t, []rangeQuery{short}, queriesAfter(200*time.Millisecond))
	require.Equal(t, []rangeQuery{short}, queriesAfter(2500*time.Millisecond))
	require.Equal(t, []rangeQuery{short, long}, queriesAfter(3*time.Second))
}
