package history_test

import (
	"context"
	"fmt"
	"log/slog"
	"sync/atomic"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"deliverystat/internal/testtier"
	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
	"deliverystat/model"
	"deliverystat/views/history"
)

const topic = "counts-history"

// run runs f until the test ends.
func run(t *testing.T, f func(context.Context) error) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- f(ctx) }()
	t.Cleanup(func() {
		cancel()
		require.NoError(t, <-done)
	})
}

func TestTheOwnerRecordsCurrentCountsForEveryReader(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	cluster := kafkatest.Start(t, kfake.SeedTopics(100, topic)) // of which only the first is read
	client := kafka.ClientConfig{Brokers: cluster.ListenAddrs(), ClientID: "test"}
	logger := slog.New(slog.DiscardHandler)

	var owner, current atomic.Bool
	var asked atomic.Int64
	counts := &model.Counts{
		Position: model.Position{TopicID: "t", Next: []int64{7, 8}}, EventTime: 5, Complete: true, Uniform: true,
		Window: &model.ClosedWindow{Length: 24 * time.Hour, Since: 3},
		Topics: []model.TopicLedger{{EventsRead: 2}, {Source: "orders", EventsRead: 9}},
		All:    model.ScopeCounts{Counts: []model.StatusCount{{Status: "CREATED", Live: 40}}}, Groups: map[string]model.ScopeCounts{},
	}
	for store := range 501 { // one more than are kept
		scope := fmt.Sprint("store_id=", store)
		counts.Groups[scope] = model.ScopeCounts{Scope: scope, Counts: []model.StatusCount{{Status: "CREATED", Live: int64(store + 1)}}}
	}
	counts.Groups["region=seoul"] = model.ScopeCounts{Scope: "region=seoul", Counts: []model.StatusCount{{Status: "CREATED", Live: 1}}}
	run(t, history.NewRecorder(history.RecorderConfig{
		Client: client, Topic: topic, Dimensions: []model.Dimension{model.Region, model.StoreID}, Counts: func() *model.Counts { asked.Add(1); return counts }, Owner: owner.Load,
		Staleness: func(model.Position) (time.Duration, bool) {
			if current.Load() {
				return time.Second, true
			}
			return time.Hour, true
		},
		StaleAfter: 30 * time.Second, Window: 24 * time.Hour, Logger: logger,
	}).Run)

	var before, after history.History // a replica that was there, and one that comes later
	run(t, (&history.Reader{Client: client, Topic: topic, History: &before, Logger: logger}).Run)
	newest := func(h *history.History) *model.PastCounts {
		for _, p := range h.Range(time.Now().Add(-time.Hour), time.Now().Add(time.Hour), 2*time.Hour, "") {
			return p
		}
		return nil
	}
	owner.Store(true)
	require.Eventually(t, func() bool { return asked.Load() > 1 }, 20*time.Second, 20*time.Millisecond)
	kafkaClient, err := kafka.NewCluster(client, topic)
	require.NoError(t, err)
	defer func() { require.NoError(t, kafkaClient.Close()) }()
	end, err := kafkaClient.Offset(t.Context(), topic, 0, sarama.OffsetNewest)
	require.NoError(t, err)
	require.Zero(t, end, "an install that catches up writes nothing")
	current.Store(true)
	require.Eventually(t, func() bool { return newest(&before) != nil }, 20*time.Second, 20*time.Millisecond)
	got := newest(&before)
	require.Equal(t, counts.Position, got.Position)
	require.Equal(t, time.Second, got.Staleness)
	require.EqualValues(t, 3, got.ClosedSince)
	require.EqualValues(t, 11, got.EventsRead)
	require.Equal(t, "region", got.Complete)
	require.Eventually(t, before.Read, 20*time.Second, 20*time.Millisecond)
	all, known := got.Scope("")
	require.True(t, known)
	require.Equal(t, counts.All, all)
	_, known = got.Scope("store_id=0")
	require.False(t, known, "the smallest is left out")
	_, known = got.Scope("store_id=1")
	require.True(t, known)
	_, known = got.Scope("region=busan")
	require.True(t, known, "there was none")
	_, known = got.Scope("service=courier-a")
	require.False(t, known, "nobody counted by that")

	run(t, (&history.Reader{Client: client, Topic: topic, History: &after, Logger: logger}).Run)
	require.Eventually(t, func() bool { return newest(&after) != nil }, 20*time.Second, 20*time.Millisecond)
	require.Equal(t, got, newest(&after))
}

func TestNothingIsWrittenWhileASourceLags(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	cluster := kafkatest.Start(t, kfake.SeedTopics(1, topic, "orders", "empty"))
	client := kafkatest.Connect(t, cluster, kgo.DefaultProduceTopic("orders"))
	admin := kadm.NewClient(client)
	require.NoError(t, client.ProduceSync(t.Context(), kgo.StringRecord("1"), kgo.StringRecord("2")).FirstErr())
	var asked, staleness atomic.Int64
	run(t, history.NewRecorder(history.RecorderConfig{
		Client: kafka.ClientConfig{Brokers: cluster.ListenAddrs(), ClientID: "test"}, Topic: topic,
		Sources:   []history.Source{{Topic: "missing", Group: "a"}, {Topic: "empty", Group: "b"}, {Topic: "orders", Group: "c"}},
		Counts:    func() *model.Counts { return &model.Counts{Complete: true} },
		Staleness: func(model.Position) (time.Duration, bool) { return time.Duration(staleness.Load()), true },
		Owner:     func() bool { asked.Add(1); return true }, StaleAfter: 2 * time.Hour, Logger: slog.New(slog.DiscardHandler),
	}).Run)
	// written reports whether there is a record after two more complete iterations of the recorder.
	written := func() bool {
		before := asked.Load()
		require.Eventually(t, func() bool { return asked.Load() > before+2 }, time.Minute, 20*time.Millisecond)
		ends, err := admin.ListEndOffsets(t.Context(), topic)
		require.NoError(t, err)
		return ends[topic][0].Offset > 0
	}
	commit := func(group, source string, next int64) {
		var offsets kadm.Offsets
		offsets.AddOffset(source, 0, next, -1)
		require.NoError(t, admin.CommitAllOffsets(t.Context(), group, offsets))
	}
	commit("b", "empty", 0)
	commit("c", "orders", 1)
	require.False(t, written(), "a record waits in the source")

	staleness.Store(int64(time.Hour))
	require.NoError(t, client.ProduceSync(t.Context(), kgo.StringRecord("3")).FirstErr())
	commit("c", "orders", 2)
	require.False(t, written(), "it is republished, and not counted yet")

	staleness.Store(0)
	require.True(t, written(), "what has only just come is no lag")
}
