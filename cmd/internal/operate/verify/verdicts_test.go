package verify_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
	"deliverystat/model"
)

func TestExplainSaysThatItsVerdictLeavesOutARejectedRecord(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	clitest.Send(t, s.Address, eventAt("a", "CREATED", "10:00", ""), eventAt("a", "DELIVERED", "noon", ""))
	s.Await(t, `"rejected_events":1`)

	got := clitest.Invoke(t, "explain", s.Broker, "a", "--partition=0").Stdout

	require.Contains(t, got, "/0/0. That leaves out 1 rejected record.\n    run: deliverystat dead-letters list "+s.Broker+"\n")
}

func TestExplainSaysThatItsVerdictLeavesOutARecordThatASourceHasRejected(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	address := kafkatest.StartBroker(t)
	kafkatest.MakeTopic(t, address, "orders", 1, nil)
	clitest.SendTo(t, address, "orders", eventAt("a", "CREATED", "10:00", ""), eventAt("a", "DELIVERED", "noon", ""))
	s := clitest.ServeAt(t, address, "1", "--sources=orders")
	s.Await(t, `"rejected_events":1`)

	got := clitest.Invoke(t, "explain", s.Broker, "a", "--sources=orders").Stdout

	require.Contains(t, got, "orders/0/0. That leaves out 1 rejected record.\n    run: deliverystat dead-letters list ")
}

func TestExplainWithAPartitionSpeaksOnlyOfThatPartition(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "2")
	clitest.Send(t, s.Address, eventAt("a", "CREATED", "10:00", ""))
	s.Await(t, `"live":1`)
	other := strconv.Itoa(int(1 - kafka.Murmur2.Partition([]byte("a"), 2)))

	got := clitest.Columns(clitest.Invoke(t, "explain", s.Broker, "a", "--partition="+other).Stdout)

	require.Contains(t, got, "a was not found in partition "+other+" of the table. Without --partition, explain searches the whole table.\n")
	require.Contains(t, got, "\nSearched|partition "+other+" of the table, the rejected records, and ")
	require.Contains(t, got, "\nNot searched|other partitions\n")
}

func TestExplainLocatesAForwardedEventWhereItsProducerWroteIt(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "2")
	home := kafka.Murmur2.Partition([]byte("a"), 2)
	event := eventAt("a", "CREATED", "10:00", "")
	for n := 0; kafka.Murmur2.Partition([]byte(event.Key), 2) == home; n++ {
		event.Key = strconv.Itoa(n)
	}
	clitest.Send(t, s.Address, event)
	s.Await(t, `"live":1`)

	got := clitest.Invoke(t, "explain", s.Broker, "a").Stdout

	require.Contains(t, got, "because its latest event is delivery-events/"+strconv.Itoa(int(1-home))+"/")
}

func TestExplainSaysThatADeliveryWasAbandoned(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	clitest.Send(t, s.Address, clitest.OldEvent("a", "CREATED", 7*clitest.Day+time.Hour), clitest.Event("b", "ASSIGNED", time.Minute))
	s.Await(t, `"ABANDONED":1`)

	got := clitest.Invoke(t, "explain", s.Broker, "a").Stdout

	require.Regexp(t, `^a is closed as ABANDONED since \S+, because it has had no event for --abandon-after\.\n`, got)
}

func TestVerifyAdvisesTheRepairOfAnEventThatTheTableLacks(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeUsersInput(t, "1")
	misplaced := eventAt("a", "CREATED", "10:00", "")
	misplaced.Key = "another key"
	clitest.SendTo(t, s.Address, s.Input, misplaced)
	s.Await(t, `"rejected_events":1`)

	got := clitest.Invoke(t, "verify", s.Broker, clitest.UsersInputFlag, "--from=events", "-o", "json")

	require.Equal(t, 1, got.Code, got.Stdout)
	require.Equal(t, `["events_missing","The table lacks events, or a source does not exist."]`, gjson.Get(got.Stdout, "[result,verdict]").Raw)

	dryRun := runAsPrinted(t, gjson.Get(got.Stdout, "command").Str)
	require.Regexp(t, `\n    run: deliverystat reread `, dryRun.Stdout)
	repaired := runAsPrinted(t, advice(t, dryRun))

	require.Zero(t, repaired.Code, repaired.Stdout+repaired.Stderr)
	s.AwaitTally(t, clitest.Tally{Live: 1})
	s.RequireVerified(t, clitest.UsersInputFlag)
}

