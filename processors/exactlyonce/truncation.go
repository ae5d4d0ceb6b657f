package exactlyonce

import (
	"errors"
	"fmt"
	"time"

	"deliverystat/processors/kafka"
)

// A new leader may lack the last records of a partition, after an unclean election or with acks=1. Sarama does not
// detect that (KIP-320). If producers have filled those offsets again, the consumer skips the new records, and the next
// commit replaces the checksum that would show the gap.

// errTruncated ends an attempt without a commit. The next session compares the log with the committed checksum.
var errTruncated = errors.New("the new leader has another record there")

// unknownLeaderEpoch differs from every epoch that Sarama reports.
const unknownLeaderEpoch = -2

// truncationCheck compares the last consumed record of a claim with the log, whenever the leader epoch has changed.
type truncationCheck struct {
	s     *session
	op    *ownedPartition
	topic string
	epoch int32 // under which the last consumed record was last found
}

// passes reports whether further records may be consumed. Otherwise the session has ended, or the attempt has failed.
//
// Brokers refuse a fetch with an outdated leader epoch, so the consumer's client has cached the new epoch before a record
// of that epoch arrives. Reading that cache needs no request.
func (c *truncationCheck) passes() bool {
	ctx, topic := c.s.Context(), c.topic
	_, epoch, err := c.s.consumer.LeaderAndEpoch(topic, c.op.id)
	if err == nil && epoch == c.epoch {
		return true
	}
	offset, sum := c.op.lastConsumed(topic)
	log := kafka.Log{Client: c.s.a.cluster, Topic: topic, Partition: c.op.id}
	for {
		replaced, err := log.Replaced(ctx, offset, sum)
		switch {
		case replaced:
			_ = c.s.a.fail(at("topic", fmt.Errorf("%s/%d was truncated at or before offset %d: %w", topic, c.op.id, offset, errTruncated)))
			return false
		case err == nil:
			c.epoch = epoch
			return true
		}
		// An election is no failure. The watchdog ends the attempt if the partition stays unread although it has a leader.
		if kafka.Pause(ctx, 100*time.Millisecond) != nil {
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
			return in.Start - 1 - in.last.before, in.last.sum
		}
	}
	return 0, 0
}
