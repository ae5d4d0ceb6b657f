//go:build e2e

package board_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/browser"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

// A deployment without the ACLs of corrections counts as usual. Once it has those of
// corrections, the board closes a delivery without a restart, and settlement can tell.
func TestClosingByHand(t *testing.T) {
	t.Parallel()
	s := harness.StartSecured(t, time.Hour)
	d := harness.NewDeploymentOn(t, s.Cluster)
	d.Input = d.Topic("parcels") // the processors may write to an input with the default name
	input := "--events-topic=" + d.Input
	d.Flags = []string{input}
	d.CreateTopics("--partitions=2")
	require.NoError(t, s.Client.Allow(t.Context(), harness.ACLs(d, "answers", input, "--roles=processors,api")...))
	tokens := filepath.Join(t.TempDir(), "tokens")
	require.NoError(t, os.WriteFile(tokens, []byte("day-token day desk write\nnight-token night desk write,close\n"), 0o600))
	login := slices.Clip(s.CreateUser("answers"))
	r := d.Serve("answers", append(login, "--api-token-file="+tokens)...)
	for _, id := range []string{"D-1", "D-2"} {
		record := d.Record(id, "CREATED", 0)
		record.Partition = kafka.JavaPartition([]byte(id), 2)
		d.Produce(record)
	}
	harness.AwaitReady(t, r)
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
	waitText(t, night, "closing-why", "missing ACLs: Write on topic "+d.Events())
	broken, err := night.Axe()
	require.NoError(t, err)
	require.Empty(t, broken)
	require.NoError(t, night.Screenshot("closing"))
	denied := d.Run([]string{"close"}, closeOther...)
	require.Equal(t, 2, denied.ExitCode, denied.Stderr)
	require.Contains(t, denied.Stderr, "topics acls --roles=corrections")

	require.NoError(t, s.Client.Allow(t.Context(), harness.ACLs(d, "answers", input, "--roles=corrections")...))
	harness.Eventually(t, "the brokers know the ACL", func() (string, bool) {
		result := d.Run([]string{"close"}, closeOther...)
		return result.Stderr, result.ExitCode == 0
	})
	do(t, night, submit)
	waitValue(t, night, withoutTimes("#timeline .correction"), "Closed by hand by night desk at TIME: "+reason)
	waitShown(t, day, "no live delivery", func(s shown) bool { return s.Total == 0 })

	summaries, err := d.Client.ReadAll(t.Context(), d.Topic("delivery-summaries"))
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
