package processors_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEndlessRepeatsNeitherMoveSinceNorGrowTheRow(t *testing.T) {
	const keptTimes, bytesPerTime = 64, 4
	f := run(t, eternalSettings(), wire("a", "ASSIGNED", 1), wire("a", "CREATED", 2))
	limit := 100 + keptTimes*bytesPerTime
	for at := 3.0; at <= 500; at++ {
		f.produce(wire("a", "ASSIGNED", at))
		f.drain()
		require.Equal(t, sec(3), f.deliveries()["a"].Since)
		require.Less(t, len(f.table["a"]), limit)
		if int(at)%100 == 0 {
			f.crash()
			f.assign()
		}
	}
	// Too far back to be exact: the stay starts at the oldest repeat that is kept, and stays there.
	f.produce(wire("a", "CREATED", 100.5))
	f.drain()
	since := f.deliveries()["a"].Since
	require.Greater(t, since, sec(500-keptTimes))
	require.True(t, mustRow(t, f, "a").Partial())
	f.produce(wire("a", "ASSIGNED", 501), wire("a", "ASSIGNED", 502), wire("a", "ASSIGNED", 503))
	f.drain()
	require.Equal(t, since, f.deliveries()["a"].Since)

	f.produce(wire("a", "CREATED", 487.5)) // after 16 later repeats
	f.drain()
	require.Equal(t, sec(488), f.deliveries()["a"].Since)
}
