package deployment

import (
	"context"
	"slices"

	"github.com/IBM/sarama"

	"deliverystat/codecs"
	"deliverystat/internal/health/feed"
	"deliverystat/processors"
	"deliverystat/processors/kafka"
	"deliverystat/processors/tablestore"
	"deliverystat/views"
)

// totalCounts returns the counts at a checkpoint row of the counts table, without groups and closed deliveries.
// Unlike a replica, it reads only the end of the table.
func totalCounts(ctx context.Context, client sarama.Client, table string, checkpoint *codecs.CountsProgress) (*codecs.Counts, error) {
	rows, err := newestRows(ctx, client, table, codecs.TotalKey(processors.AllScope), feed.PastKey())
	if err != nil {
		return nil, err
	}
	rows = append(rows, tablestore.Change{Key: codecs.ProgressKey, Value: codecs.AppendCountsProgress(nil, checkpoint)})
	return views.NewCountsFold().Apply(rows)
}

// newestRows searches the counts table backwards for the newest row of each key.
func newestRows(ctx context.Context, client sarama.Client, table string, keys ...string) (rows []tablestore.Change, err error) {
	const firstLength, maxLength = 1000, 64_000
	oldest, to, err := (&kafka.Log{Client: client, Topic: table}).VisibleBounds(ctx, 0)
	if err != nil {
		return nil, err
	}
	for length := int64(firstLength); len(keys) > 0 && oldest < to; length = min(2*length, maxLength) {
		found := map[string][]byte{}
		for r, err := range kafka.Records(ctx, client, table, 0, max(oldest, to-length), to) {
			if err != nil {
				return nil, err
			}
			if slices.Contains(keys, string(r.Key)) {
				found[string(r.Key)] = slices.Clone(r.Value)
			}
		}
		for key, value := range found {
			rows = append(rows, tablestore.Change{Key: key, Value: value})
			keys = slices.DeleteFunc(keys, func(other string) bool { return other == key })
		}
		to -= length
	}
	return rows, nil
}
