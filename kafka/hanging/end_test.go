package hanging

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
	"deliverystat/kafka/txn"
)

func TestEachPartitionGetsTheMarkerOfItsPlan(t *testing.T) {
	cluster := kafkatest.Start(t, kfake.SeedTopics(2, "table"))
	config := kafka.ClientConfig{Brokers: cluster.ListenAddrs(), ClientID: "test"}
	client, err := kafka.Connect(config.Brokers, config.Sarama(), "table")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, client.Close()) })
	producer, err := txn.Open(t.Context(), txn.Config{ID: "group/one", Client: client, Timeout: time.Minute})
	require.NoError(t, err)
	var (
		mu         sync.Mutex
		partitions []int32
		markers    []string
	)
	cluster.Control(func(request kmsg.Request) (kmsg.Response, error, bool) {
		mu.Lock()
		defer mu.Unlock()
		switch r := request.(type) {
		case *kmsg.AddPartitionsToTxnRequest:
			partitions = r.Topics[0].Partitions
		case *kmsg.EndTxnRequest:
			markers = append(markers, fmt.Sprintf("%v commit=%t", partitions, r.Commit))
		}
		return nil, nil, false
	})
	plan := Plan{Commit: []Transaction{{Topic: "table", Partition: 0}}, Abort: []Transaction{{Topic: "table", Partition: 1}}}

	require.NoError(t, plan.Apply(t.Context(), producer))

	mu.Lock()
	defer mu.Unlock()
	require.ElementsMatch(t, []string{"[0] commit=true", "[1] commit=false"}, markers)
}
