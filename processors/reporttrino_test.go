//go:build e2e

package processors_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/trino"
)

// sqlAfter returns the statement that follows a mark in a file of the manual.
func sqlAfter(t *testing.T, file, mark string) string {
	t.Helper()
	text, err := os.ReadFile("../docs/" + file)
	require.NoError(t, err)
	_, statement, found := strings.Cut(string(text), mark)
	require.True(t, found, "%s has no %q", file, mark)
	statement, _, _ = strings.Cut(statement, ";\n")
	return statement
}

// duckDBQueries returns the manual's query for DuckDB, by the comment of the same query for Trino.
func duckDBQueries(t *testing.T) map[string]string {
	t.Helper()
	listed := func(title string) string {
		return sqlAfter(t, "reference/archive/queries.sql", ".print ### "+title+"\n")
	}
	shown := func(name string) string {
		return sqlAfter(t, "how-to/monthly-reports.md", "<!-- example: "+name+" -->\n```sql\n")
	}
	const tariff = "WITH tariff(service, outcome, fee) AS (VALUES ('courier-a', 'DELIVERED', 3300), ('courier-b', 'DELIVERED', 3100)) "
	return map[string]string{
		"daily deliveries":                     shown("daily"),
		"on-time rate":                         listed("on-time"),
		"on-time rate per courier":             strings.Replace(shown("couriers"), "last_month", "november", 1),
		"on-time rate by the latest promise":   listed("latest-promise"),
		"share of first attempts that succeed": listed("first-attempts"),
		"time per status":                      listed("durations"),
		"cancellation rate":                    listed("cancellations"),
		"threshold violations":                 listed("thresholds"),
		"abandoned deliveries":                 listed("abandoned"),
		"corrected outcomes":                   "SELECT delivery_id, order_id, outcome, correction.kind, correction.by, correction.reason FROM november WHERE correction IS NOT NULL",
		"settlement":                           tariff + sqlAfter(t, "reference/archive/queries.sql", "1500);\n"),
		"November's deliveries at an instant in UTC": strings.Replace(sqlAfter(t, "reference/archive/queries.sql", "under_way(instant) AS TABLE\n"),
			"deliveries(instant::TIMESTAMPTZ::DATE, current_date)", "november, (SELECT '2026-12-14 12:00' AS instant)", 1),
	}
}

func TestTheSQLForTrinoGivesTheResultsOfDuckDB(t *testing.T) {
	summaries, _ := simulatedSummaries(t)
	_, folder := archiveOf(t, summaries)
	file, err := os.ReadFile("../docs/reference/archive/athena-trino.sql")
	require.NoError(t, err)
	server, err := trino.Start(t.Context(), "../e2e/external/install", t.TempDir())
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, server.Close()) })
	queries := duckDBQueries(t)

	// The simulated deliveries close in December.
	adapted := strings.NewReplacer("s3://books/deliveries/", "file://"+folder+"/archive/",
		"2026-10-31", "2026-11-30", "2026-11-01", "2026-12-01", "2026-11-14", "2026-12-14", "2026-11-30", "2026-12-31", "2026-12-10", "2027-01-10")

	for statement := range strings.SplitSeq(adapted.Replace(string(file)), ";\n") {
		statement = strings.TrimSpace(statement)
		if statement == "" || strings.Contains(statement, "CREATE EXTERNAL TABLE") { // that definition is Athena's
			continue
		}
		got, err := server.Query(t.Context(), statement)
		require.NoError(t, err, statement)
		if !strings.Contains(statement, "\nSELECT") || strings.Contains(statement, "CREATE TABLE") {
			continue
		}
		title := strings.FieldsFunc(strings.TrimPrefix(statement, "-- "), func(r rune) bool { return strings.ContainsRune(".,\n", r) })[0]
		require.Contains(t, queries, title)
		require.NotEmpty(t, got, title)
		t.Logf("%s: %d rows", title, len(got))
		require.ElementsMatch(t, comparableRows(rowsOfDuckDB(t, folder, queries[title]), got[0]), comparableRows(got, got[0]), title)
		delete(queries, title)
	}
	require.Empty(t, queries, "the queries that the file lacks")
}

// rowsOfDuckDB returns the rows of a query without its rounding, as the file for Trino has none.
func rowsOfDuckDB(t *testing.T, folder, query string) (rows []map[string]any) {
	t.Helper()
	const unrounded = `CREATE OR REPLACE VIEW november AS FROM deliveries('2026-12-01', '2026-12-31', books := '2027-01-10');
CREATE MACRO exact(x) AS x, (x, digits) AS x;
.mode jsonlines
`
	for _, line := range queryArchive(t, folder, "UTC", unrounded+strings.ReplaceAll(query, "round(", "exact(")+";") {
		var row map[string]any
		require.NoError(t, json.Unmarshal([]byte(line), &row), line)
		rows = append(rows, row)
	}
	return rows
}

// comparableRows returns each row as a text, with the columns of a sample. Trino's percentiles are approximate, and are left out.
func comparableRows(rows []map[string]any, sample map[string]any) (texts []string) {
	for _, row := range rows {
		var text string
		for _, name := range slices.Sorted(maps.Keys(sample)) {
			value := fmt.Sprint(row[name])
			var number float64
			switch {
			case name == "p50_minutes", name == "p95_minutes":
				continue
			case name == "closed_at":
				value = value[:len("2026-11-01 00:00:00")]
			case json.Unmarshal([]byte(value), &number) == nil: // DuckDB prints large sums as texts
				value = fmt.Sprintf("%.4f", number)
			}
			text += name + "=" + value + " "
		}
		texts = append(texts, text)
	}
	return texts
}
