package deployment

import (
	"context"
	"slices"

	"github.com/IBM/sarama"

	"deliverystat/codecs"
	"deliverystat/internal/health/feed"
	"deliverystat/internal/table"
	"deliverystat/processors"
	"deliverystat/processors/kafka"
	"deliverystat/processors/tablestore"
	"deliverystat/views"
)

// totalCounts returns the counts at a checkpoint row of the counts table, without groups and closed deliveries.
// Unlike a replica, it reads only the end of the table.
func totalCounts(ctx context.Context, client sarama.Client, topic string, checkpoint *codecs.CountsProgress) (*codecs.Counts, error) {
	rows, err := newestRows(ctx, client, topic, codecs.TotalKey(processors.AllScope), feed.PastKey())
	if err != nil {
		return nil, err
	}
	rows = append(rows, tablestore.Change{Key: codecs.ProgressKey, Value: codecs.AppendCountsProgress(nil, checkpoint)})
	return views.NewCountsFold().Apply(rows)
}

// newestRows searches the counts table backwards for the newest row of each key.
func newestRows(ctx context.Context, client sarama.Client, topic string, keys ...string) (rows []tablestore.Change, err error) {
	start, end, err := (&kafka.Log{Client: client, Topic: topic}).VisibleBounds(ctx, 0)
	if err != nil {
		return nil, err
	}
	for from, to := range table.Backward(start, end) {
		if len(keys) == 0 {
			break
		}
		found := map[string][]byte{}
		for r, err := range kafka.Records(ctx, client, topic, 0, from, to) {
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
	}
	return rows, nil
}
