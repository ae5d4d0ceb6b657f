package archive_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A lifecycle rule counts the age of a file from its last upload. So a day that was rewritten for an erasure outlives the next days.
func TestAnErasureBesideALifecycleRuleFailsNoRun(t *testing.T) {
	l := newLog(t, 1)
	for day := 2; day <= 28; day++ {
		l.produce(0, fmt.Sprintf("%02d 10:00", day), fmt.Sprint("a", day), "DELIVERED")
	}
	folder := t.TempDir()
	_, err := l.run(folder, "17 12:00")
	require.NoError(t, err)
	folderOf := func(day int) string { return filepath.Join(folder, fmt.Sprintf("dt=2026-11-%02d", day)) }
	for day := 2; day <= 16; day++ {
		daysAgo := 17 - day
		if day == 2 || day == 5 { // rewritten
			daysAgo = 1
		}
		written := time.Now().AddDate(0, 0, -daysAgo)
		require.NoError(t, os.Chtimes(filepath.Join(folderOf(day), "delivery-summaries.parquet"), written, written))
	}

	for i, expired := range []int{3, 4, 6, 7} {
		day := 18 + i
		require.NoError(t, os.RemoveAll(folderOf(expired)))
		l.cut(0, int64(day-9)) // Kafka has the last week
		said, err := l.run(folder, fmt.Sprint(day, " 12:00"))
		require.NoError(t, err, "on day %d", day)
		require.Contains(t, said, fmt.Sprintf("dt=2026-11-%d/delivery-summaries.parquet: 1 records", day-1))
		days := []string{"03", "03 to 2026-11-04", "03 to 2026-11-04, 2026-11-06", "03 to 2026-11-04, 2026-11-06 to 2026-11-07"}[i]
		require.Contains(t, said, "treating as expired, because they are missing before the file that was written first: 2026-11-"+days+"\n")
	}

	l.cut(0, 22) // the job has not run for a week
	for range 2 {
		_, err = l.run(folder, "28 12:00")
		require.ErrorContains(t, err, "no longer has all records of 2026-11-21")
	}
}
