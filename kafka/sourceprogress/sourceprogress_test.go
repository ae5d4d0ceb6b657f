package sourceprogress_test

import (
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
	"deliverystat/kafka/sourceprogress"
)

const topic, group = "orders", "normalize-orders"

type fixture struct {
	*kfake.Cluster
	reader sourceprogress.Reader
}

func start(t *testing.T) *fixture {
	t.Helper()
	cluster := kafkatest.Start(t, kfake.SeedTopics(4, topic))
	client, err := kafka.NewCluster(kafka.ClientConfig{Brokers: cluster.ListenAddrs(), ClientID: "test"}, topic)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, client.Close()) })
	return &fixture{cluster, sourceprogress.Reader{Client: client, Topic: topic, Group: group}}
}

func (f *fixture) connect(t *testing.T, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(f.ListenAddrs()...), kgo.DefaultProduceTopic(topic), kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
	require.NoError(t, err)
	t.Cleanup(client.Close)
	return client
}

func TestOnlyAProcessorsCommitIsProgress(t *testing.T) {
	t.Parallel()
	f := start(t)
	identity, _, err := f.reader.Ranges(t.Context())
	require.NoError(t, err)
	next, err := f.reader.Committed(identity)
	require.NoError(t, err)
	require.Equal(t, []int64{-1, -1, -1, -1}, next, "the group does not exist")

	require.NoError(t, kadm.NewClient(f.connect(t)).CommitAllOffsets(t.Context(), group, kadm.Offsets{topic: {
		0: {Topic: topic, Partition: 0, At: 5, Metadata: "epoch " + identity.ID + " 1f"},
		1: {Topic: topic, Partition: 1, At: 6},                            // an operator's reset
		2: {Topic: topic, Partition: 2, At: 7, Metadata: "epoch 0123 1f"}, // of a deleted topic
	}}))
	next, err = f.reader.Committed(identity)
	require.NoError(t, err)
	require.Equal(t, []int64{5, -1, -1, -1}, next)

	f.reader.AnyCommit = true
	next, err = f.reader.Committed(identity)
	require.NoError(t, err)
	require.Equal(t, []int64{5, 6, 7, -1}, next)
}

func TestRangesLeaveOutDeletedRecordsAndTrailingMarkers(t *testing.T) {
	t.Parallel()
	f := start(t)
	producer := f.connect(t, kgo.TransactionalID("shop"))
	for _, outcome := range []kgo.TransactionEndTry{kgo.TryCommit, kgo.TryAbort} {
		require.NoError(t, producer.BeginTransaction())
		require.NoError(t, producer.ProduceSync(t.Context(), kgo.StringRecord("a"), kgo.StringRecord("b"), kgo.StringRecord("c")).FirstErr())
		require.NoError(t, producer.EndTransaction(t.Context(), outcome))
	}
	_, err := kadm.NewClient(producer).DeleteRecords(t.Context(), kadm.Offsets{topic: {0: {Topic: topic, At: 1}}})
	require.NoError(t, err)

	_, ranges, err := f.reader.Ranges(t.Context())
	require.NoError(t, err)
	require.Equal(t, []sourceprogress.Range{{Start: 1, End: 3}, {}, {}, {}}, ranges)
	for next, lag := range map[int64]int64{-1: 2, 0: 2, 2: 1, 3: 0, 8: 0} {
		require.Equal(t, lag, ranges[0].Lag(next), "at offset %d", next)
	}
	require.Zero(t, ranges[1].Lag(-1), "an empty partition needs no commit")

	f.reader.Topic = "missing"
	_, _, err = f.reader.Ranges(t.Context())
	require.ErrorAs(t, err, new(*kafka.TopicError))
}

func TestPartitionsAreUnassignedUntilAMemberJoins(t *testing.T) {
	t.Parallel()
	f := start(t)
	partitions, settled, err := f.reader.Unassigned(4)
	require.NoError(t, err)
	require.True(t, settled)
	require.Equal(t, []int32{0, 1, 2, 3}, partitions)

	f.connect(t, kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic))
	require.Eventually(t, func() bool {
		partitions, settled, err = f.reader.Unassigned(5) // the member has not seen the fifth partition
		return err == nil && settled && len(partitions) < 5
	}, time.Minute, 10*time.Millisecond)
	require.Equal(t, []int32{4}, partitions)
}

func TestOnlyAMovedCoordinatorIsRetried(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		code    *kerr.Error
		noRetry bool
		want    error
	}{
		"moved":          {code: kerr.NotCoordinator},
		"moved, polling": {code: kerr.NotCoordinator, noRetry: true, want: sarama.ErrNotCoordinatorForConsumer},
		"unauthorized":   {code: kerr.GroupAuthorizationFailed, want: sarama.ErrGroupAuthorizationFailed},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := start(t)
			f.ControlKey(kmsg.OffsetFetch.Int16(), func(request kmsg.Request) (kmsg.Response, error, bool) { // once
				response := request.ResponseKind().(*kmsg.OffsetFetchResponse)
				response.ErrorCode = c.code.Code
				response.Groups = []kmsg.OffsetFetchResponseGroup{{Group: group, ErrorCode: c.code.Code}}
				return response, nil, true
			})
			f.reader.NoRetry = c.noRetry
			_, err := f.reader.Committed(kafka.TopicIdentity{Partitions: 4})
			require.ErrorIs(t, err, c.want)
		})
	}
}
