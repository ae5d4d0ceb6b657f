package audit

import (
	"context"

	"github.com/IBM/sarama"

	"deliverystat/processors"
	"deliverystat/processors/kafka"
)

// Checkpoints returns the source checkpoints of all input partitions: those in their checkpoint
// rows, and those in the records that latest-delivery has yet to read.
func Checkpoints(ctx context.Context, client sarama.Client, topics *processors.Topics) (processors.Checkpoints, error) {
	input, err := kafka.DescribeTopic(client, topics.Events)
	if err != nil {
		return nil, err
	}
	rows, err := Progress(ctx, client, topics.DeliveryTable, int32(input.Partitions))
	if err != nil {
		return nil, err
	}
	var all processors.Checkpoints
	for i, row := range rows {
		partition := int32(i)
		log := kafka.Log{Client: client, Topic: topics.Events, Partition: partition}
		from, end, err := log.Bounds()
		if err != nil {
			return nil, err
		}
		var seen processors.Checkpoints
		if row != nil {
			if seen = row.Sources; row.TopicID == input.ID {
				from = max(from, row.Position)
			}
		}
		for r, err := range kafka.Records(ctx, client, topics.Events, partition, from, end) {
			if err != nil {
				return nil, err
			}
			seen.Read(r)
		}
		all = append(all, seen...)
	}
	return all, nil
}
