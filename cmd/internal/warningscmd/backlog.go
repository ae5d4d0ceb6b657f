package warningscmd

import (
	"context"

	"github.com/IBM/sarama"

	"deliverystat/cmd/internal/brokers"
	"deliverystat/codecs"
	"deliverystat/internal/kafkaio/sourceprogress"
	"deliverystat/processors"
	"deliverystat/processors/kafka"
)

// Backlog has the offsets that a source or the input held at one moment, to compare with the progress of the processors.
type Backlog struct {
	Reader sourceprogress.Reader
	Ranges []sourceprogress.Range // by partition

	identity kafka.TopicIdentity
}

// ReadBacklog reads the offsets of a source, or of the input if source is "". The errors are those of [sourceprogress.Reader.Ranges].
func ReadBacklog(ctx context.Context, client sarama.Client, topics processors.Topics, source string) (*Backlog, error) {
	reader := sourceprogress.Reader{Client: client, Topic: topics.Events}
	if source != "" {
		reader.Topic, reader.Group = source, topics.NormalizeGroup(source)
	}
	identity, ranges, err := reader.Ranges(ctx)
	if err != nil {
		return nil, err
	}
	return &Backlog{Reader: reader, Ranges: ranges, identity: identity}, nil
}

// Next returns the next offset to be processed in each partition. For a source, these are the offsets of its consumer
// group. For the input, they come from counted, the partitions in a checkpoint row of the counts table.
func (b *Backlog) Next(counted []codecs.PartitionCounts) ([]int64, error) {
	if b.Reader.Group != "" {
		return b.Reader.Committed(b.identity)
	}
	return brokers.CountedOffsets(counted, b.identity.ID, len(b.Ranges)), nil
}
