package table_test

import (
	"fmt"
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/codecs/stored"
	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
)

const (
	topic = "endings"
	uuid  = "0f8fad5b-d9cb-469f-a165-70867728950e"
)

type broker struct {
	fake     *kfake.Cluster
	producer *kgo.Client
	client   sarama.Client
}

// newBroker has one epoch of generation 1, and two of generation 2.
func newBroker(t *testing.T) *broker {
	t.Helper()
	fake := kafkatest.Start(t, kfake.SeedTopics(1, topic))
	producer := kafkatest.Connect(t, fake, kgo.DefaultProduceTopic(topic))
	cluster, err := kafka.NewCluster(kafka.ClientConfig{Brokers: fake.ListenAddrs(), ClientID: "test"}, topic)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, cluster.Close()) })
	marker := func(generation, epochs int64) *kgo.Record {
		return &kgo.Record{Key: []byte(model.CheckpointRowKey), Value: stored.AppendEndingsMarker(nil, generation, epochs)}
	}
	require.NoError(t, producer.ProduceSync(t.Context(),
		kgo.KeyStringRecord("a", "1"), marker(1, 1),
		kgo.KeyStringRecord(stored.EndingKey(uuid), "2"), marker(2, 1),
		&kgo.Record{Key: []byte("a")}, marker(2, 2),
	).FirstErr())
	return &broker{fake, producer, cluster}
}

func advance(t *testing.T, r *table.EndingsReader, to model.Endings) (visited []string, err error) {
	t.Helper()
	err = r.Advance(t.Context(), &model.CheckpointRow{Endings: to}, func(id string, value []byte) error {
		visited = append(visited, fmt.Sprintf("%s=%s", id, value))
		return nil
	})
	return visited, err
}

func TestAReaderStopsAtTheMarkerOfTheCheckpointRowAndResumes(t *testing.T) {
	t.Parallel()
	r := table.NewEndingsReader(newBroker(t).client, topic, 0)
	for _, step := range []struct {
		epochs int64
		want   []string
	}{{1, []string{"a=1", uuid + "=2"}}, {1, nil}, {2, []string{"a="}}} {
		visited, err := advance(t, r, model.Endings{Generation: 2, Epochs: step.epochs})
		require.NoError(t, err)
		require.Equal(t, step.want, visited)
	}
	_, err := advance(t, r, model.Endings{Generation: 3, Epochs: 2})
	requireUnavailable(t, err, "the service has begun new endings meanwhile", "run the command again")
}

func TestATableWithoutEndingsNeedsNoTopic(t *testing.T) {
	t.Parallel()
	visited, err := advance(t, table.NewEndingsReader(nil, topic, 0), model.Endings{})
	require.NoError(t, err)
	require.Empty(t, visited)
}

func requireUnavailable(t *testing.T, err error, cause, fix string) {
	t.Helper()
	var unavailable *table.UnavailableError
	require.ErrorAs(t, err, &unavailable)
	require.Equal(t, cause, unavailable.Cause)
	require.Contains(t, unavailable.Fix, fix)
}

func TestIncompleteEndingsAreAnError(t *testing.T) {
	t.Parallel()
	b, last := newBroker(t), model.Endings{Generation: 2, Epochs: 2}

	_, err := advance(t, table.NewEndingsReader(b.client, "other", 0), last)
	requireUnavailable(t, err, "topic other does not exist", "deliverystat topics create")
	_, err = advance(t, table.NewEndingsReader(b.client, topic, 1), last)
	requireUnavailable(t, err, "endings/1 does not exist", "deliverystat topics check")
	_, err = advance(t, table.NewEndingsReader(b.client, topic, 0), model.Endings{Generation: 2, Epochs: 3})
	requireUnavailable(t, err, "endings/0 lacks the last endings that the table has recorded", "restart deliverystat serve")

	_, err = kadm.NewClient(b.producer).DeleteRecords(t.Context(), kadm.Offsets{topic: {0: {Topic: topic, At: 2}}})
	require.NoError(t, err)
	_, err = advance(t, table.NewEndingsReader(b.client, topic, 0), last)
	requireUnavailable(t, err, "endings/0 has lost its records before offset 2", "restart deliverystat serve")
	last.LogStart = 2
	visited, err := advance(t, table.NewEndingsReader(b.client, topic, 0), last)
	require.NoError(t, err)
	require.Len(t, visited, 2)
}

func TestAMissingACLIsNamed(t *testing.T) {
	t.Parallel()
	b := newBroker(t)
	b.fake.ControlKey(int16(kmsg.Fetch), func(r kmsg.Request) (kmsg.Response, error, bool) {
		b.fake.KeepControl()
		response := r.ResponseKind().(*kmsg.FetchResponse)
		response.Topics = []kmsg.FetchResponseTopic{{Topic: topic, Partitions: []kmsg.FetchResponseTopicPartition{
			{ErrorCode: int16(sarama.ErrTopicAuthorizationFailed), RecordBatches: []byte{}},
		}}}
		return response, nil, true
	})

	_, err := advance(t, table.NewEndingsReader(b.client, topic, 0), model.Endings{Generation: 2, Epochs: 2})

	requireUnavailable(t, err, "the ACL Read on topic endings is missing", "deliverystat topics acls --roles=corrections")
}

func TestASearchEndsAtTheMarkerOfItsOwnGeneration(t *testing.T) {
	t.Parallel()
	r := table.NewEndingsReader(newBroker(t).client, topic, 0)

	found, err := r.Find(t.Context(), &model.CheckpointRow{Endings: model.Endings{Generation: 1, Epochs: 1}}, "a", uuid)
	require.NoError(t, err)
	require.Equal(t, [][]byte{[]byte("1"), nil}, found.Values)

	_, err = r.Find(t.Context(), &model.CheckpointRow{Endings: model.Endings{Generation: 3, Epochs: 2}}, "a")
	requireUnavailable(t, err, "endings/0 lacks the last endings that the table has recorded", "restart")
}
