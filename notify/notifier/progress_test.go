package notifier_test

import (
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"deliverystat/notify/notifier"
)

func TestOnlyACommittedRoundIsProgress(t *testing.T) {
	c := newCluster(t).withTopics()
	config := sarama.NewConfig()
	config.Version = sarama.V2_8_0_0
	client, err := sarama.NewClient(c.brokers, config)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, client.Close()) })
	progress := func() time.Time {
		last, err := notifier.LastProgress(t.Context(), client, topics)
		require.NoError(t, err)
		return last.At
	}
	write := func(key string, from time.Time, n int) {
		for i := range n {
			r := &kgo.Record{Topic: topics.OpenNotifications, Key: []byte(key), Value: []byte("{}")}
			r.Timestamp = from.Add(time.Duration(i) * time.Second)
			c.client.Produce(t.Context(), r, nil)
		}
		require.NoError(t, c.client.Flush(t.Context()))
	}
	start := time.Now().Add(-time.Hour).Truncate(time.Second)
	require.Zero(t, progress())

	write("writer", start, 30)
	require.WithinDuration(t, start, progress(), 0)

	write("checkpoint", start.Add(time.Minute), 2)
	write("writer", start.Add(2*time.Minute), 100)
	require.WithinDuration(t, start.Add(61*time.Second), progress(), 0)

	c.replica("one", "D-1").owner.Store(true)
	c.expect("D-1 raised")
	require.WithinRange(t, progress(), start.Add(time.Hour), time.Now())
}
