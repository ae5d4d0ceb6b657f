package history

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/processors/kafka"
)

// Reader fills a History from its topic, and keeps it up to date.
type Reader struct {
	Client  kafka.ClientConfig
	Topic   string
	History *History
	Logger  *slog.Logger
}

// readWait is how long a broker may keep a fetch waiting: there is a record a minute.
const readWait = time.Second

// Run reads until ctx ends. What was read stays while Kafka is away.
func (r *Reader) Run(ctx context.Context) error {
	const first, most = time.Second, time.Minute
	next, failing := int64(-1), false
	topic := ""
	for wait := first; ctx.Err() == nil; {
		start := next
		err := r.follow(ctx, &topic, &next)
		if ctx.Err() != nil {
			return nil //nolint:nilerr // to be stopped is no fault
		}
		if next != start {
			wait, failing = first, false
		}
		if missing(err) {
			r.History.read.Store(true)
		}
		if !failing {
			failing = true
			r.Logger.Log(ctx, level(err), "the history of the counts is not read, trying again", "topic", r.Topic, "err", err)
		}
		if errors.Is(err, sarama.ErrOffsetOutOfRange) { // the topic has dropped what would come next
			next = -1
		}
		_ = kafka.Pause(ctx, wait) // the loop sees that ctx has ended
		wait = min(2*wait, most)
	}
	return nil
}

// follow reads from next on, or from the beginning if that is negative.
func (r *Reader) follow(ctx context.Context, topic *string, next *int64) error {
	cluster, err := kafka.NewCluster(r.Client.Until(ctx), r.Topic)
	if err != nil {
		return err
	}
	defer func() { _ = cluster.Close() }() // nothing is lost with it
	identity, err := cluster.Topic(r.Topic)
	if err != nil {
		return err
	}
	if *topic != identity.ID { // it was made anew
		*topic, *next = identity.ID, -1
	}
	if *next < 0 {
		if *next, err = cluster.Offset(ctx, r.Topic, 0, sarama.OffsetOldest); err != nil {
			return err
		}
	}
	l := kafka.Log{Client: cluster, Topic: r.Topic}
	for ctx.Err() == nil {
		before := *next
		*next, _, err = l.Read(ctx, *next, 1<<20, readWait, func(offset int64, b *sarama.RecordBatch, record *sarama.Record) {
			if err := r.History.Add(kafka.TimeOf(b, record), record.Value); err != nil {
				r.Logger.Warn("a record of the history cannot be read, leaving it out", "topic", r.Topic, "offset", offset, "err", err)
			}
		})
		if err != nil {
			return err
		}
		if *next == before {
			r.History.read.Store(true)
		}
	}
	return nil
}
