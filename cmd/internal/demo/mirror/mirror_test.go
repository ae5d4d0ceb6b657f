package mirror

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
	"deliverystat/model"
	"deliverystat/operations/inspect/brokers"
	"deliverystat/operations/setup/trial"
	"deliverystat/views"
)

var (
	monday = time.Date(2026, 12, 7, 0, 0, 0, 0, time.UTC)
	roomy  = Size{Records: 1000, Bytes: 1e9}
)

// fixture is a topic of three partitions, and its mirror.
type fixture struct {
	*topicCopy
	t        *testing.T
	broker   *kfake.Cluster
	producer *kgo.Client
}

func newFixture(t *testing.T, limit Size, more ...string) *fixture {
	topics := append([]string{"scans"}, more...)
	logger := slog.New(slog.DiscardHandler)
	start := func(options ...kfake.Opt) (*kfake.Cluster, *brokers.Cluster) {
		broker := kafkatest.Start(t, options...)
		cluster, err := brokers.Connect(t.Context(), kafka.ClientConfig{Brokers: broker.ListenAddrs(), ClientID: "test"}, logger)
		require.NoError(t, err)
		t.Cleanup(cluster.Close)
		return broker, cluster
	}
	broker, from := start(kfake.SeedTopics(3, topics...))
	_, to := start()
	m, err := New(Config{Topics: topics, From: from, To: to, Limit: limit, Logger: logger})
	require.NoError(t, err)
	producer, err := kgo.NewClient(kgo.SeedBrokers(broker.ListenAddrs()...), kgo.DefaultProduceTopic("scans"),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.TransactionalID("producer"), kgo.ProducerLinger(0))
	require.NoError(t, err)
	t.Cleanup(producer.Close)
	for _, c := range m.copies {
		original := views.NewKafkaLog(from.Config, c.name)
		t.Cleanup(func() { require.NoError(t, original.Close()) })
		c.original = original
	}
	return &fixture{topicCopy: m.copies[0], t: t, broker: broker, producer: producer}
}

func (f *fixture) send(end kgo.TransactionEndTry, records ...*kgo.Record) {
	require.NoError(f.t, f.producer.BeginTransaction())
	require.NoError(f.t, f.producer.ProduceSync(f.t.Context(), records...).FirstErr())
	require.NoError(f.t, f.producer.EndTransaction(f.t.Context(), end))
}

// start does what Run does before its first pause.
func (f *fixture) start() {
	require.NoError(f.t, f.copyBacklog(f.t.Context()))
	require.NoError(f.t, f.poll())
}

func (f *fixture) poll() error { return f.copyNew(f.t.Context()) }

// contents returns the committed records of a cluster from a time on, without their offsets.
func (f *fixture) contents(of *brokers.Cluster, since time.Time) (records []kafka.Record) {
	partitions, err := kafka.LastOfTopics(f.t.Context(), of.Client, kafka.AllRecords, "scans")
	require.NoError(f.t, err)
	for _, partition := range partitions {
		for _, r := range partition {
			r.Offset = 0
			if !r.Timestamp.Before(since) {
				records = append(records, *r)
			}
		}
	}
	return records
}

// scans returns a record of 100 bytes for each minute in [from, to). Partition 0 has a tenth, and partition 2 none.
func scans(from, to int) (records []*kgo.Record) {
	for minute := from; minute < to; minute++ {
		records = append(records, &kgo.Record{
			Partition: int32(min(1, minute%10)), Timestamp: monday.Add(time.Duration(minute) * time.Minute),
			Key: fmt.Appendf(nil, "%020d", minute), Value: []byte(strings.Repeat("v", 50)),
			Headers: []kgo.RecordHeader{{Key: "trace", Value: []byte(strings.Repeat("h", 25))}},
		})
	}
	return records
}

