package config_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/internal/config"
)

func TestIntervalsAtLowTraffic(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		commitInterval, staleAfter, maxStaleness time.Duration
		usual, small, idleProbes                 time.Duration
	}{
		"defaults":               {0, 30 * time.Second, 5 * time.Minute, 50 * ms, 375 * ms, time.Second},
		"--commit-interval=50ms": {50 * ms, 30 * time.Second, 5 * time.Minute, 50 * ms, 0, time.Second},
		"--commit-interval=2s":   {2 * time.Second, 30 * time.Second, 5 * time.Minute, 2 * time.Second, 0, time.Second},
		"--stale-after=2s":       {0, 2 * time.Second, 5 * time.Minute, 50 * ms, 200 * ms, 200 * ms},
		"--max-staleness=5s":     {0, 30 * time.Second, 5 * time.Second, 50 * ms, 375 * ms, 500 * ms},
	} {
		s := config.Serve{CommitInterval: c.commitInterval, MaxStaleness: c.maxStaleness}
		s.StaleAfter = c.staleAfter
		usual, small := s.CommitIntervals()
		require.Equal(t, []time.Duration{c.usual, c.small, c.idleProbes}, []time.Duration{usual, small, s.QuietInterval()}, name)
	}
}
