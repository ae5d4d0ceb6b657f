package views_test

import (
	"encoding/hex"
	"net"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/internal/testtier"
	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
	"deliverystat/kafka/tablestore"
	"deliverystat/model"
	"deliverystat/views"
)

const timeout = 30 * time.Second

// broker is an in-memory cluster with an admin client.
type broker struct {
	*kfake.Cluster
	admin *kadm.Client
}

func newBroker(t *testing.T, brokers int) *broker {
	t.Helper()
	cluster := kafkatest.Start(t, kfake.NumBrokers(brokers))
	client := kafkatest.Connect(t, cluster)
	return &broker{Cluster: cluster, admin: kadm.NewClient(client)}
}

// create creates a topic and returns its ID as positions encode it.
func (k *broker) create(t *testing.T, topic string, partitions int32) string {
	t.Helper()
	compact := "compact"
	config := map[string]*string{}
	if topic != "in" {
		config["cleanup.policy"] = &compact
	}
	created, err := k.admin.CreateTopic(t.Context(), partitions, 1, config, topic)
	require.NoError(t, err)
	return hex.EncodeToString(created.ID[:])
}

func (k *broker) config() kafka.ClientConfig {
	return kafka.ClientConfig{Brokers: k.ListenAddrs(), ClientID: "test"}
}

// writer is a transactional producer with a transaction that is open.
func (k *broker) writer(t *testing.T, id string) *kgo.Client {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(k.ListenAddrs()...), kgo.TransactionalID(id),
		kgo.RecordPartitioner(kgo.ManualPartitioner()))
	require.NoError(t, err)
	t.Cleanup(client.Close)
	require.NoError(t, client.BeginTransaction())
	return client
}

func put(t *testing.T, client *kgo.Client, topic string, partition int32, rows ...tablestore.Change) {
	t.Helper()
	for _, row := range rows {
		record := &kgo.Record{Topic: topic, Partition: partition, Key: []byte(row.Key), Value: row.Value}
		require.NoError(t, client.ProduceSync(t.Context(), record).FirstErr())
	}
}

func end(t *testing.T, client *kgo.Client, how kgo.TransactionEndTry) {
	t.Helper()
	require.NoError(t, client.EndTransaction(t.Context(), how))
}

// commit writes rows in a transaction of their own.
func (k *broker) commit(t *testing.T, topic string, partition int32, rows ...tablestore.Change) {
	t.Helper()
	w := k.writer(t, "committer-"+topic)
	put(t, w, topic, partition, rows...)
	end(t, w, kgo.TryCommit)
	w.Close()
}

func event(key string) tablestore.Change {
	return tablestore.Change{Key: key, Value: []byte("{}")}
}

func newLog(t *testing.T, config kafka.ClientConfig) *views.KafkaLog {
	t.Helper()
	log := views.NewKafkaLog(config, "in")
	t.Cleanup(func() { require.NoError(t, log.Close()) })
	return log
}

func TestKafkaLogReportsReadCommittedEndOffsets(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	k := newBroker(t, 3) // partitions with different leaders
	id := k.create(t, "in", 4)
	log := newLog(t, k.config())
	p, err := log.Probe(t.Context())
	require.NoError(t, err)
	require.Equal(t, id, p.TopicID)
	require.Equal(t, []int64{0, 0, 0, 0}, p.Stable)

	k.commit(t, "in", 1, event("a"), event("b")) // and a marker
	aborted := k.writer(t, "aborted")
	put(t, aborted, "in", 2, event("c"))
	end(t, aborted, kgo.TryAbort)
	open := k.writer(t, "open")
	put(t, open, "in", 3, event("d"), event("e"))

	before := time.Now()
	p, err = log.Probe(t.Context())
	require.NoError(t, err)
	require.Equal(t, []int64{0, 3, 2, 0}, p.Stable)
	require.Equal(t, []int64{0, 3, 2, 2}, p.High)
	require.False(t, p.At.Before(before))
	require.False(t, p.At.After(time.Now()))

	for _, query := range []struct {
		partition       int32
		from, end, want int64
	}{
		{1, 0, 3, 2}, // consumers do not see the marker
		{1, 2, 3, 2},
		{2, 0, 2, 0}, // nor aborted records
	} {
		got, err := log.VisibleEnd(t.Context(), query.partition, query.from, query.end)
		require.NoError(t, err)
		require.Equal(t, query.want, got, query)
	}
	end(t, open, kgo.TryCommit)
}

