package serve_test

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
)

// quotedEvent returns an event with a quoted key, which belongs to one of two partitions. Its plain ID belongs to partition 0.
func quotedEvent(partition int32) clitest.Record {
	for i := 0; ; i++ {
		r := clitest.Event(fmt.Sprint("Q-", i), "CREATED", time.Minute)
		quoted := strconv.Quote(r.Key)
		if kafka.Murmur2.Partition([]byte(r.Key), 2) == 0 && kafka.Murmur2.Partition([]byte(quoted), 2) == partition {
			r.Key = quoted
			return r
		}
	}
}

// requireNotForwarded sends an event with a foreign key to partition 0, and requires its dead letter.
func requireNotForwarded(t *testing.T, s *clitest.Served) {
	t.Helper()
	s.Await(t, `"live":1`)
	foreign := clitest.Event("D-1", "CREATED", time.Minute)
	foreign.Key = "foobar"
	require.Zero(t, kafka.Murmur2.Partition([]byte(foreign.Key), 2))

	clitest.Send(t, s.Address, foreign)

	require.Contains(t, s.AwaitDeadLetters(t, 1)[0], "quoted or wrapped keys")
	s.Await(t, `"live":1`)
}

func TestAForeignKeyIsNotForwardedIfAnotherPartitionHasAQuotedKey(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "2")
	clitest.Send(t, s.Address, quotedEvent(1))

	requireNotForwarded(t, s)
}

// The row is in the partition of its plain ID, so the table does not show that its key is quoted.
func TestAForeignKeyIsNotForwardedIfTheFirstStartHasFoundAQuotedKey(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	address := kafkatest.StartBroker(t)
	require.Zero(t, clitest.Invoke(t, "topics", "create", "--kafka-brokers="+address, "--partitions=2", "--replication-factor=1").Code)
	clitest.Send(t, address, quotedEvent(0))

	requireNotForwarded(t, clitest.ServeInstalled(t, address))
}
