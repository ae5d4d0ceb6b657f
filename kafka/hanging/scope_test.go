package hanging

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/kafka/kafkatest"
)

// Otherwise no replica would fence a dead member while any partition is offline.
func TestAnUnavailablePartitionHidesNoTransactionOfTheOthers(t *testing.T) {
	cluster := kafkatest.Start(t, kfake.SeedTopics(2, "table"))
	client := kafkatest.ClientOf(t, cluster.ListenAddrs()[0])
	cluster.ControlKey(int16(kmsg.DescribeProducers), func(request kmsg.Request) (kmsg.Response, error, bool) {
		response := request.ResponseKind().(*kmsg.DescribeProducersResponse)
		response.Topics = []kmsg.DescribeProducersResponseTopic{{Topic: "table", Partitions: []kmsg.DescribeProducersResponseTopicPartition{
			{Partition: 0, ErrorCode: kerr.NotLeaderForPartition.Code},
			{Partition: 1, ActiveProducers: []kmsg.DescribeProducersResponseTopicPartitionActiveProducer{
				{ProducerID: 7, CurrentTxnStartOffset: -1}, {ProducerID: 8, CurrentTxnStartOffset: 0},
			}},
		}}}
		return response, nil, true
	})

	open, err := OpenIn(client, map[string][]int32{"table": {0, 1}})

	require.NoError(t, err)
	require.Equal(t, []Transaction{{Topic: "table", Partition: 1, Offset: 0, Producer: 8}}, open)
}
