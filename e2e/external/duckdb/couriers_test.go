//go:build e2e

package duckdb_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// courierRates runs the manual's query for last month on a day.
func courierRates(t *testing.T, folder, today string) string {
	t.Helper()
	definitions := strings.ReplaceAll(sqlFile(t, "definitions.sql"), "current_date", "DATE '"+today+"'")
	return run(t, folder, definitions+example(t, "couriers"))
}

func TestLastMonthsOnTimeRatePerCourier(t *testing.T) {
	const header = "courier,delivered,promised,on_time_percent\n"
	mixed := goldenArchive(t, "v1", "v2", "v3", "v4")
	require.Equal(t, example(t, "couriers-result"), courierRates(t, mixed, "2026-12-31"))
	require.Equal(t, header+"NULL,1,0,NULL\n", courierRates(t, mixed, "2027-01-01"), "only D-6 was delivered in December")
	require.Equal(t, header+"NULL,10,3,66.7\n", courierRates(t, goldenArchive(t, "v1", "v2", "v3"), "2026-12-31"), "no file has attributes")
}

// Kim is the courier in four summaries of two days, of which one is superseded. Another summary has Kim as its reason.
func TestOneCourierIsErased(t *testing.T) {
	const (
		files      = "read_parquet('archive/dt=*/*.parquet', union_by_name = true)"
		attributes = "SELECT delivery_id, attributes::VARCHAR AS attributes FROM " + files + " WHERE dt > '2026-12-03' ORDER BY dt, kafka_offset;"
		others     = "SELECT * EXCLUDE (attributes) FROM " + files + " ORDER BY dt, kafka_offset;"
		columns    = "DESCRIBE FROM read_parquet('archive/dt=2026-12-04/*.parquet', hive_partitioning = false);"
	)
	folder := goldenArchive(t, "v1", "v2", "v3", "v4")
	before := run(t, folder, others+columns+metadata)

	require.Equal(t, "erased from 4 summaries in 2 files\n", run(t, folder, example(t, "erase-courier")))

	require.Equal(t, `delivery_id,attributes
V4-1,{tracking_number=001}
V4-2,{}
V4-3,{}
V4-4,"{courier=Lee, reason=Kim}"
V4-5,{courier=Lee}
V4-3,{courier=Lee}
V4-6,{}
`, run(t, folder, attributes))
	require.Equal(t, before, run(t, folder, others+columns+metadata))
	require.Equal(t, "courier,delivered,promised,on_time_percent\nLee,3,2,100.0\nNULL,13,6,66.7\n", courierRates(t, folder, "2026-12-31"))
	require.Equal(t, "erased from 0 summaries in 0 files\n", run(t, folder, example(t, "erase-courier")), "a second run")
}

func TestErasingACourierFromAnArchiveWithoutAttributes(t *testing.T) {
	require.Equal(t, "erased from 0 summaries in 0 files\n", run(t, goldenArchive(t, "v1", "v3"), example(t, "erase-courier")))
}
