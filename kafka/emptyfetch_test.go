package kafka

import (
	"context"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

// remoteLog is a partition whose broker leaves some fetches without batches, as one with tiered
// storage does.
type remoteLog struct {
	segments [][]logBatch
	end      int64
	settings map[string]string
	// withhold reports whether the nth fetch, counted from 1, gets no batch.
	withhold func(n int64, wait time.Duration) bool
	// throttled leaves out the partition too, as a client quota does.
	throttled bool

	fetches atomic.Int64
}

func threeRecords() *remoteLog {
	v := []byte("v")
	return &remoteLog{segments: [][]logBatch{{newBatch(0, 0, v, 0)}, {newBatch(1, 1, v, 1)}, {newBatch(2, 2, v, 2)}}, end: 3}
}

func (r *remoteLog) open(t *testing.T) *Log {
	t.Helper()
	const topic = "remote"
	cluster := kafkatest.Start(t, kfake.SeedTopics(1, topic))
	cluster.ControlKey(int16(kmsg.Fetch), func(request kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		fetch := request.(*kmsg.FetchRequest)
		response := fetch.ResponseKind().(*kmsg.FetchResponse)
		asked := fetch.Topics[0].Partitions[0]
		p := kmsg.NewFetchResponseTopicPartition()
		p.HighWatermark, p.LastStableOffset, p.RecordBatches = r.end, r.end, []byte{}
		switch n := r.fetches.Add(1); {
		case r.withhold == nil || !r.withhold(n, time.Duration(fetch.MaxWaitMillis)*time.Millisecond):
			p.RecordBatches = fetched(r.segments, asked.FetchOffset, int(asked.PartitionMaxBytes))
		case r.throttled:
			response.ThrottleMillis = 1
			return response, nil, true
		}
		response.Topics = []kmsg.FetchResponseTopic{{Topic: topic, Partitions: []kmsg.FetchResponseTopicPartition{p}}}
		return response, nil, true
	})
	cluster.ControlKey(int16(kmsg.DescribeConfigs), func(request kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		resource := kmsg.DescribeConfigsResponseResource{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic}
		for name, value := range r.settings {
			resource.Configs = append(resource.Configs, kmsg.DescribeConfigsResponseResourceConfig{Name: name, Value: &value})
		}
		response := request.ResponseKind().(*kmsg.DescribeConfigsResponse)
		response.Resources = append(response.Resources, resource)
		return response, nil, true
	})
	client, err := sarama.NewClient(cluster.ListenAddrs(), ClientConfig{Brokers: cluster.ListenAddrs()}.Sarama())
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, client.Close()) })
	return &Log{Client: client, Topic: topic}
}

func readKeys(t *testing.T, log *Log, end int64) (keys []string) {
	t.Helper()
	for r, err := range Records(t.Context(), log.Client, log.Topic, 0, 0, end) {
		require.NoError(t, err)
		keys = append(keys, string(r.Key))
	}
	return keys
}

func TestAnEmptyFetchIsRepeated(t *testing.T) {
	for name, throttled := range map[string]bool{"no batch": false, "no partition": true} {
		t.Run(name, func(t *testing.T) {
			remote := threeRecords()
			remote.withhold, remote.throttled = func(n int64, _ time.Duration) bool { return n%2 == 1 }, throttled
			log := remote.open(t)

			require.Equal(t, []string{"0", "1", "2"}, readKeys(t, log, 3))

			next, found, err := log.NextRecord(t.Context(), 2)
			require.NoError(t, err)
			require.True(t, found)
			require.EqualValues(t, 2, next)

			visible, err := log.VisibleEnd(t.Context(), 0, 3)
			require.NoError(t, err)
			require.EqualValues(t, 3, visible)

			replaced, err := log.Replaced(t.Context(), 1, Sum("another", nil))
			require.NoError(t, err)
			require.True(t, replaced)
		})
	}
}