func TestTheCopyHasTheCommittedRecords(t *testing.T) {
	f := newFixture(t, roomy)
	f.send(kgo.TryCommit, scans(1, 400)...)
	f.send(kgo.TryAbort, scans(400, 2000)...) // more offsets than the limit has records
	f.send(kgo.TryCommit, &kgo.Record{Key: []byte("tombstone")}, &kgo.Record{Value: []byte{}, Timestamp: monday})

	f.start()
	f.send(kgo.TryAbort, scans(0, 5)...)
	f.send(kgo.TryCommit, append(scans(2000, 2020), &kgo.Record{Partition: 2, Value: []byte("first")})...)
	require.NoError(t, f.poll())

	require.Len(t, f.contents(f.To, monday), 422)
	require.Equal(t, f.contents(f.From, monday), f.contents(f.To, monday))
	since := monday.Add(time.Minute).Local()
	require.Equal(t, Backlog{Records: 401, Selected: true, Since: since, Topics: []trial.TopicExtent{{Name: "scans", Records: 401, Since: since}}}, f.Backlog())
	require.Empty(t, f.Warnings())
}

func TestALargeTopicIsCopiedFromOneTimeInAllPartitions(t *testing.T) {
	for name, limit := range map[string]Size{"records": roomy, "bytes": {Records: 1e6, Bytes: 100_000}} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, limit)
			f.send(kgo.TryCommit, scans(0, 3000)...)

			f.start()

			backlog := f.Backlog()
			require.InDelta(t, 775, backlog.Records, 25, "nearly 80% of the limit")
			since := monday.Add(time.Duration(2999-backlog.Records) * time.Minute)
			require.Equal(t, f.contents(f.From, since.Add(time.Second)), f.contents(f.To, monday))
			require.Len(t, f.Warnings(), 1)
			require.Equal(t, since, f.Warnings()[0].EventTime)
			require.Contains(t, f.Warnings()[0].Detail, "since "+since.Format(time.RFC3339)+", and older deliveries are missing")

			f.send(kgo.TryCommit, scans(3000, 4000-int(backlog.Records))...)
			require.NoError(t, f.poll(), "exactly at the limit")
			f.send(kgo.TryCommit, scans(4000, 4001)...)
			require.ErrorIs(t, f.poll(), ErrFull)
		})
	}
}

func TestOddTimestampsDoNotShortenTheBacklog(t *testing.T) {
	for name, change := range map[string]func(i int, r *kgo.Record){
		"all equal": func(_ int, r *kgo.Record) { r.Timestamp = monday },
		"late": func(i int, r *kgo.Record) {
			if i%7 == 0 {
				r.Timestamp = monday
			}
		},
		"from the future": func(i int, r *kgo.Record) {
			if i%7 == 0 {
				r.Timestamp = monday.AddDate(10, 0, 0)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, roomy)
			records := scans(0, 3000)
			for i, r := range records {
				change(i, r)
			}
			f.send(kgo.TryCommit, records...)

			f.start()

			require.InDelta(t, 750, f.Backlog().Records, 50)
			require.WithinRange(t, f.Backlog().Since, monday, monday.Add(2300*time.Minute))
			require.Positive(t, min(f.ends[0], f.ends[1]), "both partitions have recent records")
		})
	}
}

func TestAReplayDoesNotHideTheNewerRecordsOfItsPartition(t *testing.T) {
	f := newFixture(t, roomy)
	replayed := scans(0, 40)
	for _, r := range replayed {
		r.Partition = 0
	}
	f.send(kgo.TryCommit, append(scans(0, 3000), replayed...)...)

	f.start()

	since := f.Backlog().Since.Add(time.Second)
	require.Greater(t, len(f.contents(f.From, since)), 700)
	require.Equal(t, f.contents(f.From, since), f.contents(f.To, since))
}

func TestARecordWithoutATimestampGetsNone(t *testing.T) {
	f := newFixture(t, roomy)
	require.NoError(t, f.write(0, []*kafka.Record{{Timestamp: monday}, {}, {Timestamp: monday}}))

	var times []time.Time
	for _, r := range f.contents(f.To, time.Time{}) {
		times = append(times, r.Timestamp.UTC())
	}
	require.Equal(t, []time.Time{monday, {}, monday}, times)
}

