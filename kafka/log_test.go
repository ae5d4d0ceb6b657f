package kafka

import (
	"hash/crc32"
	"slices"
	"strconv"
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/kafka/kafkatest"
)

// Compaction leaves batches without records. A fetch may bring nothing else: at the
// end of a segment, or before a batch that is larger than the limit.
func TestBatchesWithoutRecordsArePassed(t *testing.T) {
	v, large := []byte("v"), make([]byte, 100<<10)
	for name, segments := range map[string][][]logBatch{
		"at the end of a segment": {{newBatch(0, 2, v, 0, 1, 2), newBatch(3, 9, v)}, {newBatch(10, 11, v, 10, 11)}},
		"before a large batch":    {{newBatch(0, 2, v), newBatch(3, 3, large, 3)}},
		"between others":          {{newBatch(0, 0, v, 0), newBatch(1, 4, v), newBatch(5, 6, v, 6)}},
	} {
		t.Run(name, func(t *testing.T) {
			log, end := compactedLog(t, segments)
			visible, err := log.VisibleEnd(t.Context(), 0, end)
			require.NoError(t, err)
			require.Equal(t, end, visible)
			var want, got []string
			for _, b := range slices.Concat(segments...) {
				want = append(want, b.keys...)
			}
			for r, err := range Records(t.Context(), log.Client, log.Topic, 0, 0, end) {
				require.NoError(t, err)
				got = append(got, string(r.Key))
			}
			require.Equal(t, want, got)
		})
	}
}

// logBatch is a batch as it lies in a log.
type logBatch struct {
	last int64
	keys []string
	raw  []byte
}

// newBatch makes a batch of the offsets from first to last, with records at those that
// are left. Their keys are their offsets.
func newBatch(first, last int64, value []byte, left ...int64) logBatch {
	b := kmsg.RecordBatch{
		FirstOffset: first, LastOffsetDelta: int32(last - first), Magic: 2,
		ProducerID: -1, ProducerEpoch: -1, FirstSequence: -1, NumRecords: int32(len(left)),
	}
	keys := make([]string, len(left))
	for i, offset := range left {
		keys[i] = strconv.FormatInt(offset, 10)
		r := kmsg.Record{OffsetDelta: int32(offset - first), Key: []byte(keys[i]), Value: value}
		r.Length = int32(len(r.AppendTo(nil)) - 1) // without itself, which is one byte so far
		b.Records = r.AppendTo(b.Records)
	}
	b.Length = int32(len(b.AppendTo(nil)) - 12) // without the offset and itself
	b.CRC = int32(crc32.Checksum(b.AppendTo(nil)[21:], crc32.MakeTable(crc32.Castagnoli)))
	return logBatch{last, keys, b.AppendTo(nil)}
}

// compactedLog returns a partition with these segments, and its end. Fetches are
// served as Kafka does: with the complete batch that has the offset, and what follows
// in its segment up to the limit.
func compactedLog(t *testing.T, segments [][]logBatch) (log *Log, end int64) {
	t.Helper()
	const topic = "compacted"
	cluster := kafkatest.Start(t, kfake.SeedTopics(1, topic))
	for _, segment := range segments {
		end = segment[len(segment)-1].last + 1
	}
	cluster.ControlKey(int16(kmsg.Fetch), func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		request := r.(*kmsg.FetchRequest)
		asked := request.Topics[0].Partitions[0]
		p := kmsg.NewFetchResponseTopicPartition()
		p.HighWatermark, p.LastStableOffset = end, end
		p.RecordBatches = fetched(segments, asked.FetchOffset, int(asked.PartitionMaxBytes))
		response := request.ResponseKind().(*kmsg.FetchResponse)
		response.Topics = []kmsg.FetchResponseTopic{{Topic: topic, Partitions: []kmsg.FetchResponseTopicPartition{p}}}
		return response, nil, true
	})
	client, err := sarama.NewClient(cluster.ListenAddrs(), ClientConfig{Brokers: cluster.ListenAddrs()}.Sarama())
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, client.Close()) })
	return &Log{Client: client, Topic: topic}, end
}

func fetched(segments [][]logBatch, offset int64, limit int) []byte {
	for _, segment := range segments {
		i := slices.IndexFunc(segment, func(b logBatch) bool { return b.last >= offset })
		if i < 0 {
			continue
		}
		var out []byte
		for _, b := range segment[i:] {
			out = append(out, b.raw...)
		}
		return out[:min(len(out), max(limit, len(segment[i].raw)))]
	}
	return []byte{}
}

