package history

import (
	"context"
	"log/slog"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/internal/backoff"
	"deliverystat/kafka"
)

// Reader fills a History from its topic, and keeps it up to date.
type Reader struct {
	Client  kafka.ClientConfig
	Topic   string
	History *History
	Logger  *slog.Logger
}

// Run consumes the topic until ctx ends. The history stays available while Kafka is not.
func (r *Reader) Run(ctx context.Context) error {
	var (
		topicID  string
		position int64
		failing  bool
	)
	retry := backoff.Exponential{Min: time.Second, Max: time.Minute}
	topic := kafka.Follower{
		Client: r.Client, Name: r.Topic,
		Resume: func(id string) int64 {
			if id != topicID {
				topicID, position = id, 0
			}
			return position
		},
		Apply: func(records []*kafka.Record, next int64) int64 {
			for _, record := range records {
				if ctx.Err() != nil { // one fetch can hold weeks, whose compression would delay the shutdown
					return next
				}
				if err := r.History.Add(record.Timestamp, record.Value); err != nil {
					r.Logger.Warn("skipping invalid history record", "topic", r.Topic, "offset", record.Offset, "err", err)
				}
			}
			retry.Reset()
			position, failing = next, false
			return next
		},
		CaughtUp: func(sarama.Client) { r.History.read.Store(true) },
		Failed: func(err error) time.Duration {
			if missing(err) {
				r.History.read.Store(true)
			}
			if !failing {
				failing = true
				r.Logger.Log(ctx, logLevel(err), "failed to consume history topic; retrying", "topic", r.Topic, "err", err)
			}
			return retry.Next()
		},
	}
	topic.Run(ctx)
	return nil
}
