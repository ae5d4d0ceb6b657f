package verify_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/processors/records"
)

func TestExplainShowsTheEndingAfterTheEventsAreGone(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	delivered := clitest.OldEvent("a", "DELIVERED", 5*clitest.Day)
	at := gjson.Get(delivered.Value, "occurred_at").Time()
	ending := fmt.Sprintf("(?s)^a closed as DELIVERED at %s, .*\nEnding +remembered until stream time %s\n",
		at.Format(time.RFC3339Nano), at.Add(30*clitest.Day).Format(time.RFC3339Nano))
	clitest.Send(t, s.Address, delivered)
	s.EvictUntilToday(t, "a")

	require.Regexp(t, ending+"Check +the table agrees at position 2\n", clitest.Invoke(t, "explain", s.Broker, "a").Stdout)

	s.Administer(t, func(admin sarama.ClusterAdmin) error {
		return admin.DeleteRecords("delivery-events", map[int32]int64{0: 1})
	})
	got := clitest.Invoke(t, "explain", s.Broker, "a")
	require.Zero(t, got.Code, got.Stderr)
	require.Regexp(t, ending+"Check +not compared", got.Stdout)
}

// The table has skipped an old CANCELLED, which only the ending can show, and the end of a live delivery.
func TestVerifyChecksOldEventsOfASource(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	s.Administer(t, func(admin sarama.ClusterAdmin) error {
		return admin.CreateTopic("orders", &sarama.TopicDetail{NumPartitions: 1, ReplicationFactor: 1}, false)
	})
	counted := []clitest.Record{clitest.OldEvent("live", "PICKED_UP", 6*clitest.Day), clitest.OldEvent("ended", "CREATED", 6*clitest.Day), clitest.OldEvent("ended", "DELIVERED", 5*clitest.Day), clitest.OldEvent("later", "DELIVERED", 3*clitest.Day)}
	clitest.Send(t, s.Address, counted...)
	s.EvictUntilToday(t, "later")
	clitest.SendTo(t, s.Address, "orders", append(counted, clitest.OldEvent("ended", "CANCELLED", 5*clitest.Day-time.Hour), clitest.OldEvent("live", "DELIVERED", 5*clitest.Day))...)

	got := clitest.Invoke(t, "verify", s.Broker, "--from=events", "--sources=orders", "--timeout=8s")

	require.Equal(t, 1, got.Code, got.Stdout+got.Stderr)
	require.Contains(t, got.Stdout, "\nskipped: 2 events of orders/0 in offsets 4 to 5 (first: delivery \"ended\") never took effect\n")
	require.Regexp(t, "^deliverystat status ", advice(t, got), "no processor consumes the source")
}

// Before the migration, an event was late, a settlement closed a delivery again, and --accept-late revived one.
func TestVerifyAndExplainOnAMigratedTable(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1", clitest.NoEndings)
	clitest.Send(t, s.Address, clitest.OldEvent("settled", "DELIVERED", 6*clitest.Day), clitest.OldEvent("revived", "DELIVERED", 5*clitest.Day), clitest.Event("today", "CREATED", time.Hour),
		clitest.Event("late", "CREATED", 6*clitest.Day), clitest.Event("settled", "DELIVERED", time.Hour))
	s.AwaitTally(t, clitest.Tally{Live: 1, Delivered: 1})
	require.Zero(t, s.Stop().Code)
	clitest.Unmigrate(t, s.Address, 3)
	s = clitest.ServeAt(t, s.Address, "1")
	clitest.Send(t, s.Address, clitest.Event("after", "CREATED", time.Minute))
	s.AwaitTally(t, clitest.Tally{Live: 2, Delivered: 1})

	require.Contains(t, s.RequireVerified(t), "partly compared", "the first five records were counted by other rules")
	const otherRules = "offsets before 5 were processed without the current endings, so their results may differ"
	for id, want := range map[string]string{"settled": otherRules, "late": otherRules, "today": "the table agrees", "after": "the table agrees"} {
		got := clitest.Invoke(t, "explain", s.Broker, id)
		require.Zero(t, got.Code, got.Stdout)
		require.Contains(t, got.Stdout, want)
	}

	created := clitest.Event("revived", "CREATED", 6*clitest.Day)
	created.Headers = map[string]string{records.HeaderAcceptLate: "true"}
	clitest.Send(t, s.Address, created)
	s.AwaitTally(t, clitest.Tally{Live: 3, Delivered: 1})
	got := clitest.Invoke(t, "verify", s.Broker, "--from=events")
	require.Equal(t, 1, got.Code, got.Stdout)
	require.Contains(t, got.Stdout, "\nrevived: 1 event of delivery-events/0 in offsets 1 to 1 (first: delivery \"revived\") ended deliveries that are live again")
	require.Equal(t, "deliverystat reconcile export.csv --as-of=now "+s.Broker, advice(t, got))

	repaired := s.Reconcile(t, clitest.ExportHeader+clitest.ExportRow("revived", "DELIVERED", 5*clitest.Day), "--repair", "--partial", "--as-of=now")
	require.Zero(t, repaired.Code, repaired.Stdout+repaired.Stderr)
	s.AwaitTally(t, clitest.Tally{Live: 2, Delivered: 1})
	s.RequireVerified(t)
}
