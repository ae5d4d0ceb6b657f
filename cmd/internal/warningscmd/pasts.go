package warningscmd

import (
	"context"
	"slices"

	"github.com/IBM/sarama"

	"deliverystat/codecs"
	"deliverystat/internal/health/feed"
	"deliverystat/processors/kafka"
)

// attachPasts gives the topics of a checkpoint row of the counts table their pasts. Their row is rarely
// written, so it searches the log backwards.
func attachPasts(ctx context.Context, client sarama.Client, table string, p *codecs.CountsProgress) error {
	if !slices.ContainsFunc(p.Topics, func(t codecs.TopicLedger) bool { return t.Feed.Last != 0 }) {
		return nil
	}
	oldest, to, err := (&kafka.Log{Client: client, Topic: table}).VisibleBounds(ctx, 0)
	var row []byte
	for length := int64(1000); err == nil && row == nil && oldest < to; to, length = to-length, 2*length {
		for r, err := range kafka.Records(ctx, client, table, 0, max(oldest, to-length), to) {
			if err != nil {
				return err
			}
			if string(r.Key) == feed.PastKey() {
				row = slices.Clone(r.Value)
			}
		}
	}
	if row == nil {
		return err
	}
	pasts, err := codecs.ReadPasts(row)
	feed.Attach(p, pasts)
	return err
}
