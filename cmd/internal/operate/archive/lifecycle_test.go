package archive_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/internal/operate/archive"
)

// A lifecycle rule counts the age of a file from its last upload. So a day that was rewritten for an erasure outlives the next days.
func TestTheAdviceAfterAnErasureHoldsWhileMoreDaysExpire(t *testing.T) {
	l := newLog(t, 1)
	for day := 2; day <= 20; day++ {
		l.produce(0, fmt.Sprintf("%02d 10:00", day), fmt.Sprint("a", day), "DELIVERED")
	}
	folder := t.TempDir()
	_, err := l.run(folder, "17 12:00")
	require.NoError(t, err)
	expire := func(day int) {
		require.NoError(t, os.RemoveAll(filepath.Join(folder, fmt.Sprintf("dt=2026-11-%02d", day))))
	}
	l.cut(0, 8) // Kafka has the last week
	expire(3)   // the 2nd was rewritten

	_, err = l.run(folder, "17 12:00")
	require.ErrorContains(t, err, "no longer has all records of 2026-11-03")
	_, advised, _ := strings.Cut(err.Error(), "--since=")
	since, err := archive.ParseDay(advised)
	require.NoError(t, err)

	for day := 18; day <= 21; day++ {
		expire(day - 14)
		l.cut(0, int64(day-9))
		said, err := l.run(folder, fmt.Sprint(day, " 12:00"), func(a *archive.Archive) { a.Since = &since })
		require.NoError(t, err, "on day %d", day)
		require.Contains(t, said, fmt.Sprintf("dt=2026-11-%d/delivery-summaries.parquet: 1 records", day-1))
	}
}
