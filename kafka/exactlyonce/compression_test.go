package exactlyonce

import (
	"log/slog"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"deliverystat/kafka"
	"deliverystat/kafka/tablestore"
)

func TestZstdUsesItsFastestLevel(t *testing.T) {
	require.Equal(t, 1, kafka.ClientConfig{Compression: "zstd"}.Sarama().Producer.CompressionLevel)
	require.Equal(t, sarama.CompressionLevelDefault, kafka.ClientConfig{Compression: "gzip"}.Sarama().Producer.CompressionLevel)
	require.Equal(t, 1, restamped(&sarama.RecordBatch{CompressionLevel: 1}, time.Now()).CompressionLevel)
}

func TestTransactionsUseTheConfiguredCompression(t *testing.T) {
	brokers := fakeBroker(t)
	for name, want := range map[kafka.Compression]sarama.CompressionCodec{
		"": sarama.CompressionLZ4, "none": sarama.CompressionNone, "gzip": sarama.CompressionGZIP,
		"snappy": sarama.CompressionSnappy, "zstd": sarama.CompressionZSTD,
	} {
		t.Run(want.String(), func(t *testing.T) {
			w := newWorld(t, brokers)
			cfg := w.replica(t, "one").config(slog.New(slog.DiscardHandler))
			cfg.Client.Compression = name
			require.NoError(t, cfg.complete())
			p, err := newProducer(t.Context(), &cfg)
			require.NoError(t, err)
			t.Cleanup(func() { p.discard(nil) })
			epoch := partitionEpoch{partition: newOwnedPartition(1, 10, emptyStore(t)), rows: []tablestore.Change{{Key: "a", Value: []byte("1")}}}

			_, err = p.commit(&transaction{epochs: []partitionEpoch{epoch}}, &sarama.ConsumerGroupMetadata{GroupID: w.Group, GenerationID: -1})

			require.NoError(t, err)
			var codecs []sarama.CompressionCodec
			log := kafka.Log{Client: p.client, Topic: w.table(), Partition: 1}
			_, _, err = log.Read(t.Context(), 0, 1<<20, time.Second, func(_ int64, b *sarama.RecordBatch, _ *sarama.Record) {
				codecs = append(codecs, b.Codec, restamped(b, time.Now()).Codec)
			})
			require.NoError(t, err)
			require.Equal(t, []sarama.CompressionCodec{want, want}, codecs)
		})
	}
}
