package behavior

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/processors/processorstest"
)

// emptyInput checks that an empty topic gives zero counts rather than no response.
func emptyInput(t *testing.T, s *suite) { s.checkEnd(t) }

// latestWins checks that the latest event decides in any arrival order, and that the counts add up
// to the number of deliveries.
func latestWins(t *testing.T, s *suite) {
	s.Produce(t, processorstest.Market(t, 1, 3_000))
	s.checkEnd(t)
	r, ok := s.Counts(t, 0, "")
	require.True(t, ok)
	require.Equal(t, 500, total(r), "nothing is evicted, so that every delivery is live or closed")
}

// idempotence checks that redelivered records change nothing.
func idempotence(t *testing.T, s *suite) {
	records := processorstest.Market(t, 2, 2_000)
	s.Produce(t, records)
	s.checkEnd(t)
	before, ok := s.Counts(t, 0, "")
	require.True(t, ok)
	s.Produce(t, records[700:])
	s.checkEnd(t)
	after, ok := s.Counts(t, 0, "")
	require.True(t, ok)
	require.Equal(t, before.Live, after.Live)
	require.Equal(t, before.Closed, after.Closed)
}

// exactPositions checks that each response under load equals the model at the response's position.
func exactPositions(t *testing.T, s *suite) {
	var readings []Reading
	s.batches(t, 3, 3_000, 30, func(batch []processorstest.Record) {
		s.Produce(t, batch)
		readings = append(readings, s.read(t)...)
	})
	s.checkEnd(t)
	s.checkReadings(t, readings)
}

// read queries each replica once, and skips those that are unavailable.
func (s *suite) read(t testing.TB) []Reading {
	t.Helper()
	var readings []Reading
	for replica := range s.Replicas() {
		if r, ok := s.Counts(t, replica, ""); ok {
			readings = append(readings, r)
		}
	}
	return readings
}

func (s *suite) checkReadings(t testing.TB, readings []Reading) {
	t.Helper()
	w := s.truth(t)
	positions := map[string]bool{}
	for _, r := range readings {
		s.checkReading(t, w, 0, "", r)
		positions[fmt.Sprint(r.Next)] = true
	}
	t.Logf("%d responses at %d positions", len(readings), len(positions))
}

// evicted checks that a late event does not revive an evicted delivery.
func evicted(t *testing.T, s *suite) {
	records := processorstest.Market(t, 4, 2_000)
	s.Produce(t, records)
	s.checkEnd(t)
	before, ok := s.Counts(t, 0, "")
	require.True(t, ok)
	require.Less(t, total(before), 333, "most deliveries are evicted")
	s.Produce(t, records[:500]) // with timestamps of long ago
	s.checkEnd(t)
	after, ok := s.Counts(t, 0, "")
	require.True(t, ok)
	require.Equal(t, before.Live, after.Live)
	require.Equal(t, before.Closed, after.Closed)
}

// crashes checks that killing and restarting a replica under load, with or without its disk,
// changes no count.
func crashes(wipe bool) func(*testing.T, *suite) {
	return func(t *testing.T, s *suite) {
		var readings []Reading
		batch := 0
		s.batches(t, 5, 3_000, 9, func(records []processorstest.Record) {
			s.Produce(t, records)
			if batch++; batch%3 == 0 {
				s.Crash(t, batch/3%s.Replicas(), wipe)
			}
			readings = append(readings, s.read(t)...)
		})
		s.checkEnd(t)
		s.checkReadings(t, readings)
	}
}

// rebalances checks that reassigned partitions keep their counts, even if they stay idle.
func rebalances(t *testing.T, s *suite) {
	var readings []Reading
	batch := 0
	s.batches(t, 6, 2_000, 6, func(records []processorstest.Record) {
		s.Produce(t, records)
		if batch++; batch%2 == 0 {
			s.Rebalance(t)
		}
		readings = append(readings, s.read(t)...)
	})
	s.Rebalance(t)
	s.checkEnd(t)
	s.checkReadings(t, readings)
}

// brokerRestarts checks that the service survives broker restarts under load.
func brokerRestarts(t *testing.T, s *suite) {
	s.batches(t, 7, 2_000, 4, func(records []processorstest.Record) {
		s.Produce(t, records)
		s.RestartBroker(t)
	})
	s.checkEnd(t)
}

func total(r Reading) int {
	n := 0
	for _, c := range r.Live {
		n += c
	}
	for _, c := range r.Closed {
		n += c
	}
	return n
}
