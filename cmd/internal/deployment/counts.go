package deployment

import (
	"context"

	"github.com/IBM/sarama"

	"deliverystat/codecs"
	"deliverystat/codecs/stored"
	"deliverystat/health/feed"
	"deliverystat/kafka"
	"deliverystat/kafka/tablestore"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
	"deliverystat/views"
)

// totalCounts returns the counts at a checkpoint row of the counts table, without groups and closed deliveries.
// Unlike a replica, it reads only the end of the table.
func totalCounts(ctx context.Context, client sarama.Client, topic string, checkpoint *model.CountsCheckpointRow) (*model.Counts, error) {
	values, err := table.LastValues(ctx, &kafka.Log{Client: client, Topic: topic}, codecs.TotalKey(model.AllScope), feed.PastKey())
	if err != nil {
		return nil, err
	}
	var rows []tablestore.Change
	for key, value := range values {
		rows = append(rows, tablestore.Change{Key: key, Value: value})
	}
	rows = append(rows, tablestore.Change{Key: model.CheckpointRowKey, Value: stored.AppendCountsCheckpointRow(nil, checkpoint)})
	return views.NewCountsFold(0).Apply(rows)
}
