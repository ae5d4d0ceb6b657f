package corrections_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/operations/repair/corrections"
)

func TestEqualTimesShowOtherIDsUnlessChanceExplainsThem(t *testing.T) {
	t.Parallel()
	newest := time.Date(2026, 12, 30, 12, 0, 0, 0, time.UTC)
	deliveries := func(prefix string, n int, every time.Duration) (all []corrections.Unmatched) {
		for i := range n {
			at := newest.Add(-time.Duration(i) * every)
			all = append(all, corrections.Unmatched{ID: fmt.Sprint(prefix, i), At: at.UnixNano()})
		}
		return all
	}
	for name, c := range map[string]struct {
		rows  int
		every time.Duration
		want  bool
	}{
		"ten rows for a busy table":  {10, 100 * time.Millisecond, false},
		"ten rows with exact times":  {10, 103 * time.Millisecond, true},
		"ten rows for a quiet table": {10, time.Minute, true},
		"all rows of a busy table":   {5000, 100 * time.Millisecond, true},
	} {
		m := corrections.Mismatch{Added: deliveries("A-", c.rows, c.every), Absent: deliveries("B-", 5000, c.every), Total: 5000}

		require.Equal(t, c.want, m.ShowsOtherIDs(), name)
	}

	busy := corrections.Mismatch{Absent: deliveries("B-", 5000, 103*time.Millisecond), Total: 5000}
	busy.Added = deliveries("A-", 15, 103*time.Millisecond)[5:]
	require.Regexp(t, `"B-5".*"A-5"`, busy.String(), "the example is one delivery")

	rounded := corrections.Mismatch{Absent: deliveries("B-", 5000, time.Minute+70*time.Millisecond), Total: 5000}
	rounded.Added = deliveries("A-", 10, time.Minute)
	require.True(t, rounded.ShowsOtherIDs(), "a file with whole seconds, for a quiet table")
}