func TestKafkaLogAsksOnceForTheEndsOfAnIdleTopic(t *testing.T) {
	t.Parallel()
	k := newBroker(t, 1)
	k.create(t, "in", 2)
	open := k.writer(t, "open")
	put(t, open, "in", 1, event("a"))
	var requests atomic.Int64
	var asked atomic.Pointer[time.Time]
	k.ControlKey(kmsg.ListOffsets.Int16(), func(kmsg.Request) (kmsg.Response, error, bool) {
		k.KeepControl()
		requests.Add(1)
		asked.Store(new(time.Now()))
		return nil, nil, false
	})
	log := newLog(t, k.config())
	probe := func(wantStable, wantRequests int64) {
		t.Helper()
		requests.Store(0)
		p, err := log.Probe(t.Context())
		require.NoError(t, err)
		require.Equal(t, []int64{0, wantStable}, p.Stable)
		require.Equal(t, wantRequests, requests.Load())
		require.False(t, p.At.After(*asked.Load()), "At must precede the request")
	}

	probe(0, 2)
	probe(0, 2) // the transaction is still open
	end(t, open, kgo.TryCommit)
	probe(2, 2)
	probe(2, 1)
}

func TestOneFetchFindsTheMarkersOfAllPartitions(t *testing.T) {
	t.Parallel()
	k := newBroker(t, 1)
	position := model.Position{TopicID: k.create(t, "in", 3), Next: []int64{1, 2, 1}}
	k.commit(t, "in", 0, event("a"))
	k.commit(t, "in", 1, event("b"), event("c"))
	k.commit(t, "in", 2, event("d"), event("unread"), event("unread"))
	var fetches atomic.Int32
	k.ControlKey(kmsg.Fetch.Int16(), func(kmsg.Request) (kmsg.Response, error, bool) {
		fetches.Add(1)
		return nil, nil, false
	})
	f := views.NewFreshness(views.FreshnessConfig{
		Log: newLog(t, k.config()), Positions: func() []model.Position { return []model.Position{position} },
	})

	require.NoError(t, f.ProbeOnce(t.Context()))

	require.Equal(t, []views.PartitionEnd{{Lag: 0}, {Lag: 0}, {Lag: 2}}, f.Ends(position))
	require.EqualValues(t, 1, fetches.Load())
}

// A new leader returns neither records nor an error until it knows that they are committed.
func TestKafkaLogWaitsForANewLeader(t *testing.T) {
	t.Parallel()
	k := newBroker(t, 1)
	k.create(t, "in", 1)
	k.commit(t, "in", 0, event("a"), event("b"))
	k.ControlKey(int16(kmsg.Fetch), func(r kmsg.Request) (kmsg.Response, error, bool) { // once
		p := kmsg.NewFetchResponseTopicPartition()
		p.RecordBatches = []byte{}
		response := r.ResponseKind().(*kmsg.FetchResponse)
		response.Topics = []kmsg.FetchResponseTopic{{Topic: "in", Partitions: []kmsg.FetchResponseTopicPartition{p}}}
		return response, nil, true
	})
	got, err := newLog(t, k.config()).VisibleEnd(t.Context(), 0, 0, 3)
	require.NoError(t, err)
	require.Equal(t, int64(2), got)
}

