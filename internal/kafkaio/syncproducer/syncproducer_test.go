package syncproducer_test

import (
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/internal/kafkaio/syncproducer"
	"deliverystat/processors/kafka"
)

const topic = "events"

func newCluster(t *testing.T) *kfake.Cluster {
	t.Helper()
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(3, topic))
	require.NoError(t, err)
	t.Cleanup(cluster.Close)
	return cluster
}

func open(t *testing.T, cluster *kfake.Cluster, o syncproducer.Options) *syncproducer.Producer {
	t.Helper()
	o.Topic, o.Partitioner, o.Retries = topic, sarama.NewManualPartitioner, 2
	p, err := syncproducer.Open(cluster.ListenAddrs(), kafka.ClientConfig{ClientID: "test"}.Sarama(), o)
	require.NoError(t, err)
	t.Cleanup(func() {
		p.Close()
		require.True(t, p.Client.Closed())
	})
	return p
}

func message() *sarama.ProducerMessage {
	return &sarama.ProducerMessage{Topic: topic, Partition: 2, Value: sarama.ByteEncoder{0}}
}

func TestOptionsReachTheBroker(t *testing.T) {
	t.Parallel()
	for name, o := range map[string]syncproducer.Options{
		"plain":      {},
		"idempotent": {Idempotent: true, MaxRequestRecords: 7},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cluster, requests := newCluster(t), make(chan *kmsg.ProduceRequest, 1)
			cluster.ControlKey(kmsg.Produce.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
				cluster.DropControl()
				requests <- r.(*kmsg.ProduceRequest)
				return nil, nil, false
			})
			p := open(t, cluster, o)
			require.NoError(t, p.SendMessages([]*sarama.ProducerMessage{message()}))

			request := <-requests
			require.EqualValues(t, sarama.WaitForAll, request.Acks)
			partition := request.Topics[0].Partitions[0]
			require.EqualValues(t, 2, partition.Partition)
			var batch kmsg.RecordBatch
			require.NoError(t, batch.ReadFrom(partition.Records))
			require.Equal(t, o.Idempotent, batch.ProducerID > 0)
			require.Equal(t, 2, p.Client.Config().Producer.Retry.Max)
			require.Equal(t, o.MaxRequestRecords, p.Client.Config().Producer.Flush.MaxMessages)
		})
	}
}
