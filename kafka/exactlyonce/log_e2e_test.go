//go:build e2e

package exactlyonce

import (
	"context"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kversion"

	"deliverystat/internal/backoff"
	"deliverystat/kafka"
)

// visibleEndEqualsReaders compares VisibleEnd with what a read-committed reader
// sees, over partitions that end in commit and abort markers of interleaved
// producers.
func visibleEndEqualsReaders(t *testing.T, brokers []string) {
	const parts = 24
	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	rng := rand.New(rand.NewPCG(seed, 0))
	w := newWorld(t, brokers)
	topic := w.Input + "-tails"
	w.create(t, topic, parts, nil)
	producers := make([]*kgo.Client, 3)
	for i := range producers {
		var err error
		producers[i], err = kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.TransactionalID(fmt.Sprint(topic, i)),
			kgo.RecordPartitioner(kgo.ManualPartitioner()))
		require.NoError(t, err)
		defer producers[i].Close()
	}
	for part := range int32(parts) {
		for range rng.IntN(6) {
			p := producers[rng.IntN(len(producers))]
			require.NoError(t, p.BeginTransaction())
			records := make([]*kgo.Record, 1+rng.IntN(40))
			for i := range records {
				records[i] = &kgo.Record{Topic: topic, Partition: part, Key: []byte("k")}
			}
			require.NoError(t, p.ProduceSync(t.Context(), records...).FirstErr())
			require.NoError(t, p.EndTransaction(t.Context(), kgo.TransactionEndTry(rng.IntN(3) > 0)))
		}
	}
	client, err := sarama.NewClient(brokers, kafka.ClientConfig{Brokers: brokers}.Sarama())
	require.NoError(t, err)
	defer func() { require.NoError(t, client.Close()) }()
	seen := w.read(t, topic)
	for part := range int32(parts) {
		want := int64(0)
		for _, r := range seen[part] {
			want = r.Offset + 1
		}
		end, err := client.GetOffset(topic, part, sarama.OffsetNewest)
		require.NoError(t, err)
		got, err := kafka.VisibleEnd(t.Context(), client, topic, part, 0, end)
		require.NoError(t, err)
		require.Equal(t, want, got, "partition %d of log end %d", part, end)
		behind, err := kafka.VisibleEnd(t.Context(), client, topic, part, want, end)
		require.NoError(t, err)
		require.Equal(t, want, behind, "nothing is visible behind the last record of partition %d", part)
	}
}

// visibleEndOfCompactedTail lets the broker remove everything that was visible:
// rows that were deleted, then their tombstones, between markers that stay.
func visibleEndOfCompactedTail(t *testing.T, brokers []string) {
	w := newWorld(t, brokers)
	topic := w.Input + "-compacted"
	s := kadm.StringPtr
	w.create(t, topic, 1, map[string]*string{
		"cleanup.policy": s("compact"), "segment.ms": s("500"), "min.cleanable.dirty.ratio": s("0.001"),
		"delete.retention.ms": s("0"), "max.compaction.lag.ms": s("1000"),
	})
	p, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.TransactionalID(topic), kgo.DefaultProduceTopic(topic))
	require.NoError(t, err)
	defer p.Close()
	write := func(commit bool, value []byte, n int) {
		require.NoError(t, p.BeginTransaction())
		records := make([]*kgo.Record, n)
		for i := range records {
			records[i] = &kgo.Record{Key: fmt.Append(nil, "k", i), Value: value}
		}
		require.NoError(t, p.ProduceSync(t.Context(), records...).FirstErr())
		require.NoError(t, p.EndTransaction(t.Context(), kgo.TransactionEndTry(commit)))
	}
	client, err := sarama.NewClient(brokers, kafka.ClientConfig{Brokers: brokers}.Sarama())
	require.NoError(t, err)
	defer func() { require.NoError(t, client.Close()) }()
	write(true, []byte("v"), 100)
	_ = backoff.Pause(t.Context(), 600*time.Millisecond) // the next write rolls the segment
	write(true, nil, 100)
	visible := -1
	wait(t, 120*time.Second, func() bool {
		write(false, []byte("aborted"), 1) // keeps the segments rolling
		records := w.read(t, topic)[0]
		visible = len(records)
		oldest, err := client.GetOffset(topic, 0, sarama.OffsetOldest)
		require.NoError(t, err)
		end, err := client.GetOffset(topic, 0, sarama.OffsetNewest)
		require.NoError(t, err)
		got, err := kafka.VisibleEnd(t.Context(), client, topic, 0, oldest, end)
		require.NoError(t, err)
		if again := w.read(t, topic)[0]; len(again) != visible {
			return false // compacted between the two reads
		}
		want := oldest
		if visible > 0 {
			want = records[visible-1].Offset + 1
		}
		require.Equal(t, want, got, "%d visible records in [%d, %d)", visible, oldest, end)
		return visible == 0
	}, func() string { return fmt.Sprint("still visible: ", visible) })
}

