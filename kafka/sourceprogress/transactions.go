package sourceprogress

import (
	"context"
	"fmt"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/kafka"
)

// HangingAfter is twice Kafka's default transaction timeout. Acknowledged records of other producers may be hidden
// behind a transaction that is open for longer.
const HangingAfter = 2 * time.Minute

// Transaction is the oldest open transaction of a partition. A read_committed consumer cannot pass it.
type Transaction struct {
	Topic     string
	Partition int32
	Offset    int64 // of its first record, which is the last stable offset
	End       int64 // the high watermark
}

func (t Transaction) String() string {
	return fmt.Sprintf("a producer's open transaction blocks offsets %d to %d of topic %s, partition %d",
		t.Offset, t.End-1, t.Topic, t.Partition)
}

// BlockedError means that a transaction has stayed open for too long.
type BlockedError struct{ Transaction }

func (e *BlockedError) Error() string {
	return e.String() + ": restart that producer with the same transactional.id, " +
		"which kafka-transactions.sh list shows as Ongoing, or wait for its transaction.timeout.ms; " +
		"if such long transactions are normal, raise --stale-after above their length"
}

// tolerated returns for how long a transaction may stay open.
func (r Reader) tolerated() time.Duration { return max(HangingAfter, r.StaleAfter) }

// OpenTransactions returns the transactions that block any of the first n partitions now.
func (r Reader) OpenTransactions(ctx context.Context, n int) ([]Transaction, error) {
	var all []Transaction
	for _, p := range partitionIDs(n) {
		end, _, err := r.log(p).OffsetAt(ctx, sarama.OffsetNewest, sarama.ReadUncommitted)
		if err != nil {
			return nil, err
		}
		t := Transaction{Topic: r.Topic, Partition: p, End: end}
		if err := r.update(ctx, &t); err != nil {
			return nil, err
		}
		if t.Offset < t.End {
			all = append(all, t)
		}
	}
	return all, nil
}

// StillOpen returns those of the transactions that have not ended.
func (r Reader) StillOpen(ctx context.Context, transactions []Transaction) ([]Transaction, error) {
	var open []Transaction
	for _, t := range transactions {
		current := t
		if err := r.update(ctx, &current); err != nil {
			return nil, err
		}
		if current.Offset <= t.Offset {
			open = append(open, t)
		}
	}
	return open, nil
}

// Hangs reports whether the timestamps in the log show that a transaction is open for too long. A producer may give a
// record an old event time, so all earlier records and transaction markers of the partition must be that old too.
func (r Reader) Hangs(ctx context.Context, t Transaction) (bool, error) {
	at := time.Now().Add(-r.tolerated())
	firstNewer, _, err := r.log(t.Partition).OffsetAt(ctx, at.UnixMilli(), sarama.ReadUncommitted)
	return firstNewer < 0 || firstNewer > t.Offset, err
}

// StableRanges is [Reader.Ranges] for everything that the topic holds now, including the records of open transactions.
// It calls waiting at each poll for a transaction. The error is a [*BlockedError] if a transaction hangs.
func (r Reader) StableRanges(ctx context.Context, waiting func(Transaction)) (kafka.TopicIdentity, []Range, error) {
	topic, err := kafka.DescribeTopic(r.Client, r.Topic)
	if err != nil {
		return topic, nil, err
	}
	// All ends are read before any wait. Otherwise, each partition would wait for another transaction of a busy producer.
	ranges := make([]Range, topic.Partitions)
	for _, p := range partitionIDs(topic.Partitions) {
		ranges[p].End, _, err = r.log(p).OffsetAt(ctx, sarama.OffsetNewest, sarama.ReadUncommitted)
		if err != nil {
			return topic, nil, err
		}
	}
	for _, p := range partitionIDs(topic.Partitions) {
		ranges[p], err = r.stableRange(ctx, p, ranges[p].End, waiting)
		if err != nil {
			return topic, nil, err
		}
	}
	return topic, ranges, nil
}

func (r Reader) stableRange(ctx context.Context, partition int32, end int64, waiting func(Transaction)) (Range, error) {
	if err := r.awaitStable(ctx, Transaction{Topic: r.Topic, Partition: partition, End: end}, waiting); err != nil {
		return Range{}, err
	}
	start, _, err := r.log(partition).OffsetAt(ctx, sarama.OffsetOldest, sarama.ReadUncommitted)
	if err != nil {
		return Range{}, err
	}
	end, err = kafka.StableVisibleEnd(ctx, r.Client, r.Topic, partition, start, end)
	return Range{Start: start, End: end}, err
}

// awaitStable waits until the last stable offset reaches t.End. A transaction that is not known to be old gets
// the whole tolerated time, because Kafka aborts the transaction of a crashed producer only after more than a minute.
func (r Reader) awaitStable(ctx context.Context, t Transaction, waiting func(Transaction)) error {
	poll := func() (int64, error) {
		if err := r.update(ctx, &t); err != nil || t.Offset >= t.End {
			return 0, err
		}
		waiting(t)
		return t.End - t.Offset, nil
	}
	for waited := time.Duration(0); waited < r.tolerated(); waited += StallTimeout {
		hidden, err := Wait{Timeout: StallTimeout, WhileAdvancing: true}.Until(ctx, poll)
		if hidden == 0 {
			return err
		}
		if err != nil {
			return fmt.Errorf("waiting because %s: %w", t, err)
		}
		old, err := r.Hangs(ctx, t)
		if err != nil {
			return err
		}
		if old {
			break
		}
	}
	return &BlockedError{t}
}

// update sets t.Offset to the last stable offset.
func (r Reader) update(ctx context.Context, t *Transaction) (err error) {
	t.Offset, _, err = r.log(t.Partition).OffsetAt(ctx, sarama.OffsetNewest, sarama.ReadCommitted)
	return err
}

func (r Reader) log(partition int32) *kafka.Log {
	return &kafka.Log{Client: r.Client, Topic: r.Topic, Partition: partition}
}
