//go:build e2e

// Package duckdb_test runs the manual's SQL examples against an archive.
package duckdb_test

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/guide"
)

// metadata lists what the next run of archive needs to know of each file.
const metadata = "SELECT file_name, key::VARCHAR, value::VARCHAR FROM parquet_kv_metadata('archive/dt=*/*.parquet') ORDER BY ALL;"

// The pages with SQL examples, below docs.
const (
	reportsPage      = "how-to/monthly-reports.md"
	personalDataPage = "reference/personal-data.md"
)

// example returns the SQL that is marked with name in a page.
func example(t *testing.T, page, name string) string {
	t.Helper()
	blocks, err := guide.Examples("../../../docs/"+page, name)
	require.NoError(t, err)
	return strings.Join(blocks, "")
}

// sqlFile returns a file of docs/reference/archive, to which the pages link.
func sqlFile(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("../../../docs/reference/archive", name))
	require.NoError(t, err)
	return string(text)
}

// run runs a script in a folder, and returns what it has printed.
func run(t *testing.T, folder, script string) string {
	t.Helper()
	var printed bytes.Buffer
	install := exec.CommandContext(t.Context(), "./install")
	install.Stderr = &printed
	program, err := install.Output()
	require.NoError(t, err, "installing DuckDB: %s", &printed)
	cmd := exec.CommandContext(t.Context(), strings.TrimSpace(string(program)), "-csv", "-bail", "-init", "/dev/null")
	cmd.Dir, cmd.Stdin = folder, strings.NewReader(script)
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return strings.ReplaceAll(string(out), "\r", "")
}

// goldenArchive copies these versions of the archive into one folder. Their content is defined in the golden tests of
// package archive. Releases 0.2.0 and 0.3.0 write v1 and v2. Only v4 has attributes.
func goldenArchive(t *testing.T, versions ...string) (folder string) {
	t.Helper()
	folder = t.TempDir()
	for _, version := range versions {
		require.NoError(t, os.CopyFS(filepath.Join(folder, "archive"), os.DirFS("../../../operations/archive/testdata/"+version)))
	}
	return folder
}

// ask runs the manual's examples and one more query in a folder, and returns their results by name.
func ask(t *testing.T, folder, title, query string) map[string]string {
	t.Helper()
	var script strings.Builder
	script.WriteString(sqlFile(t, "definitions.sql") + sqlFile(t, "queries.sql"))
	for _, name := range []string{"daily", "closed-month"} {
		script.WriteString(".print ### " + name + "\n" + example(t, reportsPage, name) + "\n")
	}
	script.WriteString(".print ### " + title + "\n" + query + "\n")
	results := map[string]string{}
	for part := range strings.SplitSeq(run(t, folder, script.String()), "### ") {
		title, result, _ := strings.Cut(part, "\n")
		results[title] = strings.TrimSpace(result)
	}
	return results
}

