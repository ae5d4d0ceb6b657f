//go:build e2e

package duckdb_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// archiveOf returns a folder whose archive has one file, with these rows of ID, outcome, opening and closing in UTC.
func archiveOf(t *testing.T, rows ...string) (folder string) {
	t.Helper()
	folder = goldenArchive(t, "v1")
	require.NoError(t, os.Rename(filepath.Join(folder, "archive"), filepath.Join(folder, "golden")))
	require.NoError(t, os.MkdirAll(filepath.Join(folder, "archive", "dt=2026-12-01"), 0o700))
	run(t, folder, `SET TimeZone = 'UTC';
		CREATE TABLE summaries AS FROM read_parquet('golden/dt=*/*.parquet', hive_partitioning = false) LIMIT 0;
		INSERT INTO summaries (delivery_id, outcome, opened_at, closed_at) VALUES (`+strings.Join(rows, "), (")+`);
		UPDATE summaries SET kafka_offset = rowid;
		COPY summaries TO 'archive/dt=2026-12-01/delivery-summaries.parquet';`)
	return folder
}

func TestEachDeliveryOfAReusedIDIsReported(t *testing.T) {
	folder := archiveOf(t,
		`'reused', 'DELIVERED', '2026-11-02 08:00', '2026-11-02 09:00'`,
		`'reused', 'CANCELLED', '2026-11-20 08:00', '2026-11-20 09:00'`,
		`'second is live', 'DELIVERED', '2026-11-02 08:00', '2026-11-02 09:00'`,
		`'second is live', 'FAILED', '2026-11-20 08:00', '2026-11-20 09:00'`,
		`'second is live', 'REOPENED', '2026-11-20 08:00', NULL`,
		`'joined later', 'CANCELLED', '2026-11-02 08:00', '2026-11-02 09:00'`,
		`'joined later', 'FAILED', '2026-11-05 08:00', '2026-11-05 09:00'`,
		`'joined later', 'DELIVERED', '2026-11-02 08:00', '2026-11-05 10:00'`,
		`'zone corrected', 'DELIVERED', '2026-11-02 08:00', '2026-11-02 09:00'`,
		`'zone corrected', 'DELIVERED', '2026-11-02 17:00', '2026-11-02 18:00'`,
	)

	require.Equal(t, `delivery_id,outcome,closed
joined later,DELIVERED,05 10
reused,DELIVERED,02 09
reused,CANCELLED,20 09
second is live,DELIVERED,02 09
zone corrected,DELIVERED,02 18
`, strings.ReplaceAll(run(t, folder, sqlFile(t, "definitions.sql")+
		"SELECT delivery_id, outcome, strftime(closed_at, '%d %H') AS closed FROM november ORDER BY delivery_id, closed_at;"), `"`, ""))
}

func TestTheMonthBeginsInTheAnalystsZone(t *testing.T) {
	folder := archiveOf(t,
		`'first', 'DELIVERED', '2026-10-31 14:00', '2026-10-31 15:00'`,
		`'noon', 'DELIVERED', '2026-11-15 11:00', '2026-11-15 12:00'`,
		`'last', 'DELIVERED', '2026-12-01 06:00', '2026-12-01 07:59'`,
	)
	for zone, want := range map[string]string{"UTC": "noon", "Asia/Seoul": "first noon", "America/Los_Angeles": "noon last"} {
		definitions := strings.Replace(sqlFile(t, "definitions.sql"), "'UTC'", "'"+zone+"'", 1)

		got := run(t, folder, definitions+"SELECT delivery_id FROM november ORDER BY closed_at;")

		require.Equal(t, "delivery_id "+want, strings.Join(strings.Fields(got), " "), zone)
	}
}
