package reread

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// fill adds more than the buffers hold, and returns it.
func fill(s *spill) map[unit][]string {
	want := map[unit][]string{}
	for i := range 3000 {
		u, value := unit{int32(i % 2), fmt.Sprint("D-", i%25)}, strings.Repeat(fmt.Sprint(i, " "), i%7*100)
		if i == 1000 {
			value = strings.Repeat("large", chunkBytes)
		}
		s.add(u, []byte(value))
		want[u] = append(want[u], value)
	}
	return want
}

func TestASpillKeepsTheOrderOfEachDeliveryAndLeavesNoFile(t *testing.T) {
	directory := t.TempDir()
	t.Setenv("TMPDIR", directory)
	s := newSpill()
	defer s.close()
	for range 2 {
		want, got := fill(s), map[unit][]string{}

		require.NoError(t, s.each(func(u unit, values [][]byte) error {
			require.NotContains(t, got, u)
			for _, value := range values {
				got[u] = append(got[u], string(value))
			}
			return nil
		}))

		require.Equal(t, want, got)
	}
	require.Positive(t, s.size)
	files, err := os.ReadDir(directory)
	require.NoError(t, err)
	require.Empty(t, files, "not even if the process is killed now")
}

func TestASpillThatHasLostValuesGivesNone(t *testing.T) {
	t.Setenv("TMPDIR", filepath.Join(t.TempDir(), "missing"))
	s := newSpill()
	fill(s)

	err := s.each(func(unit, [][]byte) error { panic("a delivery may lack events") })

	require.ErrorIs(t, err, os.ErrNotExist)
	require.ErrorContains(t, err, "set TMPDIR")
}

func TestASpillLeavesOutOnlyTheDeliveryThatIsTooLarge(t *testing.T) {
	s := newSpill()
	defer s.close()
	for range 2 * maxValues {
		s.add(unit{0, "heartbeat"}, []byte("event"))
	}
	want, visited := fill(s), 0

	require.NoError(t, s.each(func(unit, [][]byte) error {
		visited++
		return nil
	}))

	require.Len(t, want, visited)
	require.Equal(t, []string{"heartbeat"}, s.oversized)
}