// Kafka 3.6 and 3.7 cancel a remote read when the wait of the fetch ends.
func TestTheWaitGrowsUntilARemoteReadFits(t *testing.T) {
	remote := threeRecords()
	remote.withhold = func(_ int64, wait time.Duration) bool { return wait < 700*time.Millisecond }

	require.Equal(t, []string{"0", "1", "2"}, readKeys(t, remote.open(t), 3))
	require.EqualValues(t, 5, remote.fetches.Load(), "only the first read tries the two shorter waits")
}

func TestWithheldRecordsAreAnError(t *testing.T) {
	testtier.Slow(t)
	for name, c := range map[string]struct {
		settings  map[string]string
		throttled bool
		cause     string
	}{
		"tiered":                    {settings: map[string]string{"cleanup.policy": "delete", "remote.storage.enable": "true"}, cause: "tiered storage"},
		"settings are hidden":       {cause: "tiered storage"},
		"compacted and tiered":      {settings: map[string]string{"cleanup.policy": "compact", "confluent.tier.enable": "true"}, cause: "tiered storage"},
		"compacted, tiering hidden": {settings: map[string]string{"cleanup.policy": "compact"}, cause: "tiered storage"},
		"compacted and throttled":   {settings: map[string]string{"cleanup.policy": "compact"}, throttled: true, cause: "consumer_byte_rate"},
	} {
		t.Run(name, func(t *testing.T) {
			remote := threeRecords()
			remote.settings, remote.throttled = c.settings, c.throttled
			remote.withhold = func(int64, time.Duration) bool { return true }
			log := remote.open(t)
			log.Patience = time.Millisecond

			next, _, err := log.NextRecord(t.Context(), 1)

			var empty *EmptyFetchError
			require.ErrorAs(t, err, &empty)
			require.Equal(t, EmptyFetchError{Topic: "remote", Offset: 1, Waited: empty.Waited, Throttled: c.throttled}, *empty)
			require.ErrorContains(t, err, "remote/0 at offset 1")
			require.ErrorContains(t, err, c.cause)
			require.EqualValues(t, 1, next)
		})
	}
}

func TestAReadThatIsCancelledNamesTheWithheldOffset(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	remote := threeRecords()
	remote.withhold = func(n int64, _ time.Duration) bool {
		if n == 3 {
			cancel()
		}
		return n > 1
	}

	_, err := remote.open(t).VisibleEnd(ctx, 0, 3)

	var empty *EmptyFetchError
	require.ErrorAs(t, err, &empty)
	require.EqualValues(t, 1, empty.Offset)
	require.ErrorIs(t, err, context.Canceled)
}

// This also fails if Sarama no longer has the field that emptiedBatchesEnd reads.
func TestAnEmptiedBatchIsPassedInOneFetch(t *testing.T) {
	remote := &remoteLog{segments: [][]logBatch{{newBatch(0, 999, nil)}}, end: 2000}
	log := remote.open(t)
	log.Patience = time.Millisecond

	next, _, err := log.Read(t.Context(), 5, 1024, 0, nil)

	require.NoError(t, err)
	require.EqualValues(t, 1000, next)
	require.EqualValues(t, 1, remote.fetches.Load())
}

func TestACompactedLogMayEndWithoutABatch(t *testing.T) {
	for i, policy := range []string{"compact", "compact,delete"} {
		t.Run(strconv.Itoa(i), func(t *testing.T) {
			remote := threeRecords()
			remote.end, remote.settings = 1_000_000, map[string]string{"cleanup.policy": policy, "remote.storage.enable": "false"}
			log := remote.open(t)

			require.Equal(t, []string{"0", "1", "2"}, readKeys(t, log, remote.end))
			visible, err := log.VisibleEnd(t.Context(), 0, remote.end)
			require.NoError(t, err)
			require.EqualValues(t, 3, visible)
		})
	}
}
