package kafka

import "github.com/IBM/sarama"

// CompressionLevel returns the level at which all producers use a codec. The default level of zstd needs up to 40% more
// CPU time for a backlog than its fastest level, and saves only a few percent of the bytes.
func CompressionLevel(codec sarama.CompressionCodec) int {
	if codec == sarama.CompressionZSTD {
		return 1
	}
	return sarama.CompressionLevelDefault
}
