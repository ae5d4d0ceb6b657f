package kafka

import "github.com/IBM/sarama"

// Compression is a value of Kafka's compression.type: none, gzip, snappy, lz4 or zstd.
type Compression string

// Codec returns Sarama's codec. Any other name, such as the empty one, means LZ4.
func (c Compression) Codec() sarama.CompressionCodec {
	var codec sarama.CompressionCodec
	if err := codec.UnmarshalText([]byte(c)); err != nil {
		return sarama.CompressionLZ4
	}
	return codec
}