// A deleted offset may have been a marker or an event.
func TestKafkaLogCountsTrimmedOffsetsAsUnread(t *testing.T) {
	t.Parallel()
	k := newBroker(t, 1)
	k.create(t, "in", 1)
	k.commit(t, "in", 0, event("a"), event("b"))
	var offsets kadm.Offsets
	offsets.Add(kadm.Offset{Topic: "in", Partition: 0, At: 3})
	_, err := k.admin.DeleteRecords(t.Context(), offsets)
	require.NoError(t, err)
	got, err := newLog(t, k.config()).VisibleEnd(t.Context(), 0, 2, 3)
	require.NoError(t, err)
	require.Equal(t, int64(3), got)
}

func TestKafkaLogNoticesARecreatedTopic(t *testing.T) {
	t.Parallel()
	k := newBroker(t, 1)
	first := k.create(t, "in", 2)
	log := newLog(t, k.config())
	p, err := log.Probe(t.Context())
	require.NoError(t, err)
	require.Equal(t, first, p.TopicID)

	_, err = k.admin.DeleteTopic(t.Context(), "in")
	require.NoError(t, err)
	_, err = log.Probe(t.Context())
	require.Error(t, err)
	second := k.create(t, "in", 3)
	require.NotEqual(t, first, second)
	require.Eventually(t, func() bool {
		p, err = log.Probe(t.Context())
		return err == nil
	}, timeout, 10*time.Millisecond)
	require.Equal(t, second, p.TopicID)
	require.Len(t, p.Stable, 3)
}

// A leader that is isolated from the other brokers knows neither that it was deposed nor what its
// successor has written.
func TestKafkaLogRejectsOffsetsFromADeposedLeader(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	k := newBroker(t, 2)
	k.create(t, "in", 1)
	k.commit(t, "in", 0, event("a")) // and a marker
	log := newLog(t, k.config())
	_, err := log.Probe(t.Context())
	require.NoError(t, err)
	deposed := k.LeaderFor("in", 0)
	require.NoError(t, k.MoveTopicPartition("in", 0, 1-deposed))
	k.commit(t, "in", 0, event("b"))
	k.ControlKey(int16(kmsg.ListOffsets), func(r kmsg.Request) (kmsg.Response, error, bool) {
		k.KeepControl()
		if k.CurrentNode() != deposed {
			return nil, nil, false
		}
		p := kmsg.NewListOffsetsResponseTopicPartition()
		p.Offset = 2
		response := r.ResponseKind().(*kmsg.ListOffsetsResponse)
		response.Topics = []kmsg.ListOffsetsResponseTopic{{Topic: "in", Partitions: []kmsg.ListOffsetsResponseTopicPartition{p}}}
		return response, nil, true
	})
	_, err = log.Probe(t.Context())
	require.ErrorContains(t, err, "leaders changed")
	p, err := log.Probe(t.Context())
	require.NoError(t, err)
	require.Equal(t, []int64{4}, p.Stable)
}

func TestKafkaLogWaitsForABrokerThatIsAbsent(t *testing.T) {
	t.Parallel()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	address := listener.Addr().String()
	require.NoError(t, listener.Close())
	log := newLog(t, kafka.ClientConfig{Brokers: []string{address}, ClientID: "test"})
	_, err = log.Probe(t.Context())
	require.Error(t, err)
	_, err = log.VisibleEnd(t.Context(), 0, 0, 1)
	require.Error(t, err)
}

