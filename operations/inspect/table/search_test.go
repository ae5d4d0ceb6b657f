package table_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"deliverystat/codecs/stored"
	"deliverystat/internal/testtier"
	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
)

// history writes random epochs to a table and to its endings, with the same keys and values in both.
type history struct {
	*rand.Rand
	t        *testing.T
	fake     *kfake.Cluster
	producer *kgo.Client
	client   sarama.Client
	ids      []string
	epochs   int64
	rows     map[string][]byte // at the last checkpoint row
}

func newHistory(t *testing.T, seed uint64) *history {
	t.Helper()
	fake := kafkatest.Start(t)
	producer := kafkatest.Connect(t, fake, kgo.TransactionalID("t"), kgo.ProducerLinger(0))
	compacted := map[string]*string{"cleanup.policy": new("compact")}
	_, err := kadm.NewClient(producer).CreateTopics(t.Context(), 1, 1, compacted, tableTopic, topic)
	require.NoError(t, err)
	client, err := kafka.NewCluster(kafka.ClientConfig{Brokers: fake.ListenAddrs(), ClientID: "test"}, tableTopic)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, client.Close()) })
	h := &history{
		Rand: rand.New(rand.NewPCG(seed, 0)), t: t, fake: fake, producer: producer, client: client,
		rows: map[string][]byte{},
	}
	// Unlike Kafka, the fake moves the log start offset to the first record that compaction keeps.
	h.ids = []string{"oldest"}
	h.write(committed)
	h.ids = nil
	for i := range 60 {
		h.ids = append(h.ids, fmt.Sprint("d", i), fmt.Sprintf("%s%02d", uuid[:34], i))
	}
	return h
}

type outcome int

const (
	committed outcome = iota
	aborted
	unfinished // the rows are visible, but no checkpoint row follows
	open
)

func (h *history) write(end outcome) {
	var records []*kgo.Record
	add := func(key string, row, ending []byte) {
		records = append(records,
			&kgo.Record{Topic: tableTopic, Key: []byte(key), Value: row},
			&kgo.Record{Topic: topic, Key: []byte(stored.EndingKey(key)), Value: ending})
	}
	changes := table.Epoch{}
	for range 1 + h.IntN(min(40, len(h.ids))) {
		id := h.ids[h.IntN(len(h.ids))]
		changes[id] = nil
		if h.IntN(4) > 0 {
			changes[id] = fmt.Append(nil, h.Int())
		}
		add(id, changes[id], changes[id])
	}
	if next := h.epochs + 1; end != unfinished {
		row := &model.CheckpointRow{Position: next, Endings: model.Endings{Generation: 1, Epochs: next}}
		add(model.CheckpointRowKey, stored.AppendCheckpointRow(nil, row), stored.AppendEndingsMarker(nil, 1, next))
	}
	require.NoError(h.t, h.producer.BeginTransaction())
	require.NoError(h.t, h.producer.ProduceSync(h.t.Context(), records...).FirstErr())
	if end != open {
		require.NoError(h.t, h.producer.EndTransaction(h.t.Context(), end != aborted))
	}
	if end == committed {
		h.epochs++
		changes.MoveTo(h.rows)
	}
}

func (h *history) writeSome() {
	for range h.IntN(12) {
		h.write([]outcome{committed, committed, aborted}[h.IntN(3)])
	}
	h.write(committed)
}

func (h *history) newest() *table.Position {
	at, err := table.Newest(h.t.Context(), h.client, tableTopic, 0)
	require.NoError(h.t, err)
	return at
}

// into returns a visitor that keeps rows up to date.
func into(rows map[string][]byte) func(*kafka.Record) error {
	return func(r *kafka.Record) error {
		(&table.Epoch{string(r.Key): r.Value}).MoveTo(rows)
		return nil
	}
}

func TestPropertyASearchFindsWhatAWholeReadFinds(t *testing.T) {
	t.Parallel()
	for seed := range testtier.Seeds(t, 15) {
		h := newHistory(t, seed)
		h.writeSome()
		h.fake.Compact()
		h.writeSome()
		want := maps.Clone(h.rows)
		at := h.newest()
		h.writeSome() // the position must hide these epochs

		whole := map[string][]byte{}
		require.NoError(t, at.Read(t.Context(), into(whole)))
		require.Equal(t, want, whole, "seed %d", seed)
		snapshot := table.NewSnapshot(at.Checkpoint.Position)
		require.NoError(t, snapshot.Load(t.Context(), &kafka.Log{Client: h.client, Topic: tableTopic}))
		require.Equal(t, want, snapshot.Rows, "seed %d", seed)
		require.Equal(t, at.Checkpoint, snapshot.Checkpoint)
		for ids := range slices.Chunk(h.ids[:24], 1+h.IntN(12)) {
			h.requireFound(at, ids, want)
		}

		_, err := at.Follow().Advance(t.Context(), into(whole))
		require.NoError(t, err)
		require.Equal(t, h.rows, whole, "seed %d", seed)

		for _, end := range []outcome{aborted, unfinished, unfinished, open} {
			h.write(end)
			found, err := h.newest().Find(t.Context(), append(h.ids, "oldest")...)
			require.NoError(t, err)
			require.Equal(t, h.rows, found, "seed %d, outcome %d", seed, end)
		}
	}
}

func (h *history) requireFound(at *table.Position, ids []string, want map[string][]byte) {
	ctx := h.t.Context()
	rows, err := at.Find(ctx, ids...)
	require.NoError(h.t, err)
	reader := table.NewEndingsReader(h.client, topic, 0)
	endings, err := reader.Find(ctx, at.Checkpoint, ids...)
	require.NoError(h.t, err)
	reader.SkipTo(endings.From)
	afterSkip := map[string][]byte{}
	require.NoError(h.t, reader.Advance(ctx, at.Checkpoint, func(id string, value []byte) error {
		afterSkip[id] = value
		return nil
	}))
	for i, id := range ids {
		require.Equal(h.t, want[id], rows[id], "row of %s", id)
		require.Equal(h.t, want[id], endings.Values[i], "ending of %s", id)
		require.Equal(h.t, want[id], afterSkip[id], "ending of %s after the skip", id)
	}
}

func TestACompactedPositionIsAnError(t *testing.T) {
	t.Parallel()
	h := newHistory(t, 1)
	h.write(committed)
	at := h.newest()
	h.write(committed)
	h.write(committed)
	h.fake.Compact()

	require.ErrorIs(t, at.Read(t.Context(), into(map[string][]byte{})), table.ErrCompacted)
	_, err := table.NewEndingsReader(h.client, topic, 0).Find(t.Context(), at.Checkpoint)
	require.ErrorAs(t, err, new(*table.UnavailableError))
}
