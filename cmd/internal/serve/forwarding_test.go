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

func TestAForeignAndAQuotedKeyAreForwardedToOneRow(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	address := kafkatest.StartBroker(t)
	require.Zero(t, clitest.Invoke(t, "topics", "create", "--kafka-brokers="+address, "--partitions=2", "--replication-factor=1").Code)
	quoted := quotedEvent(1)
	clitest.Send(t, address, quoted)
	s := clitest.ServeInstalled(t, address)
	s.Await(t, `"live":1`)
	id, err := strconv.Unquote(quoted.Key)
	require.NoError(t, err)
	foreign := clitest.Event(id, "DELIVERED", time.Second)
	foreign.Key = "order-1"

	clitest.Send(t, s.Address, foreign)

	s.Await(t, `"live":0`)
}
