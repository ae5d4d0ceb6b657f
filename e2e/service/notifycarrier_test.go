//go:build e2e

package service_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
	"deliverystat/e2e/scenario"
)

// carrierDied is how long ago the outage of the carrier began.
const carrierDied = 3 * time.Hour

func newGrocer(t *testing.T) *scenario.Grocer {
	t.Helper()
	return scenario.NewGrocer(scenario.NewNotifying(scenario.NewFeed(t, true)))
}

// promiseAndPageTheVan lets three promises pass: that of an order in a van, and those of two packed orders. It requires
// that only the first is raised, and returns the promise.
func promiseAndPageTheVan(g *scenario.Grocer) time.Time {
	g.T.Helper()
	g.AwaitRound()
	promise := g.Promise(map[string]string{"in-van": "PICKED_UP", "forgotten": "ASSIGNED", "punctual": "ASSIGNED"})
	g.ExpectNext("in-van overdue raised promise_passed")
	g.ExpectNoMore()
	return promise
}

// catchUpAndPageTheForgotten lets the carrier report that it has delivered one of the packed orders in time.
func catchUpAndPageTheForgotten(g *scenario.Grocer, since time.Duration, promise time.Time) {
	g.T.Helper()
	g.CatchUp(since, g.ByCarrier("punctual", "DELIVERED", promise.Add(-time.Second)))
	g.ExpectNext("forgotten overdue raised promise_passed")
	g.ExpectNoMore()
	require.True(g.T, g.Open("forgotten", "overdue").Safe)
	require.True(g.T, g.Open("in-van", "overdue").Safe)
}

// statusOfGrocer returns the exit code and the JSON of the command status.
func statusOfGrocer(g *scenario.Grocer) (int, gjson.Result) {
	result := g.Run([]string{"status"}, "--notify", "--allow-unsafe", "--dimensions=region", "--output=json")
	return result.ExitCode, gjson.Parse(result.Stdout)
}

func TestTheOutageOfACarrierHoldsOnlyItsDeliveriesThroughAFailover(t *testing.T) {
	t.Parallel()
	g := newGrocer(t)
	g.SendBackdated(g.ShopEvents)
	g.Produce(g.CarrierRecords(carrierDied)...)
	g.StartHeartbeats()
	startTwo(g.Notifying)
	promise := promiseAndPageTheVan(g)

	awaitPause(g.Notifying, "source_behind")
	code, status := statusOfGrocer(g)
	require.Equal(t, 1, code)
	require.JSONEq(t, `[["`+g.Carrier+`",true]]`, status.Get("notifications.awaited_sources.#.[topic,outage]").Raw, status.Raw)

	// Packing an overdue order sets its clock back by three hours.
	g.Promise(map[string]string{"packed-late": "CREATED"})
	g.ExpectNext("packed-late overdue raised promise_passed")
	g.Produce(g.Event("packed-late", "ASSIGNED", scenario.NowInMillis(), ""))
	g.ExpectNoMore()

	writer := g.AwaitClock(time.Now())
	require.NoError(t, writer.Kill())
	g.Replicas = slices.DeleteFunc(g.Replicas, func(r *replica.Replica) bool { return r == writer })
	g.ExpectNoMore()

	catchUpAndPageTheForgotten(g, carrierDied, promise)
	awaitNotifyCheck(t, g.Replicas[0], "")
}

func TestAFirstStartThatReadsTheCarrierFirstKnowsTheHandover(t *testing.T) {
	t.Parallel()
	g := newGrocer(t)
	g.Produce(g.CarrierRecords(carrierDied)...)
	g.Start()
	g.Settled()
	g.SendBackdated(g.ShopEvents)
	g.StartHeartbeats()
	g.Settled()

	promise := promiseAndPageTheVan(g)

	catchUpAndPageTheForgotten(g, carrierDied, promise)
}

func TestTheBatchesOfACarrierPageNobodyFalsely(t *testing.T) {
	t.Parallel()
	const lastBatch = 50 * time.Minute
	g := newGrocer(t)
	g.SendBackdated(g.ShopEvents)
	records, last := g.CarrierRecords(lastBatch), g.Now.Add(-lastBatch)
	for i := range records {
		records[i].Timestamp = last.Add(-last.Sub(records[i].Timestamp).Truncate(time.Hour))
	}
	g.Produce(records...)
	g.StartHeartbeats()
	g.Start()
	promise := promiseAndPageTheVan(g)

	awaitNotifyCheck(t, g.Replica, "")
	code, status := statusOfGrocer(g)
	require.Zero(t, code, status.Raw)
	require.JSONEq(t, `[["`+g.Carrier+`",false]]`, status.Get("notifications.awaited_sources.#.[topic,outage]").Raw)
	require.Contains(t, status.Get("notes").Raw, "notifications wait for topic "+g.Carrier)

	catchUpAndPageTheForgotten(g, lastBatch, promise)
}

func TestAcknowledgingTheOutageOfACarrierKeepsItsDeliveriesInDoubt(t *testing.T) {
	t.Parallel()
	g := newGrocer(t)
	g.SendBackdated(g.ShopEvents)
	g.Produce(g.CarrierRecords(carrierDied)...)
	g.StartHeartbeats()
	g.Start()
	promise := promiseAndPageTheVan(g)

	g.MustRun([]string{"warnings", "acknowledge", scenario.SourceSilent, g.Carrier})

	g.ExpectNext("forgotten overdue raised promise_passed", "punctual overdue raised promise_passed")
	require.Equal(t, []string{"in-van"}, raisedAsSafe(g.Notifying))
	require.Equal(t, []string{scenario.SourceSilent}, harness.WarningTypes(g.Open("punctual", "overdue").Doubts))
	awaitNotifyCheck(t, g.Replica, "")
	code, status := statusOfGrocer(g)
	require.Zero(t, code, status.Raw)
	require.JSONEq(t, `["source_silent"]`, status.Get("notifications.doubts").Raw)

	g.CatchUp(carrierDied, g.ByCarrier("punctual", "DELIVERED", promise.Add(-time.Second)))
	g.ExpectNext("punctual overdue cleared closed", "forgotten overdue cleared doubt_ended", "forgotten overdue raised promise_passed")
	require.Equal(t, []string{"forgotten", "in-van"}, raisedAsSafe(g.Notifying))
}