// compactionEmptiesABatch lets the broker remove the only row of a producer's last
// batch, at the end of a segment. The batch stays, and a recovery has to get past it.
func compactionEmptiesABatch(t *testing.T, brokers []string) {
	w := newWorld(t, brokers)
	topic := w.Input + "-emptied"
	s := kadm.StringPtr
	w.create(t, topic, 1, map[string]*string{
		"cleanup.policy": s("compact"), "segment.ms": s("500"), "segment.bytes": s("1048576"),
		"min.cleanable.dirty.ratio": s("0.001"), "max.compaction.lag.ms": s("1000"),
	})
	producer := func(id string) *kgo.Client {
		// With the transactions of Kafka 4 the batch does not stay.
		p, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.TransactionalID(topic+id), kgo.DefaultProduceTopic(topic), kgo.MaxVersions(kversion.V3_7_0()))
		require.NoError(t, err)
		t.Cleanup(p.Close)
		return p
	}
	write := func(p *kgo.Client, key string, value []byte, beforeTheMarker time.Duration) {
		require.NoError(t, p.BeginTransaction())
		require.NoError(t, p.ProduceSync(t.Context(), &kgo.Record{Key: []byte(key), Value: value}).FirstErr())
		_ = backoff.Pause(t.Context(), beforeTheMarker)
		require.NoError(t, p.EndTransaction(t.Context(), kgo.TryCommit))
		w.waitVisible(t, topic) // brokers respond before they have written the marker
	}
	large := make([]byte, 900_000) // the cleaner joins small segments
	for i := range large {
		large[i] = byte(rand.Uint32())
	}
	a, b := producer("a"), producer("b")
	write(b, "before", large, 0)
	write(a, "k", []byte("old"), 600*time.Millisecond) // the marker begins a segment
	write(b, "k", []byte("new"), 0)
	write(b, "behind", large, 0)
	client, err := sarama.NewClient(brokers, kafka.ClientConfig{Brokers: brokers}.Sarama())
	require.NoError(t, err)
	defer func() { require.NoError(t, client.Close()) }()
	log := &kafka.Log{Client: client, Topic: topic}
	emptied := int64(2) // behind the first row and its marker
	wait(t, 120*time.Second, func() bool {
		write(b, "tick", []byte("tick"), 0) // keeps the segments rolling
		has := false
		next, _, err := log.Read(t.Context(), emptied, 1, 0, func(offset int64, _ *sarama.RecordBatch, _ *sarama.Record) { has = has || offset == emptied })
		require.NoError(t, err)
		return !has && next == emptied+1
	}, func() string { return "the batch still has its row, or is gone" })

	records := w.read(t, topic)[0]
	end := records[len(records)-1].Offset + 1
	visible, err := kafka.VisibleEnd(t.Context(), client, topic, 0, emptied, emptied+2)
	require.NoError(t, err)
	require.Equal(t, emptied, visible, "the emptied batch and the marker behind it show nothing")
	rows := map[string]string{}
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	for r, err := range kafka.Records(ctx, client, topic, 0, 0, end) {
		require.NoError(t, err)
		rows[string(r.Key)] = string(r.Value)
	}
	require.Equal(t, map[string]string{"before": string(large), "k": "new", "behind": string(large), "tick": "tick"}, rows)
}

// compactionPassesAStandby lets the broker remove rows that a standby has not
// read yet, and some that it has: what is left takes it to the same table.
func compactionPassesAStandby(t *testing.T, brokers []string) {
	w := newWorld(t, brokers)
	for name, value := range map[string]string{"segment.ms": "500", "min.cleanable.dirty.ratio": "0.001", "max.compaction.lag.ms": "1000"} {
		w.alter(t, w.table(), name, value)
	}
	a, b := w.replica(t, "a"), w.replica(t, "b")
	b.Standby = true
	pa := a.start(t)
	w.produce(t, 5000)
	w.waitConsumed(t)
	rt, stop := b.run(t, nil)
	w.waitWarm(t, rt)
	behind := map[int32]int64{} // offsets of the standby
	for _, k := range rt.Standby() {
		behind[k.Partition] = rt.stores.Get(w.table(), k.Partition).Offset()
	}
	stop()
	state := ""
	wait(t, 120*time.Second, func() bool {
		w.produce(t, 500) // keeps the segments rolling
		for p, at := range behind {
			records := w.visible(t, w.table())[p]
			state = fmt.Sprintf("partition %d begins at %d and stood at %d", p, records[0].Offset, at)
			if records[0].Offset <= at+100 {
				return false
			}
		}
		return true
	}, func() string { return state })
	rt, stop = b.run(t, nil)
	w.waitConsumed(t)
	w.waitWarm(t, rt)
	pa.kill()
	a.expel(t)
	w.produce(t, 500)
	w.waitConsumed(t)
	stop()
	w.requireExact(t, b.Dir)
}
