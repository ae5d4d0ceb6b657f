package exactlyonce

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/internal/backoff"
	"deliverystat/internal/testtier"
	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
)

// offloaded returns a world with unread input. While withhold is true for the wait of a fetch, the
// broker responds like one with tiered storage: with the true end offsets, and without a batch.
func offloaded(t *testing.T, withhold func(wait time.Duration) bool) *world {
	t.Helper()
	cluster := kafkatest.Start(t, kfake.DefaultNumPartitions(1))
	w := newWorld(t, cluster.ListenAddrs())
	w.produce(t, 200)
	ends, err := kadm.NewClient(w.client).ListEndOffsets(t.Context(), w.Input)
	require.NoError(t, err)
	cluster.ControlKey(int16(kmsg.Fetch), func(request kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		fetch := request.(*kmsg.FetchRequest)
		if len(fetch.Topics) == 0 || fetch.Topics[0].Topic != w.Input || !withhold(time.Duration(fetch.MaxWaitMillis)*time.Millisecond) {
			return nil, nil, false
		}
		_ = backoff.Pause(t.Context(), time.Millisecond) // keeps the consumer from spinning
		topic := kmsg.FetchResponseTopic{Topic: w.Input}
		for _, asked := range fetch.Topics[0].Partitions {
			p, end := kmsg.NewFetchResponseTopicPartition(), ends[w.Input][asked.Partition].Offset
			p.Partition, p.HighWatermark, p.LastStableOffset, p.RecordBatches = asked.Partition, end, end, []byte{}
			topic.Partitions = append(topic.Partitions, p)
		}
		response := fetch.ResponseKind().(*kmsg.FetchResponse)
		response.Topics = append(response.Topics, topic)
		return response, nil, true
	})
	return w
}

func TestWithheldRecordsAreNotSkipped(t *testing.T) {
	testtier.Slow(t)
	var available atomic.Bool
	w := offloaded(t, func(time.Duration) bool { return !available.Load() })
	r := w.replica(t, "a")
	var ended endings
	rt, stop := r.run(t, func(c *Config) { c.Observer, c.StallAfter = &ended, stallAfter })

	var empty *kafka.EmptyFetchError
	wait(t, 60*time.Second, func() bool {
		for _, p := range rt.Status() {
			require.LessOrEqual(t, p.Next, int64(0), "partition %d has passed unread records", p.Partition)
		}
		return errors.As(rt.Fault(), &empty) && ended.stalls() > 0
	}, func() string { return "no attempt has ended with an empty fetch" })
	require.Equal(t, w.Input, empty.Topic)
	require.Zero(t, empty.Offset)

	available.Store(true)
	w.waitConsumed(t)
	stop()
	w.requireExact(t, r.Dir)
}

// Kafka 3.6 and 3.7 cancel a remote read when the wait of the fetch ends.
func TestTheConsumerWaitsLongerAfterAStall(t *testing.T) {
	testtier.Slow(t)
	w := offloaded(t, func(wait time.Duration) bool { return wait < 700*time.Millisecond })
	r := w.replica(t, "a")
	var ended endings
	stop := r.inProcess(t, func(c *Config) { c.Observer, c.StallAfter = &ended, stallAfter })

	w.waitConsumed(t)

	require.Equal(t, 1, ended.stalls())
	stop()
	w.requireExact(t, r.Dir)
}
