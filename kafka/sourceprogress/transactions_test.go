package sourceprogress_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"deliverystat/kafka/sourceprogress"
)

func TestAnOpenTransactionIsFoundDatedAndAwaited(t *testing.T) {
	t.Parallel()
	f := start(t)
	send := func(client *kgo.Client, partition int32, ago time.Duration) {
		record := &kgo.Record{Partition: partition, Value: []byte("event"), Timestamp: time.Now().Add(-ago)}
		require.NoError(t, client.ProduceSync(t.Context(), record).FirstErr())
	}
	plain := f.connect(t)
	shop := f.connect(t, kgo.TransactionalID("shop"))
	send(plain, 0, 0)
	send(plain, 1, time.Hour)
	require.NoError(t, shop.BeginTransaction())
	send(shop, 1, time.Hour)
	send(plain, 1, 0)
	send(shop, 2, 0)
	send(shop, 3, time.Hour)

	open, err := f.reader.OpenTransactions(t.Context(), 4)
	require.NoError(t, err)
	require.Equal(t, []sourceprogress.Transaction{
		{Topic: topic, Partition: 1, Offset: 1, End: 3},
		{Topic: topic, Partition: 2, End: 1},
		{Topic: topic, Partition: 3, End: 1},
	}, open)
	for staleAfter, want := range map[time.Duration][]bool{0: {true, false, true}, 2 * time.Hour: {false, false, false}} {
		f.reader.StaleAfter = staleAfter
		for i := range open {
			hangs, err := f.reader.Hangs(t.Context(), open[i])
			require.NoError(t, err)
			require.Equal(t, want[i], hangs, open[i])
		}
	}
	still, err := f.reader.StillOpen(t.Context(), open)
	require.NoError(t, err)
	require.Equal(t, open, still)

	_, ranges, err := f.reader.StableRanges(t.Context(), func(awaited sourceprogress.Transaction) {
		require.Equal(t, open[0], awaited)
		require.NoError(t, shop.EndTransaction(t.Context(), kgo.TryCommit))
		require.NoError(t, shop.BeginTransaction())
		send(shop, 2, 0) // a later transaction is not awaited
	})
	require.NoError(t, err)
	require.Equal(t, []sourceprogress.Range{{End: 1}, {End: 3}, {End: 1}, {End: 1}}, ranges)
	still, err = f.reader.StillOpen(t.Context(), open)
	require.NoError(t, err)
	require.Empty(t, still)
}
