package kafka

import (
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/kafka/kafkatest"
)

// segmentedLog is a partition whose offsets are listed as Kafka does while deleted records are still on its disk.
type segmentedLog struct {
	Log
	start       atomic.Int64
	lowestFetch atomic.Int64 // the lowest offset that was fetched
}

// newSegmentedLog writes records with the timestamps of segments.
func newSegmentedLog(t *testing.T, segments ...[]int64) *segmentedLog {
	t.Helper()
	const topic = "segmented"
	cluster := kafkatest.Start(t, kfake.SeedTopics(1, topic))
	var records []*kgo.Record
	for _, timestamp := range slices.Concat(segments...) {
		records = append(records, &kgo.Record{Topic: topic, Timestamp: time.UnixMilli(timestamp)})
	}
	producer := kafkatest.Connect(t, cluster)
	for batch := range slices.Chunk(records, max(1, len(records)/10)) {
		require.NoError(t, producer.ProduceSync(t.Context(), batch...).FirstErr())
	}
	l := &segmentedLog{Log: Log{Client: kafkatest.ClientOf(t, cluster.ListenAddrs()[0]), Topic: topic}}
	l.lowestFetch.Store(int64(len(records)))
	cluster.ControlKey(int16(kmsg.Fetch), func(r kmsg.Request) (kmsg.Response, error, bool) {
		l.lowestFetch.Store(min(l.lowestFetch.Load(), r.(*kmsg.FetchRequest).Topics[0].Partitions[0].FetchOffset))
		return nil, nil, false
	})
	cluster.ControlKey(int16(kmsg.ListOffsets), func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		p := kmsg.NewListOffsetsResponseTopicPartition()
		switch at := r.(*kmsg.ListOffsetsRequest).Topics[0].Partitions[0].Timestamp; at {
		case sarama.OffsetOldest:
			p.Offset = l.start.Load()
		case sarama.OffsetNewest:
			p.Offset = int64(len(records))
		default:
			matching := slices.IndexFunc(segments, func(s []int64) bool { return slices.Max(s) >= at })
			p.Offset, p.Timestamp = firstRetained(slices.Concat(segments[:matching+1]...), l.start.Load(), at)
		}
		response := r.ResponseKind().(*kmsg.ListOffsetsResponse)
		response.Topics = []kmsg.ListOffsetsResponseTopic{{Topic: topic, Partitions: []kmsg.ListOffsetsResponseTopicPartition{p}}}
		return response, nil, true
	})
	return l
}

func firstRetained(timestamps []int64, start, at int64) (offset, timestamp int64) {
	for offset = start; offset < int64(len(timestamps)); offset++ {
		if timestamps[offset] >= at {
			return offset, timestamps[offset]
		}
	}
	return -1, -1
}

func TestOffsetAtFindsTheRecordsBehindDeletedOnes(t *testing.T) {
	for name, segments := range map[string][][]int64{
		"in order":                {{1, 2}, {3, 4}, {5, 6}},
		"an early record":         {{6, 1}, {2, 3}, {4, 5}},
		"a late record ends it":   {{5, 2}, {3, 6}, {4, 1}},
		"the newest record first": {{6}, {3, 5, 1}, {2}},
	} {
		t.Run(name, func(t *testing.T) {
			l, all := newSegmentedLog(t, segments...), slices.Concat(segments...)
			for start := range int64(len(all) + 1) {
				l.start.Store(start)
				for at := range int64(8) {
					offset, timestamp, err := l.OffsetAt(t.Context(), at, sarama.ReadUncommitted)
					require.NoError(t, err)
					wantOffset, wantTimestamp := firstRetained(all, start, at)
					require.Equal(t, []int64{wantOffset, wantTimestamp}, []int64{offset, timestamp}, "time %d, log start offset %d", at, start)
				}
			}
		})
	}
}

func TestOffsetAtReadsOnlyTheEndOfALogWithoutSuchARecord(t *testing.T) {
	const n = 5 * shortTail
	inOrder := make([]int64, n)
	for i := range inOrder {
		inOrder[i] = int64(i + 1)
	}
	for name, last := range map[string]int64{"in order": n, "a late record ends it": 200} {
		t.Run(name, func(t *testing.T) {
			l := newSegmentedLog(t, inOrder[:100], inOrder[100:], []int64{last})
			l.start.Store(150)

			offset, _, err := l.OffsetAt(t.Context(), time.Now().UnixMilli(), sarama.ReadUncommitted)

			require.NoError(t, err)
			require.EqualValues(t, NoOffset, offset)
			require.Greater(t, l.lowestFetch.Load(), int64(n-shortTail))
		})
	}
}
