package gokaclient_test

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/lovoo/goka"
	"github.com/lovoo/goka/codec"
	"github.com/lovoo/goka/storage"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/codecs"
	"deliverystat/codecs/stored"
	"deliverystat/gokaclient"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
	"deliverystat/model"
)

var (
	_ goka.Codec = new(codecs.EventCodec)
	_ goka.Codec = new(codecs.SummaryCodec)
	_ goka.Codec = new(codecs.TotalsCodec)
)

// patience bounds a hang; it measures nothing.
const patience = time.Minute

func newCluster(t *testing.T, options ...kfake.Opt) *kfake.Cluster {
	t.Helper()
	return kafkatest.Start(t, append(options, kfake.AllowAutoTopicCreation())...)
}

// connect returns a client that partitions as the Java client does.
func connect(t *testing.T, cluster *kfake.Cluster, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(cluster.ListenAddrs()...), kgo.RecordPartitioner(kgo.StickyKeyPartitioner(nil)))...)
	require.NoError(t, err)
	t.Cleanup(client.Close)
	return client
}

func topicNames(t *testing.T, cluster *kfake.Cluster) []string {
	t.Helper()
	topics, err := kadm.NewClient(connect(t, cluster)).ListTopics(t.Context())
	require.NoError(t, err)
	return topics.Names()
}

type ending int

const (
	commit ending = iota
	abort
	leaveOpen
)

func transact(t *testing.T, client *kgo.Client, end ending, records ...*kgo.Record) {
	t.Helper()
	require.NoError(t, client.BeginTransaction())
	require.NoError(t, client.ProduceSync(t.Context(), records...).FirstErr())
	if end != leaveOpen {
		require.NoError(t, client.EndTransaction(t.Context(), end == commit))
	}
}

// numbered returns records with the keys D-0, D-1 and so on.
func numbered(topic string, n int, value string) []*kgo.Record {
	records := make([]*kgo.Record, n)
	for i := range records {
		records[i] = &kgo.Record{Topic: topic, Key: fmt.Append(nil, "D-", i), Value: []byte(value)}
	}
	return records
}

// start runs a view or a processor until the test ends.
func start(t *testing.T, run func(context.Context) error) {
	t.Helper()
	done := make(chan error, 1)
	go func() { done <- run(t.Context()) }()
	t.Cleanup(func() { require.NoError(t, <-done) })
}

func receive[T any](t *testing.T, what string, c <-chan T) T {
	t.Helper()
	select {
	case v := <-c:
		return v
	case <-time.After(patience):
		require.FailNow(t, "timed out waiting for "+what)
		panic("unreachable")
	}
}

func TestAnEmitterPartitionsLikeJavaAndIsIdempotent(t *testing.T) {
	t.Parallel()
	cluster := newCluster(t, kfake.SeedTopics(12, "in"))
	var unsafe atomic.Bool
	cluster.ControlKey(kmsg.Produce.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		if r.(*kmsg.ProduceRequest).Acks != -1 {
			unsafe.Store(true)
		}
		return nil, nil, false
	})
	emitter, err := goka.NewEmitter(cluster.ListenAddrs(), "in", new(codec.String), gokaclient.EmitterOptions(nil)...)
	require.NoError(t, err)
	for i := range 200 {
		_, err := emitter.Emit(fmt.Sprint("D-", i), "event")
		require.NoError(t, err)
	}
	require.NoError(t, emitter.Finish())

	java := kgo.StickyKeyPartitioner(nil).ForTopic("in")
	reader := connect(t, cluster, kgo.ConsumeTopics("in"))
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	for read := 0; read < 200; {
		fetches := reader.PollFetches(ctx)
		require.NoError(t, fetches.Err(), "after %d records", read)
		for _, r := range fetches.Records() {
			read++
			require.EqualValues(t, java.Partition(r, 12), r.Partition, "partition of %s", r.Key)
			require.GreaterOrEqual(t, r.ProducerID, int64(0), "an idempotent producer has an ID")
		}
	}
	require.False(t, unsafe.Load(), "a request had less than acks=all")
}