// TestReplicaFollowsTablesOnKafka reads tables written by transactions, as the
// processors do it, and an input that ends in markers.
func TestReplicaFollowsTablesOnKafka(t *testing.T) {
	k := newBroker(t, 1)
	id := k.create(t, "in", 2)
	topics := model.NewTopics("", "in")
	k.create(t, topics.DeliveryTable, 2)
	k.create(t, topics.CountsTable, 1)
	now := time.Now().UnixNano()
	home := kafka.Murmur2.Partition([]byte("D"), 2)
	other := 1 - home
	k.commit(t, "in", home, event("D")) // offset 0, and a marker at 1
	k.commit(t, topics.DeliveryTable, home, rowIn(t, "D", "CREATED", now), checkpointRow(id, 1, now))
	k.commit(t, topics.DeliveryTable, other, checkpointRow(id, 0, model.None))
	positions := []int64{0, 0}
	positions[home] = 1
	k.commit(t, topics.CountsTable, 0, total("", live("CREATED", 1)), countsCheckpoint(id, positions...))

	dir := filepath.Join(t.TempDir(), "state")
	run := func(t *testing.T) *views.Replica {
		t.Helper()
		stores := tablestore.NewStores(dir, time.Minute, quiet())
		replica, err := views.New(views.Config{Client: k.config(), Topics: topics, Settings: settings(), Stores: stores, Logger: quiet()})
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, stores.Close()) })
		start(t, replica.Run)
		defer func() {
			if ready, reasons := replica.Ready(); !ready {
				t.Log(reasons)
			}
		}()
		require.Eventually(t, func() bool {
			ready, _ := replica.Ready()
			return ready
		}, timeout, 5*time.Millisecond)
		return replica
	}
	t.Run("from nothing", func(t *testing.T) {
		replica := run(t)
		counts := replica.Counts.Snapshot()
		require.Equal(t, model.Position{TopicID: id, Next: positions}, counts.Position)
		require.Equal(t, []model.StatusCount{live("CREATED", 1)}, counts.All.Counts)
		lag, _, known := replica.Freshness.Of(counts.Position)
		require.True(t, known, "the marker at the end of the input is no lag")
		require.Zero(t, lag)
		d, at, found, ready := replica.Deliveries.Get("D")
		require.True(t, ready)
		require.True(t, found)
		require.Equal(t, status(t, "CREATED"), d.Status)
		require.Equal(t, int64(1), at.Next[home])

		// The input must have the event: a position beyond its end means lost records, and is never fresh.
		k.commit(t, "in", home, event("D")) // offset 2, and a marker at 3
		positions[home] = 3

		// An epoch that is open, or aborted, is never seen; the next one is.
		w := k.writer(t, "owner")
		put(t, w, topics.CountsTable, 0, total("", live("CREATED", 99)), countsCheckpoint(id, 9, 9))
		end(t, w, kgo.TryAbort)
		k.commit(t, topics.CountsTable, 0, total("", live("ASSIGNED", 1)), countsCheckpoint(id, positions...))
		counts, err := replica.Counts.Wait(t.Context(), model.Position{Next: positions})
		require.NoError(t, err)
		require.Equal(t, []model.StatusCount{live("ASSIGNED", 1)}, counts.All.Counts)

		k.commit(t, topics.DeliveryTable, home, rowIn(t, "D", "ASSIGNED", now+1), checkpointRow(id, 3, now+1))
		wanted := model.Position{Next: []int64{-1, -1}}
		wanted.Next[home] = 3
		require.NoError(t, replica.Deliveries.Wait(t.Context(), wanted))
		d, _, _, _ = replica.Deliveries.Get("D")
		require.Equal(t, status(t, "ASSIGNED"), d.Status)
	})
	t.Run("from its disk", func(t *testing.T) {
		replica := run(t)
		counts := replica.Counts.Snapshot()
		require.Equal(t, model.Position{TopicID: id, Next: positions}, counts.Position)
		require.Equal(t, []model.StatusCount{live("ASSIGNED", 1)}, counts.All.Counts)
		d, _, _, _ := replica.Deliveries.Get("D")
		require.Equal(t, status(t, "ASSIGNED"), d.Status)
		stuck, ready := replica.Deliveries.Stuck(time.Now().Add(time.Hour), &model.Limits{Status: map[model.Status]time.Duration{status(t, "ASSIGNED"): time.Minute}})
		require.True(t, ready)
		require.Equal(t, int64(1), stuck[status(t, "ASSIGNED")], "the index holds what the disk held")
	})
}
