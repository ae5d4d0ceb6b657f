package verify_test

import (
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"deliverystat/cmd/internal/clitest"
	"deliverystat/internal/testtier"
)

func TestExplainShowsEachEventAndTheRow(t *testing.T) {
	s := clitest.ServeFor(t, "2")
	clitest.Send(t, s.Address, clitest.Event("a", "CREATED", 50*time.Minute), clitest.Event("a", "DELIVERING", 30*time.Minute),
		clitest.Event("a", "PICKED_UP", 40*time.Minute), clitest.Record{Key: "a", Value: "{"}, clitest.Event("a", "DELIVERED", 20*time.Minute))
	s.Await(t, `"DELIVERED":1`)

	got := clitest.Invoke(t, "explain", s.Broker, "a")

	require.Equal(t, 0, got.Code, got.Stderr)
	var whats []string
	for line := range strings.Lines(got.Stdout) {
		for _, what := range []string{"applied", "stale", "refused: unreadable", "closed  "} {
			if strings.Contains(line, "  "+what) {
				whats = append(whats, strings.TrimSpace(what))
			}
		}
	}
	require.Equal(t, []string{"applied", "applied", "stale", "refused: unreadable", "applied", "closed"}, whats, got.Stdout)
	require.Contains(t, got.Stdout, " PICKED_UP orders before ")
	require.Contains(t, got.Stdout, "\nrow: DELIVERED since ")
	require.Contains(t, got.Stdout, "\nthe table agrees at position 5\n")

	unknown := clitest.Invoke(t, "explain", s.Broker, "nobody")
	require.Equal(t, 0, unknown.Code, unknown.Stderr)
	require.Contains(t, unknown.Stdout, "no records found")
	require.Contains(t, unknown.Stdout, "row: none\nthe table agrees at position ")
}

// A row that somebody wrote into the table by hand is found out.
func TestExplainFindsARowThatNoEventMade(t *testing.T) {
	testtier.Slow(t)
	s := clitest.ServeFor(t, "2")
	clitest.Send(t, s.Address, clitest.Event("a", "CREATED", time.Minute), clitest.Event("b", "CREATED", time.Minute), clitest.Event("c", "CREATED", time.Minute))
	s.Await(t, `"CREATED":3`)
	require.Equal(t, 0, s.Stop().Code)
	forgeRow(t, s.Address)

	got := clitest.Invoke(t, "explain", s.Broker, "forged")

	require.Equal(t, 1, got.Code, got.Stdout)
	require.Contains(t, got.Stdout, "delivery forged in partition 1 of")
	require.Contains(t, got.Stdout, "the table has a row, but the events produce none")
	require.Len(t, got.Lines(), 1)
}

// The beginning of the log is gone: no false alarm, but a note.
func TestExplainReportsEventsRemovedByRetention(t *testing.T) {
	testtier.Slow(t)
	s := clitest.ServeFor(t, "1")
	clitest.Send(t, s.Address, clitest.Event("a", "CREATED", 50*time.Minute), clitest.Event("a", "ASSIGNED", 30*time.Minute), clitest.Event("b", "CREATED", time.Minute))
	s.Await(t, `"ASSIGNED":1`)
	admin, err := sarama.NewClusterAdmin([]string{s.Address}, sarama.NewConfig())
	require.NoError(t, err)
	require.NoError(t, admin.DeleteRecords("delivery-events", map[int32]int64{0: 2}))
	require.NoError(t, admin.Close())

	got := clitest.Invoke(t, "explain", s.Broker, "a")

	require.Equal(t, 0, got.Code, got.Stderr)
	require.Contains(t, got.Stdout, "note: retention deleted offsets 0 to 1")
	require.Contains(t, got.Stdout, "row: none\nnot compared with the table, which reflects position 3\n")

	verified := clitest.Invoke(t, "verify", s.Broker, "--from=events")
	require.Equal(t, 0, verified.Code)
	require.Contains(t, verified.Stdout, "delivery-events/0 starts at offset 2, and has the latest event of 1 of 2 rows")
}

func TestExplainNeedsATableAndAPartitionOfTheInput(t *testing.T) {
	broker := "--kafka-brokers=" + clitest.StartBroker(t)
	missing := clitest.Invoke(t, "explain", broker, "a")
	require.Equal(t, 2, missing.Code)
	require.Contains(t, missing.Stderr, "topic latest-delivery-table does not exist")

	require.Equal(t, 0, clitest.Invoke(t, "topics", "create", broker, "--partitions=2", "--replication-factor=1").Code)
	empty := clitest.Invoke(t, "explain", broker, "a")
	require.Equal(t, 2, empty.Code)
	require.Contains(t, empty.Stderr, "has no checkpoint row")
	wrong := clitest.Invoke(t, "explain", broker, "a", "--partition=2")
	require.Equal(t, 2, wrong.Code)
	require.Contains(t, wrong.Stderr, "--partition=2: the input has partitions 0 to 1")
}
