package exactlyonce

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/internal/backoff"
	"deliverystat/kafka"
)

// A new leader may lack the last records of a partition, after an unclean election or with acks=1. Sarama does not
// detect that (KIP-320). If producers have filled those offsets again, the consumer skips the new records, and the next
// commit replaces the checksum that would show the gap.

// errTruncated ends an attempt without a commit. The next session compares the log with the committed checksum.
var errTruncated = errors.New("the new leader has another record there")

// unknownLeaderEpoch differs from every epoch that Sarama reports.
const unknownLeaderEpoch = -2

// comparedBytes is the size of a fetch that reads waiting records again.
const comparedBytes = 1 << 20

// truncationCheck compares the records of a claim with the log, whenever the leader epoch has changed: the last consumed
// record, and those that Sarama may still have from the former leader. Sarama does not tell which leader has sent a record.
type truncationCheck struct {
	s     *session
	op    *ownedPartition
	claim sarama.ConsumerGroupClaim

	epoch        int32            // under which the last consumed record was last found
	queued       int              // records that were waiting in the claim before the epoch was last read
	compareUntil int64            // the former leader has sent no record from this offset on
	sums         map[int64]uint64 // of the new leader's records by offset, as far as they were fetched
}

// passes reports whether m may be consumed. Otherwise the session has ended, or the attempt has failed.
//
// Brokers refuse a fetch with an outdated leader epoch, so the consumer's client has cached the new epoch before a record
// of that epoch arrives. Reading that cache needs no request.
func (c *truncationCheck) passes(m *sarama.ConsumerMessage) bool {
	c.queued = len(c.claim.Messages())
	if _, epoch, err := c.s.consumer.LeaderAndEpoch(m.Topic, m.Partition); err != nil || epoch != c.epoch {
		if c.epoch != unknownLeaderEpoch {
			c.compareUntil, c.sums = c.claim.HighWaterMarkOffset(), nil
		}
		c.epoch = epoch
		offset, sum := c.op.lastConsumed(m.Topic)
		if !c.finds(offset, func(ctx context.Context, log *kafka.Log) (bool, error) { return log.Replaced(ctx, offset, sum) }) {
			return false
		}
	}
	return c.isInLog(m) || c.finds(m.Offset, func(ctx context.Context, log *kafka.Log) (bool, error) {
		err := c.fetchSums(ctx, log, m.Offset)
		return err == nil && !c.isInLog(m), err
	})
}

// admits reports, without a request, whether a further record may be consumed together with the one that has passed.
func (c *truncationCheck) admits(m *sarama.ConsumerMessage) bool {
	c.queued--
	return c.queued >= 0 && c.isInLog(m)
}

// isInLog reports whether the current leader is known to have m.
func (c *truncationCheck) isInLog(m *sarama.ConsumerMessage) bool {
	if m.Offset >= c.compareUntil {
		c.sums = nil
		return true
	}
	sum, found := c.sums[m.Offset]
	return found && sum == kafka.Sum(string(m.Key), m.Value)
}

// fetchSums replaces the checksums with those of the next records from offset on. There are none outside the log.
func (c *truncationCheck) fetchSums(ctx context.Context, log *kafka.Log, offset int64) error {
	c.sums = map[int64]uint64{}
	next, _, err := log.Read(ctx, offset, comparedBytes, 0, func(offset int64, _ *sarama.RecordBatch, r *sarama.Record) {
		c.sums[offset] = kafka.Sum(string(r.Key), r.Value)
	})
	switch {
	case errors.Is(err, sarama.ErrOffsetOutOfRange):
		return nil
	case err == nil && next == offset:
		return errors.New("the new leader does not know yet that the record is committed")
	}
	return err
}

// finds repeats the comparison of a record with the log until it has a result. It fails the attempt if the record differs.
func (c *truncationCheck) finds(offset int64, differs func(context.Context, *kafka.Log) (bool, error)) bool {
	ctx := c.s.Context()
	log := &kafka.Log{Client: c.s.a.cluster, Topic: c.claim.Topic(), Partition: c.op.id}
	for {
		switch replaced, err := differs(ctx, log); {
		case replaced:
			_ = c.s.a.fail(at("topic", fmt.Errorf("%s/%d was truncated at or before offset %d: %w", log.Topic, c.op.id, offset, errTruncated)))
			return false
		case err == nil:
			return true
		}
		// An election is no failure. The watchdog ends the attempt if the partition stays unread although it has a leader.
		if backoff.Pause(ctx, 100*time.Millisecond) != nil {
			return false
		}
	}
}

// lastConsumed returns the offset and the checksum of the last consumed record of an input. The checksum is 0 if it is unknown.
func (op *ownedPartition) lastConsumed(topic string) (offset int64, sum uint64) {
	op.mu.Lock()
	defer op.mu.Unlock()
	if r := &op.record; r.Topic == topic { // of the running epoch
		return r.Offset, kafka.Sum(string(r.Key), r.Value)
	}
	for _, in := range op.inputs {
		if in.Topic == topic {
			return in.Start - 1 - in.last.Before, in.last.Sum
		}
	}
	return 0, 0
}
