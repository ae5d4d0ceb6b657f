package exactlyonce

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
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

// Package hanging would otherwise give a transaction the outcome of another.
func TestEachTransactionHasItsOwnTimestamp(t *testing.T) {
	start := time.UnixMilli(1_800_000_000_000)
	now := start
	clock := &brokerClock{local: func() time.Time { return now }}
	var got []int64
	for _, step := range []time.Duration{0, 0, -100 * time.Millisecond, time.Second} {
		now = now.Add(step)
		clock.beginTransaction()
		got = append(got, clock.began.Sub(start).Milliseconds())
	}
	require.Equal(t, []int64{0, 1, 2, 900}, got)
}
