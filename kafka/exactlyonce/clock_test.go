package exactlyonce

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

// brokerAhead is a broker whose clock is ahead of ours.
func brokerAhead(t *testing.T, ahead time.Duration) []string {
	t.Helper()
	c := kafkatest.Start(t, kfake.DefaultNumPartitions(1))
	c.ControlKey(int16(kmsg.DescribeTransactions), func(request kmsg.Request) (kmsg.Response, error, bool) {
		c.KeepControl()
		described := request.ResponseKind().(*kmsg.DescribeTransactionsResponse)
		for _, id := range request.(*kmsg.DescribeTransactionsRequest).TransactionalIDs {
			described.TransactionStates = append(described.TransactionStates, kmsg.DescribeTransactionsResponseTransactionState{
				TransactionalID: id, State: "Ongoing", StartTimestamp: time.Now().Add(ahead).UnixMilli(),
			})
		}
		return described, nil, true
	})
	return c.ListenAddrs()
}

// The age of a transaction is measured by one clock, because the brokers' may be ahead of the local one.
func TestHangingWriterIsFencedThoughClocksDiffer(t *testing.T) {
	testtier.Slow(t)
	hangingWriterIsFenced(t, brokerAhead(t, time.Hour))
}