func TestVerifyAdvisesTheRepairOfSkippedEventsThatHaveNoWarning(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	address := kafkatest.StartBroker(t)
	kafkatest.MakeTopic(t, address, "orders", 1, nil)
	clitest.SendTo(t, address, "orders", clitest.Event("a", "CREATED", time.Hour))
	s := clitest.ServeAt(t, address, "1", "--sources=orders")
	s.Await(t, `"live":1`)
	require.Zero(t, s.Stop().Code)
	clitest.SendTo(t, address, "orders", clitest.Event("a", "DELIVERED", time.Minute))
	require.Zero(t, clitest.Invoke(t, "leave", s.Broker, "--instance-id=one", "--sources=orders").Code)
	resetOffset(t, address, "orders", 2)
	clitest.SendTo(t, address, "orders", clitest.Event("b", "CREATED", time.Minute))
	s = clitest.ServeInstalled(t, address, "--sources=orders")
	s.Await(t, `"events_skipped"`)
	acknowledged := clitest.Invoke(t, "warnings", "acknowledge", "events_skipped", s.Broker)
	require.Zero(t, acknowledged.Code, acknowledged.Stderr)

	got := clitest.Invoke(t, "verify", s.Broker, "--from=events", "--sources=orders")

	require.Contains(t, got.Stdout, "\nskipped: 1 event of orders/0 ")
	repaired := runAsPrinted(t, advice(t, runAsPrinted(t, advice(t, got))))
	require.Zero(t, repaired.Code, repaired.Stdout+repaired.Stderr)
	s.AwaitTally(t, clitest.Tally{Live: 1, Delivered: 1})
	s.RequireVerified(t, "--sources=orders")
}

// resetOffset commits an offset for the only partition of a source, as an operator does.
func resetOffset(t *testing.T, address, source string, offset int64) {
	t.Helper()
	group := new(model.NewTopics("", "")).NormalizeGroup(source)
	coordinator, err := kafkatest.ClientOf(t, address).Coordinator(group)
	require.NoError(t, err)
	request := &sarama.OffsetCommitRequest{Version: 2, ConsumerGroup: group, ConsumerGroupGeneration: -1, RetentionTime: -1}
	request.AddBlock(source, 0, offset, 0, "")
	response, err := coordinator.CommitOffset(request)
	require.NoError(t, err)
	require.Equal(t, sarama.ErrNoError, response.Errors[source][0])
}

func TestVerifyAdvisesRereadOnlyIfRowsDifferFromTheirEvents(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "2")
	clitest.Send(t, s.Address, clitest.Event("a", "CREATED", time.Minute), clitest.Event("b", "CREATED", time.Minute), clitest.Event("c", "CREATED", time.Minute))
	s.Await(t, `"CREATED":3`)
	require.Zero(t, s.Stop().Code)
	forgeRow(t, s.Address)

	for from, want := range map[string]string{"table": "", "events": "deliverystat reread " + s.Broker + " --dry-run"} {
		got := clitest.Invoke(t, "verify", s.Broker, "--from="+from, "-o", "json").Stdout

		require.Equal(t, "counts_differ", gjson.Get(got, "result").Str)
		require.Equal(t, want, gjson.Get(got, "command").Str)
	}
}

func TestVerifyAdvisesStatusIfASourceDoesNotExist(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	clitest.Send(t, s.Address, eventAt("a", "CREATED", "10:00", ""))
	s.Await(t, `"live":1`)

	got := clitest.Invoke(t, "verify", s.Broker, "--from=events", "--sources=misspelled")

	require.Equal(t, 1, got.Code, got.Stdout)
	require.Contains(t, runAsPrinted(t, advice(t, got)).Stdout, "source misspelled does not exist")
}

func TestVerifyGivesTheReasonOfTheDeadLetterForAnInvalidEventWithAnotherKey(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	invalid := eventAt("a", "CREATED", "noon", "")
	invalid.Key = ""
	clitest.Send(t, s.Address, invalid)
	require.Contains(t, s.AwaitDeadLetters(t, 1)[0], "invalid_time")
	s.Await(t, `"rejected_events":1`)

	got := clitest.Invoke(t, "verify", s.Broker, "--from=events").Stdout

	require.Contains(t, got, "invalid_time")
	require.NotContains(t, got, "key_mismatch")
}
