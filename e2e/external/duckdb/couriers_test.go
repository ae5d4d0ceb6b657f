//go:build e2e

package duckdb_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// courierRates runs the manual's query for last month on a day.
func courierRates(t *testing.T, folder, today string) string {
	t.Helper()
	definitions := strings.ReplaceAll(sqlFile(t, "definitions.sql"), "current_date", "DATE '"+today+"'")
	return run(t, folder, definitions+example(t, reportsPage, "couriers"))
}

func TestLastMonthsOnTimeRatePerCourier(t *testing.T) {
	const header = "courier,delivered,promised,on_time_percent\n"
	mixed := goldenArchive(t, "v1", "v2", "v3", "v4")
	require.Equal(t, example(t, reportsPage, "couriers-result"), courierRates(t, mixed, "2026-12-31"))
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

	require.Equal(t, "erased from 4 summaries in 2 files\n", run(t, folder, example(t, personalDataPage, "erase-courier")))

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
	require.Equal(t, "erased from 0 summaries in 0 files\n", run(t, folder, example(t, personalDataPage, "erase-courier")), "a second run")
}

func TestErasingACourierFromAnArchiveWithoutAttributes(t *testing.T) {
	require.Equal(t, "erased from 0 summaries in 0 files\n", run(t, goldenArchive(t, "v1", "v3"), example(t, personalDataPage, "erase-courier")))
}

func TestACourierIsErasedFromDimensionsAndReasons(t *testing.T) {
	const (
		// Only an earlier step of V3-1 has a correction, and not its closing.
		correctStep = `SET VARIABLE called = (SELECT struct_update(any_value(correction), reason := 'O''Brien has called') FROM 'archive/dt=2026-12-02/*.parquet');
			COPY (SELECT * REPLACE ([struct_update(s, correction := getvariable('called')) FOR s IN timeline] AS timeline)
			FROM read_parquet('archive/dt=2026-12-03/*.parquet', hive_partitioning = false) WHERE delivery_id = 'V3-1')
			TO 'archive/dt=2026-12-03/corrected.parquet' (KV_METADATA {topic: 'delivery-summaries'});`
		rowsOfEach = "SELECT delivery_id, count(*) FROM read_parquet('archive/dt=*/*.parquet', union_by_name = true) GROUP BY ALL ORDER BY ALL;"
	)
	for _, c := range []struct {
		example, courier string
		erased           []string
	}{
		{"courier-as-dimension", "courier-a", []string{"early", "D-1", "D-2", "D-6"}}, // the summary that reopens D-1 has no service
		{"courier-in-reason", "on paper", []string{"V2-1"}},
		{"courier-in-reason", "O''Brien", []string{"V3-1"}},
		{"courier-in-reason", "Park", nil},
	} {
		t.Run(c.courier, func(t *testing.T) {
			folder := goldenArchive(t, "v1", "v2", "v3", "v4")
			before := strings.Split(run(t, folder, correctStep+rowsOfEach), "\n")
			want := slices.DeleteFunc(slices.Clone(before), func(line string) bool {
				id, _, _ := strings.Cut(line, ",")
				return slices.Contains(c.erased, id)
			})
			require.Len(t, want, len(before)-len(c.erased))
			condition := strings.ReplaceAll(example(t, personalDataPage, c.example), "Kim", c.courier)

			run(t, folder, strings.Replace(example(t, personalDataPage, "erase"), "order_id IN ('O-1')", condition, 1))

			require.Equal(t, want, strings.Split(run(t, folder, rowsOfEach), "\n"))
		})
	}
}
