//go:build e2e

package service_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/scenario"
)

func TestATruncatedInputHidesNoLag(t *testing.T) {
	t.Parallel()
	s := scenario.NewTruncation(t)
	processor := s.Serve("processor", "--roles=processors", "--session-timeout=5m") // it stays in its group while paused
	reader, counter := s.Serve("reader", "--roles=api", "--stale-after=3s"), s.Serve("counter", "--roles=counts", "--stale-after=3s")
	s.AwaitCurrent(reader, counter)

	t.Log("no processor has noticed the loss")
	require.NoError(t, processor.Pause())
	s.LoseRecords(counter)
	position := s.Send(scenario.Emptied, 5)
	require.NoError(t, counter.Kill())
	require.NoError(t, counter.Start())
	harness.Eventually(t, "a replica that starts now is stale", func() (string, bool) {
		counts, err := counter.Counts(t.Context(), "")
		return fmt.Sprint(counts, err), err == nil && counts.AsOf.Stale
	})
	s.RequireNotReached(counter, "/v1/counts", position)
	s.RequireUnprocessed(5 + 13) // the surviving records are read again
	require.NoError(t, processor.Resume())
	s.AwaitCurrent(reader, counter)
	harness.AwaitValue(t, reader, "/v1/counts", "warnings.#.reason", `["topic_replaced"]`)

	t.Log("the advised repair reaches every partition")
	rows := []string{"delivery_id,status,occurred_at\n"}
	const lost = 40
	for i := range lost {
		rows = append(rows, fmt.Sprintf("LOST-%d,CREATED,%s\n", i, s.Created.Add(-time.Minute).Format(time.RFC3339)))
	}
	export := s.WriteFile("export.csv", strings.Join(rows, ""))
	repair := s.Run([]string{"reconcile", export}, "--as-of=now", "--in-flight=0s", "--partial", "--repair")
	require.Contains(t, repair.Stdout, ": 40 corrected, 0 remaining", repair.Stderr)
	s.Live += lost
	s.AwaitCurrent(reader, counter)

	t.Log("the warning has ended")
	s.MustRun([]string{"warnings", "acknowledge", "events_lost"})
	harness.AwaitWarningTypes(t, reader)
	s.RequireStallIsSeen(scenario.Emptied, processor, reader, counter)
	s.RequireStallIsSeen(scenario.Shortened, processor, reader, counter)
	s.MustRun([]string{"status", "--allow-unsafe"})
	s.MustRun([]string{"verify"})

	t.Log("an event below the position is rejected")
	damaged := s.Record("D-damaged", "CREATED", 0)
	damaged.Partition, damaged.Value = scenario.Emptied, []byte("{")
	s.Produce(damaged)
	harness.AwaitValue(t, reader, "/v1/counts", "as_of.rejected_events", "1")

	t.Log("the partition outgrows its position")
	counts, err := reader.Counts(t.Context(), "wait=30s&min_position="+s.Send(scenario.Shortened, 250))
	require.NoError(t, err)
	require.EqualValues(t, s.Live, counts.Live)
	s.AwaitCurrent(reader, counter)
}