// The manual's SQL runs unchanged, and its results are right.
func TestTheManualsArchiveQueries(t *testing.T) {
	results := ask(t, goldenArchive(t, "v1"), "One day", "SELECT count(*) AS deliveries FROM deliveries('2026-11-29', '2026-11-29');")
	for title, want := range map[string]string{
		"daily": "day,deliveries,delivered\n" +
			"2026-11-29,3,2\n" +
			"2026-11-30,3,2", // excludes what was reopened in December or ended after midnight; a repeated summary counts once
		"One day": "deliveries\n3", // one summary is from the 28th, because its sender's clock is ahead
		"durations": "region,service,status,deliveries,p50_minutes,p95_minutes\n" +
			"busan,courier-b,ASSIGNED,1,60.0,60.0\n" +
			"busan,courier-b,CREATED,2,45.0,58.5\n" +
			"seoul,courier-a,ASSIGNED,3,15.0,51.0\n" +
			"seoul,courier-a,CREATED,3,10.0,10.0\n" +
			"seoul,courier-a,PICKED_UP,1,20.0,20.0\n" +
			"seoul,NULL,CREATED,1,10080.0,10080.0",
		"cancellations": "service,cancelled_percent\ncourier-a,33.3\ncourier-b,0.0\nNULL,0.0",
		"thresholds": "region,service,status,broken,worst_by_minutes\n" +
			"busan,courier-b,ASSIGNED,1,40.0\n" +
			"busan,courier-b,CREATED,2,50.0\n" +
			"seoul,courier-a,ASSIGNED,1,35.0\n" +
			"seoul,NULL,CREATED,1,10070.0",
		"abandoned": "delivery_id,region,service,status,closed_at\nD-5,seoul,NULL,CREATED,2026-11-30 08:00:00+00",
		"settlement": "service,outcome,deliveries,fee,total\n" +
			"courier-a,CANCELLED,1,NULL,NULL\n" +
			"courier-a,DELIVERED,2,3300.00,6600.00\n" +
			"courier-b,DELIVERED,2,3100.00,6200.00\n" +
			"NULL,ABANDONED,1,NULL,NULL",
		"as-known":       "delivery_id,was,is_now\nD-4,DELIVERED,NULL",
		"on-time":        "service,delivered,on_time_percent,coverage_percent\ncourier-a,2,NULL,0.0\ncourier-b,2,NULL,0.0",
		"first-attempts": "service,attempted,first_attempt_percent\ncourier-a,2,100.0\ncourier-b,2,100.0",
		"latest-promise": "service,promised,on_time_by_latest_percent",
		"corrections":    "delivery_id,outcome,kind,by,reason",
		"closed-month":   "",
		"instant":        "status,deliveries\nASSIGNED,1",
	} {
		result, asked := results[title]
		require.True(t, asked, title)
		require.Equal(t, want, result, title)
		delete(results, title)
	}
	require.Equal(t, map[string]string{"": ""}, results, "the definitions print nothing, and every query is checked")
}

// The newer files have six deliveries in Jeju. Three are partial, and of the others one was reassigned.
func TestFilesOfAllVersionsAreQueriedTogether(t *testing.T) {
	const instant = "FROM under_way('2026-11-27 10:10');"
	old, all := ask(t, goldenArchive(t, "v1"), "jeju", instant), ask(t, goldenArchive(t, "v1", "v2", "v3"), "jeju", instant)
	for title, want := range map[string][]string{
		"daily":       {"2026-11-27,6,6"},
		"on-time":     {"courier-c,6,66.7,50.0"},
		"durations":   {"jeju,courier-c,ASSIGNED,3,10.0,10.0", "jeju,courier-c,CREATED,3,20.0,39.8"},
		"thresholds":  {"jeju,courier-c,CREATED,3,30.0"}, // a stay of 40 minutes, not their sum of 42
		"corrections": {"V2-1,DELIVERED,close,night desk,signed on paper"},
	} {
		require.ElementsMatch(t, append(strings.Split(old[title], "\n"), want...), strings.Split(all[title], "\n"), title)
	}
	require.Equal(t, "status,deliveries\nASSIGNED,2\nCREATED,5", all["jeju"], "the reassigned one is back in CREATED, beside three others and D-5")
}

// A person's deliveries are gone, all others are as they were, and so is what the next
// run needs to know of each file.
func TestAPersonsDeliveriesAreErased(t *testing.T) {
	folder := goldenArchive(t, "v1", "v2", "v3", "v4")
	const rows = "SELECT dt, delivery_id, outcome, closed_at, told_at, kafka_offset, timeline FROM read_parquet('archive/dt=*/*.parquet', union_by_name = true) WHERE %s ORDER BY dt, kafka_offset;"
	others := run(t, folder, fmt.Sprintf(rows, "delivery_id IN ('D-3', 'D-4', 'D-5', 'D-7') OR delivery_id LIKE 'V%'"))
	before := run(t, folder, metadata)

	run(t, folder, example(t, personalDataPage, "erase"))

	require.Equal(t, others, run(t, folder, fmt.Sprintf(rows, "true")))
	require.Equal(t, 22, strings.Count(others, "\n"), "a title and what is left")
	require.Equal(t, before, run(t, folder, metadata))
}
