//go:build e2e

package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
)

// Four parcels were delivered two hours ago, but the connector is behind. reconcile closes them at their last events,
// 30 hours ago, and the real closings must still count when they arrive.
func TestARealClosingReplacesTheGuessOfReconcile(t *testing.T) {
	beforeRelease(t, "TestDeletesRemovalsAndGuessesInAnyOrderOfArrival and TestDeletesAndGuessesAfterAnEviction in processors")
	t.Parallel()
	live := "delivery_id,status,updated_at\n" + exportRows("recent", 6, "CREATED", time.Hour)
	for name, guess := range map[string]struct {
		export string
		flags  []string
	}{
		"only updated_at": {export: live + exportRows("behind", 4, "DELIVERED", 2*time.Hour)},
		"close-missing":   {export: live, flags: []string{"--close-missing=DELIVERED"}},
	} {
		for lifecycle, profile := range map[string]string{"": "", " and a final status": "final: [DELIVERED]"} {
			t.Run(name+lifecycle, func(t *testing.T) {
				t.Parallel()
				c := newCorrecting(t, true)
				c.restartWith(profile)
				c.send("behind", 4, "PICKED_UP", 30*time.Hour, fmt.Sprintf(`,"promised_by":%q`, start.Add(-3*time.Hour).Format(time.RFC3339)))
				c.send("recent", 6, "CREATED", time.Hour, "")
				outcomes := view{"promises=true", "[live,closed.DELIVERED,promises.on_time,promises.late]"}
				c.requireView(outcomes, "[10,0,0,0]")
				c.applyExport(guess.export, guess.flags...)
				c.requireView(outcomes, "[6,0,0,0]")

				c.send("behind", 4, "DELIVERED", 2*time.Hour, "")
				c.requireView(outcomes, "[6,4,0,4]")
				delivery := awaitResponse(t, c.replica, "deliveries/behind-0")
				for _, field := range []string{"since", "closed_at"} {
					require.Equal(t, start.Add(-2*time.Hour), gjson.GetBytes(delivery, field).Time(), "%s of %s", field, delivery)
				}
				require.Empty(t, apartFromSilence(c.settled().Warnings))
				c.mustRun([]string{"verify", "--from=events"})
			})
		}
	}
}

func TestARemovalHoldsAgainstAnOlderFinalStatus(t *testing.T) {
	beforeRelease(t, "TestDeletesRemovalsAndGuessesInAnyOrderOfArrival in processors")
	t.Parallel()
	c := newCorrecting(t, true)
	c.restartWith("final: [DELIVERED]")
	for _, prefix := range []string{"test", "missing"} {
		c.send(prefix, 2, "PICKED_UP", 4*time.Hour, "")
	}
	c.send("recent", 6, "CREATED", 0, "")
	c.mustRun([]string{"remove", "test-0", "test-1"}, "--reason=test orders")
	c.applyExport("delivery_id,status,updated_at\n"+exportRows("recent", 6, "CREATED", 0), "--remove-missing")
	c.requireView(liveAndClosed, "[6,0]")

	for _, prefix := range []string{"test", "missing"} {
		c.send(prefix, 2, "DELIVERED", 2*time.Hour, "")
		c.requireView(liveAndClosed, "[6,0]")
	}
	c.mustRun([]string{"verify", "--from=events"})
}

// exportRows returns a CSV line for each delivery of parcels, with a column for each time.
func exportRows(prefix string, n int, status string, ago ...time.Duration) string {
	var rows strings.Builder
	for i := range n {
		fmt.Fprint(&rows, prefix, "-", i, ",", status)
		for _, d := range ago {
			fmt.Fprint(&rows, ",", start.Add(-d).Format(time.RFC3339))
		}
		rows.WriteByte('\n')
	}
	return rows.String()
}

// applyExport runs reconcile --apply with an export that has just been taken.
func (c *correcting) applyExport(export string, flags ...string) {
	c.t.Helper()
	file := filepath.Join(c.dir, "export.csv")
	require.NoError(c.t, os.WriteFile(file, []byte(export), 0o600))
	c.mustRun([]string{"reconcile", file, "--apply", "--as-of=now", "--in-flight=1s"}, flags...)
}
