package processors_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Behind the last record of an input may stand transaction markers. A position behind
// them reflects no less, so it is told like any other.
func TestPositionMovesBehindMarkers(t *testing.T) {
	f := run(t, eternalSettings(), wire("a", "CREATED", 1))
	told := len(f.tallies())

	f.state.Skip("delivery-events", 3)
	f.next = 3
	f.drain()

	require.Equal(t, int64(3), f.checkpointRow().Next)
	require.Equal(t, int64(3), f.checkpointRow().Position)
	tallies := f.tallies()[told:]
	require.Len(t, tallies, 1)
	require.Equal(t, int64(3), tallies[0].Position)
	require.Empty(t, tallies[0].Scopes, "no count has changed")

	s := startSecondStage(t, 1, f.tallies()...)
	require.Equal(t, []int64{3}, s.snapshot().Position.Next)
	s.state.Skip("status-tallies", 9)
	require.True(t, s.endEpoch())
	s.commit()
}