func TestTheAgeRefersToTheOriginal(t *testing.T) {
	f := newFixture(t, roomy)
	ageAt := func(next ...int64) model.Age {
		return f.Age(model.SourceFreshness{Topic: "scans", Age: model.Age{Known: true}, Position: model.Position{Next: next}})
	}
	f.send(kgo.TryCommit, scans(0, 20)...)
	require.Equal(t, model.Age{Lag: -1}, ageAt(0, 0, 0), "the end of the empty copy")

	f.start()
	require.False(t, ageAt(2, 17, 0).Known, "within the backlog")
	require.True(t, ageAt(2, 18, 0).Known)

	f.checkpoints[0].at = time.Now().Add(-time.Hour)
	f.send(kgo.TryCommit, scans(20, 21)...)
	f.failNextFetch(kerr.TopicAuthorizationFailed)
	require.Error(t, f.poll())
	require.InDelta(t, 60, ageAt(2, 18, 0).Staleness.Minutes(), 5, "the end of the copy, while the original is unreadable")

	require.NoError(t, f.poll())
	require.InDelta(t, 60, ageAt(2, 18, 0).Staleness.Minutes(), 5)
	require.InDelta(t, 0, ageAt(3, 18, 0).Staleness.Minutes(), 5)
}

func (f *fixture) failNextFetch(with *kerr.Error) {
	f.broker.ControlKey(int16(kmsg.Fetch), func(request kmsg.Request) (kmsg.Response, error, bool) {
		partition := kmsg.NewFetchResponseTopicPartition()
		partition.Partition = request.(*kmsg.FetchRequest).Topics[0].Partitions[0].Partition
		partition.ErrorCode = with.Code
		partition.RecordBatches = []byte{}
		response := request.ResponseKind().(*kmsg.FetchResponse)
		response.Topics = []kmsg.FetchResponseTopic{{Topic: "scans", Partitions: []kmsg.FetchResponseTopicPartition{partition}}}
		return response, nil, true
	})
}

func TestAFailedReadOfTheBacklogEndsTheMirror(t *testing.T) {
	f := newFixture(t, roomy)
	f.send(kgo.TryCommit, scans(0, 100)...)
	f.failNextFetch(kerr.TopicAuthorizationFailed)
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()

	require.ErrorIs(t, f.Run(ctx), sarama.ErrTopicAuthorizationFailed)
}

func TestAChangeOfTheTopicEndsTheMirror(t *testing.T) {
	for name, change := range map[string]func(*fixture) error{
		"more partitions": func(f *fixture) error { return f.From.Admin.CreatePartitions("scans", 4, nil, false) },
		"unread records deleted": func(f *fixture) error {
			f.send(kgo.TryCommit, scans(10, 30)...)
			return f.From.Admin.DeleteRecords("scans", map[int32]int64{1: 20})
		},
		"recreated": func(f *fixture) error {
			require.NoError(f.t, f.From.Admin.DeleteTopic("scans"))
			return f.From.Admin.CreateTopic("scans", &sarama.TopicDetail{NumPartitions: 3, ReplicationFactor: 1}, false)
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, roomy)
			f.send(kgo.TryCommit, scans(0, 10)...)
			f.start()

			require.NoError(t, change(f))

			require.Error(t, f.poll()) // the first probe may only notice that its metadata is outdated
			require.ErrorIs(t, f.poll(), ErrChanged)
		})
	}
}

func TestOnlyAHangingTransactionStopsTheCheckpoints(t *testing.T) {
	f := newFixture(t, roomy)
	require.NoError(t, f.producer.BeginTransaction())
	require.NoError(t, f.producer.ProduceSync(t.Context(), scans(1, 3)...).FirstErr())
	f.start()

	clear(f.open)
	f.open.Observe(1, 0, 3, time.Now().Add(-time.Minute))
	require.NoError(t, f.poll())
	clear(f.open)
	f.open.Observe(1, 0, 3, time.Now().Add(-3*time.Minute))
	require.ErrorContains(t, f.poll(), "blocks partition 1 at offset 0")
	require.Len(t, f.checkpoints, 2)

	require.NoError(t, f.producer.EndTransaction(t.Context(), kgo.TryCommit))
	require.NoError(t, f.poll())
	require.Len(t, f.contents(f.To, monday), 2)
}