func TestAViewRecoversOnAnIdleTransactionalTopic(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for name, c := range map[string]struct {
		transactions []ending
		want         any
	}{
		"empty":              {nil, nil},
		"committed":          {[]ending{commit}, "0"},
		"last one aborted":   {[]ending{commit, abort}, "0"},
		"all aborted":        {[]ending{abort, abort}, nil},
		"last one open":      {[]ending{commit, leaveOpen}, "0"},
		"aborted in between": {[]ending{commit, abort, commit}, "2"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cluster := newCluster(t, kfake.SeedTopics(3, "table"))
			writer := connect(t, cluster, kgo.TransactionalID("writer"), kgo.TransactionTimeout(10*time.Minute))
			for i, end := range c.transactions {
				transact(t, writer, end, numbered("table", 100, fmt.Sprint(i))...)
			}
			view, err := goka.NewView(cluster.ListenAddrs(), "table", new(codec.String),
				append(gokaclient.ViewOptions(nil), goka.WithViewStorageBuilder(storage.MemoryBuilder()))...)
			require.NoError(t, err)
			recovered := view.WaitRunning()
			start(t, view.Run)

			receive(t, "recovery", recovered)
			// Goka's signal ignores a partition whose first state it has not received yet.
			require.Eventually(t, view.Recovered, time.Minute, time.Millisecond)

			for i := range 100 {
				got, err := view.Get(fmt.Sprint("D-", i))
				require.NoError(t, err)
				require.Equal(t, c.want, got, "D-%d", i)
			}
		})
	}
}

func TestAProcessorLooksUpAndJoinsIdleTransactionalTopics(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	cluster := newCluster(t, kfake.SeedTopics(3, "in", "joined"), kfake.SeedTopics(1, "count-per-status-table"))
	writer := connect(t, cluster, kgo.TransactionalID("writer"))
	totals := func(created int64) *kgo.Record {
		return &kgo.Record{
			Topic: "count-per-status-table", Key: []byte(codecs.TotalKey("")),
			Value: stored.AppendCounts(nil, []model.StatusCount{{Status: "CREATED", Live: created}}),
		}
	}
	transact(t, writer, abort, numbered("in", 20, "aborted")...)
	transact(t, writer, commit, append(append(numbered("in", 20, "event"), numbered("joined", 20, "row")...), totals(7))...)
	transact(t, writer, abort, append(numbered("joined", 20, "aborted"), totals(8))...)
	seen := make(chan string, 40)
	graph := goka.DefineGroup("theirs",
		goka.Input("in", new(codec.String), func(ctx goka.Context, event any) {
			ctx.SetValue(event)
			seen <- fmt.Sprint(event, " ", ctx.Join("joined"), " ", ctx.Lookup("count-per-status-table", codecs.TotalKey("")).(*codecs.Totals).Live)
		}),
		goka.Join("joined", new(codec.String)),
		goka.Lookup("count-per-status-table", new(codecs.TotalsCodec)),
		goka.Persist(new(codec.String)),
	)
	topics := goka.NewTopicManagerConfig()
	topics.Table.Replication = 1
	processor, err := goka.NewProcessor(cluster.ListenAddrs(), graph,
		append(gokaclient.ProcessorOptions(withSlowOpen(sarama.NewConfig()), topics), goka.WithStorageBuilder(storage.MemoryBuilder()))...)
	require.NoError(t, err)

	start(t, processor.Run)

	for range 20 {
		require.Equal(t, "event row map[CREATED:7]", receive(t, "a callback", seen))
	}
}

