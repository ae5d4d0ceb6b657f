package verify_test

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/cmd/clitest"
	"deliverystat/codecs/stored"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
	"deliverystat/model"
	"deliverystat/operations/exit"
)

// The counts table lacks the counts of a partition, so verify polls it until the timeout.
func TestATableIsBehindOnlyIfTheBrokerRespondsUntilTheTimeout(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	const (
		timeout      = 5 * time.Second // after that long, the client repeats a request that hangs
		laterRequest = 15              // beyond the requests up to the end of the first read
	)
	for name, test := range map[string]struct {
		request kmsg.Key
		delay   time.Duration
		code    int
		says    string
	}{
		"no request hangs":        {kmsg.Fetch, 0, exit.CheckFailed, "does not have all counts of partition 0"},
		"a fetch hangs":           {kmsg.Fetch, timeout, exit.Unreachable, "--timeout"},
		"an offset request hangs": {kmsg.ListOffsets, timeout, exit.Unreachable, "--timeout"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cluster := kafkatest.Start(t)
			broker := "--kafka-brokers=" + cluster.ListenAddrs()[0]
			require.Equal(t, 0, clitest.Invoke(t, "topics", "create", broker, "--partitions=1", "--replication-factor=1").Code)
			commitIncompleteCounts(t, cluster.ListenAddrs())
			var requests atomic.Int32
			cluster.ControlKey(int16(test.request), func(kmsg.Request) (kmsg.Response, error, bool) {
				if requests.Add(1) == laterRequest && test.delay > 0 {
					cluster.SleepControl(func() { <-time.After(test.delay) })
				}
				return nil, nil, false
			})

			got := clitest.Invoke(t, "verify", broker, "--timeout="+timeout.String())

			require.GreaterOrEqual(t, requests.Load(), int32(laterRequest), got.Stderr)
			require.Equal(t, test.code, got.Code, got.Stderr)
			require.Contains(t, got.Stderr, test.says)
		})
	}
}

// commitIncompleteCounts writes a checkpoint row in a transaction. Its marker makes each poll fetch.
func commitIncompleteCounts(t *testing.T, brokers []string) {
	t.Helper()
	config := sarama.NewConfig()
	config.Version = sarama.V2_8_0_0
	config.Net.MaxOpenRequests = 1
	config.Producer.Idempotent, config.Producer.Transaction.ID = true, "test"
	config.Producer.RequiredAcks, config.Producer.Return.Successes = sarama.WaitForAll, true
	producer, err := sarama.NewSyncProducer(brokers, config)
	require.NoError(t, err)
	defer func() { require.NoError(t, producer.Close()) }()

	row := stored.AppendCountsCheckpointRow(nil, &model.CountsCheckpointRow{Partitions: []model.PartitionCounts{{Position: 1}}})
	require.NoError(t, producer.BeginTxn())
	_, _, err = producer.SendMessage(&sarama.ProducerMessage{
		Topic: "count-per-status-table", Key: sarama.StringEncoder(model.CheckpointRowKey), Value: sarama.ByteEncoder(row),
	})
	require.NoError(t, err)
	require.NoError(t, producer.CommitTxn())
}
