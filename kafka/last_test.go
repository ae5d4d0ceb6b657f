package kafka_test

import (
	"strconv"
	"sync/atomic"
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
)

func TestLastCountsCommittedRecordsAndNotOffsets(t *testing.T) {
	address := kafkatest.StartBroker(t)
	kafkatest.MakeTopic(t, address, "parcels", 4, nil)
	producer, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.DefaultProduceTopic("parcels"),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.TransactionalID("connector"))
	require.NoError(t, err)
	t.Cleanup(producer.Close)

	written := 0
	begin := func(partition int32, size int) (values []string) {
		require.NoError(t, producer.BeginTransaction())
		var records []*kgo.Record
		for range size {
			written++
			value := strconv.Itoa(written)
			values = append(values, value)
			records = append(records, &kgo.Record{Partition: partition, Value: []byte(value)})
		}
		require.NoError(t, producer.ProduceSync(t.Context(), records...).FirstErr())
		return values
	}
	committed := make([][]string, 4)
	commit := func(partition int32, size int) {
		committed[partition] = append(committed[partition], begin(partition, size)...)
		require.NoError(t, producer.EndTransaction(t.Context(), kgo.TryCommit))
	}
	abort := func(partition int32, size int) {
		begin(partition, size)
		require.NoError(t, producer.EndTransaction(t.Context(), kgo.TryAbort))
	}
	commit(0, 150)
	abort(0, 400)
	for range 10 {
		commit(0, 1)
	}
	commit(1, 3) // this partition has many offsets, but few records
	abort(1, 900)
	commit(1, 1)
	abort(2, 20)
	commit(3, 40)
	abort(3, 70)
	begin(3, 5) // stays open

	client := kafkatest.ClientOf(t, address)
	for last, sizes := range map[int64][]int{
		1:                {1, 1, 0, 1},
		9:                {3, 3, 0, 3},
		30:               {13, 4, 0, 13},
		100:              {56, 4, 0, 40},
		203:              {159, 4, 0, 40},
		205:              {160, 4, 0, 40},
		kafka.AllRecords: {160, 4, 0, 40},
	} {
		found, err := kafka.LastOfTopics(t.Context(), client, last, "parcels")
		require.NoError(t, err)
		require.Len(t, found, len(sizes))
		for partition, all := range committed {
			var got []string
			for _, r := range found[partition] {
				got = append(got, string(r.Value))
			}
			require.Equal(t, all[len(all)-sizes[partition]:], got, "the last %d, partition %d", last, partition)
		}
	}
}

// withThousandParcels returns a broker whose topic parcels has 1,000 records in one partition.
func withThousandParcels(t *testing.T) (*kfake.Cluster, sarama.Client) {
	t.Helper()
	cluster := kafkatest.Start(t, kfake.SeedTopics(1, "parcels"))
	producer := kafkatest.Connect(t, cluster, kgo.DefaultProduceTopic("parcels"), kgo.ProducerLinger(0))
	for range 1000 { // each in a batch of its own
		require.NoError(t, producer.ProduceSync(t.Context(), kgo.StringRecord("a scan")).FirstErr())
	}
	return cluster, kafkatest.ClientOf(t, cluster.ListenAddrs()[0])
}

func TestLastFetchesOnlyTheEndOfATopic(t *testing.T) {
	cluster, client := withThousandParcels(t)
	var fetches, lowest atomic.Int64
	lowest.Store(1000)
	cluster.ControlKey(int16(kmsg.Fetch), func(r kmsg.Request) (kmsg.Response, error, bool) {
		fetches.Add(1)
		lowest.Store(min(lowest.Load(), r.(*kmsg.FetchRequest).Topics[0].Partitions[0].FetchOffset))
		return nil, nil, false
	})

	_, err := kafka.LastOfTopics(t.Context(), client, 300, "parcels")

	require.NoError(t, err)
	require.EqualValues(t, 700, lowest.Load())
	require.EqualValues(t, 2, fetches.Load(), "one finds the end, and one reads the records")
}

func TestLastReportsADeniedFetch(t *testing.T) {
	for name, allowed := range map[string]int{"of the end": 0, "of the records": 1} {
		t.Run(name, func(t *testing.T) {
			cluster, client := withThousandParcels(t)
			cluster.ControlKey(int16(kmsg.Fetch), func(r kmsg.Request) (kmsg.Response, error, bool) {
				cluster.KeepControl()
				if allowed > 0 {
					allowed--
					return nil, nil, false
				}
				denied := []kmsg.FetchResponseTopicPartition{{ErrorCode: kerr.TopicAuthorizationFailed.Code, RecordBatches: []byte{}}}
				topics := []kmsg.FetchResponseTopic{{Topic: "parcels", Partitions: denied}}
				return &kmsg.FetchResponse{Version: r.GetVersion(), Topics: topics}, nil, true
			})

			_, err := kafka.LastOfTopics(t.Context(), client, 300, "parcels")

			require.ErrorIs(t, err, sarama.ErrTopicAuthorizationFailed)
		})
	}
}
