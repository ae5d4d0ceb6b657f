//go:build e2e

package integrations_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/process"
)

// buildExamples copies the examples into a module of their own, adds the dependency with the
// commands of docs/reference/goka.md, and returns the directory of the binaries.
func buildExamples(t *testing.T) string {
	t.Helper()
	checkout, err := filepath.Abs("../..")
	require.NoError(t, err)
	page, err := os.ReadFile(filepath.Join(checkout, "docs", "reference", "goka.md"))
	require.NoError(t, err)
	commands := regexp.MustCompile("(?s)```sh\n(go mod .*?)```").FindSubmatch(page)
	require.NotNil(t, commands, "docs/reference/goka.md has no go mod commands")

	dir := t.TempDir()
	module := filepath.Join(dir, "neighbours")
	require.NoError(t, os.Symlink(checkout, filepath.Join(dir, "deliverystat")))
	require.NoError(t, os.CopyFS(module, os.DirFS(filepath.Join(checkout, "examples"))))
	script := exec.CommandContext(t.Context(), "sh", "-ec", "go mod init example.com/neighbours\n"+string(commands[1])+"go build -o bin/ ./...")
	script.Dir = module
	out, err := script.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return filepath.Join(module, "bin")
}

func TestGokaExamplesWorkFromAnotherModule(t *testing.T) {
	t.Parallel()
	bin := buildExamples(t)
	d := harness.Install(t)
	r := d.Serve("one")
	flags := []string{"-brokers=" + d.Cluster.Addresses(), "-topic-prefix=" + d.Prefix}
	example := func(name, stdin string) string {
		ctx, cancel := context.WithTimeout(t.Context(), harness.LongPatience)
		defer cancel()
		cmd := exec.CommandContext(ctx, filepath.Join(bin, name), flags...)
		var stderr strings.Builder
		cmd.Stdin, cmd.Stderr = strings.NewReader(stdin), &stderr
		out, err := cmd.Output()
		require.NoError(t, err, "%s: %s%s", name, out, &stderr)
		return string(out)
	}
	requireViewEqualsAPI := func(want harness.Truth) {
		d.RequireExact(want, r)
		api := harness.GetWindowedCounts(t, r, "")
		var view struct {
			Counts, Closed map[string]int64
			ClosedSince    time.Time `json:"closed_since"`
			Position       string
			Warnings       []any
		}
		require.NoError(t, json.Unmarshal([]byte(example("counts", "")), &view))
		require.Equal(t, harness.NonZero(api.Counts.Counts), view.Counts)
		require.Equal(t, harness.NonZero(api.Closed), view.Closed)
		require.Equal(t, api.ClosedSince, view.ClosedSince)
		require.Equal(t, api.AsOf.Position, view.Position)
		require.Empty(t, view.Warnings)
	}

	// This delivery closes just before the window starts, so the row of the totals still counts it.
	d.Produce(d.RecordInRegion("old", "CANCELLED", "seoul", time.Now().Add(-24*time.Hour).Truncate(15*time.Minute).Add(15*time.Minute-time.Millisecond)))
	var events strings.Builder
	charges := map[string]string{}
	for i := range 200 {
		id, store := fmt.Sprint("D-", i), fmt.Sprint("S-", i%7)
		status := []string{"CREATED", "DELIVERING", "DELIVERED", "DELIVERED", "CANCELLED"}[i%5]
		fmt.Fprintln(&events, id, status, store)
		if status == "DELIVERED" {
			charges[id] = fmt.Sprintf(`[{"store_id":%q,"fee":3000}]`, store)
		}
	}
	require.Equal(t, "emitted 200 events to "+d.Events()+"\n", example("emitter", events.String()))
	requireViewEqualsAPI(harness.Truth{
		Counts: map[string]int64{"CREATED": 40, "DELIVERING": 40}, Live: 80, Closed: map[string]int64{"DELIVERED": 80, "CANCELLED": 40},
	})

	log := filepath.Join(d.Dir, "settlement.log")
	requireSettled := func() {
		settlement, err := process.Start(log, append(os.Environ(), "TMPDIR="+d.Dir), append([]string{filepath.Join(bin, "settlement")}, flags...)...)
		require.NoError(t, err)
		defer func() { require.NoError(t, settlement.Kill()) }()
		harness.Eventually(t, "the settlement table has the expected charges", func() (string, bool) {
			if !settlement.Running() {
				out, _ := os.ReadFile(log)
				t.Fatalf("settlement exited with code %d:\n%s", settlement.ExitCode(), out)
			}
			rows, err := tableRows(d, "settlement-table")
			for id, row := range rows {
				rows[id] = gjson.Get(row, "#.{store_id,fee}").Raw
			}
			return fmt.Sprint(rows, err), maps.Equal(rows, charges)
		})
		require.NoError(t, settlement.Stop(t.Context()))
		require.Zero(t, settlement.ExitCode())
	}
	requireSettled()

	// Both were delivered. A restarted processor recovers its table, and retracts their charges.
	example("emitter", "D-2 RETURNING\nD-3 RETURNING\nD-3 RETURNED\n")
	requireViewEqualsAPI(harness.Truth{
		Counts: map[string]int64{"CREATED": 40, "DELIVERING": 40, "RETURNING": 1}, Live: 81,
		Closed: map[string]int64{"DELIVERED": 78, "CANCELLED": 40, "RETURNED": 1},
	})
	delete(charges, "D-2")
	charges["D-3"] = `[{"store_id":"S-3","fee":4500}]`
	requireSettled()
	out, err := os.ReadFile(log)
	require.NoError(t, err)
	require.Contains(t, string(out), "retract D-2 store=S-2 fee=3000 outcome=REOPENED\n")
	require.Empty(t, d.DeadLetters())
}

// tableRows returns the last value of each key of a topic, without those that end in a tombstone.
func tableRows(d *harness.Deployment, name string) (map[string]string, error) {
	log, err := d.Client.ReadAll(d.T.Context(), d.Topic(name))
	rows := map[string]string{}
	for _, records := range log {
		for _, r := range records {
			if r.Value == nil {
				delete(rows, string(r.Key))
			} else {
				rows[string(r.Key)] = string(r.Value)
			}
		}
	}
	return rows, err
}
