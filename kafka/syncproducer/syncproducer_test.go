package syncproducer_test

import (
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
	"deliverystat/kafka/syncproducer"
)

const topic = "events"

func newCluster(t *testing.T) *kfake.Cluster {
	t.Helper()
	return kafkatest.Start(t, kfake.SeedTopics(3, topic))
}

func message() *sarama.ProducerMessage {
	return &sarama.ProducerMessage{Topic: topic, Partition: 2, Value: sarama.ByteEncoder{0}}
}

func TestABatchIsIdempotentAndWaitsForAllReplicas(t *testing.T) {
	t.Parallel()
	cluster, requests := newCluster(t), make(chan *kmsg.ProduceRequest, 1)
	cluster.ControlKey(kmsg.Produce.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.DropControl()
		requests <- r.(*kmsg.ProduceRequest)
		return nil, nil, false
	})
	b := &syncproducer.Batch{Client: kafka.ClientConfig{Brokers: cluster.ListenAddrs(), ClientID: "test"}, Partitioner: sarama.NewManualPartitioner}
	b.Add(message())
	require.NoError(t, b.Flush(t.Context()))
	client := b.Connection()
	b.Close()

	request := <-requests
	require.EqualValues(t, sarama.WaitForAll, request.Acks)
	partition := request.Topics[0].Partitions[0]
	require.EqualValues(t, 2, partition.Partition)
	var batch kmsg.RecordBatch
	require.NoError(t, batch.ReadFrom(partition.Records))
	require.Positive(t, batch.ProducerID)
	require.True(t, client.Closed())
}
