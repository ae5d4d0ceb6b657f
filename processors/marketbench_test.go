package processors_test

import (
	"iter"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/kafka"
	"deliverystat/kafka/exactlyonce"
	"deliverystat/kafka/tablestore"
	"deliverystat/model"
	"deliverystat/processors"
	"deliverystat/processors/simulator"
)

// countedTable is the table of a partition, and counts what is read of it: each such
// read costs more than all else that an event does.
type countedTable struct {
	rows  map[string][]byte
	reads int
}

func (t *countedTable) Get(key string) ([]byte, error) {
	t.reads++
	return t.rows[key], nil
}

func (t *countedTable) Scan(after string, n int) ([]tablestore.Change, error) {
	return mapTable(t.rows).Scan(after, n)
}

func (t *countedTable) Rows() (int, iter.Seq2[string, []byte], func() error) {
	return 0, func(func(string, []byte) bool) {}, func() error { return nil }
}

// market are the events of a simulated market by partition, in batches as they are
// fetched.
func market(b *testing.B, events, deliveries int, promised float64, span time.Duration) [8][]kafka.Record {
	b.Helper()
	m, err := simulator.New(simulator.Options{
		Events: events, Deliveries: deliveries, Duplicates: 0.01, OutOfOrder: 0.01, End: time.Now(), Span: span,
		Schedules: simulator.Schedules{Promised: promised},
	})
	require.NoError(b, err)
	var all [8][]kafka.Record
	for {
		r, more := m.Next()
		if !more {
			return all
		}
		key := []byte(r.Key)
		p := kafka.Murmur2.Partition(key, int32(len(all)))
		all[p] = append(all[p], kafka.Record{Partition: p, Offset: int64(len(all[p])), Timestamp: time.Unix(0, r.Event.OccurredAt), Key: key, Value: r.Value})
	}
}

// BenchmarkMarket is all that happens to the backlog of a market but for Kafka and the
// disk: 1,000,000 events of 167,000 deliveries in 8 partitions, 200,000 in each epoch.
func BenchmarkMarket(b *testing.B) {
	b.Run("plain", func(b *testing.B) { benchmarkMarket(b, 0, time.Hour) })
	b.Run("promised", func(b *testing.B) { benchmarkMarket(b, 1, time.Hour) })
	b.Run("promised for six days", func(b *testing.B) { benchmarkMarket(b, 1, 6*24*time.Hour) })
}

func benchmarkMarket(b *testing.B, promised float64, span time.Duration) {
	b.Helper()
	const events, epoch, batch = 1_000_000, 200_000, 64
	records := market(b, events, events/6, promised, span)
	s := counting.DefaultSettings()
	decoder, err := input.NewDecoder(input.FormatAuto, s.Lifecycle)
	require.NoError(b, err)
	reads, written := 0, 0
	b.ReportAllocs()
	for b.Loop() {
		b.StopTimer()
		cfg := processors.LatestDeliveryConfig{Topics: model.NewTopics("", ""), Settings: s, Decoder: decoder}
		processors.ShareDrifts(&cfg)
		var tables [len(records)]countedTable
		var states [len(records)]exactlyonce.State
		for p := range states {
			tables[p].rows = map[string][]byte{}
			states[p], err = processors.NewDeliveryState(cfg)
			require.NoError(b, err)
			in := &exactlyonce.Input{Topic: cfg.Topics.Events, TopicID: "events", Committed: -1}
			a := &exactlyonce.Assignment{Partition: int32(p), Partitions: int32(len(states)), Inputs: []*exactlyonce.Input{in}, Table: &tables[p]}
			require.NoError(b, states[p].Recover(withSideTable(a, map[string][]byte{})))
		}
		b.StartTimer()
		var at [len(records)]int
		written = 0
		for left, taken := events, 0; left > 0; {
			for p := range states {
				states[p].(exactlyonce.Prefetcher).Prefetch(records[p][at[p]:min(at[p]+batch, len(records[p]))])
				for n := 0; n < batch && at[p] < len(records[p]); n++ {
					if err := processors.Consume(states[p], &records[p][at[p]]); err != nil {
						b.Fatal(err)
					}
					at[p]++
					left--
					taken++
				}
			}
			if taken < epoch && left > 0 {
				continue
			}
			taken = 0
			for p := range states {
				var w exactlyonce.Writer
				if err := states[p].Cut().Write(&w); err != nil {
					b.Fatal(err)
				}
				b.StopTimer()
				written += len(w.Rows)
				for _, row := range w.Rows {
					tables[p].rows[row.Key] = row.Value
				}
				b.StartTimer()
				states[p].Committed()
			}
		}
		reads = 0
		for p := range tables {
			reads += tables[p].reads
		}
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/events, "ns/event")
	b.ReportMetric(float64(reads)/events, "reads/event")
	b.ReportMetric(float64(written)/events, "rows/event")
}
