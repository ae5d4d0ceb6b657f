//go:build e2e

package e2e_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/browser"
	"deliverystat/e2e/guide"
	"deliverystat/e2e/kafka"
)

// A deployment with the ACLs of an older release counts as before. Once it has those of
// corrections, the board closes a delivery without a restart, and settlement can tell.
func TestClosingByHand(t *testing.T) {
	beforeRelease(t, "TestClosingChangesNoOtherDelivery in cmd")
	t.Parallel()
	s := startSecured(t, time.Hour)
	d := newDeploymentOn(t, s.Cluster)
	d.createTopics("--partitions=2")
	require.NoError(t, s.client.Allow(t.Context(), acls(d, "answers", "--roles=processors,api")...))
	tokens := filepath.Join(t.TempDir(), "tokens")
	require.NoError(t, os.WriteFile(tokens, []byte("day-token day desk write\nnight-token night desk write,close\n"), 0o600))
	login := slices.Clip(s.password("answers"))
	r := d.serve("answers", append(login, "--api-token-file="+tokens)...)
	for _, id := range []string{"D-1", "D-2"} {
		record := d.record(id, "CREATED", 0)
		record.Partition = kafka.JavaPartition([]byte(id), 2)
		d.produce(record)
	}
	waitReady(t, r)
	day, night := openDesk(t, r, "day-token"), openDesk(t, r, "night-token")
	for page, offered := range map[*browser.Page]bool{day: false, night: true} {
		waitShown(t, page, "both deliveries", func(s shown) bool { return s.Total == 2 })
		waitText(t, page, "list", "D-1")
		do(t, page, `Array.from(document.querySelectorAll("#list td button")).find((b) => b.textContent === "D-1").click();`)
		waitText(t, page, "taken", "Unclaimed")
		hidden, err := browser.Eval[bool](page, `document.getElementById("closing").hidden`)
		require.NoError(t, err)
		require.Equal(t, offered, !hidden)
	}
	const reason = `<b>duplicate</b> & "void"`
	const submit = `document.getElementById("closing").open = true; document.getElementById("closing-status").value = "CANCELLED";
		document.getElementById("closing-reason").value = '` + reason + `'; document.getElementById("closing-send").click();`
	closeOther := append(login, "D-2", "--status=FAILED", "--reason=lost", "--by=cron")

	do(t, night, submit)
	waitText(t, night, "closing-why", "missing ACLs: Write on topic "+d.events())
	broken, err := night.Axe()
	require.NoError(t, err)
	require.Empty(t, broken)
	require.NoError(t, night.Screenshot("closing"))
	denied := d.run([]string{"close"}, closeOther...)
	require.Equal(t, 2, denied.ExitCode, denied.Stderr)
	require.Contains(t, denied.Stderr, "topics acls --roles=corrections")

	require.NoError(t, s.client.Allow(t.Context(), acls(d, "answers", "--roles=corrections")...))
	eventually(t, "the brokers know the ACL", func() (string, bool) {
		result := d.run([]string{"close"}, closeOther...)
		return result.Stderr, result.ExitCode == 0
	})
	do(t, night, submit)
	waitText(t, night, "timeline", "Closed by hand by night desk: "+reason)
	waitShown(t, day, "no live delivery", func(s shown) bool { return s.Total == 0 })

	summaries, err := d.client.ReadAll(t.Context(), d.topic("delivery-summaries"))
	require.NoError(t, err)
	authors := map[string]string{}
	for _, partition := range summaries {
		for _, record := range partition {
			var summary struct {
				Outcome    string
				Correction struct{ Kind, By, Reason string }
			}
			require.NoError(t, json.Unmarshal(record.Value, &summary))
			authors[string(record.Key)] = strings.Join([]string{summary.Outcome, summary.Correction.Kind, summary.Correction.By, summary.Correction.Reason}, ", ")
		}
	}
	require.Equal(t, map[string]string{"D-1": "CANCELLED, close, night desk, " + reason, "D-2": "FAILED, close, cron, lost"}, authors)
}

// The manual's view reads files with the new columns beside those of an older release.
func TestTheArchiveShowsCorrections(t *testing.T) {
	t.Parallel()
	d := newDeployment(t)
	d.createTopics("--partitions=1")
	at := time.Now().UTC().Add(-48 * time.Hour)
	when := `"` + at.Format(time.RFC3339) + `"`
	mark := `"correction":{"kind":"close","by":"night desk","reason":"duplicate","as_of":` + when + `}`
	d.produce(kafka.Record{Topic: d.topic("delivery-summaries"), Timestamp: at, Key: []byte("BY-HAND"), Value: []byte(
		`{"delivery_id":"BY-HAND","outcome":"CANCELLED","status":"CANCELLED",` + mark + `,"opened_at":` + when + `,"closed_at":` + when +
			`,"timeline":[{"status":"CANCELLED","first":` + when + `,"last":` + when + `,` + mark + `}]}`)})
	folder := t.TempDir()
	d.mustRun([]string{"archive"}, "--to="+filepath.Join(folder, "archive"), "--since="+at.Format(time.DateOnly))
	require.NoError(t, os.CopyFS(filepath.Join(folder, "archive"), os.DirFS("../cmd/internal/archive/testdata/v1")))
	program, err := exec.CommandContext(t.Context(), "duckdb/install").Output()
	require.NoError(t, err, "installing DuckDB")
	var script string
	for _, name := range []string{"macros", "corrections"} {
		blocks, err := guide.Examples("../docs/reference/archive.md", name)
		require.NoError(t, err)
		script += blocks[0]
	}
	script += "SELECT count(*) FROM delivery_summaries, unnest(timeline) AS t(s) WHERE s.correction.kind = 'close';"

	cmd := exec.CommandContext(t.Context(), strings.TrimSpace(string(program)), "-csv", "-noheader", "-bail", "-init", "/dev/null")
	cmd.Dir, cmd.Stdin = folder, strings.NewReader(script)
	out, err := cmd.CombinedOutput()

	require.NoError(t, err, "%s", out)
	require.Equal(t, "BY-HAND,CANCELLED,close,night desk,duplicate\n1\n", strings.NewReplacer("\r", "", `"`, "").Replace(string(out)))
}
