//go:build e2e

package service_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/scenario"
)

// Four parcels were delivered two hours ago, but the connector is behind. reconcile closes them at their last events,
// 30 hours ago, and the real closings must still count when they arrive.
func TestARealClosingReplacesTheGuessOfReconcile(t *testing.T) {
	t.Parallel()
	live := "delivery_id,status,updated_at\n" + scenario.ExportRows("recent", 6, "CREATED", time.Hour)
	for name, guess := range map[string]struct {
		export string
		flags  []string
	}{
		"only updated_at": {export: live + scenario.ExportRows("behind", 4, "DELIVERED", 2*time.Hour)},
		"close-missing":   {export: live, flags: []string{"--close-missing=DELIVERED"}},
	} {
		for lifecycle, profile := range map[string]string{"": "", " and a final status": "final: [DELIVERED]"} {
			t.Run(name+lifecycle, func(t *testing.T) {
				t.Parallel()
				c := scenario.NewCorrecting(t, true)
				c.RestartWith(profile)
				c.Send("behind", 4, "PICKED_UP", 30*time.Hour, fmt.Sprintf(`,"promised_by":%q`, harness.BaseTime.Add(-3*time.Hour).Format(time.RFC3339)))
				c.Send("recent", 6, "CREATED", time.Hour, "")
				outcomes := scenario.View{Query: "promises=true", Path: "[live,closed.DELIVERED,promises.on_time,promises.late]"}
				c.RequireView(outcomes, "[10,0,0,0]")
				c.ApplyExport(guess.export, guess.flags...)
				c.RequireView(outcomes, "[6,0,0,0]")

				c.Send("behind", 4, "DELIVERED", 2*time.Hour, "")
				c.RequireView(outcomes, "[6,4,0,4]")
				delivery := harness.AwaitResponse(t, c.Replica, "deliveries/behind-0")
				for _, field := range []string{"since", "closed_at"} {
					require.Equal(t, harness.BaseTime.Add(-2*time.Hour), gjson.GetBytes(delivery, field).Time(), "%s of %s", field, delivery)
				}
				require.Empty(t, scenario.ApartFromSilence(c.Settled().Warnings))
				c.MustRun([]string{"verify", "--from=events"})
			})
		}
	}
}

func TestARemovalHoldsAgainstAnOlderFinalStatus(t *testing.T) {
	t.Parallel()
	c := scenario.NewCorrecting(t, true)
	c.RestartWith("final: [DELIVERED]")
	for _, prefix := range []string{"test", "missing"} {
		c.Send(prefix, 2, "PICKED_UP", 4*time.Hour, "")
	}
	c.Send("recent", 6, "CREATED", 0, "")
	c.MustRun([]string{"remove", "test-0", "test-1"}, "--reason=test orders")
	c.ApplyExport("delivery_id,status,updated_at\n"+scenario.ExportRows("recent", 6, "CREATED", 0), "--remove-missing")
	c.RequireView(liveAndClosed, "[6,0]")

	for _, prefix := range []string{"test", "missing"} {
		c.Send(prefix, 2, "DELIVERED", 2*time.Hour, "")
		c.RequireView(liveAndClosed, "[6,0]")
	}
	c.MustRun([]string{"verify", "--from=events"})
}
