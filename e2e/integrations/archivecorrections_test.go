//go:build e2e

package integrations_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

// The manual's view reads files with the new columns beside those of an older release.
func TestTheArchiveShowsCorrections(t *testing.T) {
	t.Parallel()
	d := harness.NewDeployment(t)
	d.CreateTopics("--partitions=1")
	at := time.Now().UTC().Add(-48 * time.Hour)
	when := `"` + at.Format(time.RFC3339) + `"`
	mark := `"correction":{"kind":"close","by":"night desk","reason":"duplicate","as_of":` + when + `}`
	d.Produce(kafka.Record{Topic: d.Topic("delivery-summaries"), Timestamp: at, Key: []byte("BY-HAND"), Value: []byte(
		`{"delivery_id":"BY-HAND","outcome":"CANCELLED","status":"CANCELLED",` + mark + `,"opened_at":` + when + `,"closed_at":` + when +
			`,"timeline":[{"status":"CANCELLED","first":` + when + `,"last":` + when + `,` + mark + `}]}`)})
	folder := t.TempDir()
	d.MustRun([]string{"archive"}, "--to="+filepath.Join(folder, "archive"), "--since="+at.Format(time.DateOnly))
	require.NoError(t, os.CopyFS(filepath.Join(folder, "archive"), os.DirFS("../../operations/archive/testdata/v1")))
	program, err := exec.CommandContext(t.Context(), "../external/duckdb/install").Output()
	require.NoError(t, err, "installing DuckDB")
	definitions, err := os.ReadFile("../../docs/reference/archive/definitions.sql")
	require.NoError(t, err)
	queries, err := os.ReadFile("../../docs/reference/archive/queries.sql")
	require.NoError(t, err)
	_, query, _ := strings.Cut(string(queries), ".print ### corrections\n")
	query, _, _ = strings.Cut(query, ".print")
	script := string(definitions) + query
	script += "SELECT count(*) FROM delivery_summaries, unnest(timeline) AS t(s) WHERE s.correction.kind = 'close';"

	cmd := exec.CommandContext(t.Context(), strings.TrimSpace(string(program)), "-csv", "-noheader", "-bail", "-init", "/dev/null")
	cmd.Dir, cmd.Stdin = folder, strings.NewReader(script)
	out, err := cmd.CombinedOutput()

	require.NoError(t, err, "%s", out)
	require.Equal(t, "BY-HAND,CANCELLED,close,night desk,duplicate\n1\n", strings.NewReplacer("\r", "", `"`, "").Replace(string(out)))
}