func TestNoTopicOfTheServiceIsCreated(t *testing.T) {
	t.Parallel()
	cluster := newCluster(t, kfake.SeedTopics(1, "in"))
	brokers := cluster.ListenAddrs()
	config := goka.DefaultConfig()
	config.Metadata.Retry.Max, config.Producer.Retry.Max = 0, 0
	input := goka.Input("in", new(codec.String), func(goka.Context, any) {})

	emitter, err := goka.NewEmitter(brokers, "delivery-events", new(codec.String), gokaclient.EmitterOptions(config)...)
	require.NoError(t, err)
	require.ErrorIs(t, emitter.EmitSync("D-1", "event"), sarama.ErrUnknownTopicOrPartition)
	require.NoError(t, emitter.Finish())

	_, err = gokaclient.NewCountsView(brokers, "count-per-status-table", gokaclient.ViewOptions(config)...)
	require.Error(t, err)

	for _, group := range []goka.Group{"latest-delivery", "prod-count-per-status"} {
		_, err = goka.NewProcessor(brokers, goka.DefineGroup(group, input, goka.Persist(new(codec.String))), gokaclient.ProcessorOptions(config, nil)...)
		require.ErrorIs(t, err, gokaclient.ErrReservedGroup)

		stateless, err := goka.NewProcessor(brokers, goka.DefineGroup(group, input), gokaclient.ProcessorOptions(config, nil)...)
		require.NoError(t, err)
		ctx, cancel := context.WithTimeout(t.Context(), patience)
		err = stateless.Run(ctx)
		cancel()
		require.ErrorContains(t, err, gokaclient.ErrReservedGroup.Error()) // Goka does not wrap it
	}

	require.Equal(t, []string{"in"}, topicNames(t, cluster))
}

func TestEveryClientUsesTheCallersConfigurationAndLeavesItUnchanged(t *testing.T) {
	t.Parallel()
	cluster := newCluster(t, kfake.SeedTopics(1, "in", "table"), kfake.EnableSASL(), kfake.Superuser("PLAIN", "billing", "secret"))
	brokers := cluster.ListenAddrs()
	config := goka.DefaultConfig()
	config.Net.SASL.Enable, config.Net.SASL.Version = true, sarama.SASLHandshakeV1
	config.Net.SASL.Mechanism, config.Net.SASL.User, config.Net.SASL.Password = sarama.SASLTypePlaintext, "billing", "secret"
	before := fmt.Sprintf("%+v", *config)

	emitter, err := goka.NewEmitter(brokers, "in", new(codec.String), gokaclient.EmitterOptions(config)...)
	require.NoError(t, err)
	require.NoError(t, emitter.EmitSync("D-1", "event"))
	require.NoError(t, emitter.Finish())
	seen := make(chan any, 1)
	processor, err := goka.NewProcessor(brokers,
		goka.DefineGroup("theirs", goka.Input("in", new(codec.String), func(_ goka.Context, event any) { seen <- event }), goka.Lookup("table", new(codec.String))),
		append(gokaclient.ProcessorOptions(config, nil), goka.WithStorageBuilder(storage.MemoryBuilder()))...)
	require.NoError(t, err)
	start(t, processor.Run)
	view, err := gokaclient.NewCountsView(brokers, "table", gokaclient.ViewOptions(config)...)
	require.NoError(t, err)
	recovered := view.WaitRunning()
	start(t, view.Run)

	receive(t, "recovery", recovered)
	require.Equal(t, "event", receive(t, "a callback", seen))
	require.Equal(t, before, fmt.Sprintf("%+v", *config))
}

// The partitions of a table that was just created may have no leader yet.
func TestRecoveryWaitsForALeader(t *testing.T) {
	t.Parallel()
	cluster := newCluster(t, kfake.SeedTopics(1, "table"))
	for range 5 {
		cluster.ControlKey(int16(kmsg.ListOffsets), func(r kmsg.Request) (kmsg.Response, error, bool) {
			response := r.ResponseKind().(*kmsg.ListOffsetsResponse)
			response.Topics = []kmsg.ListOffsetsResponseTopic{{
				Topic: "table", Partitions: []kmsg.ListOffsetsResponseTopicPartition{{ErrorCode: int16(sarama.ErrNotLeaderForPartition)}},
			}}
			return response, nil, true
		})
	}
	options := append(gokaclient.ViewOptions(nil), goka.WithViewStorageBuilder(storage.MemoryBuilder()))
	view, err := goka.NewView(cluster.ListenAddrs(), "table", new(codec.String), options...)
	require.NoError(t, err)
	running := view.WaitRunning()
	start(t, view.Run)
	receive(t, "the view recovers", running)
}
