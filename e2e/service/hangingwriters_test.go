//go:build e2e

package service_test

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/scenario"
)

func TestTheDeskAndTheNotifierEndTheirHangingTransactions(t *testing.T) {
	t.Parallel()
	b := loseMarkersOf(t, harness.StartBroker(t))
	for _, how := range []string{keepsRunning, restarts} {
		t.Run("a change of the desk/"+how, func(t *testing.T) {
			t.Parallel()
			d := harness.NewDeploymentOn(t, b)
			d.CreateTopics("--partitions=2")
			one, two := d.Serve("one", harness.DeskFlags(t)...), d.Serve("two", harness.DeskFlags(t)...)
			harness.AwaitReady(t, one, two)
			loss := &markerLoss{trigger: d.Topic("delivery-desk")}
			end := b.lose(d, loss)

			code, body := harness.RequestAs(t, one, "kim", http.MethodPut, "/v1/rules/stuck-after/created", `{"after":"1 hour"}`)
			require.Equal(t, http.StatusOK, code, body)
			loss.await(t)
			if how == restarts {
				require.NoError(t, one.Kill())
			}
			end()

			harness.AwaitThresholds(t, 1, two)
			require.EqualValues(t, 3600, stuck(t, two))
		})

		t.Run("a notification/"+how, func(t *testing.T) {
			t.Parallel()
			n := scenario.NewNotifying(scenario.FeedOf(harness.NewDeploymentOn(t, b), false))
			topic := n.Topic("delivery-notifications")
			loss := &markerLoss{trigger: topic, topics: []string{topic}}
			end := b.lose(n.Deployment, loss)
			n.SendBackdated(scenario.Orders("P", 1, 4*time.Hour, 0, ""))
			n.Start()

			n.Await("the marker of a notification is lost", func() (string, bool) { return "it is not", loss.lost.Load() > 0 })
			if how == restarts {
				n.Stop()
			}
			end()
			if how == restarts {
				n.Start()
			}

			n.ExpectNext("P-0 stuck raised time_in_status backdated")
		})
	}
}