func TestOnlyRetriableErrorsAreRetried(t *testing.T) {
	const topic = "events"
	for key, call := range map[kmsg.Key]func(*Cluster) error{
		kmsg.Fetch: func(c *Cluster) error {
			_, _, err := (&Log{Client: c, Topic: topic}).NextRecord(t.Context(), 0)
			return err
		},
		kmsg.ListOffsets: func(c *Cluster) error {
			_, err := c.Offset(t.Context(), topic, 0, sarama.OffsetNewest)
			return err
		},
	} {
		for code, retried := range map[sarama.KError]bool{
			sarama.ErrOffsetOutOfRange: false, sarama.ErrTopicAuthorizationFailed: false, sarama.ErrUnsupportedVersion: false,
			sarama.ErrNotLeaderForPartition: true, sarama.ErrOffsetNotAvailable: true,
		} {
			t.Run(key.Name()+" "+strconv.Itoa(int(code)), func(t *testing.T) {
				fake := kafkatest.Start(t, kfake.SeedTopics(1, topic))
				fake.ControlKey(int16(key), func(r kmsg.Request) (kmsg.Response, error, bool) { // the first request only
					response := r.ResponseKind()
					switch r := response.(type) {
					case *kmsg.FetchResponse:
						r.Topics = []kmsg.FetchResponseTopic{{Topic: topic, Partitions: []kmsg.FetchResponseTopicPartition{{ErrorCode: int16(code), RecordBatches: []byte{}}}}}
					case *kmsg.ListOffsetsResponse:
						r.Topics = []kmsg.ListOffsetsResponseTopic{{Topic: topic, Partitions: []kmsg.ListOffsetsResponseTopicPartition{{ErrorCode: int16(code)}}}}
					}
					return response, nil, true
				})
				cluster, err := NewCluster(ClientConfig{Brokers: fake.ListenAddrs()}, topic)
				require.NoError(t, err)
				t.Cleanup(func() { require.NoError(t, cluster.Close()) })

				if err := call(cluster); retried {
					require.NoError(t, err)
				} else {
					require.ErrorIs(t, err, code)
				}
			})
		}
	}
}

// Sarama asks twice, which is too quick for an election. Commands such as verify would fail.
func TestVisibleBoundsWaitsForALeaderElection(t *testing.T) {
	const topic = "events"
	fake := kafkatest.Start(t, kfake.SeedTopics(1, topic))
	config := sarama.NewConfig()
	config.Producer.Return.Successes = true
	producer, err := sarama.NewSyncProducer(fake.ListenAddrs(), config)
	require.NoError(t, err)
	require.NoError(t, producer.SendMessages([]*sarama.ProducerMessage{{Topic: topic}, {Topic: topic}, {Topic: topic}}))
	require.NoError(t, producer.Close())
	rejections := 4
	fake.ControlKey(int16(kmsg.ListOffsets), func(r kmsg.Request) (kmsg.Response, error, bool) {
		fake.KeepControl()
		if rejections--; rejections == 0 {
			fake.DropControl()
		}
		response := r.ResponseKind().(*kmsg.ListOffsetsResponse)
		response.Topics = []kmsg.ListOffsetsResponseTopic{{Topic: topic, Partitions: []kmsg.ListOffsetsResponseTopicPartition{
			{ErrorCode: int16(sarama.ErrNotLeaderForPartition)},
		}}}
		return response, nil, true
	})
	cluster, err := NewCluster(ClientConfig{Brokers: fake.ListenAddrs()}, topic)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, cluster.Close()) })
	admin, err := cluster.Admin()
	require.NoError(t, err)
	require.NoError(t, admin.DeleteRecords(topic, map[int32]int64{0: 1}))

	start, end, err := (&Log{Client: cluster, Topic: topic}).VisibleBounds(t.Context(), 0)

	require.NoError(t, err)
	require.Equal(t, [2]int64{1, 3}, [2]int64{start, end})
}

// A former leader responds as a follower, whose log may be behind.
func TestOutOfRangeFromAFormerLeaderIsRetried(t *testing.T) {
	const topic = "events"
	fake := kafkatest.Start(t, kfake.NumBrokers(2), kfake.SeedTopics(1, topic))
	cluster, err := NewCluster(ClientConfig{Brokers: fake.ListenAddrs()}, topic)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, cluster.Close()) })
	former, err := cluster.Leader(topic, 0)
	require.NoError(t, err)
	require.NoError(t, fake.MoveTopicPartition(topic, 0, 1-former.ID()))
	fake.ControlKey(int16(kmsg.Fetch), func(r kmsg.Request) (kmsg.Response, error, bool) { // the first request only
		response := r.ResponseKind().(*kmsg.FetchResponse)
		response.Topics = []kmsg.FetchResponseTopic{{Topic: topic, Partitions: []kmsg.FetchResponseTopicPartition{
			{ErrorCode: int16(sarama.ErrOffsetOutOfRange), RecordBatches: []byte{}},
		}}}
		return response, nil, true
	})

	_, _, err = (&Log{Client: cluster, Topic: topic}).NextRecord(t.Context(), 0)

	require.NoError(t, err)
}
