package corrections

import (
	"context"

	"deliverystat/internal/kafkaio/sourceprogress"
	"deliverystat/processors/kafka"
)

// Key returns the record key that the producers of the input use for a delivery.
func (t *Table) Key(id string) []byte { return t.input.keys.key(id) }

// Hasher returns the partitioner of the input.
func (t *Table) Hasher() kafka.Hasher { return t.input.config.Hasher }

// AwaitProcessed waits until the published counts reflect a range of each partition of the input. Unlike
// [Table.AwaitCounted], it reads no rows.
func (t *Table) AwaitProcessed(ctx context.Context, target []sourceprogress.Range) error {
	return t.awaitCounts(ctx, t.Topics.DeliveryGroup, target)
}

// awaitCounts waits until the published counts reach a target, and blames group if they do not.
func (t *Table) awaitCounts(ctx context.Context, group string, target []sourceprogress.Range) error {
	return t.await(ctx, group, target, func() ([]int64, error) {
		counted, err := t.audit().CountedPartitions(ctx)
		offsets := make([]int64, len(target))
		for _, c := range counted {
			if c.TopicID == t.topicID && int(c.Partition) < len(offsets) {
				offsets[c.Partition] = c.Position
			}
		}
		return offsets, err
	})
}
