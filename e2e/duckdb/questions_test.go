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

// example returns the SQL that is marked with name in docs/archive.md.
func example(t *testing.T, name string) string {
	t.Helper()
	blocks, err := guide.Examples("../../docs/archive.md", name)
	require.NoError(t, err)
	return strings.Join(blocks, "")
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

// goldenArchive copies the archive of a release, whose content is defined in the golden test of package
// archive.
func goldenArchive(t *testing.T) (folder string) {
	t.Helper()
	folder = t.TempDir()
	require.NoError(t, os.CopyFS(filepath.Join(folder, "archive"), os.DirFS("../../internal/commands/archive/testdata/v1")))
	return folder
}

// The manual's SQL runs unchanged, and its results are right.
func TestTheManualsArchiveQueries(t *testing.T) {
	var script strings.Builder
	for name := range strings.FieldsSeq("macros daily durations cancellations thresholds abandoned settlement as-known closed-month instant") {
		script.WriteString(".print ### " + name + "\n" + example(t, name) + "\n")
	}
	script.WriteString(".print ### One day\nSELECT count(*) AS deliveries FROM deliveries('2026-11-29', '2026-11-29');\n")
	results := map[string]string{}
	for part := range strings.SplitSeq(run(t, goldenArchive(t), script.String()), "### ") {
		title, result, _ := strings.Cut(part, "\n")
		results[title] = strings.TrimSpace(result)
	}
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
		"as-known":     "delivery_id,was,is_now\nD-4,DELIVERED,NULL",
		"closed-month": "",
		"instant":      "status,deliveries\nASSIGNED,1",
	} {
		result, asked := results[title]
		require.True(t, asked, title)
		require.Equal(t, want, result, title)
		delete(results, title)
	}
	require.Len(t, results, 2, "what is before the first question") //  nothing, and the views
}

// A person's deliveries are gone, all others are as they were, and so is what the next
// run needs to know of each file.
func TestAPersonsDeliveriesAreErased(t *testing.T) {
	folder := goldenArchive(t)
	const (
		rows = "SELECT dt, delivery_id, outcome, closed_at, told_at, kafka_offset, timeline FROM read_parquet('archive/dt=*/*.parquet') WHERE %s ORDER BY kafka_offset;"
		meta = "SELECT file_name, key::VARCHAR, value::VARCHAR FROM parquet_kv_metadata('archive/dt=*/*.parquet') ORDER BY ALL;"
	)
	others := run(t, folder, fmt.Sprintf(rows, "delivery_id IN ('D-3', 'D-4', 'D-5', 'D-7')"))
	before := run(t, folder, meta)

	run(t, folder, example(t, "erase"))

	require.Equal(t, others, run(t, folder, fmt.Sprintf(rows, "true")))
	require.Equal(t, 8, strings.Count(others, "\n"), "a title and what is left")
	require.Equal(t, before, run(t, folder, meta))
}
