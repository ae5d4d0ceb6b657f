package table

import (
	"bytes"
	"context"
	"fmt"
	"maps"

	"github.com/IBM/sarama"

	"deliverystat/kafka"
	"deliverystat/kafka/tablestore"
	"deliverystat/model"
	"deliverystat/views"
)

// CountsReader follows the counts table as a replica does, so both have the same window of closed deliveries.
type CountsReader struct {
	log     *kafka.Log
	next    int64
	pending map[string][]byte // the rows after the last checkpoint row
	fold    *views.CountsFold
}

// NewCountsReader returns a reader that has read nothing yet.
func NewCountsReader(client sarama.Client, topic string) *CountsReader {
	fold := views.NewCountsFold(0)
	fold.OmitGroups = true
	return &CountsReader{log: &kafka.Log{Client: client, Topic: topic}, pending: map[string][]byte{}, fold: fold}
}

// Read returns the counts at the last checkpoint row, or nil if there is none. It reads only what is new, and decodes
// only the last version of each row, of which the log has one for each commit of the last hour.
func (t *CountsReader) Read(ctx context.Context) (_ *model.Counts, err error) {
	committed := map[string][]byte{}
	t.next, err = kafka.ReadLog(ctx, t.log, t.next, func(r *kafka.Record) error {
		t.pending[string(r.Key)] = bytes.Clone(r.Value)
		if string(r.Key) == model.CheckpointRowKey {
			maps.Copy(committed, t.pending)
			t.pending = map[string][]byte{}
		}
		return nil
	}, nil)
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", t.log.Topic, err)
	}
	var changes []tablestore.Change
	for key, value := range committed {
		if key != model.CheckpointRowKey {
			changes = append(changes, tablestore.Change{Key: key, Value: value})
		}
	}
	if checkpoint, found := committed[model.CheckpointRowKey]; found {
		changes = append(changes, tablestore.Change{Key: model.CheckpointRowKey, Value: checkpoint})
	}
	return t.fold.Apply(changes)
}
