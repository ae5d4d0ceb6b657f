//go:build e2e

package service_test

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/scenario"
)

// Kafka 4.4.0 skips the markers of the transactions that it completes while it shuts down or starts (KAFKA-20734).
func TestCountingResumesAfterEachRestartOfTheOnlyBroker(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // a broker starts slowly on a busy machine
	const restarts, deliveries, open = 20, 20_000, 500
	cluster := harness.StartBroker(t)
	a := scenario.NewBackdatedOn(t, cluster)
	a.ServeFlags = append(a.ServeFlags, "--commit-interval=5ms") // so that a transaction is nearly always being completed
	source := a.CreateSource("orders", 2)
	passFirstDay(a, 20*scenario.Day)
	finish := producePaced(a, a.Records(source, slices.Concat(
		wholeTrips("D", deliveries, 20*scenario.Day, time.Hour), scenario.Trips("open", open, 2*scenario.Day, time.Hour, "CREATED"))...))

	for i := range restarts {
		require.NoError(t, cluster.StopNode(1))
		if i%2 == 0 { // otherwise the next commit may come in time to replace the marker
			harness.Eventually(t, "a processor has given up its commit", func() (string, bool) {
				_, state := a.Replica.Ready(t.Context())
				return state, strings.Contains(state, "processors_working: ")
			})
		}
		harness.RestartBroker(t, cluster)
		began := time.Now()
		awaitCounting(a, source)
		t.Logf("restart %d: counting has caught up after %.1f s", i+1, time.Since(began).Seconds())
	}
	finish()

	brokerLog, err := os.ReadFile(cluster.LogFile(1))
	require.NoError(t, err)
	lost := strings.Count(string(brokerLog), "while trying to send transaction markers")
	t.Logf("the broker has skipped the markers of %d transactions; the replica has ended %d, and written markers for %d of an unknown producer",
		lost, strings.Count(harness.FullLog(t, a.Replica), "ended a hanging"), strings.Count(harness.FullLog(t, a.Replica), "wrote markers for"))
	require.Positive(t, lost, "the test shows nothing without a lost marker")

	a.RequireModel(open)
	a.AwaitDecided(a.Topic("delivery-summaries"))
	summaries, repeated := summariesOf(a), 0
	require.Len(t, summaries, earlyDeliveries+deliveries)
	for id, all := range summaries {
		repeated += len(all) - 1
		require.Len(t, slices.Compact(all), 1, "summaries of %s", id)
		require.Equal(t, "DELIVERED", all[0].Outcome, id)
		require.Equal(t, scenario.DeliveryTakes, all[0].ClosedAt.Sub(all[0].OpenedAt), id)
	}
	t.Logf("%d deliveries have their summary; %d summaries are repeated", len(summaries), repeated)

	a.Stop()
	require.NoError(t, a.Replica.WipeDisk())
	a.Start()
	a.RequireModel(open)
	a.MustRun([]string{"verify", "--from=events"})
}

// producePaced writes about 100 records a second, also across outages. finish writes the rest at once.
func producePaced(a *scenario.Backdated, records []kafka.Record) (finish func()) {
	pacing, hurry := context.WithCancel(a.T.Context())
	done := make(chan error, 1)
	go func() {
		var err error
		for len(records) > 0 && err == nil {
			n := len(records)
			if harness.Pause(pacing, 10*time.Millisecond); pacing.Err() == nil {
				n = 1
			}
			_, err = a.Client.Produce(a.T.Context(), records[:n]...)
			records = records[n:]
		}
		done <- err
	}()
	return func() {
		hurry()
		require.NoError(a.T, <-done)
	}
}

// awaitCounting waits until the counts include all that a source has now. Further events must keep coming.
func awaitCounting(a *scenario.Backdated, source string) {
	a.T.Helper()
	ctx := a.T.Context()
	awaitPassed := func(topic string, positions func() ([]int64, error)) {
		var ends []int64
		harness.Eventually(a.T, "the end of "+topic+" is passed", func() (string, bool) {
			at, err := positions()
			if err == nil && ends == nil {
				ends, err = a.Client.Ends(ctx, topic, kafka.Uncommitted)
			}
			passed := err == nil
			for p := 0; passed && p < len(ends); p++ {
				passed = at[p] > ends[p]
			}
			return fmt.Sprintf("at %v of %v; %v", at, ends, err), passed
		})
	}
	awaitPassed(source, func() ([]int64, error) { return a.Client.Offsets(ctx, a.Topic(sourceGroup+source), source, 2) })
	awaitPassed(a.Events(), func() ([]int64, error) {
		counts, err := a.Replica.Counts(ctx, "")
		if err != nil {
			return nil, err
		}
		return counts.AsOf.Positions(scenario.Partitions)
	})
}
